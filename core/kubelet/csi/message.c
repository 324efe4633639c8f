/* SPDX-License-Identifier: BSD-2-Clause
 *
 * message.c -- the parts that several messages of the Node service share.
 * Pure. Contract: csi.proto of CSI 1.x. */
#include <stdio.h>

#include "core/kubelet/csi/csi_int.h"

/* Fields of VolumeCapability and of its parts; the access modes. */
enum { CAPABILITY_BLOCK = 1, CAPABILITY_MOUNT, CAPABILITY_ACCESS };
enum { ACCESS_MODE = 1 };
enum { MOUNT_FS_TYPE = 1, MOUNT_FLAGS, MOUNT_GROUP };
enum {
	SINGLE_NODE_WRITER = 1,
	MULTI_NODE_READER_ONLY = 3,
	MULTI_NODE_MULTI_WRITER = 5,
	SINGLE_NODE_SINGLE_WRITER = 6,
	SINGLE_NODE_MULTI_WRITER = 7,
};

/* Every request about a volume begins with volume_id = 1. */
void
csi_message_begin(struct pin_out *message, const struct csi_volume *volume)
{
	pin_out_init(message, NULL, GRPC_MESSAGE_MAX);
	wire_put_text(message, 1, pin_str(volume->handle));
}

void
csi_put_map(struct pin_out *out, uint32_t field, const struct csi_pair *pair)
{
	for (; pair != NULL; pair = pair->next)
		wire_put_entry(out, field, pair->key, pair->value);
}

/* As upstream, the first of a PersistentVolume's modes counts. */
static uint64_t
access_mode(const struct pin_obj *pv, const struct csi_driver *driver)
{
	struct pin_str mode = PIN_STR("ReadWriteOnce");

	if (pv != NULL) {
		pin_node modes = csi_member(pv, "spec", "accessModes");

		mode = pin_obj_str(pv, pin_obj_first(pv, modes));
	}
	if (pin_str_is(mode, "ReadOnlyMany"))
		return (MULTI_NODE_READER_ONLY);
	if (pin_str_is(mode, "ReadWriteMany"))
		return (MULTI_NODE_MULTI_WRITER);
	if ((driver->capabilities & CSI_CAN_MULTI_WRITER) == 0)
		return (SINGLE_NODE_WRITER);
	if (pin_str_is(mode, "ReadWriteOncePod"))
		return (SINGLE_NODE_SINGLE_WRITER);
	return (SINGLE_NODE_MULTI_WRITER);
}

static void
put_mount_volume(struct pin_out *out, const struct csi_request *request,
    const struct csi_driver *driver)
{
	const struct pin_obj *pv = request->pv;
	size_t begin = wire_begin(out, CAPABILITY_MOUNT);
	pin_node option = 0;
	char group[24];

	wire_put_text(out, MOUNT_FS_TYPE, request->fs_type);
	if (pv != NULL)
		option = pin_obj_first(pv,
		    csi_member(pv, "spec", "mountOptions"));
	for (; option != 0; option = pin_obj_next(pv, option))
		wire_put_text(out, MOUNT_FLAGS, pin_obj_str(pv, option));
	if (request->fs_group >= 0 &&
	    (driver->capabilities & CSI_CAN_MOUNT_GROUP) != 0) {
		snprintf(group, sizeof(group), "%lld",
		    (long long)request->fs_group);
		wire_put_text(out, MOUNT_GROUP, pin_str(group));
	}
	wire_end(out, begin);
}

void
csi_put_capability(struct pin_out *out, uint32_t field,
    const struct csi_mount *mount, const struct csi_driver *driver)
{
	size_t capability = wire_begin(out, field), access;

	if (mount->volume->is_block)
		wire_put_text(out, CAPABILITY_BLOCK, PIN_STR(""));
	else
		put_mount_volume(out, mount->request, driver);
	access = wire_begin(out, CAPABILITY_ACCESS);
	wire_put_number(out, ACCESS_MODE,
	    access_mode(mount->request->pv, driver));
	wire_end(out, access);
	wire_end(out, capability);
}
