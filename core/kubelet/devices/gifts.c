/* SPDX-License-Identifier: BSD-2-Clause
 *
 * gifts.c -- what a device plugin wants a container to have: variables, mounts
 * and device nodes.
 * Work pool. Contract: AllocateResponse of the device plugin API v1beta1. */
#include <string.h>

#include "core/kubelet/devices/devices.h"
#include "core/net/grpc/wire.h"

enum { ENVS = 1, MOUNTS = 2, NODES = 3, ANNOTATIONS = 4, CDI = 5 };

#define ARENA_MAX	((size_t)1 << 20)

/* Its first three fields as text; the third may be a number. */
static int
read_three(struct gifts *g, struct pin_str message, const char *text[3],
    uint64_t *number)
{
	struct wire w = wire_of(message);
	int rc;

	text[0] = text[1] = text[2] = "";
	*number = 0;
	while ((rc = wire_next(&w)) > 0) {
		if (w.number > 3)
			continue;
		if (w.is_text)
			text[w.number - 1] = pin_arena_strndup(g->arena,
			    w.text.p, w.text.len);
		else
			*number = w.value;
	}
	return (rc == 0 && text[0] != NULL && text[1] != NULL && text[2] !=
	    NULL);
}

/* The names are separated by commas. */
static int
add_cdi_names(struct gifts *g, const char *names, struct pin_err *err)
{
	while (*names != '\0') {
		size_t len = strcspn(names, ",");
		const char *name = pin_arena_strndup(g->arena, names, len);

		if (name == NULL || g->ncdi == DEVICE_GIFTS_MAX)
			return (pin_err_set(err, PIN_EINVALID, "the device "
			    "plugin names too many CDI devices"));
		g->cdi[g->ncdi++] = name;
		names += len + strspn(names + len, ",");
	}
	return (PIN_OK);
}

static int
read_gift(struct gifts *g, const struct wire *w, struct pin_err *err)
{
	const char *text[3];
	uint64_t number;

	if (g->nenv == DEVICE_GIFTS_MAX || g->nmounts == DEVICE_GIFTS_MAX ||
	    g->nnodes == DEVICE_GIFTS_MAX)
		return (pin_err_set(err, PIN_EINVALID, "the device plugin "
		    "gives more than %d of a kind", DEVICE_GIFTS_MAX));
	if (!read_three(g, w->text, text, &number))
		return (pin_err_set(err, PIN_EINVALID, "the device plugin's "
		    "answer is damaged"));
	if (w->number == CDI)
		return (add_cdi_names(g, text[0], err));
	if (w->number == ANNOTATIONS &&
	    pin_str_prefix(pin_str(text[0]), "cdi.k8s.io/"))
		return (add_cdi_names(g, text[1], err));
	if (w->number == ENVS) {
		g->env[g->nenv].name = text[0];
		g->env[g->nenv++].value = text[1];
	} else if (w->number == MOUNTS) {
		g->mount[g->nmounts++] = (struct pin_mount){
		    .target = text[0], .source = text[1],
		    .read_only = number != 0 };
	} else if (w->number == NODES) {
		g->node[g->nnodes++] = (struct pin_device){
		    .target = text[0], .source = text[1],
		    .access = text[2][0] != '\0' ? text[2] : "rwm" };
	}
	return (PIN_OK);
}

int
gifts_read(struct gifts *g, struct pin_str answer, struct pin_err *err)
{
	struct wire all = wire_of(answer), one;
	int rc = PIN_OK, more = 0;

	if (g->arena == NULL)
		g->arena = pin_arena_new(ARENA_MAX);
	while (g->arena != NULL && rc == PIN_OK && (more = wire_next(&all)) >
	    0) {
		one = wire_of(all.text);
		while (all.number == 1 && rc == PIN_OK && (more = wire_next(
		    &one)) > 0)
			rc = read_gift(g, &one, err);
	}
	if (rc == PIN_OK && (more < 0 || g->arena == NULL))
		rc = pin_err_set(err, PIN_EINVALID, "the device plugin's "
		    "answer is damaged");
	return (rc);
}

void
gifts_fini(struct gifts *g)
{
	if (g->arena != NULL)
		pin_arena_free(&g->arena);
}
