/* SPDX-License-Identifier: BSD-2-Clause
 *
 * csi.h -- volumes of CSI drivers, as the rest of the node agent sees them.
 * Without the option csi-root, k->csi is NULL and nothing here runs.
 * Threads: as marked. Contract: docs/csi.md; no function waits for a driver. */
#ifndef PINTLE_KUBELET_CSI_H
#define PINTLE_KUBELET_CSI_H

#include "core/kubelet/disk.h"
#include "core/kubelet/kubelet_int.h"

int	csi_open(struct kubelet *, struct pin_err *);	/* control thread */
void	csi_start(struct kubelet *);			/* loop */
void	csi_stop(struct kubelet *);			/* loop */
void	csi_close(struct kubelet *);	/* the loop and all tasks are gone */

/* One volume of a pod. Both objects are NULL for an inline volume. */
struct csi_use {
	struct kpod	*pod;
	pin_node	 volume;	/* in spec.volumes */
	const struct pin_obj *claim, *pv;
};

/* The pod's worker. PIN_OK: the volume is published at `target`. PIN_EAGAIN:
 * not yet, and the pod is kicked when it is. Call it again whenever an object
 * that the pod needs has changed. */
int	csi_acquire(const struct csi_use *, char target[KUBELET_PATH_MAX],
	    struct pin_err *);
/* The pod's worker, once no container runs. Returns 1 when all its volumes are
 * unpublished; otherwise the pod is kicked later. */
int	csi_release(struct kpod *);
/* Loop, once all pods are known: releases the volumes of any other pod. */
void	csi_release_orphans(struct kubelet *);

/* Any thread. Does the path have the form of a target? */
int	csi_is_target(const char *path);
int	csi_is_read_only(struct kubelet *, const char *target);
/* What the driver last reported. Returns 0 if it has reported nothing. */
int	csi_usage(struct kubelet *, const char *target, struct disk_space *,
	    struct disk_use *);

#endif
