/* SPDX-License-Identifier: BSD-2-Clause
 *
 * publish.c -- the job that makes a volume usable for a pod: wait until it is
 * attached, stage it, publish it, apply fsGroup.
 * Runs as a task. Contract: CSI's NodeStageVolume and NodePublishVolume. */
#include <stdio.h>
#include <unistd.h>

#include "core/kubelet/claim.h"
#include "core/kubelet/csi/csi_int.h"

#define ATTACHMENTS	"/apis/storage.k8s.io/v1/volumeattachments/"

/* Fields of NodeStageVolumeRequest and NodePublishVolumeRequest. */
enum {
	STAGE_CONTEXT = 2, STAGE_PATH, STAGE_CAPABILITY, STAGE_SECRETS,
	STAGE_ATTRIBUTES
};
enum {
	PUBLISH_CONTEXT = 2, PUBLISH_STAGING, PUBLISH_TARGET,
	PUBLISH_CAPABILITY, PUBLISH_READ_ONLY, PUBLISH_SECRETS,
	PUBLISH_ATTRIBUTES
};

/* ---- attachment ------------------------------------------------------- */

static int
not_attached(struct pin_err *err)
{
	return (pin_err_set(err, PIN_EAGAIN,
	    "the volume is not attached to this node yet"));
}

static int
appears_attached(const struct csi_volume *volume)
{
	struct csi *csi = volume->csi;
	int is_attached;

	pthread_mutex_lock(&csi->lock);
	is_attached = csi->node != NULL &&
	    pin_node_has_attached(csi->node, pin_str(volume->unique_name));
	pthread_mutex_unlock(&csi->lock);
	return (is_attached);
}

static int
read_attachment(struct csi_volume *volume, struct pin_err *err)
{
	struct csi *csi = volume->csi;
	char name[PIN_ATTACHMENT_NAME_SIZE];
	char target[sizeof(ATTACHMENTS) + sizeof(name)];
	int rc;

	(void)pin_attachment_name(pin_str(volume->unique_name),
	    pin_str(csi->k->node), name);
	snprintf(target, sizeof(target), ATTACHMENTS "%s", name);
	pin_obj_free(&volume->attachment);
	rc = csi_api(csi, "GET", target, NULL, &volume->attachment, err);
	if (rc == PIN_OK && !pin_attachment_is_usable(volume->attachment))
		return (not_attached(err));
	return (rc);
}

/* The controller detaches only after removing the volume from a version of
 * the Node that does not have it in use. So once one version lists it as both
 * attached and in use, it stays attached. */
static int
hold_attachment(struct csi_volume *volume, struct pin_err *err)
{
	struct csi *csi = volume->csi;
	struct pin_obj *node = NULL;
	int rc;

	pthread_mutex_lock(&csi->lock);
	volume->is_in_use = volume->may_be_reported = 1;
	pthread_mutex_unlock(&csi->lock);
	rc = csi_report_in_use(csi, &node, err);
	if (rc == PIN_OK &&
	    !pin_node_has_attached(node, pin_str(volume->unique_name)))
		rc = not_attached(err);
	pin_obj_free(&node);
	return (rc == PIN_OK ? read_attachment(volume, err) : rc);
}

static void
put_publish_context(struct pin_out *message, uint32_t field,
    const struct pin_obj *o)
{
	pin_node item;

	if (o == NULL)
		return;
	item = pin_obj_first(o, csi_member(o, "status", "attachmentMetadata"));
	for (; item != 0; item = pin_obj_next(o, item))
		wire_put_entry(message, field, pin_obj_key(o, item),
		    pin_obj_str(o, item));
}

/* ---- the driver ------------------------------------------------------- */

/* Any other status is the driver's word that it has done nothing. */
static int
may_have_effect(int status)
{
	return (status == GRPC_OK || status == GRPC_CANCELLED ||
	    status == GRPC_DEADLINE_EXCEEDED || status == GRPC_UNAVAILABLE ||
	    status == GRPC_RESOURCE_EXHAUSTED || status == GRPC_ABORTED);
}

static int
stage_volume(struct csi_mount *mount, const struct csi_driver *driver,
    struct pin_err *err)
{
	const struct csi_request *request = mount->request;
	struct csi_volume *volume = mount->volume;
	struct pin_out message;
	int status;

	if (volume->is_staged || volume->staging[0] == '\0' ||
	    (driver->capabilities & CSI_CAN_STAGE) == 0)
		return (PIN_OK);
	if (dirs_make(volume->staging, 0750, err) != PIN_OK)
		return (err->code);
	csi_message_begin(&message, volume);
	put_publish_context(&message, STAGE_CONTEXT, volume->attachment);
	wire_put_text(&message, STAGE_PATH, pin_str(volume->staging));
	csi_put_capability(&message, STAGE_CAPABILITY, mount, driver);
	csi_put_map(&message, STAGE_SECRETS, request->stage_secrets);
	csi_put_map(&message, STAGE_ATTRIBUTES, request->stage_attributes);
	status = csi_rpc(volume->csi, &driver->endpoint,
	    CSI_NODE_SERVICE "NodeStageVolume", &message, CSI_OPERATION_MS,
	    NULL, err);
	volume->may_be_staged |= may_have_effect(status);
	volume->is_staged = status == GRPC_OK;
	return (status == GRPC_OK ? PIN_OK : err->code);
}

static int
publish_volume(struct csi_mount *mount, const struct csi_driver *driver,
    struct pin_err *err)
{
	const struct csi_request *request = mount->request;
	struct csi_volume *volume = mount->volume;
	char parent[KUBELET_PATH_MAX];
	struct pin_out message;
	int status;

	/* The target itself is the driver's to create. */
	snprintf(parent, sizeof(parent), "%s", mount->target);
	*strrchr(parent, '/') = '\0';
	if (dirs_make(parent, 0750, err) != PIN_OK)
		return (err->code);
	csi_message_begin(&message, volume);
	put_publish_context(&message, PUBLISH_CONTEXT, volume->attachment);
	if (volume->is_staged)
		wire_put_text(&message, PUBLISH_STAGING,
		    pin_str(volume->staging));
	wire_put_text(&message, PUBLISH_TARGET, pin_str(mount->target));
	csi_put_capability(&message, PUBLISH_CAPABILITY, mount, driver);
	if (mount->is_read_only)
		wire_put_number(&message, PUBLISH_READ_ONLY, 1);
	csi_put_map(&message, PUBLISH_SECRETS, request->publish_secrets);
	csi_put_map(&message, PUBLISH_ATTRIBUTES, request->publish_attributes);
	status = csi_rpc(volume->csi, &driver->endpoint,
	    CSI_NODE_SERVICE "NodePublishVolume", &message, CSI_OPERATION_MS,
	    NULL, err);
	mount->may_be_published |= may_have_effect(status);
	return (status == GRPC_OK ? PIN_OK : err->code);
}

static int
apply_fs_group(const struct csi_mount *mount, const struct csi_driver *driver,
    struct pin_err *err)
{
	const struct csi_request *request = mount->request;

	if (!request->may_chown || mount->volume->is_block || geteuid() != 0 ||
	    (driver->capabilities & CSI_CAN_MOUNT_GROUP) != 0)
		return (PIN_OK);
	return (claim_own(mount->target, request->fs_group,
	    request->chown_on_mismatch_only, err));
}

int
csi_publish(struct csi_mount *mount, struct pin_err *err)
{
	const struct csi_request *request = mount->request;
	struct csi_driver driver;
	int rc;

	if (mount->is_published && !request->requires_republish)
		return (PIN_OK);
	rc = csi_driver_of(mount->volume, &driver, err);
	if (rc != PIN_OK)
		return (rc);
	if (!mount->is_published) {
		if (request->requires_attach &&
		    !appears_attached(mount->volume))
			return (not_attached(err));
		if (!mount->is_recorded)
			rc = csi_record_write(mount, err);
		mount->is_recorded = rc == PIN_OK;
		if (rc == PIN_OK && request->requires_attach)
			rc = hold_attachment(mount->volume, err);
		if (rc == PIN_OK)
			rc = stage_volume(mount, &driver, err);
	}
	if (rc == PIN_OK)
		rc = publish_volume(mount, &driver, err);
	if (rc == PIN_OK)
		rc = apply_fs_group(mount, &driver, err);
	mount->is_published |= rc == PIN_OK;
	return (rc);
}
