/* SPDX-License-Identifier: BSD-2-Clause
 *
 * evict.c -- whom to evict: first who uses more than it asked for, then the
 * least important, then who uses most beyond it; and who has written more than
 * its limits.
 * Any thread. Contract: pressure.h; kubelet's messages. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/figures.h"
#include "core/kubelet/pressure.h"
#include "lib/quantity/quantity.h"
#include "lib/resources/request.h"

/* How a pod stands with what there is too little of. */
struct standing {
	uint32_t	 pod;
	int		 is_beyond;	/* its request */
	int64_t		 priority, beyond;
};

/* ---- what they use and asked for --------------------------------------- */

static int64_t
used_by(const struct figure_container *c, uint32_t signal)
{
	switch (signal) {
	case PIN_SIGNAL_MEMORY:
		return (c->now.working_set);
	case PIN_SIGNAL_PID:
		return (c->now.processes);
	case PIN_SIGNAL_NODEFS_INODES:
	case PIN_SIGNAL_IMAGEFS_INODES:
		return (c->layer.inodes + c->logs.inodes);
	default:
		return (c->layer.bytes + c->logs.bytes);
	}
}

static int64_t
asked_by(const struct figure_container *c, uint32_t signal)
{
	return (signal == PIN_SIGNAL_MEMORY ? c->memory_request :
	    signal == PIN_SIGNAL_NODEFS || signal == PIN_SIGNAL_IMAGEFS ?
	    c->storage_request : 0);
}

static int
is_own_disk(const struct figure_volume *v)
{
	return (v->claim.len == 0 && !v->is_memory && !v->is_csi);
}

static int64_t
in_volumes(const struct figure_pod *p, uint32_t signal)
{
	int of_bytes = signal == PIN_SIGNAL_NODEFS ||
	    signal == PIN_SIGNAL_IMAGEFS;
	int64_t sum = 0;
	uint32_t i;

	if (signal == PIN_SIGNAL_MEMORY || signal == PIN_SIGNAL_PID)
		return (0);
	for (i = 0; i < p->nvolumes; i++)
		if (is_own_disk(&p->volumes[i]))
			sum += of_bytes ? p->volumes[i].use.bytes :
			    p->volumes[i].use.inodes;
	return (sum);
}

static int64_t
number_at(const struct pin_obj *o, const char *member, int64_t other)
{
	int64_t v = other;

	(void)pin_obj_i64(o, pin_obj_at(o, pin_obj_root(o), "spec", member,
	    NULL), &v);
	return (v);
}

static int
is_spared(const struct pin_obj *o)
{
	return (o == NULL || number_at(o, "priority", 0) >=
	    PRESSURE_CRITICAL || pin_obj_at(o, pin_obj_root(o), "metadata",
	    "annotations", "kubernetes.io/config.mirror", NULL) != 0);
}

/* ---- order ------------------------------------------------------------- */

static int
by_standing(const void *one, const void *two)
{
	const struct standing *a = one, *b = two;

	if (a->is_beyond != b->is_beyond)
		return (b->is_beyond - a->is_beyond);
	if (a->priority != b->priority)
		return (a->priority < b->priority ? -1 : 1);
	return (a->beyond > b->beyond ? -1 : a->beyond < b->beyond);
}

/* With spec.resources and the overhead, which no container shows. */
static int64_t
memory_request(const struct pin_obj *pod)
{
	struct amount room[SCHED_POD_RESOURCES_MAX];
	struct amounts amounts = { .ext = room };
	struct names names = { 0 };

	request_of(&names, pod, &amounts);
	names_fini(&names);
	return (amounts.memory);
}

static void
measure(const struct figures *f, uint32_t signal, struct standing *s)
{
	int64_t used = in_volumes(&f->pods[s->pod], signal), asked = 0, v;
	uint32_t i;

	for (i = 0; i < f->ncontainers; i++)
		if (f->containers[i].pod == s->pod) {
			v = used_by(&f->containers[i], signal);
			used += v > 0 ? v : 0;
			asked += asked_by(&f->containers[i], signal);
		}
	if (signal == PIN_SIGNAL_MEMORY)
		asked = memory_request(f->pods[s->pod].object);
	s->is_beyond = signal != PIN_SIGNAL_PID && used > asked;
	s->priority = number_at(f->pods[s->pod].object, "priority", 0);
	s->beyond = used - asked;
}

/* ---- words ------------------------------------------------------------- */

static const char *
quantity(int64_t v, uint32_t signal, char out[PIN_QUANTITY_TEXT_MAX])
{
	int of_bytes = signal == PIN_SIGNAL_MEMORY || signal ==
	    PIN_SIGNAL_NODEFS || signal == PIN_SIGNAL_IMAGEFS;
	struct pin_quantity q;

	pin_quantity_set(&q, of_bytes && v > 1024 ? v / 1024 * 1024 : v, 0,
	    of_bytes ? PIN_QUANTITY_BINARY_SI : PIN_QUANTITY_DECIMAL_SI);
	if (pin_quantity_format(&q, out) != PIN_OK)
		out[0] = '\0';
	return (out);
}

/* A sentence that does not fit is left out as a whole. */
static void
add(struct eviction *e, const char *sentence)
{
	size_t have = strlen(e->text);

	if (have + strlen(sentence) < sizeof(e->text))
		memcpy(e->text + have, sentence, strlen(sentence) + 1);
}

static void
explain(const struct figures *f, uint32_t pod, const struct pin_threshold *t,
    const struct pressure_seen *seen, struct eviction *e)
{
	static const char *const names[PIN_SIGNAL__COUNT] = {
		"memory", "ephemeral-storage", "inodes", "ephemeral-storage",
		"inodes", "pids" };
	char a[PIN_QUANTITY_TEXT_MAX], b[PIN_QUANTITY_TEXT_MAX], line[512];
	const char *name = names[t->signal];
	uint32_t i;

	snprintf(e->text, sizeof(e->text), "The node was low on resource: %s. "
	    "Threshold quantity: %s, available: %s. ", name,
	    quantity(pressure_amount(&t->below, seen->capacity[t->signal]),
	    t->signal, a), quantity(seen->available[t->signal], t->signal,
	    b));
	for (i = 0; i < f->ncontainers; i++) {
		const struct figure_container *c = &f->containers[i];

		if (c->pod != pod || used_by(c, t->signal) <= asked_by(c,
		    t->signal) || t->signal == PIN_SIGNAL_PID)
			continue;
		snprintf(line, sizeof(line), "Container %s was using %s, "
		    "request is %s, has larger consumption of %s. ", c->name,
		    quantity(used_by(c, t->signal), t->signal, a),
		    quantity(asked_by(c, t->signal), t->signal, b), name);
		add(e, line);
	}
}

static void
name_pod(const struct figures *f, uint32_t pod, struct eviction *e)
{
	memcpy(e->uid, f->pods[pod].uid, sizeof(e->uid));
	e->own_grace_s = number_at(f->pods[pod].object,
	    "terminationGracePeriodSeconds", 30);
}

int
evict_choose(const struct figures *f, const struct pin_threshold *t,
    const struct pressure_seen *seen, struct eviction *e)
{
	struct standing *all = pin_xcalloc(f->npods + 1, sizeof(*all));
	uint32_t i, n = 0;

	for (i = 0; i < f->npods; i++) {
		if (f->pods[i].ncontainers == 0 || is_spared(
		    f->pods[i].object))
			continue;
		all[n].pod = i;
		measure(f, t->signal, &all[n++]);
	}
	if (n > 0) {
		qsort(all, n, sizeof(*all), by_standing);
		name_pod(f, all[0].pod, e);
		explain(f, all[0].pod, t, seen, e);
	}
	free(all);
	return (n > 0);
}

/* ---- limits ------------------------------------------------------------ */

static int
volume_is_over(const struct figure_pod *p, struct eviction *e)
{
	char text[PIN_QUANTITY_TEXT_MAX];
	uint32_t i;

	for (i = 0; i < p->nvolumes; i++) {
		const struct figure_volume *v = &p->volumes[i];

		if (!v->is_empty_dir || v->is_memory || v->limit <= 0 ||
		    v->use.bytes <= v->limit)
			continue;
		snprintf(e->text, sizeof(e->text), "Usage of EmptyDir volume "
		    "\"" PIN_SFMT "\" exceeds the limit \"%s\". ",
		    PIN_SARG(v->name), quantity(v->limit, PIN_SIGNAL_NODEFS,
		    text));
		return (1);
	}
	return (0);
}

static int
storage_is_over(const struct figures *f, uint32_t pod, struct eviction *e)
{
	int64_t used = in_volumes(&f->pods[pod], PIN_SIGNAL_NODEFS), limit = 0;
	char text[PIN_QUANTITY_TEXT_MAX];
	uint32_t i;

	for (i = 0; i < f->ncontainers; i++) {
		const struct figure_container *c = &f->containers[i];

		if (c->pod != pod)
			continue;
		used += used_by(c, PIN_SIGNAL_NODEFS);
		limit += c->storage_limit;
		if (c->storage_limit <= 0 || used_by(c, PIN_SIGNAL_NODEFS) <=
		    c->storage_limit)
			continue;
		snprintf(e->text, sizeof(e->text), "Container %s exceeded its "
		    "local ephemeral storage limit \"%s\". ", c->name,
		    quantity(c->storage_limit, PIN_SIGNAL_NODEFS, text));
		return (1);
	}
	if (limit <= 0 || used <= limit)
		return (0);
	snprintf(e->text, sizeof(e->text), "Pod ephemeral local storage usage "
	    "exceeds the total limit of containers %s. ", quantity(limit,
	    PIN_SIGNAL_NODEFS, text));
	return (1);
}

uint32_t
evict_beyond_limits(const struct figures *f, struct eviction *out,
    uint32_t max)
{
	uint32_t i, n = 0;

	for (i = 0; i < f->npods && n < max; i++) {
		if (f->pods[i].ncontainers == 0 || is_spared(
		    f->pods[i].object) || (!volume_is_over(&f->pods[i],
		    &out[n]) && !storage_is_over(f, i, &out[n])))
			continue;
		name_pod(f, i, &out[n++]);
	}
	return (n);
}
