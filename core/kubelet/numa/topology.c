/* SPDX-License-Identifier: BSD-2-Clause
 *
 * topology.c -- the topology manager: finds the smallest set of NUMA nodes on
 * which all resources of a container, or of a pod, are free.
 *
 * That set is "preferred" if none of the resources could make do with fewer
 * nodes on an idle machine. The policies differ only in what they accept.
 * Pure. Contract: numa_int.h. */
#include "core/kubelet/numa/numa_int.h"
#include "lib/resources/peak.h"

/* Resources are numbered: these two, then the pod's pools of devices. */
enum { RESOURCE_CPUS, RESOURCE_MEMORY, RESOURCE_POOLS };

static uint32_t
mask_width(uint32_t mask)
{
	uint32_t width = 0;

	for (; mask != 0; mask &= mask - 1)
		width++;
	return (width);
}

uint32_t
mask_next(const struct numa_machine *machine, uint32_t mask)
{
	uint32_t end = UINT32_C(1) << machine->nnodes;
	uint32_t width = mask_width(mask);

	while (++mask < end)
		if (mask_width(mask) == width)
			return (mask);
	return (width < machine->nnodes ? (UINT32_C(2) << width) - 1 : 0);
}

static int64_t
container_wants(const struct numa_pod *pod, uint32_t index, uint32_t resource,
    uint32_t kind)
{
	if (resource == RESOURCE_CPUS)
		return (pod->container[index].wants_cpus);
	if (resource == RESOURCE_MEMORY)
		return (pod->container[index].wants_memory[kind]);
	return (pod->pool[resource - RESOURCE_POOLS].wants[index]);
}

static int64_t
scope_wants(const struct placing *p, uint32_t resource, uint32_t kind)
{
	const struct numa_pod *pod = p->pod;
	struct peak peak = { 0, 0 };

	if (!p->policy->pod_scope)
		return (container_wants(pod, p->index, resource, kind));
	for (uint32_t i = 0; i < pod->n; i++)
		peak_add(&peak, container_wants(pod, i, resource, kind),
		    pod->container[i].is_transient);
	return (peak.most);
}

static int
resource_fit(const struct placing *p, uint32_t resource, uint32_t mask)
{
	int64_t memory[NUMA_KINDS_MAX];

	if (resource == RESOURCE_CPUS)
		return (cpus_fit(p, scope_wants(p, resource, 0), mask));
	if (resource >= RESOURCE_POOLS)
		return (pool_fit(p, &p->pod->pool[resource - RESOURCE_POOLS],
		    scope_wants(p, resource, 0), mask));
	for (uint32_t kind = 0; kind < NUMA_KINDS_MAX; kind++)
		memory[kind] = scope_wants(p, resource, kind);
	return (memory_fit(p, memory, mask));
}

/* The worst and the best fit among the resources that are not indifferent. */
static void
rate_mask(const struct placing *p, uint32_t mask, int *worst, int *best)
{
	*worst = FIT_NOW;
	*best = FIT_INDIFFERENT;
	for (uint32_t i = 0; i < RESOURCE_POOLS + p->pod->npools; i++) {
		int fit = resource_fit(p, i, mask);

		if (fit != FIT_INDIFFERENT && fit < *worst)
			*worst = fit;
		if (fit > *best)
			*best = fit;
	}
}

int
topology_align(const struct placing *p, uint32_t *affinity)
{
	uint32_t mask = 0, preferred_width = 0;
	int worst, best;

	*affinity = 0;
	if (p->policy->topology == TOPOLOGY_NONE)
		return (1);
	while ((mask = mask_next(p->machine, mask)) != 0) {
		rate_mask(p, mask, &worst, &best);
		if (best == FIT_INDIFFERENT)
			return (1);
		if (best >= FIT_WHEN_IDLE && preferred_width == 0)
			preferred_width = mask_width(mask);
		if (worst == FIT_NOW)
			break;
	}
	*affinity = mask;
	if (p->policy->topology == TOPOLOGY_SINGLE_NODE)
		return (mask_width(mask) == 1);
	if (p->policy->topology == TOPOLOGY_RESTRICTED)
		return (mask != 0 && mask_width(mask) == preferred_width);
	return (1);
}
