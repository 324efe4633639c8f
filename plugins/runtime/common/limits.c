/* SPDX-License-Identifier: BSD-2-Clause
 *
 * limits.c -- the limits that a container is to be started with, and which of
 * them its cgroups did not accept.
 * Threads: any. Contract: cgroup.h. */
#include "cgroup.h"

#include <stdio.h>
#include <string.h>

void
cgroups_wanted(const struct pin_container *c, struct cgroup_limits *l)
{
	l->memory = c->memory;
	l->cpu_milli = c->cpu_milli;
	l->cpu_request = c->cpu_request;
	if (c->size <= offsetof(struct pin_container, swap))
		return;			/* an agent older than ABI 1.8 */
	l->pod = c->pod_limits;
	l->hugepages = c->hugepages;
	l->cpus = c->cpus;
	l->memory_nodes = c->memory_nodes;
	l->swap = c->swap;
}

static int
wants_hugepages(const struct pin_hugepages *pages)
{
	for (uint32_t i = 0; pages != NULL && i < pages->n; i++)
		if (pages->of[i].limit > 0)
			return (1);
	return (0);
}

int
cgroups_unenforced(const struct cgroup_limits *l, char *names, size_t size)
{
	int limits_pids = l->pod != NULL && l->pod->pids > 0;
	const struct {
		const char	*name;
		uint32_t	 flag;
		int		 is_wanted;
	} limits[] = {
		{ "resources.limits.memory", CGROUP_MEMORY, l->memory > 0 },
		{ "resources.limits.cpu", CGROUP_CPU, l->cpu_milli > 0 },
		{ "resources.limits.hugepages", CGROUP_HUGEPAGES,
		    wants_hugepages(l->hugepages) },
		{ "the pod's pid limit", CGROUP_PIDS, limits_pids },
		{ "CPU pinning", CGROUP_CPUSET, l->cpus != NULL },
		{ "memory pinning", CGROUP_CPUSET, l->memory_nodes != NULL },
	};
	size_t len = 0;

	names[0] = '\0';
	for (size_t i = 0; i < PIN_LEN(limits); i++) {
		if (!limits[i].is_wanted || (l->set & limits[i].flag) != 0)
			continue;
		snprintf(names + len, size - len, "%s%s", len > 0 ? ", " : "",
		    limits[i].name);
		len = strlen(names);
	}
	return (len > 0);
}
