/* SPDX-License-Identifier: BSD-2-Clause
 *
 * usage_linux.c -- what the cgroups of a container say it uses.
 * Any thread. Contract: cgroup.h; the kernel's admin-guide on cgroups. */
#include "cgroup_tree.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Where a number goes. */
struct wanted {
	const char	*key;
	int64_t		*out;
};

static FILE *
open_file(const struct cgroups *g, const char *hierarchy, const char *group,
    const char *file)
{
	char path[CGROUP_PATH_MAX];

	if (snprintf(path, sizeof(path), "%s%s%s/%s/%s", g->base, hierarchy,
	    g->name, group, file) >= (int)sizeof(path))
		return (NULL);
	return (fopen(path, "re"));
}

/* The number at the start of the file; -1: it is not there. */
static int64_t
number(const struct cgroups *g, const char *hierarchy, const char *group,
    const char *file)
{
	FILE *f = open_file(g, hierarchy, group, file);
	long long v = -1;

	if (f != NULL && fscanf(f, "%lld", &v) != 1)
		v = -1;
	if (f != NULL)
		fclose(f);
	return (v);
}

/* Lines "KEY NUMBER". What is not there stays as it was. */
static void
numbers(const struct cgroups *g, const char *hierarchy, const char *group,
    const char *file, const struct wanted *want, size_t n)
{
	FILE *f = open_file(g, hierarchy, group, file);
	char line[256];
	size_t i, len;

	while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
		len = strcspn(line, " ");
		for (i = 0; i < n; i++)
			if (strlen(want[i].key) == len &&
			    memcmp(want[i].key, line, len) == 0)
				*want[i].out = strtoll(line + len, NULL, 10);
	}
	if (f != NULL)
		fclose(f);
}

static void
memory_of(const struct cgroups *g, const char *group, int is_v2,
    struct pin_container_stats *out)
{
	const char *at = is_v2 ? "" : "/memory";
	int64_t inactive = -1;
	const struct wanted v2[] = { { "inactive_file", &inactive },
	    { "anon", &out->rss }, { "file", &out->cache },
	    { "file_mapped", &out->mapped }, { "pgfault", &out->faults },
	    { "pgmajfault", &out->major_faults } };
	const struct wanted v1[] = { { "total_inactive_file", &inactive },
	    { "total_rss", &out->rss }, { "total_cache", &out->cache },
	    { "total_mapped_file", &out->mapped },
	    { "total_swap", &out->swap }, { "total_pgfault", &out->faults },
	    { "total_pgmajfault", &out->major_faults } };
	const struct wanted hits[] = { { "max", &out->limit_hits } };

	out->memory = number(g, at, group, is_v2 ? "memory.current" :
	    "memory.usage_in_bytes");
	if (out->memory < 0)
		return;
	if (is_v2) {
		numbers(g, at, group, "memory.stat", v2, sizeof(v2) /
		    sizeof(v2[0]));
		numbers(g, at, group, "memory.events", hits, 1);
		out->swap = number(g, at, group, "memory.swap.current");
		out->memory_peak = number(g, at, group, "memory.peak");
	} else {
		numbers(g, at, group, "memory.stat", v1, sizeof(v1) /
		    sizeof(v1[0]));
		out->limit_hits = number(g, at, group, "memory.failcnt");
		out->memory_peak = number(g, at, group,
		    "memory.max_usage_in_bytes");
	}
	out->working_set = inactive > 0 && inactive < out->memory ?
	    out->memory - inactive : out->memory;
}

static void
scale(int64_t *v, int64_t by)
{
	if (*v > 0)
		*v *= by;
}

/* v1 has times in ticks and nanoseconds, v2 in microseconds. */
static void
processor_of(const struct cgroups *g, const char *group, int is_v2,
    struct pin_container_stats *out)
{
	const struct wanted limit[] = { { "nr_periods", &out->periods },
	    { "nr_throttled", &out->throttled }, { is_v2 ? "throttled_usec" :
	    "throttled_time", &out->throttled_ns } };
	const struct wanted v2[] = { { "usage_usec", &out->cpu_ns },
	    { "user_usec", &out->cpu_user_ns },
	    { "system_usec", &out->cpu_system_ns } };
	const struct wanted v1[] = { { "user", &out->cpu_user_ns },
	    { "system", &out->cpu_system_ns } };
	int64_t tick_ns = INT64_C(1000000000) / sysconf(_SC_CLK_TCK);

	numbers(g, is_v2 ? "" : "/cpu", group, "cpu.stat", limit, 3);
	if (is_v2)
		scale(&out->throttled_ns, 1000);
	else
		out->cpu_ns = number(g, "/cpuacct", group, "cpuacct.usage");
	if (out->cpu_ns >= 0) {
		numbers(g, "/cpuacct", group, "cpuacct.stat", v1, 2);
		scale(&out->cpu_user_ns, tick_ns);
		scale(&out->cpu_system_ns, tick_ns);
		return;
	}
	numbers(g, is_v2 ? "" : "/unified", group, "cpu.stat", v2, 3);
	scale(&out->cpu_ns, 1000);
	scale(&out->cpu_user_ns, 1000);
	scale(&out->cpu_system_ns, 1000);
}

/* "8:0 rbytes=1 wbytes=2 rios=3 wios=4 ..." a disk. */
static void
disks_of(const struct cgroups *g, const char *group,
    struct pin_container_stats *out)
{
	FILE *f = open_file(g, "", group, "io.stat");
	long long read_bytes, written_bytes, reads, writes;
	char line[512];

	if (f == NULL)
		return;
	out->read_bytes = out->written_bytes = out->reads = out->writes = 0;
	while (fgets(line, sizeof(line), f) != NULL)
		if (sscanf(line, "%*s rbytes=%lld wbytes=%lld rios=%lld "
		    "wios=%lld", &read_bytes, &written_bytes, &reads,
		    &writes) == 4) {
			out->read_bytes += read_bytes;
			out->written_bytes += written_bytes;
			out->reads += reads;
			out->writes += writes;
		}
	fclose(f);
}

/* "8:0 Read 4096" a disk and kind. */
static void
disks_of_v1(const struct cgroups *g, const char *group, const char *file,
    int64_t *reads, int64_t *writes)
{
	FILE *f = open_file(g, "/blkio", group, file);
	char line[256], kind[32];
	long long v;

	if (f == NULL)
		return;
	*reads = *writes = 0;
	while (fgets(line, sizeof(line), f) != NULL)
		if (sscanf(line, "%*d:%*d %31s %lld", kind, &v) == 2) {
			*reads += strcmp(kind, "Read") == 0 ? v : 0;
			*writes += strcmp(kind, "Write") == 0 ? v : 0;
		}
	fclose(f);
}

void
cgroups_stats(const struct cgroups *g, const char *id,
    struct pin_container_stats *out)
{
	int is_v2 = g->kind == CGROUP_V2;
	char group[CGROUP_NAME_MAX];

	if (g->kind == CGROUP_NONE)
		return;
	cgroup_locate(g, id, group);
	memory_of(g, group, is_v2, out);
	processor_of(g, group, is_v2, out);
	if (is_v2) {
		disks_of(g, group, out);
		return;
	}
	disks_of_v1(g, group, "blkio.throttle.io_service_bytes",
	    &out->read_bytes, &out->written_bytes);
	disks_of_v1(g, group, "blkio.throttle.io_serviced", &out->reads,
	    &out->writes);
}

/* v2 would enforce a limit below the usage by killing. Page cache that can be
 * dropped does not count. */
int
cgroup_check_memory(const struct cgroups *g, const char *group, int64_t limit,
    struct pin_err *err)
{
	struct pin_container_stats used = { .working_set = -1 };

	if (limit > 0)
		memory_of(g, group, g->kind == CGROUP_V2, &used);
	if (used.working_set <= limit)
		return (PIN_OK);
	return (pin_err_set(err, PIN_EAGAIN, "attempting to set memory limit "
	    "(%lld) below current usage (%lld)", (long long)limit,
	    (long long)used.working_set));
}
