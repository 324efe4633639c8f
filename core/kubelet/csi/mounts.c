/* SPDX-License-Identifier: BSD-2-Clause
 *
 * mounts.c -- the table of this node's volumes and their mounts.
 * Threads and contract: csi_int.h. */
#include <stdio.h>
#include <stdlib.h>

#include "core/kubelet/csi/csi_int.h"

static struct csi_volume *
volume_for(struct csi *csi, const struct csi_record *record)
{
	struct csi_volume *volume;
	size_t size;

	for (volume = csi->volumes; volume != NULL; volume = volume->next)
		if (strcmp(volume->driver, record->driver) == 0 &&
		    strcmp(volume->handle, record->handle) == 0 &&
		    volume->is_block == record->is_block)
			return (volume);
	volume = pin_xcalloc(1, sizeof(*volume));
	volume->csi = csi;
	volume->driver = pin_xstrdup(record->driver);
	volume->handle = pin_xstrdup(record->handle);
	volume->staging = pin_xstrdup(record->staging);
	volume->is_block = record->is_block;
	size = sizeof(PIN_CSI_VOLUME_PREFIX "^") + strlen(record->driver) +
	    strlen(record->handle);
	volume->unique_name = pin_xmalloc(size);
	snprintf(volume->unique_name, size, PIN_CSI_VOLUME_PREFIX "%s^%s",
	    record->driver, record->handle);
	volume->next = csi->volumes;
	csi->volumes = volume;
	return (volume);
}

static void
volume_free(struct csi_volume *volume)
{
	struct csi_volume **at = &volume->csi->volumes;

	while (*at != volume)
		at = &(*at)->next;
	*at = volume->next;
	pin_obj_free(&volume->attachment);
	free(volume->driver);
	free(volume->handle);
	free(volume->staging);
	free(volume->unique_name);
	free(volume);
}

struct csi_mount *
csi_mount_at(const struct csi *csi, const char *target)
{
	for (struct csi_volume *v = csi->volumes; v != NULL; v = v->next)
		for (struct csi_mount *m = v->mounts; m != NULL; m = m->next)
			if (strcmp(m->target, target) == 0)
				return (m);
	return (NULL);
}

struct csi_mount *
csi_mount_new(struct csi *csi, const struct csi_record *record)
{
	struct csi_mount *mount = pin_xcalloc(1, sizeof(*mount));

	mount->volume = volume_for(csi, record);
	mount->pod_uid = pin_xstrdup(record->pod_uid);
	mount->name = pin_xstrdup(record->name);
	mount->target = pin_xstrdup(record->target);
	mount->is_read_only = record->is_read_only;
	mount->retry[CSI_STATS] = CSI_AT_ONCE;
	mount->next = mount->volume->mounts;
	mount->volume->mounts = mount;
	return (mount);
}

void
csi_mount_free(struct csi_mount *mount)
{
	struct csi_volume *volume = mount->volume;
	struct csi_mount **at = &volume->mounts;

	while (*at != mount)
		at = &(*at)->next;
	*at = mount->next;
	csi_request_free(&mount->submitted);
	csi_request_free(&mount->request);
	free(mount->problem);
	free(mount->pod_uid);
	free(mount->name);
	free(mount->target);
	free(mount);
	if (volume->mounts == NULL)
		volume_free(volume);
}

struct kpod *
csi_mount_pod(const struct csi_mount *mount)
{
	struct kubelet *k = mount->volume->csi->k;

	return (pods_find(k, mount->pod_uid, strlen(mount->pod_uid)));
}
