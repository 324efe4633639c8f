/* SPDX-License-Identifier: BSD-2-Clause
 *
 * stats.c -- the job that asks a driver how full a volume is. The agent never
 * measures a CSI volume itself, since a dead file server would block it.
 * Runs as a task. Contract: CSI's NodeGetVolumeStats. */
#include "core/kubelet/csi/csi_int.h"

/* Fields of NodeGetVolumeStatsRequest and of VolumeUsage; its units. */
enum { STATS_PATH = 2, STATS_STAGING };
enum { USAGE_AVAILABLE = 1, USAGE_TOTAL, USAGE_USED, USAGE_UNIT };
enum { UNIT_BYTES = 1, UNIT_INODES };

static void
read_usage(struct csi_mount *mount, struct pin_str usage)
{
	int64_t available = (int64_t)wire_get_number(usage, USAGE_AVAILABLE);
	int64_t total = (int64_t)wire_get_number(usage, USAGE_TOTAL);
	int64_t used = (int64_t)wire_get_number(usage, USAGE_USED);
	uint64_t unit = wire_get_number(usage, USAGE_UNIT);

	if (unit == UNIT_BYTES) {
		mount->space.capacity = total;
		mount->space.available = available;
		mount->use.bytes = used;
	} else if (unit == UNIT_INODES) {
		mount->space.inodes = total;
		mount->space.inodes_free = available;
		mount->use.inodes = used;
	}
	mount->has_usage = 1;
}

/* answer: NULL after a failure, so that stale figures disappear. */
static void
store_usage(struct csi_mount *mount, const struct pin_buf *answer)
{
	struct wire field;

	field = wire_of(answer != NULL ? csi_bytes(answer) : PIN_STR(""));
	pthread_mutex_lock(&mount->volume->csi->lock);
	mount->has_usage = 0;
	while (wire_seek(&field, 1))
		read_usage(mount, field.text);
	pthread_mutex_unlock(&mount->volume->csi->lock);
}

int
csi_stats(struct csi_mount *mount, struct pin_err *err)
{
	const struct csi_volume *volume = mount->volume;
	struct pin_buf *answer = NULL;
	struct csi_driver driver;
	struct pin_out message;
	int rc = csi_driver_of(volume, &driver, err);

	if (rc == PIN_OK && (driver.capabilities & CSI_CAN_STATS) != 0) {
		csi_message_begin(&message, volume);
		wire_put_text(&message, STATS_PATH, pin_str(mount->target));
		if (volume->is_staged)
			wire_put_text(&message, STATS_STAGING,
			    pin_str(volume->staging));
		if (csi_rpc(volume->csi, &driver.endpoint,
		    CSI_NODE_SERVICE "NodeGetVolumeStats", &message,
		    CSI_QUERY_MS, &answer, err) != GRPC_OK)
			rc = err->code;
	}
	store_usage(mount, answer);
	pin_buf_put(&answer);
	return (rc);
}

int
csi_usage(struct kubelet *k, const char *target, struct disk_space *space,
    struct disk_use *use)
{
	const struct csi_mount *mount;
	int is_known;

	if (k->csi == NULL)
		return (0);
	pthread_mutex_lock(&k->csi->lock);
	mount = csi_mount_at(k->csi, target);
	is_known = mount != NULL && mount->has_usage;
	if (is_known) {
		*space = mount->space;
		*use = mount->use;
	}
	pthread_mutex_unlock(&k->csi->lock);
	return (is_known);
}
