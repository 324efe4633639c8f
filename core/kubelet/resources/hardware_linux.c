/* SPDX-License-Identifier: BSD-2-Clause
 *
 * hardware_linux.c -- reads huge pages, cores, sockets and NUMA nodes from
 * sysfs.
 * Any thread. Contract: hardware.h. */
#include "core/kubelet/resources/hardware.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX	65536
#define KIB		1024
#define POOL_PREFIX	"hugepages-"

struct folder {
	struct pin_host	*host;
	char		 path[PATH_MAX];
};

struct pool_listing {
	struct folder	 folder;
	struct pin_hugepages *pools;
};

/* NULL if it cannot be read. The caller frees the text. */
static char *
read_text(const struct folder *f, const char *file)
{
	char path[2 * PATH_MAX], *text = NULL;
	size_t len;

	snprintf(path, sizeof(path), "%s/%s", f->path, file);
	(void)pin_path_slurp(f->host, path, FILE_MAX, &text, &len, NULL);
	return (text);
}

/* The number that follows `label`, or 0. */
static int64_t
read_number(const struct folder *f, const char *file, const char *label)
{
	char *text = read_text(f, file);
	const char *at = text != NULL ? strstr(text, label) : NULL;
	int64_t value = at != NULL ? strtoll(at + strlen(label), NULL, 10) : 0;

	free(text);
	return (value);
}

/* Returns the number of members, 0 if the list cannot be read. */
static uint32_t
read_list(const struct folder *f, const char *file, struct cpulist *list)
{
	char *text = read_text(f, file);

	if (text == NULL || cpulist_parse(text, list) != PIN_OK)
		memset(list, 0, sizeof(*list));
	free(text);
	return (cpulist_count(list));
}

static int64_t
read_pool(const struct folder *f, int64_t page_size)
{
	char file[80];

	snprintf(file, sizeof(file), "hugepages/" POOL_PREFIX
	    "%lldkB/nr_hugepages", (long long)(page_size / KIB));
	return (read_number(f, file, "") * page_size);
}

static int
add_pool(void *arg, const char *name)
{
	const struct pool_listing *listing = arg;
	struct pin_hugepages *pools = listing->pools;
	int64_t size;

	if (!pin_str_prefix(pin_str(name), POOL_PREFIX))
		return (0);
	size = strtoll(name + strlen(POOL_PREFIX), NULL, 10) * KIB;
	pools->of[pools->n].page_size = size;
	pools->of[pools->n].limit = read_pool(&listing->folder, size);
	return (++pools->n == PIN_HUGEPAGE_SIZES_MAX);
}

void
hardware_hugepages(struct pin_host *host, const char *sys,
    struct pin_hugepages *pools)
{
	struct pool_listing listing = { .folder.host = host, .pools = pools };
	char dir[PATH_MAX];

	pools->n = 0;
	snprintf(listing.folder.path, PATH_MAX, "%s/kernel/mm", sys);
	snprintf(dir, sizeof(dir), "%s/kernel/mm/hugepages", sys);
	(void)pin_path_list(host, dir, add_pool, &listing, NULL);
}

/* The lowest of the CPU and its siblings of one kind. */
static uint16_t
read_domain(const struct folder *cpus, uint32_t cpu, const char *kind)
{
	struct cpulist siblings;
	char file[80];

	snprintf(file, sizeof(file), "cpu%u/topology/%s_siblings_list", cpu,
	    kind);
	(void)read_list(cpus, file, &siblings);
	cpulist_add(&siblings, cpu);
	return ((uint16_t)cpulist_next(&siblings, 0));
}

static void
add_node(struct numa_machine *m, const struct folder *f, uint32_t id,
    const struct cpulist *cpus, int64_t memory)
{
	uint32_t index = m->nnodes++;

	CPULIST_FOREACH(cpu, cpus)
		m->domain[NUMA_NODE][cpu] = (uint16_t)cpulist_next(cpus, 0);
	if (index >= NUMA_NODES_MAX)
		return;
	m->node[index].id = id;
	m->node[index].cpus = *cpus;
	for (uint32_t kind = 1; kind < m->nkinds; kind++) {
		int64_t pool = read_pool(f, m->page_size[kind]);

		m->allocatable.bytes[index][kind] = pool;
		memory -= pool;
	}
	m->allocatable.bytes[index][0] = memory;
}

static void
read_nodes(struct pin_host *host, const char *sys, int64_t memory,
    struct numa_machine *m)
{
	struct folder f = { .host = host };
	struct cpulist nodes, cpus;

	snprintf(f.path, PATH_MAX, "%s/devices/system/node", sys);
	if (read_list(&f, "online", &nodes) == 0) {
		snprintf(f.path, PATH_MAX, "%s/kernel/mm", sys);
		add_node(m, &f, 0, &m->online, memory);
	}
	CPULIST_FOREACH(id, &nodes) {
		snprintf(f.path, PATH_MAX, "%s/devices/system/node/node%u", sys,
		    id);
		(void)read_list(&f, "cpulist", &cpus);
		cpulist_intersect(&cpus, &m->online);
		memory = read_number(&f, "meminfo", "MemTotal:") * KIB;
		add_node(m, &f, id, &cpus, memory);
	}
	if (m->nnodes > NUMA_NODES_MAX)
		m->nnodes = 0;
}

int
hardware_layout(struct pin_host *host, const char *sys, int64_t memory,
    struct numa_machine *m, struct pin_err *err)
{
	struct folder cpus = { .host = host };
	struct pin_hugepages pools;

	snprintf(cpus.path, PATH_MAX, "%s/devices/system/cpu", sys);
	if (read_list(&cpus, "online", &m->online) == 0)
		return (pin_err_set(err, PIN_ECONFIG, "%s/online: no list of "
		    "CPUs numbered below %d", cpus.path, CPULIST_MAX));
	CPULIST_FOREACH(cpu, &m->online) {
		m->domain[NUMA_CORE][cpu] = read_domain(&cpus, cpu, "thread");
		m->domain[NUMA_SOCKET][cpu] = read_domain(&cpus, cpu, "core");
	}
	hardware_hugepages(host, sys, &pools);
	m->nkinds = 1;
	for (uint32_t i = 0; i < pools.n; i++)
		m->page_size[m->nkinds++] = pools.of[i].page_size;
	read_nodes(host, sys, memory, m);
	return (PIN_OK);
}
