/* SPDX-License-Identifier: BSD-2-Clause
 *
 * numa_int.h -- between the files that place a pod.
 * Pure. Contract: numa.h. */
#ifndef PINTLE_KUBELET_NUMA_INT_H
#define PINTLE_KUBELET_NUMA_INT_H

#include "core/kubelet/numa/numa.h"

/* A pod whose first `index` containers have been placed. */
struct placing {
	const struct numa_machine *machine;
	const struct manager_policy *policy;
	struct numa_pod	*pod;
	uint32_t	 index;
	struct numa_free free;		/* including what can be reused */
	struct cpulist	 reusable;	/* CPUs of transient containers */
};

/* How well a set of NUMA nodes suits the demand for one resource. */
enum {
	FIT_INDIFFERENT,	/* no demand, or it has no locality */
	FIT_NEVER,		/* the nodes are too small, even when idle */
	FIT_WHEN_IDLE,
	FIT_NOW
};

/* topology.c. Iterates over all masks from 0 until it returns 0: those with the
 * fewest nodes first, and among them those with the lowest nodes. */
uint32_t mask_next(const struct numa_machine *, uint32_t mask);
/* Chooses the nodes for the next container or, in pod scope, for the whole pod.
 * Returns 0 if the policy rejects the best choice there is. */
int	topology_align(const struct placing *, uint32_t *affinity);

/* For each resource: a FIT_ value, and the assignment to the next container,
 * which returns as numa_place does. */
int	cpus_fit(const struct placing *, int64_t wants, uint32_t mask);
const char *cpus_assign(struct placing *, struct pin_err *);
int	memory_fit(const struct placing *, const int64_t wants[NUMA_KINDS_MAX],
	    uint32_t mask);
const char *memory_assign(struct placing *, struct pin_err *);
int	pool_fit(const struct placing *, const struct numa_pool *,
	    int64_t wants, uint32_t mask);
const char *pools_assign(struct placing *, struct pin_err *);

static inline int
mask_has(uint32_t mask, uint32_t node)
{
	return (((mask >> node) & 1) != 0);
}

#endif
