/* SPDX-License-Identifier: BSD-2-Clause
 *
 * block.h -- raw block volumes: claims of volumeMode Block, which containers
 * name in volumeDevices.
 * Work pool. Contract: docs/volumes.md, "Block devices". */
#ifndef PINTLE_KUBELET_BLOCK_H
#define PINTLE_KUBELET_BLOCK_H

#include "core/kubelet/devices/devices.h"

/* Refuses a block volume in volumeMounts, and any other in volumeDevices. */
int	block_check_use(const struct kpod *, pin_node volume, int is_block,
	    struct pin_err *);
int	block_check_device(const char *path, struct pin_err *);
/* Adds the container's volumeDevices to its device nodes. */
int	block_give(const struct kpod *, const struct kcontainer *,
	    struct gifts *, struct pin_err *);

#endif
