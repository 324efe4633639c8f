/* SPDX-License-Identifier: BSD-2-Clause
 *
 * devices.h -- device plugins: programs that report devices of this node over
 * gRPC and say what a container needs to use them. Devices are reserved when a
 * pod is admitted, and prepared by their plugin when a container starts.
 * Threads: plugins belong to the loop; devices and their holders are guarded by
 * k->lock. Contract: device plugin API v1beta1; docs/resources.md. */
#ifndef PINTLE_KUBELET_DEVICES_H
#define PINTLE_KUBELET_DEVICES_H

#include "core/kubelet/kubelet_int.h"
#include "core/kubelet/numa/numa.h"

#define DEVICES_MAX		4096	/* of one plugin */
#define DEVICE_PLUGINS_MAX	64
#define DEVICE_ID_MAX		128	/* with NUL */
#define DEVICE_GIFTS_MAX	64	/* of each kind, for one container */

struct device {
	char		 id[DEVICE_ID_MAX];
	int		 is_healthy;
	uint32_t	 nnodes;
	uint32_t	 node[NUMA_NODES_MAX];	/* ids of its NUMA nodes */
};

/* What a container gets with its devices; strings live in the arena. */
struct gifts {
	struct pin_arena *arena;
	uint32_t	 nenv, nmounts, nnodes, ncdi;
	struct { const char *name, *value; } env[DEVICE_GIFTS_MAX];
	struct pin_mount mount[DEVICE_GIFTS_MAX];
	struct pin_device node[DEVICE_GIFTS_MAX];
	const char	*cdi[DEVICE_GIFTS_MAX];	/* "VENDOR/CLASS=NAME" */
};

/* The plugins' socket is made, and what containers have is read. */
void	devices_open(struct kubelet *);
void	devices_hush(struct kubelet *);		/* nobody registers any more */
void	devices_stop(struct kubelet *);		/* loop */
void	devices_close(struct kubelet *);	/* the loop is gone */

/* ---- with k->lock held ------------------------------------------------- */

/* Has a plugin ever registered this resource? */
int	devices_know(const struct kubelet *, struct pin_str resource);
/* Members of a ResourceList, each after a comma. */
void	devices_write(const struct kubelet *, int is_allocatable,
	    struct pin_out *);
/* Admission, without releasing the lock in between: devices_offer adds a pool
 * for each resource that the pod asks for, devices_reserve records what was
 * chosen from them, and devices_withdraw frees the pools. The machine is NULL
 * where locality does not matter. */
void	devices_offer(const struct kpod *, const struct numa_machine *,
	    struct numa_pod *);
void	devices_reserve(const struct kpod *, const struct numa_machine *,
	    const struct numa_pod *);
void	devices_withdraw(struct numa_pod *);
void	devices_release(struct kubelet *, const char *pod_uid);

typedef void device_fn(void *arg, const char *resource, const struct device *);
void	devices_each_healthy(const struct kubelet *, device_fn *, void *arg);
void	devices_each_held(const struct kubelet *, const char *pod_uid,
	    struct pin_str container, device_fn *, void *arg);

/* ---- on the pod's worker ----------------------------------------------- */

/* PIN_EAGAIN: a plugin is being asked, and its answer wakes the pod.
 * PIN_ENOTFOUND: a plugin has failed or is not running. */
int	devices_give(struct kpod *, const struct kcontainer *, struct gifts *,
	    struct pin_err *);
/* gifts.c: an AllocateResponse into gifts. PIN_EINVALID: it cannot be had. */
int	gifts_read(struct gifts *, struct pin_str answer, struct pin_err *);
void	gifts_fini(struct gifts *);
/* cdi.c: adds what a CDI device consists of, from the specifications in `dir`.
 * PIN_ENOTFOUND: none describes it. PIN_EINVALID: it cannot be honoured. */
int	cdi_resolve(struct pin_host *, const char *dir, const char *device,
	    struct gifts *, struct pin_err *);

#endif
