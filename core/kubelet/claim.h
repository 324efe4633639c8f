/* SPDX-License-Identifier: BSD-2-Clause
 *
 * claim.h -- volumes that a claim stands for (persistentVolumeClaim and
 * ephemeral), and inline CSI volumes. The pod's directory has a link to where
 * the volume is; once it is there the pod keeps it, whatever becomes of the
 * claim.
 * Work pool. Contract: docs/volumes.md; upstream's words. */
#ifndef PINTLE_KUBELET_CLAIM_H
#define PINTLE_KUBELET_CLAIM_H

#include "core/kubelet/kubelet_int.h"

#define CLAIM_DEPTH_MAX	256	/* folders in one another that fsGroup is
				 * given to */

int	claim_is(const struct pin_obj *pod, pin_node volume);
int	claim_read_only(const struct pin_obj *pod, pin_node volume);
/* link: DATA/pods/UID/volumes/NAME. PIN_EAGAIN: not told yet, or being made;
 * PIN_EINVALID: not on this node. */
int	claim_make(struct kpod *, pin_node volume, const char *link,
	    struct pin_err *);
/* Where the link leads. -1: it is not there. */
int	claim_path(const char *link, char out[KUBELET_PATH_MAX]);

/* claim_own.c: gives everything below path to the group, to read and write.
 * if_needed: only when the folder itself is not so. */
int	claim_own(const char *path, int64_t gid, int if_needed,
	    struct pin_err *);

#endif
