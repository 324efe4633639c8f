/* SPDX-License-Identifier: BSD-2-Clause
 *
 * csi.c -- opening and closing, the one timer, and the watch on this Node.
 * Threads and contract: csi.h. */
#include <sys/stat.h>

#include <stdio.h>
#include <stdlib.h>

#include "core/config/config.h"
#include "core/kubelet/csi/csi_int.h"

int
csi_is_due(const struct csi *csi, const struct csi_retry *retry)
{
	return (retry->due_ns != 0 &&
	    retry->due_ns <= pin_host_now(csi->k->host));
}

void
csi_back_off(const struct csi *csi, struct csi_retry *retry)
{
	uint64_t ms = retry->backoff_ms * 2;

	if (ms < CSI_BACKOFF_MS)
		ms = CSI_BACKOFF_MS;
	if (ms > CSI_BACKOFF_MAX_MS)
		ms = CSI_BACKOFF_MAX_MS;
	retry->backoff_ms = ms;
	retry->due_ns = pin_host_now(csi->k->host) + ms * MS_NS;
}

static void
on_tick(struct pin_timer *timer)
{
	struct csi *csi = CSI_OWNER(timer, struct csi, tick);

	csi_registry_scan(csi);
	csi_jobs_start(csi);
	pin_timer_start(timer, CSI_TICK_MS);
}

/* ---- this Node -------------------------------------------------------- */

static void
node_changed(struct csi *csi, const struct pin_obj *before)
{
	struct pin_str uid = csi_text(csi->node, "metadata", "uid");

	/* A new Node has neither the drivers' labels nor a CSINode. */
	if (before == NULL ||
	    !pin_str_eq(uid, csi_text(before, "metadata", "uid"))) {
		csi_registry_reset(csi);
		return;
	}
	for (struct csi_volume *v = csi->volumes; v != NULL; v = v->next) {
		struct pin_str name = pin_str(v->unique_name);

		if (pin_node_has_attached(csi->node, name) &&
		    !pin_node_has_attached(before, name))
			csi_jobs_hurry(v);
	}
}

static void
on_node(struct informer_user *user, const struct informer_event *event)
{
	struct csi *csi = user->arg;
	struct pin_obj *before;

	pthread_mutex_lock(&csi->lock);
	before = csi->node;
	csi->node = NULL;
	if (event->type != INFORMER_DELETED)
		csi->node = pin_obj_copy(NULL, event->object);
	if (csi->node != NULL)
		node_changed(csi, before);
	pthread_mutex_unlock(&csi->lock);
	pin_obj_free(&before);
}

/* ---- open, close ------------------------------------------------------ */

/* Pods' own directories are removed recursively, so volumes must never be
 * mounted inside them. */
static int
check_apart_from_data(const struct csi *csi, struct pin_err *err)
{
	char ours[KUBELET_PATH_MAX], agents[KUBELET_PATH_MAX];
	struct stat a, b;

	snprintf(ours, sizeof(ours), "%s/pods", csi->root);
	snprintf(agents, sizeof(agents), "%s/pods", csi->k->data);
	if (stat(ours, &a) == 0 && stat(agents, &b) == 0 &&
	    a.st_dev == b.st_dev && a.st_ino == b.st_ino)
		return (pin_err_set(err, PIN_ECONFIG,
		    "%s is the data directory; choose another folder",
		    csi->root));
	return (PIN_OK);
}

/* Manifests of drivers mount these as hostPath volumes of type Directory. */
static int
make_folders(const struct csi *csi, struct pin_err *err)
{
	static const char *const folders[] = {
		CSI_REGISTRY_DIR, "/plugins", "/pods"
	};
	char path[KUBELET_PATH_MAX];
	int rc = check_apart_from_data(csi, err);

	for (size_t i = 0; i < PIN_LEN(folders) && rc == PIN_OK; i++) {
		snprintf(path, sizeof(path), "%s%s", csi->root, folders[i]);
		rc = dirs_make(path, 0750, err);
	}
	return (rc);
}

int
csi_open(struct kubelet *k, struct pin_err *err)
{
	const struct pin_config *config = pin_plugins_config(k->plugins);
	const char *root = pin_conf_string(
	    pin_config_block(config, PIN_SECTION_KUBELET), "csi-root");
	struct csi *csi;
	size_t len;

	if (root == NULL)
		return (PIN_OK);
	if (root[0] != '/')
		return (pin_err_set(err, PIN_ECONFIG,
		    "csi-root: \"%s\" is not an absolute path", root));
	for (len = strlen(root); len > 0 && root[len - 1] == '/'; len--)
		;
	csi = pin_xcalloc(1, sizeof(*csi));
	csi->k = k;
	csi->root = pin_xstrndup(root, len);
	pthread_mutex_init(&csi->lock, NULL);
	pthread_mutex_init(&csi->in_use_lock, NULL);
	pthread_cond_init(&csi->call_ended, NULL);
	k->csi = csi;
	if (make_folders(csi, err) != PIN_OK)
		return (pin_err_wrap(err, "csi-root"));
	return (csi_records_load(csi, err));
}

void
csi_start(struct kubelet *k)
{
	struct csi *csi = k->csi;
	char this_node[KUBELET_NAME_MAX + 64];

	if (csi == NULL)
		return;
	snprintf(this_node, sizeof(this_node),
	    "nodes?fieldSelector=metadata.name%%3D%s", k->node);
	csi->node_user = (struct informer_user){ .event = on_node, .arg = csi };
	informer_open(k->informers, "", "v1", this_node, &csi->node_user);
	pin_timer_init(&csi->tick, k->loop, on_tick);
	pin_timer_start(&csi->tick, 0);
}

void
csi_stop(struct kubelet *k)
{
	struct csi *csi = k->csi;

	if (csi == NULL)
		return;
	pthread_mutex_lock(&csi->lock);
	csi->is_stopping = 1;
	pthread_mutex_unlock(&csi->lock);
	pin_timer_stop(&csi->tick);
	informer_close(&csi->node_user);
	csi_calls_cancel(csi);
}

void
csi_close(struct kubelet *k)
{
	struct csi *csi = k->csi;

	if (csi == NULL)
		return;
	while (csi->volumes != NULL)
		csi_mount_free(csi->volumes->mounts);
	csi_registry_free(csi);
	pin_obj_free(&csi->node);
	pthread_cond_destroy(&csi->call_ended);
	pthread_mutex_destroy(&csi->in_use_lock);
	pthread_mutex_destroy(&csi->lock);
	free(csi->root);
	free(csi);
	k->csi = NULL;
}
