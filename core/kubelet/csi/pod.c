/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pod.c -- a pod's side of its CSI volumes: where they are, and submitting and
 * releasing their mounts.
 * Threads: csi.h. Contract: the paths are those of upstream's kubelet, which
 * drivers and backup tools rely on. */
#include <stdio.h>
#include <stdlib.h>

#include "core/kubelet/csi/csi_int.h"

int
csi_is_target(const char *path)
{
	return (strstr(path, CSI_POD_VOLUMES_DIR) != NULL ||
	    strstr(path, CSI_DEVICES_DIR) != NULL);
}

static const char *
arena_text(struct pin_arena *arena, struct pin_str text)
{
	return (pin_arena_printf(arena, NULL, PIN_SFMT, PIN_SARG(text)));
}

static void
describe_inline(const struct csi_use *use, struct pin_arena *arena,
    struct csi_record *r)
{
	const struct pin_obj *pod = use->pod->obj;
	pin_node name = pin_obj_get(pod, use->volume, "name");
	struct pin_str id[] = { pin_str(r->pod_uid), pin_obj_str(pod, name) };
	char digest[PIN_CSI_DIGEST_SIZE];

	pin_csi_digest(id, PIN_LEN(id), digest);
	r->name = arena_text(arena, id[1]);
	r->handle = pin_arena_printf(arena, NULL, "csi-%s", digest);
}

static void
describe_persistent(const struct csi_use *use, struct pin_arena *arena,
    struct csi_record *r)
{
	struct pin_str mode = csi_text(use->pv, "spec", "volumeMode");

	r->name = arena_text(arena, csi_text(use->pv, "metadata", "name"));
	r->handle = arena_text(arena, csi_source(use, "volumeHandle"));
	r->is_block = pin_str_is(mode, "Block");
}

static void
choose_paths(const struct csi_use *use, struct pin_arena *arena,
    struct csi_record *r)
{
	const char *root = use->pod->k->csi->root;
	struct pin_str handle = pin_str(r->handle);
	char digest[PIN_CSI_DIGEST_SIZE];

	if (r->is_block) {
		r->staging = pin_arena_printf(arena, NULL,
		    "%s" CSI_DEVICES_DIR "staging/%s", root, r->name);
		r->target = pin_arena_printf(arena, NULL,
		    "%s" CSI_DEVICES_DIR "publish/%s/%s",
		    root, r->name, r->pod_uid);
		return;
	}
	pin_csi_digest(&handle, 1, digest);
	r->staging = use->pv == NULL ? "" : pin_arena_printf(arena, NULL,
	    "%s" CSI_STAGING_DIR "%s/%s/globalmount", root, r->driver, digest);
	r->target = pin_arena_printf(arena, NULL,
	    "%s/pods/%s" CSI_POD_VOLUMES_DIR "%s/mount",
	    root, r->pod_uid, r->name);
}

/* Returns 0 if the request's arena is full. */
static int
describe_mount(const struct csi_use *use, const struct csi_request *request,
    struct csi_record *r)
{
	struct pin_arena *arena = request->arena;

	*r = (struct csi_record){ .pod_uid = use->pod->uid,
	    .driver = arena_text(arena, csi_source(use, "driver")),
	    .is_read_only = request->is_read_only };
	if (use->pv == NULL)
		describe_inline(use, arena, r);
	else
		describe_persistent(use, arena, r);
	if (pin_arena_full(arena))
		return (0);
	choose_paths(use, arena, r);
	return (!pin_arena_full(arena));
}

/* A job that has failed keeps its back-off. */
static void
schedule_job(struct csi_mount *mount, int job)
{
	if (mount->retry[job].backoff_ms == 0)
		mount->retry[job] = CSI_AT_ONCE;
}

/* With the lock. Swaps *request with one that was never used, if any. */
static int
submit_request(struct csi *csi, const struct csi_record *record,
    struct csi_request **request, struct pin_err *err)
{
	struct csi_mount *mount = csi_mount_at(csi, record->target);
	struct csi_request *newest = *request;

	if (mount == NULL)
		mount = csi_mount_new(csi, record);
	if (mount->is_released ||
	    strcmp(mount->volume->handle, record->handle) != 0)
		return (pin_err_set(err, PIN_ECONFLICT,
		    "%s is in use by another volume", record->target));
	*request = mount->submitted;
	mount->submitted = newest;
	if (!mount->is_ready || newest->requires_republish)
		schedule_job(mount, CSI_PUBLISH);
	if (newest->pv != NULL)
		schedule_job(mount, CSI_EXPAND);
	csi_jobs_wake(csi);
	if (mount->is_ready)
		return (PIN_OK);
	if (mount->problem != NULL)
		return (pin_err_set(err, PIN_EAGAIN, "%s", mount->problem));
	return (pin_err_set(err, PIN_EAGAIN, "still waiting for CSI driver %s",
	    record->driver));
}

int
csi_acquire(const struct csi_use *use, char target[KUBELET_PATH_MAX],
    struct pin_err *err)
{
	struct csi *csi = use->pod->k->csi;
	struct csi_request *request;
	struct csi_record record;
	int rc;

	if (csi == NULL)
		return (pin_err_set(err, PIN_EINVALID, "this node has no "
		    "volumes of type csi: its option csi-root is not set"));
	rc = csi_request_new(use, &request, err);
	if (rc != PIN_OK)
		return (rc);
	if (describe_mount(use, request, &record) &&
	    str_copy(target, KUBELET_PATH_MAX, pin_str(record.target))) {
		pthread_mutex_lock(&csi->lock);
		rc = submit_request(csi, &record, &request, err);
		pthread_mutex_unlock(&csi->lock);
	} else
		rc = pin_err_set(err, PIN_ELIMIT, "its path is too long");
	csi_request_free(&request);
	return (rc);
}

static void
release_mount(struct csi_mount *mount)
{
	if (mount->is_released)
		return;
	mount->is_released = 1;
	mount->retry[CSI_UNPUBLISH] = CSI_AT_ONCE;
	csi_jobs_wake(mount->volume->csi);
}

int
csi_release(struct kpod *pod)
{
	struct csi *csi = pod->k->csi;
	int remaining = 0;

	if (csi == NULL)
		return (1);
	pthread_mutex_lock(&csi->lock);
	for (struct csi_volume *v = csi->volumes; v != NULL; v = v->next)
		for (struct csi_mount *m = v->mounts; m != NULL; m = m->next)
			if (strcmp(m->pod_uid, pod->uid) == 0) {
				release_mount(m);
				remaining++;
			}
	pthread_mutex_unlock(&csi->lock);
	return (remaining == 0);
}

void
csi_release_orphans(struct kubelet *k)
{
	struct csi *csi = k->csi;

	if (csi == NULL)
		return;
	pthread_mutex_lock(&csi->lock);
	for (struct csi_volume *v = csi->volumes; v != NULL; v = v->next)
		for (struct csi_mount *m = v->mounts; m != NULL; m = m->next)
			if (csi_mount_pod(m) == NULL)
				release_mount(m);
	pthread_mutex_unlock(&csi->lock);
}

int
csi_is_read_only(struct kubelet *k, const char *target)
{
	const struct csi_mount *mount;
	int is_read_only;

	if (k->csi == NULL)
		return (0);
	pthread_mutex_lock(&k->csi->lock);
	mount = csi_mount_at(k->csi, target);
	is_read_only = mount != NULL && mount->is_read_only;
	pthread_mutex_unlock(&k->csi->lock);
	return (is_read_only);
}
