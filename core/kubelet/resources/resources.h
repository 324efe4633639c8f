/* SPDX-License-Identifier: BSD-2-Clause
 *
 * resources.h -- how the machine is divided among pods: what is allocatable,
 * what each admitted pod holds, and the limits that runtimes are given.
 * Threads: functions that take a pod run on its worker; others as marked.
 * Contract: docs/resources.md. */
#ifndef PINTLE_KUBELET_RESOURCES_H
#define PINTLE_KUBELET_RESOURCES_H

#include "core/kubelet/kubelet_int.h"

/* Control thread. open fails if the configuration does not suit the machine. */
int	resources_open(struct kubelet *, struct pin_err *);
void	resources_close(struct kubelet *);	/* the loop is gone */
/* podresources.c, control thread: the PodResources API, if it is configured. */
void	podresources_open(struct kubelet *);
void	podresources_close(struct kubelet *);

/* ---- the node ---------------------------------------------------------- */

/* allocatable.c, work pool. In the units of machine_has. */
void	resources_allocatable(const struct kubelet *, int64_t out[KRES__COUNT]);
/* The members "capacity" and "allocatable" of the Node's status. */
void	resources_write(const struct kubelet *, struct pin_out *);
/* Any thread. How many pods the node admits. */
uint32_t resources_max_pods(const struct kubelet *);
/* Loop. Members of /configz, each followed by a comma. */
void	resources_write_config(const struct kubelet *, struct pin_out *);
/* extended.c, loop. The Node as the API server has it; NULL: it was deleted. */
void	resources_node_changed(struct kubelet *, const struct pin_obj *);

/* ---- a pod ------------------------------------------------------------- */

/* admission.c. PIN_EINVALID names what this node cannot give the pod. */
int	resources_refuse(const struct kpod *, struct pin_err *);
/* After pod_admit. Returns 0 while the pod has to wait, and 1 once it holds its
 * resources or has been failed for lack of them. */
int	resources_admit(struct kpod *);
/* Work pool. No container of the pod runs, or will run again. */
void	resources_release(struct kubelet *, const char *uid);

/* limits.c. Completes the container with its limits and has it started. */
int	resources_start(struct kpod *, const struct kcontainer *,
	    const struct pin_container *, struct pin_err *);
void	resources_of_container(const struct kpod *, const struct kcontainer *,
	    struct pin_container_limits *);
/* A limit in spec.resources, and that of the pod's cgroup; 0: none. The unit of
 * cpu is thousandths. */
int64_t	resources_pod_level_limit(const struct kpod *, const char *resource);
int64_t	resources_pod_limit(const struct kpod *, const char *resource);
/* PIN_ELIMIT: the managers' policies rule out resizing this pod. */
int	resources_check_resize(const struct kpod *, struct pin_err *);
/* Fits the pod's cgroup to what its containers have or are about to get. To be
 * called before and after they are resized. */
int	resources_resize_pod(struct kpod *, struct pin_err *);
/* hugepages.c. The page size for an emptyDir of medium HugePages[-SIZE], or 0
 * if the pod's requests do not determine one. */
int64_t	resources_medium_page_size(const struct kpod *, struct pin_str medium);

#endif
