/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cdi.c -- devices that a plugin names by the Container Device Interface. Their
 * variables, device nodes and bind mounts are applied; any other edit, such as
 * a hook, is refused by name.
 * Work pool. Contract: devices.h; the CDI specification 0.8. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/devices/devices.h"

struct search {
	struct pin_host	*host;
	const char	*dir;
	struct pin_str	 kind, name;
	struct gifts	*gifts;
	const struct pin_obj *spec;	/* the file being read */
	struct pin_err	*err;
	int		 rc;
};

static struct pin_str
member(const struct search *s, pin_node object, const char *key)
{
	return (pin_obj_str(s->spec, pin_obj_get(s->spec, object, key)));
}

/* A full arena is noticed at the end, by apply_device. */
static const char *
copy_or(const struct search *s, struct pin_str text, const char *fallback)
{
	const char *copy = NULL;

	if (text.len > 0)
		copy = pin_arena_strndup(s->gifts->arena, text.p, text.len);
	return (copy != NULL ? copy : fallback);
}

/* The add_ functions return what is wrong with the entry, or NULL. They skip
 * duplicates, since all devices of a file bring the file's common edits. */
static const char *
add_variable(const struct search *s, pin_node entry)
{
	const char *text = copy_or(s, pin_obj_str(s->spec, entry), "");
	struct pin_str name = { text, strcspn(text, "=") };
	struct gifts *g = s->gifts;

	if (name.len == 0 || text[name.len] != '=')
		return ("must be NAME=VALUE");
	for (uint32_t i = 0; i < g->nenv; i++)
		if (pin_str_is(name, g->env[i].name))
			return (NULL);
	if (g->nenv == DEVICE_GIFTS_MAX)
		return ("too many entries");
	g->env[g->nenv].name = copy_or(s, name, "");
	g->env[g->nenv++].value = text + name.len + 1;
	return (NULL);
}

static const char *
add_node(const struct search *s, pin_node entry)
{
	struct gifts *g = s->gifts;
	struct pin_device node;

	node.target = copy_or(s, member(s, entry, "path"), "");
	node.source = copy_or(s, member(s, entry, "hostPath"), node.target);
	node.access = copy_or(s, member(s, entry, "permissions"), "rwm");
	if (node.target[0] != '/' || node.source[0] != '/')
		return ("paths must be absolute");
	if (node.access[strspn(node.access, "rwm")] != '\0')
		return ("permissions must consist of r, w and m");
	for (uint32_t i = 0; i < g->nnodes; i++)
		if (strcmp(g->node[i].target, node.target) == 0)
			return (NULL);
	if (g->nnodes == DEVICE_GIFTS_MAX)
		return ("too many entries");
	g->node[g->nnodes++] = node;
	return (NULL);
}

static const char *
add_mount(const struct search *s, pin_node entry)
{
	const struct pin_obj *o = s->spec;
	pin_node option = pin_obj_first(o, pin_obj_get(o, entry, "options"));
	struct pin_str type = member(s, entry, "type");
	struct gifts *g = s->gifts;
	struct pin_mount mount = {
		.source = copy_or(s, member(s, entry, "hostPath"), ""),
		.target = copy_or(s, member(s, entry, "containerPath"), ""),
	};

	if (type.len > 0 && !pin_str_is(type, "bind"))
		return ("only bind mounts are supported");
	if (mount.target[0] != '/' || mount.source[0] != '/')
		return ("paths must be absolute");
	for (; option != 0; option = pin_obj_next(o, option))
		if (pin_str_is(pin_obj_str(o, option), "ro"))
			mount.read_only = 1;
	for (uint32_t i = 0; i < g->nmounts; i++)
		if (strcmp(g->mount[i].target, mount.target) == 0)
			return (NULL);
	if (g->nmounts == DEVICE_GIFTS_MAX)
		return ("too many entries");
	g->mount[g->nmounts++] = mount;
	return (NULL);
}

static int
apply_list(const struct search *s, pin_node list)
{
	struct pin_str key = pin_obj_key(s->spec, list);
	pin_node entry = pin_obj_first(s->spec, list);
	const char *why = NULL;

	while (entry != 0 && why == NULL) {
		if (pin_str_is(key, "env"))
			why = add_variable(s, entry);
		else if (pin_str_is(key, "deviceNodes"))
			why = add_node(s, entry);
		else if (pin_str_is(key, "mounts"))
			why = add_mount(s, entry);
		else
			why = "not supported by this node";
		entry = pin_obj_next(s->spec, entry);
	}
	if (why == NULL)
		return (PIN_OK);
	return (pin_err_set(s->err, PIN_EINVALID,
	    "containerEdits." PIN_SFMT ": %s", PIN_SARG(key), why));
}

static int
apply_edits(const struct search *s, pin_node owner)
{
	pin_node edits = pin_obj_get(s->spec, owner, "containerEdits");
	pin_node list = pin_obj_first(s->spec, edits);
	int rc = PIN_OK;

	for (; list != 0 && rc == PIN_OK; list = pin_obj_next(s->spec, list))
		rc = apply_list(s, list);
	return (rc);
}

static int
apply_device(const struct search *s)
{
	const struct pin_obj *o = s->spec;
	pin_node root = pin_obj_root(o);
	pin_node device = pin_obj_first(o, pin_obj_get(o, root, "devices"));
	int rc;

	while (device != 0 && !pin_str_eq(member(s, device, "name"), s->name))
		device = pin_obj_next(o, device);
	if (device == 0 || !pin_str_eq(member(s, root, "kind"), s->kind))
		return (PIN_ENOTFOUND);
	rc = apply_edits(s, device);
	if (rc == PIN_OK)
		rc = apply_edits(s, root);
	if (pin_arena_full(s->gifts->arena))
		rc = pin_err_set(s->err, PIN_EINVALID, "it is too large");
	return (rc);
}

/* A broken file of one vendor does not hide the devices of another. */
static int
search_file(void *arg, const char *file)
{
	const char *dot = strrchr(file, '.');
	int is_json = dot != NULL && strcmp(dot, ".json") == 0;
	int is_yaml = dot != NULL && strcmp(dot, ".yaml") == 0;
	char path[KUBELET_PATH_MAX], *text = NULL;
	struct pin_err err = PIN_ERR_INIT;
	struct pin_obj *spec = NULL;
	struct search *s = arg;
	int rc;

	if (!is_json && !is_yaml)
		return (0);
	snprintf(path, sizeof(path), "%s/%s", s->dir, file);
	rc = pin_path_text(s->host, path, KUBELET_TEXT_MAX, &text, &err);
	if (rc == PIN_OK && is_json)
		rc = pin_obj_parse(NULL, text, strlen(text), &spec, &err);
	else if (rc == PIN_OK)
		rc = pin_yaml_parse(NULL, text, strlen(text), &spec, &err);
	free(text);
	if (rc != PIN_OK) {
		pin_log(s->host, PIN_LOG_WARN, "%s: %s", path, err.text);
		return (0);
	}
	s->spec = spec;
	s->rc = apply_device(s);
	pin_obj_free(&spec);
	if (s->rc == PIN_EINVALID)
		(void)pin_err_wrap(s->err, "CDI device " PIN_SFMT " of %s",
		    PIN_SARG(s->name), path);
	return (s->rc != PIN_ENOTFOUND);
}

int
cdi_resolve(struct pin_host *host, const char *dir, const char *device,
    struct gifts *gifts, struct pin_err *err)
{
	struct search s = { .host = host, .dir = dir, .gifts = gifts,
	    .kind = { device, strcspn(device, "=") }, .err = err,
	    .rc = PIN_ENOTFOUND };

	if (device[s.kind.len] != '=')
		return (pin_err_set(err, PIN_EINVALID, "CDI device \"%s\": the "
		    "name must be VENDOR/CLASS=NAME", device));
	s.name = pin_str(device + s.kind.len + 1);
	(void)pin_path_list(host, dir, search_file, &s, NULL);
	return (s.rc);
}
