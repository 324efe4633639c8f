/* SPDX-License-Identifier: BSD-2-Clause
 *
 * layout.c -- the machine as the managers see it: its hardware, less the CPUs
 * and memory that the configuration reserves.
 * Threads, contract: pinning.h. */
#include <stdlib.h>

#include "core/kubelet/resources/pinning.h"

int
layout_node(const struct numa_machine *m, int64_t id)
{
	for (uint32_t node = 0; node < m->nnodes; node++)
		if (m->node[node].id == id)
			return ((int)node);
	return (-1);
}

int
layout_kind(const struct numa_machine *m, int64_t page_size)
{
	for (uint32_t kind = 0; kind < m->nkinds; kind++)
		if (m->page_size[kind] == page_size)
			return ((int)kind);
	return (-1);
}

struct cpulist
layout_node_ids(const struct numa_machine *m, uint32_t mask)
{
	struct cpulist ids = { { 0 } };

	for (uint32_t node = 0; node < m->nnodes; node++)
		if ((mask >> node & 1) != 0)
			cpulist_add(&ids, m->node[node].id);
	return (ids);
}

static int
reserve_cpus(const struct resources_config *config, struct numa_machine *m,
    struct pin_err *err)
{
	int64_t whole_cpus = (config->reserved[RESERVED_CPU] + 999) / 1000;

	m->reserved = config->reserved_cpus;
	CPULIST_FOREACH(cpu, &m->reserved)
		if (!cpulist_has(&m->online, cpu))
			return (pin_err_set(err, PIN_ECONFIG,
			    "reserved-cpus: CPU %u is not online", cpu));
	numa_take_cpus(m, &m->online, whole_cpus, &m->reserved);
	return (PIN_OK);
}

/* The nodes must add up to the Node's allocatable memory, or the scheduler and
 * the memory manager would disagree about what fits. */
static int
reserve_memory(const struct resources_config *config, long long expected,
    struct numa_machine *m, struct pin_err *err)
{
	long long total = 0;

	for (uint32_t i = 0; i < config->nmemory; i++) {
		const struct reserved_memory *item = &config->memory[i];
		int node = layout_node(m, item->node);
		int kind = layout_kind(m, item->page_size);

		if (node < 0 || kind < 0 ||
		    m->allocatable.bytes[node][kind] < item->bytes)
			return (pin_err_set(err, PIN_ECONFIG,
			    "reserved-memory: item %u: the machine does not "
			    "have that on NUMA node %lld", i + 1,
			    (long long)item->node));
		m->allocatable.bytes[node][kind] -= item->bytes;
		if (kind == 0)
			total += item->bytes;
	}
	if (total == expected)
		return (PIN_OK);
	return (pin_err_set(err, PIN_ECONFIG, "reserved-memory adds up to %lld "
	    "bytes, but must equal the memory in system-reserved, "
	    "kube-reserved and eviction-hard: %lld bytes", total, expected));
}

int
pinning_open(struct resources *r, struct pin_err *err)
{
	const struct manager_policy *policy = &r->config.policy;
	int needs_nodes =
	    policy->static_memory || policy->topology != TOPOLOGY_NONE;
	int64_t has[KRES__COUNT], memory;
	int rc;

	if (!policy->static_cpus && !needs_nodes)
		return (PIN_OK);
	machine_has(r->k, has);
	memory = has[KRES_MEMORY];
	r->machine = pin_xcalloc(1, sizeof(*r->machine));
	rc = hardware_layout(r->k->host, HARDWARE_SYS, memory, r->machine, err);
	if (rc == PIN_OK && needs_nodes && r->machine->nnodes == 0)
		rc = pin_err_set(err, PIN_ECONFIG, "the memory and topology "
		    "managers support at most %d NUMA nodes", NUMA_NODES_MAX);
	if (rc == PIN_OK)
		rc = reserve_cpus(&r->config, r->machine, err);
	if (rc == PIN_OK && policy->static_memory)
		rc = reserve_memory(&r->config,
		    withheld(r, KRES_MEMORY, memory), r->machine, err);
	if (rc == PIN_OK)
		checkpoints_load(r);
	return (rc);
}
