/* SPDX-License-Identifier: BSD-2-Clause
 *
 * memory.c -- the memory manager's Static policy: on which NUMA nodes the
 * memory and huge pages of a container are guaranteed.
 *
 * The kernel may take a container's pages from any of its nodes. A guarantee
 * therefore holds only if containers that share one node share all their nodes.
 * Pure. Contract: numa_int.h. */
#include "core/kubelet/numa/numa_int.h"

static int
has_room(const struct numa_memory *memory, const int64_t wants[NUMA_KINDS_MAX],
    uint32_t mask)
{
	for (uint32_t kind = 0; kind < NUMA_KINDS_MAX; kind++) {
		int64_t sum = 0;

		for (uint32_t node = 0; node < NUMA_NODES_MAX; node++)
			if (mask_has(mask, node))
				sum += memory->bytes[node][kind];
		if (sum < wants[kind])
			return (0);
	}
	return (1);
}

int
memory_fit(const struct placing *p, const int64_t wants[NUMA_KINDS_MAX],
    uint32_t mask)
{
	if (wants[0] == 0)
		return (FIT_INDIFFERENT);
	if (!has_room(&p->machine->allocatable, wants, mask))
		return (FIT_NEVER);
	for (uint32_t node = 0; node < NUMA_NODES_MAX; node++) {
		uint32_t group = p->free.group[node];

		if (mask_has(mask, node) && group != 0 && group != mask)
			return (FIT_WHEN_IDLE);
	}
	if (!has_room(&p->free.memory, wants, mask))
		return (FIT_WHEN_IDLE);
	return (FIT_NOW);
}

/* An affinity always fits, since it was chosen with this demand in mind. */
static uint32_t
choose_nodes(const struct placing *p, const struct numa_container *c)
{
	uint32_t mask = 0;

	if (c->affinity != 0)
		return (c->affinity);
	do
		mask = mask_next(p->machine, mask);
	while (mask != 0 && memory_fit(p, c->wants_memory, mask) != FIT_NOW);
	return (mask);
}

static void
take_kind(struct placing *p, struct numa_container *c, uint32_t kind)
{
	int64_t needed = c->wants_memory[kind];

	for (uint32_t node = 0; node < NUMA_NODES_MAX; node++) {
		int64_t *available = &p->free.memory.bytes[node][kind];
		int64_t part = needed < *available ? needed : *available;

		if (!mask_has(c->memory_nodes, node))
			continue;
		c->memory.bytes[node][kind] = part;
		needed -= part;
		if (!c->is_transient)
			*available -= part;
	}
}

const char *
memory_assign(struct placing *p, struct pin_err *err)
{
	struct numa_container *c = &p->pod->container[p->index];

	if (c->wants_memory[0] == 0)
		return (NULL);
	c->memory_nodes = choose_nodes(p, c);
	if (c->memory_nodes == 0) {
		(void)pin_err_set(err, PIN_EINVALID, "no set of NUMA nodes has "
		    "enough free memory for container %s", c->name);
		return (NUMA_EXHAUSTED);
	}
	for (uint32_t kind = 0; kind < NUMA_KINDS_MAX; kind++)
		take_kind(p, c, kind);
	for (uint32_t node = 0; node < NUMA_NODES_MAX; node++)
		if (mask_has(c->memory_nodes, node))
			p->free.group[node] = c->memory_nodes;
	return (NULL);
}
