/* SPDX-License-Identifier: BSD-2-Clause
 *
 * unpublish.c -- the job that undoes a mount and, after the last one, unstages
 * the volume and allows it to be detached.
 * Runs as a task. Contract: CSI's NodeUnpublishVolume and NodeUnstageVolume;
 * README.md, rules 2 and 3. */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "core/kubelet/csi/csi_int.h"

/* The folders above a path that were made for one pod or one volume. */
#define TARGET_PARENTS		4	/* UID/volumes/kubernetes.io~csi/NAME */
#define BLOCK_TARGET_PARENTS	1
#define STAGING_PARENTS		1

/* Fails on a mount point and on a folder with files, so no data is lost if a
 * driver reports success without unmounting. */
static int
remove_mount_point(const char *path, int parents, struct pin_err *err)
{
	char folder[KUBELET_PATH_MAX], *slash;

	if (remove(path) != 0 && errno != ENOENT)
		return (pin_err_os(err, PIN_EIO, errno,
		    "the driver has left %s behind", path));
	snprintf(folder, sizeof(folder), "%s", path);
	while (parents-- > 0 && (slash = strrchr(folder, '/')) != NULL) {
		*slash = '\0';
		(void)rmdir(folder);
	}
	return (PIN_OK);
}

/* Both requests are { volume_id = 1; path = 2 }. A driver that lacks one of
 * the `capabilities` is not called. */
static int
call_driver(struct csi_volume *volume, const char *method, const char *path,
    uint32_t capabilities, struct pin_err *err)
{
	struct csi_driver driver;
	struct pin_out message;
	int status;

	if (csi_driver_of(volume, &driver, err) != PIN_OK)
		return (err->code);
	if ((driver.capabilities & capabilities) != capabilities)
		return (PIN_OK);
	csi_message_begin(&message, volume);
	wire_put_text(&message, 2, pin_str(path));
	status = csi_rpc(volume->csi, &driver.endpoint, method, &message,
	    CSI_OPERATION_MS, NULL, err);
	if (status != GRPC_OK && status != GRPC_NOT_FOUND)
		return (err->code);
	return (PIN_OK);
}

static int
unpublish_volume(struct csi_mount *mount, struct pin_err *err)
{
	struct csi_volume *volume = mount->volume;
	int parents = volume->is_block ? BLOCK_TARGET_PARENTS : TARGET_PARENTS;
	int rc = PIN_OK;

	if (mount->may_be_published)
		rc = call_driver(volume, CSI_NODE_SERVICE "NodeUnpublishVolume",
		    mount->target, 0, err);
	if (rc == PIN_OK)
		rc = remove_mount_point(mount->target, parents, err);
	mount->may_be_published = rc != PIN_OK;
	return (rc);
}

static int
unstage_volume(struct csi_volume *volume, struct pin_err *err)
{
	int parents = volume->is_block ? 0 : STAGING_PARENTS;
	int rc = PIN_OK;

	if (volume->staging[0] == '\0')
		return (PIN_OK);
	volume->is_staged = 0;
	if (volume->may_be_staged)
		rc = call_driver(volume, CSI_NODE_SERVICE "NodeUnstageVolume",
		    volume->staging, CSI_CAN_STAGE, err);
	if (rc == PIN_OK)
		rc = remove_mount_point(volume->staging, parents, err);
	volume->may_be_staged = rc != PIN_OK;
	return (rc);
}

static int
allow_detach(struct csi_volume *volume, struct pin_err *err)
{
	if (!volume->may_be_reported)
		return (PIN_OK);
	pthread_mutex_lock(&volume->csi->lock);
	volume->is_in_use = 0;
	pthread_mutex_unlock(&volume->csi->lock);
	return (csi_report_in_use(volume->csi, NULL, err));
}

/* Only a mount with a record is certain to unstage the volume later. */
static int
is_last_recorded(const struct csi_mount *mount)
{
	const struct csi_volume *volume = mount->volume;
	int others = 0;

	pthread_mutex_lock(&volume->csi->lock);
	for (struct csi_mount *m = volume->mounts; m != NULL; m = m->next)
		others += m != mount && m->is_recorded;
	pthread_mutex_unlock(&volume->csi->lock);
	return (others == 0);
}

int
csi_unpublish(struct csi_mount *mount, struct pin_err *err)
{
	int rc;

	if (!mount->is_recorded)
		return (PIN_OK);
	rc = unpublish_volume(mount, err);
	if (rc == PIN_OK && is_last_recorded(mount)) {
		rc = unstage_volume(mount->volume, err);
		if (rc == PIN_OK)
			rc = allow_detach(mount->volume, err);
	}
	return (rc == PIN_OK ? csi_record_remove(mount, err) : rc);
}
