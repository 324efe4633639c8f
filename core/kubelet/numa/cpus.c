/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cpus.c -- the CPU manager's static policy: which CPUs a container gets
 * for itself.
 * Pure. Contract: numa.h, numa_int.h. */
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/numa/numa_int.h"

/* How many CPUs of a set are in each socket, node and core. */
struct census {
	uint16_t	 in[NUMA_LEVELS][CPULIST_MAX];
};

struct packing {
	const struct numa_machine *machine;
	uint32_t	 levels[NUMA_LEVELS];	/* the largest domains first */
	struct cpulist	 left;
	struct census	 online, available;
};

static uint32_t
count_domains(const struct numa_machine *m, uint32_t level)
{
	uint32_t n = 0;

	CPULIST_FOREACH(cpu, &m->online)
		n += m->domain[level][cpu] == cpu;
	return (n);
}

static void
take_census(const struct numa_machine *m, const struct cpulist *cpus,
    struct census *census)
{
	memset(census, 0, sizeof(*census));
	CPULIST_FOREACH(cpu, cpus)
		for (uint32_t level = 0; level < NUMA_LEVELS; level++)
			census->in[level][m->domain[level][cpu]]++;
}

/* Domains that are fuller go first, which leaves the emptier ones whole. */
static int
packs_better(const struct packing *p, uint32_t cpu, uint32_t other)
{
	for (uint32_t i = 0; i < NUMA_LEVELS; i++) {
		const uint16_t *domain = p->machine->domain[p->levels[i]];
		const uint16_t *available = p->available.in[p->levels[i]];

		if (domain[cpu] == domain[other])
			continue;
		if (available[domain[cpu]] == available[domain[other]])
			return (domain[cpu] < domain[other]);
		return (available[domain[cpu]] < available[domain[other]]);
	}
	return (cpu < other);
}

static int
is_whole_and_fits(const struct packing *p, uint32_t level, uint32_t cpu,
    int64_t needed)
{
	uint32_t domain = p->machine->domain[level][cpu];
	uint32_t size = p->online.in[level][domain];

	return (p->available.in[level][domain] == size && size <= needed);
}

/* Takes one whole domain, or at level NUMA_LEVELS one CPU. Returns 0 if there
 * is none to take. */
static int
take_one(struct packing *p, uint32_t level, int64_t total,
    struct cpulist *taken)
{
	const struct numa_machine *m = p->machine;
	int64_t needed = total - cpulist_count(taken);
	int is_domain = level < NUMA_LEVELS;
	uint32_t best = CPULIST_MAX;

	if (needed <= 0)
		return (0);
	cpulist_subtract(&p->left, taken);
	take_census(m, &p->left, &p->available);
	CPULIST_FOREACH(cpu, &p->left) {
		if (is_domain && !is_whole_and_fits(p, level, cpu, needed))
			continue;
		if (best == CPULIST_MAX || packs_better(p, cpu, best))
			best = cpu;
	}
	if (best == CPULIST_MAX)
		return (0);
	cpulist_add(taken, best);
	if (is_domain)
		CPULIST_FOREACH(cpu, &p->left)
			if (m->domain[level][cpu] == m->domain[level][best])
				cpulist_add(taken, cpu);
	return (1);
}

void
numa_take_cpus(const struct numa_machine *m, const struct cpulist *from,
    int64_t total, struct cpulist *taken)
{
	struct packing *p = pin_xmalloc(sizeof(*p));
	int nodes_span_sockets =
	    count_domains(m, NUMA_NODE) < count_domains(m, NUMA_SOCKET);

	p->machine = m;
	p->levels[0] = nodes_span_sockets ? NUMA_NODE : NUMA_SOCKET;
	p->levels[1] = nodes_span_sockets ? NUMA_SOCKET : NUMA_NODE;
	p->levels[2] = NUMA_CORE;
	p->left = *from;
	take_census(m, &m->online, &p->online);
	for (uint32_t i = 0; i < NUMA_LEVELS; i++)
		while (take_one(p, p->levels[i], total, taken))
			continue;
	while (take_one(p, NUMA_LEVELS, total, taken))
		continue;
	free(p);
}

static struct cpulist
cpus_of_nodes(const struct numa_machine *m, uint32_t mask)
{
	struct cpulist cpus = { { 0 } };

	for (uint32_t node = 0; node < m->nnodes; node++)
		if (mask_has(mask, node))
			cpulist_unite(&cpus, &m->node[node].cpus);
	return (cpus);
}

/* With full-pcpus-only, a core is lost as soon as one of its threads is. */
static struct cpulist
usable_cpus(const struct placing *p)
{
	const uint16_t *core = p->machine->domain[NUMA_CORE];
	struct cpulist lost = { { 0 } }, usable = { { 0 } };

	if (!p->policy->full_cores_only)
		return (p->free.cpus);
	CPULIST_FOREACH(cpu, &p->machine->online)
		if (!cpulist_has(&p->free.cpus, cpu))
			cpulist_add(&lost, core[cpu]);
	CPULIST_FOREACH(cpu, &p->free.cpus)
		if (!cpulist_has(&lost, core[cpu]))
			cpulist_add(&usable, cpu);
	return (usable);
}

/* CPUs of init containers have to be reused. Otherwise the pod would hold more
 * than the scheduler has accounted for. */
int
cpus_fit(const struct placing *p, int64_t wants, uint32_t mask)
{
	struct cpulist local, usable;

	if (wants == 0)
		return (FIT_INDIFFERENT);
	local = cpus_of_nodes(p->machine, mask);
	if (cpulist_count(&local) < wants)
		return (FIT_NEVER);
	if (!cpulist_contains(&local, &p->reusable))
		return (FIT_WHEN_IDLE);
	usable = usable_cpus(p);
	cpulist_intersect(&usable, &local);
	return (cpulist_count(&usable) < wants ? FIT_WHEN_IDLE : FIT_NOW);
}

static const char *
check_supply(const struct placing *p, long long wants, uint32_t usable,
    struct pin_err *err)
{
	uint32_t cores = count_domains(p->machine, NUMA_CORE);
	uint32_t threads = 1;

	if (cores > 0)
		threads = cpulist_count(&p->machine->online) / cores;
	if (p->policy->full_cores_only && wants % threads != 0) {
		(void)pin_err_set(err, PIN_EINVALID, "SMT Alignment Error: "
		    "requested %lld cpus not multiple cpus per core = %u",
		    wants, threads);
		return (NUMA_SPLITS_CORE);
	}
	if (wants <= usable)
		return (NULL);
	if (p->policy->full_cores_only) {
		(void)pin_err_set(err, PIN_EINVALID, "SMT Alignment Error: "
		    "not enough free physical CPUs: available physical CPUs = "
		    "%u, requested CPUs = %lld, CPUs per core = %u",
		    usable, wants, threads);
		return (NUMA_SPLITS_CORE);
	}
	(void)pin_err_set(err, PIN_EINVALID, "not enough cpus available to "
	    "satisfy request: requested=%lld, available=%u", wants, usable);
	return (NUMA_EXHAUSTED);
}

const char *
cpus_assign(struct placing *p, struct pin_err *err)
{
	struct numa_container *c = &p->pod->container[p->index];
	struct cpulist usable, local;
	const char *reason;

	if (c->wants_cpus == 0)
		return (NULL);
	usable = usable_cpus(p);
	reason = check_supply(p, c->wants_cpus, cpulist_count(&usable), err);
	if (reason != NULL)
		return (reason);
	local = cpus_of_nodes(p->machine, c->affinity);
	cpulist_intersect(&local, &usable);
	numa_take_cpus(p->machine, &p->reusable, c->wants_cpus, &c->cpus);
	numa_take_cpus(p->machine, &local, c->wants_cpus, &c->cpus);
	numa_take_cpus(p->machine, &usable, c->wants_cpus, &c->cpus);
	if (c->is_transient) {
		cpulist_unite(&p->reusable, &c->cpus);
	} else {
		cpulist_subtract(&p->reusable, &c->cpus);
		cpulist_subtract(&p->free.cpus, &c->cpus);
	}
	return (NULL);
}
