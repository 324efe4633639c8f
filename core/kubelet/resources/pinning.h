/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pinning.h -- the state of the CPU, memory and topology managers. It consists
 * of the tenants' placements alone; what is free is derived from them. A
 * placement is on disk before any container of its pod starts.
 * Threads: work pool. Contract: numa/numa.h makes the decisions. */
#ifndef PINTLE_KUBELET_PINNING_H
#define PINTLE_KUBELET_PINNING_H

#include "core/kubelet/resources/resources_int.h"

/* layout.c, control thread. Reads the machine and the checkpoints. */
int	pinning_open(struct resources *, struct pin_err *);
/* Indexes into the machine's tables; -1: it has no such thing. */
int	layout_node(const struct numa_machine *, int64_t id);
int	layout_kind(const struct numa_machine *, int64_t page_size);
struct cpulist layout_node_ids(const struct numa_machine *, uint32_t mask);

/* pinning.c, with k->lock held. Reserves the pod's devices and, for a new pod,
 * CPUs and memory. PIN_EAGAIN: it has to wait. PIN_EINVALID: it is rejected. */
int	pinning_place(const struct kpod *, struct tenant *, int is_new,
	    const char **reason, struct pin_err *);
/* NULL if the tenant is, or if nothing of it is pinned. */
const struct numa_container *pinning_of(const struct tenant *,
	    struct pin_str container);

/* Without the lock. The lists are for the caller to free; NULL: all. */
int	pinning_is_exclusive(const struct kpod *, const struct kcontainer *);
char	*pinning_cpus(const struct kpod *, const struct kcontainer *);
char	*pinning_memory_nodes(const struct kpod *, const struct kcontainer *);
/* Moves the containers of the shared pool, if the pool has changed. */
void	pinning_update_pool(struct resources *);
/* The same for one container, which may have missed a change while starting. */
void	pinning_started(const struct kpod *, const struct kcontainer *);

/* checkpoint.c */
void	checkpoints_load(struct resources *);
int	checkpoint_save(const struct resources *, struct tenant *,
	    struct pin_err *);
void	checkpoint_remove(const struct resources *, const char *uid);

#endif
