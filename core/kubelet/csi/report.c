/* SPDX-License-Identifier: BSD-2-Clause
 *
 * report.c -- what the cluster is told about this node's drivers and volumes:
 * the CSINode, and the Node's topology labels, node IDs and volumesInUse.
 * Threads: csi_int.h. Contract: what the CSI sidecars read. */
#include <stdio.h>

#include "core/kubelet/csi/csi_int.h"

#define CSINODES	"/apis/storage.k8s.io/v1/csinodes"
#define NODE_IDS	"csi.volume.kubernetes.io/nodeid"
#define TARGET_MAX	(KUBELET_NAME_MAX + 64)

static int
patch_node(struct csi *csi, const char *subresource, struct pin_out *patch,
    struct pin_obj **answer, struct pin_err *err)
{
	char target[TARGET_MAX];

	snprintf(target, sizeof(target), "/api/v1/nodes/%s%s", csi->k->node,
	    subresource);
	return (csi_api(csi, "PATCH", target, patch, answer, err));
}

/* A comma, unless this is the first item of an array or object. */
static void
put_separator(struct pin_out *out)
{
	if (out->len > 0 && strchr("[{", out->p[out->len - 1]) == NULL)
		pin_out_char(out, ',');
}

int
csi_report_in_use(struct csi *csi, struct pin_obj **node, struct pin_err *err)
{
	struct pin_out patch;
	int rc;

	pin_out_init(&patch, NULL, KUBELET_TEXT_MAX);
	pin_out_cstr(&patch, "{\"status\":{\"volumesInUse\":[");
	pthread_mutex_lock(&csi->in_use_lock);
	pthread_mutex_lock(&csi->lock);
	for (struct csi_volume *v = csi->volumes; v != NULL; v = v->next) {
		if (!v->is_in_use)
			continue;
		put_separator(&patch);
		pin_json_quote(&patch, pin_str(v->unique_name));
	}
	pthread_mutex_unlock(&csi->lock);
	pin_out_cstr(&patch, "]}}");
	rc = patch_node(csi, "/status", &patch, node, err);
	pthread_mutex_unlock(&csi->in_use_lock);
	return (rc);
}

/* ---- topology --------------------------------------------------------- */

/* Volumes are pinned to these labels, so a driver must not change one. */
static int
check_collisions(const struct pin_obj *node, const struct pin_obj *labels,
    struct pin_err *err)
{
	pin_node existing = csi_member(node, "metadata", "labels");
	pin_node label = pin_obj_first(labels, pin_obj_root(labels));

	for (; label != 0; label = pin_obj_next(labels, label)) {
		struct pin_str key = pin_obj_key(labels, label);
		struct pin_str value = pin_obj_str(labels, label);
		pin_node found = pin_obj_getn(node, existing, key.p, key.len);
		struct pin_str old = pin_obj_str(node, found);

		if (found != 0 && !pin_str_eq(old, value))
			return (pin_err_set(err, PIN_ECONFLICT,
			    "topology collision: the driver reports "
			    PIN_SFMT "=" PIN_SFMT ", but the node has \""
			    PIN_SFMT "\"", PIN_SARG(key), PIN_SARG(value),
			    PIN_SARG(old)));
	}
	return (PIN_OK);
}

int
csi_report_topology(struct csi *csi, const struct pin_obj *labels,
    struct pin_err *err)
{
	struct pin_out patch;
	int rc = PIN_OK;

	if (pin_obj_count(labels, pin_obj_root(labels)) == 0)
		return (PIN_OK);
	pthread_mutex_lock(&csi->lock);
	if (csi->node != NULL)
		rc = check_collisions(csi->node, labels, err);
	pthread_mutex_unlock(&csi->lock);
	if (rc != PIN_OK)
		return (rc);
	pin_out_init(&patch, NULL, KUBELET_TEXT_MAX);
	pin_out_cstr(&patch, "{\"metadata\":{\"labels\":");
	pin_obj_write(labels, pin_obj_root(labels), &patch);
	pin_out_cstr(&patch, "}}");
	return (patch_node(csi, "", &patch, NULL, err));
}

/* ---- drivers ---------------------------------------------------------- */

/* During an upgrade two sockets may announce the same driver. */
static int
is_current(const struct csi_plugin *plugin)
{
	return (plugin->is_registered &&
	    csi_plugin_of(plugin->csi, plugin->driver.name) == plugin);
}

static int
report_node_ids(struct csi *csi, struct pin_obj **node, struct pin_err *err)
{
	struct pin_out ids, patch;
	int count = 0;

	pin_out_init(&ids, NULL, KUBELET_TEXT_MAX);
	pin_out_char(&ids, '{');
	pthread_mutex_lock(&csi->lock);
	for (struct csi_plugin *p = csi->plugins; p != NULL; p = p->next) {
		if (!is_current(p))
			continue;
		put_separator(&ids);
		pin_out_printf(&ids, "\"%s\":", p->driver.name);
		pin_json_quote(&ids, pin_str(p->driver.node_id));
		count++;
	}
	pthread_mutex_unlock(&csi->lock);
	pin_out_char(&ids, '}');

	pin_out_init(&patch, NULL, KUBELET_TEXT_MAX);
	pin_out_cstr(&patch, "{\"metadata\":{\"annotations\":{");
	pin_out_cstr(&patch, "\"" NODE_IDS "\":");
	if (count > 0)
		pin_json_quote(&patch, (struct pin_str){ ids.p, ids.len });
	else
		pin_out_cstr(&patch, "null");
	pin_out_cstr(&patch, "}}}");
	pin_out_fini(&ids);
	return (patch_node(csi, "", &patch, node, err));
}

static void
put_driver(struct pin_out *out, const struct csi_plugin *plugin)
{
	const struct csi_driver *driver = &plugin->driver;
	const struct pin_obj *labels = plugin->topology;
	pin_node label = pin_obj_first(labels, pin_obj_root(labels));

	put_separator(out);
	pin_out_printf(out, "{\"name\":\"%s\",\"nodeID\":", driver->name);
	pin_json_quote(out, pin_str(driver->node_id));
	if (driver->max_volumes > 0)
		pin_out_printf(out, ",\"allocatable\":{\"count\":%lld}",
		    (long long)driver->max_volumes);
	pin_out_cstr(out, ",\"topologyKeys\":[");
	for (; label != 0; label = pin_obj_next(labels, label)) {
		put_separator(out);
		pin_json_quote(out, pin_obj_key(labels, label));
	}
	pin_out_cstr(out, "]}");
}

static int
write_csinode(struct csi *csi, const char *method, const char *target,
    struct pin_str node_uid, struct pin_err *err)
{
	const char *name = csi->k->node;
	struct pin_out body;

	pin_out_init(&body, NULL, KUBELET_TEXT_MAX);
	pin_out_printf(&body,
	    "{\"apiVersion\":\"storage.k8s.io/v1\",\"kind\":\"CSINode\","
	    "\"metadata\":{\"name\":\"%s\",\"ownerReferences\":[{"
	    "\"apiVersion\":\"v1\",\"kind\":\"Node\",\"name\":\"%s\","
	    "\"uid\":\"" PIN_SFMT "\"}]},\"spec\":{\"drivers\":[",
	    name, name, PIN_SARG(node_uid));
	if (strcmp(method, "PATCH") == 0)
		pin_out_cstr(&body, "{\"$patch\":\"replace\"}");
	pthread_mutex_lock(&csi->lock);
	for (struct csi_plugin *p = csi->plugins; p != NULL; p = p->next)
		if (is_current(p))
			put_driver(&body, p);
	pthread_mutex_unlock(&csi->lock);
	pin_out_cstr(&body, "]}}");
	return (csi_api(csi, method, target, &body, NULL, err));
}

static int
report_csinode(struct csi *csi, const struct pin_obj *node, struct pin_err *err)
{
	struct pin_str uid = csi_text(node, "metadata", "uid");
	char target[TARGET_MAX];
	int rc;

	snprintf(target, sizeof(target), CSINODES "/%s", csi->k->node);
	rc = write_csinode(csi, "PATCH", target, uid, err);
	/* Entries are immutable, but a driver may return with other values. */
	if (rc == PIN_EINVALID &&
	    csi_api(csi, "DELETE", target, NULL, NULL, err) == PIN_OK)
		rc = PIN_ENOTFOUND;
	if (rc == PIN_ENOTFOUND)
		rc = write_csinode(csi, "POST", CSINODES, uid, err);
	return (rc);
}

static void
report_run(struct task *task)
{
	struct csi *csi = CSI_OWNER(task, struct csi, report_task);
	struct pin_err *err = &csi->report_err;
	struct pin_obj *node = NULL;
	int rc = csi_report_in_use(csi, NULL, err);

	if (rc == PIN_OK)
		rc = report_node_ids(csi, &node, err);
	if (rc == PIN_OK)
		rc = report_csinode(csi, node, err);
	pin_obj_free(&node);
	err->code = rc;
}

static void
report_done(struct task *task)
{
	struct csi *csi = CSI_OWNER(task, struct csi, report_task);
	struct pin_err *err = &csi->report_err;

	csi->is_reporting = 0;
	if (task->no_thread)
		(void)pin_err_set(err, PIN_ENOMEM, CSI_NO_THREAD);
	if (csi->is_stopping || err->code == PIN_OK)
		return;
	csi_back_off(csi, &csi->report_retry);
	event_node(csi->k, 1, CSI_REGISTRATION_FAILED, "%s", err->text);
}

void
csi_report_if_due(struct csi *csi)
{
	if (csi->is_reporting || !csi_is_due(csi, &csi->report_retry))
		return;
	csi->is_reporting = 1;
	csi->report_retry.due_ns = 0;
	csi->report_task.fn = report_run;
	csi->report_task.done = report_done;
	tasks_start(csi->k->tasks, &csi->report_task);
}
