/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pools.c -- which devices a container gets: first those of the pod's init
 * containers, then those on its NUMA nodes, then any.
 * Pure. Contract: numa_int.h. */
#include "core/kubelet/numa/numa_int.h"

enum { RANK_REUSED, RANK_LOCAL, RANK_REMOTE, RANK_UNAVAILABLE };

/* The containers whose devices the next one cannot have. */
static uint64_t
rivals(const struct placing *p)
{
	uint64_t bits = UINT64_C(1) << p->index;

	for (uint32_t i = 0; i < p->pod->n; i++)
		if (!p->pod->container[i].is_transient)
			bits |= UINT64_C(1) << i;
	return (bits);
}

static int
rank_of(const struct numa_device *device, uint64_t excluded, uint32_t mask)
{
	if (!device->is_available || (device->holders & excluded) != 0)
		return (RANK_UNAVAILABLE);
	if (device->holders != 0)
		return (RANK_REUSED);
	return ((device->nodes & mask) != 0 ? RANK_LOCAL : RANK_REMOTE);
}

int
pool_fit(const struct placing *p, const struct numa_pool *pool, int64_t wants,
    uint32_t mask)
{
	uint64_t excluded = rivals(p);
	int64_t local = 0, available = 0;
	int has_topology = 0, reuses_remote = 0;

	for (uint32_t i = 0; i < pool->n && wants > 0; i++) {
		const struct numa_device *device = &pool->device[i];
		int rank = rank_of(device, excluded, mask);

		if (device->nodes == 0)
			continue;
		has_topology = 1;
		if ((device->nodes & mask) == 0) {
			reuses_remote |= rank == RANK_REUSED;
			continue;
		}
		local++;
		available += rank != RANK_UNAVAILABLE;
	}
	if (!has_topology)
		return (FIT_INDIFFERENT);
	if (local < wants)
		return (FIT_NEVER);
	return (available < wants || reuses_remote ? FIT_WHEN_IDLE : FIT_NOW);
}

/* Returns how many it has taken. */
static int64_t
take_devices(const struct placing *p, struct numa_pool *pool, int64_t wants)
{
	uint32_t affinity = p->pod->container[p->index].affinity;
	uint64_t excluded = rivals(p);
	int64_t taken = 0;

	for (int rank = RANK_REUSED; rank < RANK_UNAVAILABLE; rank++)
		for (uint32_t i = 0; i < pool->n && taken < wants; i++) {
			struct numa_device *device = &pool->device[i];

			if (rank_of(device, excluded, affinity) != rank)
				continue;
			device->holders |= UINT64_C(1) << p->index;
			taken++;
		}
	return (taken);
}

const char *
pools_assign(struct placing *p, struct pin_err *err)
{
	for (uint32_t i = 0; i < p->pod->npools; i++) {
		struct numa_pool *pool = &p->pod->pool[i];
		long long wants = pool->wants[p->index];
		long long taken = take_devices(p, pool, wants);

		if (taken == wants)
			continue;
		(void)pin_err_set(err, PIN_EINVALID, "requested number of "
		    "devices unavailable for %s. Requested: %lld, "
		    "Available: %lld", pool->resource, wants, taken);
		return (NUMA_EXHAUSTED);
	}
	return (NULL);
}
