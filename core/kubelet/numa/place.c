/* SPDX-License-Identifier: BSD-2-Clause
 *
 * place.c -- places a pod container by container: the topology manager
 * chooses NUMA nodes, then devices, CPUs and memory are taken from them.
 * Pure. Contract: numa.h. */
#include "core/kubelet/numa/numa_int.h"
#include "lib/resources/peak.h"

void
numa_free_init(struct numa_free *supply, const struct numa_machine *machine)
{
	*supply = (struct numa_free){
		.cpus = machine->online,
		.memory = machine->allocatable,
	};
	cpulist_subtract(&supply->cpus, &machine->reserved);
}

static void
deduct_memory(struct numa_free *supply, const struct numa_pod *pod,
    uint32_t node, uint32_t kind)
{
	int64_t *available = &supply->memory.bytes[node][kind];
	struct peak peak = { 0, 0 };

	for (uint32_t i = 0; i < pod->n; i++) {
		const struct numa_container *c = &pod->container[i];

		peak_add(&peak, c->memory.bytes[node][kind], c->is_transient);
		if (mask_has(c->memory_nodes, node))
			supply->group[node] = c->memory_nodes;
	}
	/* The reservation may have grown since the pod was placed. */
	*available = peak.most < *available ? *available - peak.most : 0;
}

void
numa_free_deduct(struct numa_free *supply, const struct numa_pod *pod)
{
	for (uint32_t i = 0; i < pod->n; i++)
		cpulist_subtract(&supply->cpus, &pod->container[i].cpus);
	for (uint32_t node = 0; node < NUMA_NODES_MAX; node++)
		for (uint32_t kind = 0; kind < NUMA_KINDS_MAX; kind++)
			deduct_memory(supply, pod, node, kind);
}

const char *
numa_place(const struct numa_machine *machine,
    const struct manager_policy *policy, const struct numa_free *supply,
    struct numa_pod *pod, struct pin_err *err)
{
	struct placing p = { .machine = machine, .policy = policy, .pod = pod,
	    .free = *supply };
	const char *reason = NULL;
	uint32_t affinity = 0;

	for (; p.index < pod->n && reason == NULL; p.index++) {
		int starts_scope = p.index == 0 || !policy->pod_scope;

		if (starts_scope && !topology_align(&p, &affinity)) {
			(void)pin_err_set(err, PIN_EINVALID, "Resources cannot "
			    "be allocated with Topology locality");
			return (NUMA_UNALIGNED);
		}
		pod->container[p.index].affinity = affinity;
		reason = pools_assign(&p, err);
		if (reason == NULL)
			reason = cpus_assign(&p, err);
		if (reason == NULL)
			reason = memory_assign(&p, err);
	}
	return (reason);
}

const char *
numa_place_devices(struct numa_pod *pod, struct pin_err *err)
{
	struct placing p = { .pod = pod };
	const char *reason = NULL;

	for (; p.index < pod->n && reason == NULL; p.index++)
		reason = pools_assign(&p, err);
	return (reason);
}
