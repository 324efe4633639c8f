/* SPDX-License-Identifier: BSD-2-Clause
 *
 * checkpoint.c -- a pod's placement on disk, in DATA/pods/UID/placement.json:
 *
 *	{"containers":[{"name":"app","transient":false,"cpus":"2-3",
 *	    "affinity":"0","memoryNodes":"0",
 *	    "memory":[{"node":0,"pageSize":0,"bytes":1048576}]}]}
 *
 * With one file for each pod, a damaged one affects no other pod, and no state
 * has to be deleted by hand when the policies or the hardware change.
 * Threads, contract: pinning.h. */
#include <stdio.h>
#include <stdlib.h>

#include "core/kubelet/resources/pinning.h"

#define POD_DIR		"%s/pods/%s"
#define CHECKPOINT	POD_DIR "/placement.json"

/* ---- writing ----------------------------------------------------------- */

static void
write_list(const char *key, struct cpulist list, struct pin_out *o)
{
	char *text = cpulist_format(&list);

	pin_out_printf(o, ",\"%s\":\"%s\"", key, text);
	free(text);
}

static void
write_container(const struct numa_machine *m, const struct numa_container *c,
    struct pin_out *o)
{
	const char *comma = "";

	pin_out_cstr(o, "{\"name\":");
	pin_json_quote(o, pin_str(c->name));
	pin_out_cstr(o, ",\"transient\":");
	pin_out_cstr(o, c->is_transient ? "true" : "false");
	write_list("cpus", c->cpus, o);
	write_list("affinity", layout_node_ids(m, c->affinity), o);
	write_list("memoryNodes", layout_node_ids(m, c->memory_nodes), o);
	pin_out_cstr(o, ",\"memory\":[");
	for (uint32_t node = 0; node < m->nnodes; node++)
		for (uint32_t kind = 0; kind < m->nkinds; kind++) {
			long long bytes = c->memory.bytes[node][kind];

			if (bytes == 0)
				continue;
			pin_out_printf(o, "%s{\"node\":%u,\"pageSize\":%lld,"
			    "\"bytes\":%lld}", comma, m->node[node].id,
			    (long long)m->page_size[kind], bytes);
			comma = ",";
		}
	pin_out_cstr(o, "]}");
}

int
checkpoint_save(const struct resources *r, struct tenant *t,
    struct pin_err *err)
{
	char path[KUBELET_PATH_MAX];
	struct pin_out o;
	int rc;

	snprintf(path, sizeof(path), POD_DIR, r->k->data, t->uid);
	rc = dirs_make(path, 0755, err);
	if (rc != PIN_OK)
		return (rc);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_cstr(&o, "{\"containers\":[");
	for (uint32_t i = 0; i < t->placement.n; i++) {
		if (i > 0)
			pin_out_char(&o, ',');
		write_container(r->machine, &t->placement.container[i], &o);
	}
	pin_out_cstr(&o, "]}\n");
	snprintf(path, sizeof(path), CHECKPOINT, r->k->data, t->uid);
	if (o.failed != PIN_OK)
		rc = pin_err_set(err, o.failed, "%s: out of memory", path);
	else
		rc = pin_path_replace(r->k->host, path, o.p, o.len,
		    PIN_FILE_PRIVATE, err);
	pin_out_fini(&o);
	t->is_unsaved = rc != PIN_OK;
	return (rc);
}

void
checkpoint_remove(const struct resources *r, const char *uid)
{
	char path[KUBELET_PATH_MAX];

	snprintf(path, sizeof(path), CHECKPOINT, r->k->data, uid);
	(void)pin_path_unlink(r->k->host, path, NULL);
}

/* ---- reading: 0 means malformed, or not possible on this machine ------- */

static int
read_list(const struct pin_obj *o, pin_node string, struct cpulist *list)
{
	struct pin_str value = pin_obj_str(o, string);
	char *text;
	int rc;

	if (pin_obj_type(o, string) != PIN_STRING)
		return (0);
	text = pin_xstrndup(value.p, value.len);
	rc = cpulist_parse(text, list);
	free(text);
	return (rc == PIN_OK);
}

static int
read_mask(const struct numa_machine *m, const struct pin_obj *o,
    pin_node string, uint32_t *mask)
{
	struct cpulist ids;

	if (!read_list(o, string, &ids))
		return (0);
	CPULIST_FOREACH(id, &ids) {
		int node = layout_node(m, id);

		if (node < 0)
			return (0);
		*mask |= UINT32_C(1) << node;
	}
	return (1);
}

static int64_t
read_number(const struct pin_obj *o, pin_node object, const char *key)
{
	int64_t value = -1;

	(void)pin_obj_i64(o, pin_obj_get(o, object, key), &value);
	return (value);
}

static int
read_memory(const struct numa_machine *m, const struct pin_obj *o,
    pin_node entry, struct numa_container *c)
{
	pin_node block = pin_obj_first(o, pin_obj_get(o, entry, "memory"));
	pin_node nodes = pin_obj_get(o, entry, "memoryNodes");

	for (; block != 0; block = pin_obj_next(o, block)) {
		int node = layout_node(m, read_number(o, block, "node"));
		int kind = layout_kind(m, read_number(o, block, "pageSize"));
		int64_t bytes = read_number(o, block, "bytes");

		if (node < 0 || kind < 0 || bytes < 0)
			return (0);
		c->memory.bytes[node][kind] = bytes;
	}
	return (read_mask(m, o, nodes, &c->memory_nodes));
}

/* The part of a manager that has been switched off since is skipped. */
static int
read_container(const struct resources *r, const struct pin_obj *o,
    pin_node entry, struct numa_container *c)
{
	struct pin_str name = pin_obj_str(o, pin_obj_get(o, entry, "name"));
	pin_node affinity = pin_obj_get(o, entry, "affinity");
	const struct numa_machine *m = r->machine;

	if (name.len == 0 || !str_copy(c->name, sizeof(c->name), name))
		return (0);
	c->is_transient = pin_obj_true(o, pin_obj_get(o, entry, "transient"));
	if (r->config.policy.static_cpus &&
	    !read_list(o, pin_obj_get(o, entry, "cpus"), &c->cpus))
		return (0);
	if (r->config.policy.static_memory && !read_memory(m, o, entry, c))
		return (0);
	return (cpulist_contains(&m->online, &c->cpus) &&
	    read_mask(m, o, affinity, &c->affinity));
}

static int
read_placement(const struct resources *r, const struct pin_obj *o,
    struct numa_pod *out)
{
	pin_node list = pin_obj_get(o, pin_obj_root(o), "containers");
	pin_node entry = pin_obj_first(o, list);

	out->n = pin_obj_count(o, list);
	if (out->n == 0 || out->n > NUMA_CONTAINERS_MAX)
		return (0);
	out->container = pin_xcalloc(out->n, sizeof(*out->container));
	for (uint32_t i = 0; i < out->n; i++, entry = pin_obj_next(o, entry))
		if (!read_container(r, o, entry, &out->container[i]))
			return (0);
	return (1);
}

static int
load_pod(void *arg, const char *uid)
{
	char path[KUBELET_PATH_MAX], *text = NULL;
	struct numa_pod placement = { .n = 0 };
	struct pin_err err = PIN_ERR_INIT;
	struct resources *r = arg;
	struct pin_obj *o = NULL;
	int rc;

	snprintf(path, sizeof(path), CHECKPOINT, r->k->data, uid);
	rc = pin_path_text(r->k->host, path, KUBELET_TEXT_MAX, &text, &err);
	if (rc == PIN_ENOTFOUND)
		return (0);
	if (rc == PIN_OK)
		rc = pin_obj_parse(NULL, text, strlen(text), &o, &err);
	if (rc == PIN_OK && !read_placement(r, o, &placement))
		rc = pin_err_set(&err, PIN_ECORRUPT,
		    "not a placement on this machine");
	pin_obj_free(&o);
	free(text);
	if (rc == PIN_OK) {
		tenant_add(r, uid)->placement = placement;
		return (0);
	}
	pin_log(r->k->host, PIN_LOG_ERROR, "%s: %s; the pod is no longer "
	    "pinned", path, err.text);
	free(placement.container);
	/* Its CPUs go to others now, so it must not become valid again. */
	checkpoint_remove(r, uid);
	return (0);
}

void
checkpoints_load(struct resources *r)
{
	char dir[KUBELET_PATH_MAX];

	snprintf(dir, sizeof(dir), POD_DIR, r->k->data, "");
	(void)pin_path_list(r->k->host, dir, load_pod, r, NULL);
}
