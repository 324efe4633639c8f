/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup_linux.c -- see cgroup.h: v1, v2 and both at once.
 * Work pool. Contract: cgroup.h; the kernel's admin-guide on cgroups. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "cgroup_tree.h"

#include <sys/vfs.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define UNIFIED		CGROUP_DIR "/unified"
#define CGROUP2_MAGIC	0x63677270
#define SHARES_MIN	2
#define SHARES_MAX	262144

static int
is_cgroup2(const char *path)
{
	struct statfs fs;

	return (statfs(path, &fs) == 0 &&
	    (unsigned long)fs.f_type == CGROUP2_MAGIC);
}

/* Without root there is what somebody delegated: the agent's own group lies in
 * one whose owner it is, as `Delegate=yes` of systemd and `DelegateSubgroup=`
 * have it. In that one there are no processes, or no controllers go down. */
static int
delegated(char *base, size_t size)
{
	static const char *const files[] = { "", "/cgroup.procs",
	    "/cgroup.subtree_control" };
	char text[CGROUP_PATH_MAX], path[CGROUP_PATH_MAX], *own, *end;
	int fd = open("/proc/self/cgroup", O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);

	if (fd >= 0)
		close(fd);
	text[n > 0 ? n : 0] = '\0';
	own = strstr(text, "0::/");
	end = own != NULL ? strchr(own, '\n') : NULL;
	if (end == NULL)
		return (0);
	*end = '\0';
	*strrchr(own, '/') = '\0';
	if (snprintf(base, size, CGROUP_DIR "%s", own + 3) >= (int)size)
		return (0);
	for (size_t i = 0; i < PIN_LEN(files); i++) {
		snprintf(path, sizeof(path), "%s%s", base, files[i]);
		if (access(path, W_OK) != 0)
			return (0);
	}
	return (1);
}

void
cgroups_open(struct cgroups *g, const char *data)
{
	uint64_t h = UINT64_C(14695981039346656037);

	for (const char *p = data; *p != '\0'; p++)
		h = (h ^ (unsigned char)*p) * UINT64_C(1099511628211);
	snprintf(g->name, sizeof(g->name), "/pintle-%08x",
	    (unsigned)(h >> 32));
	snprintf(g->base, sizeof(g->base), CGROUP_DIR);
	if (is_cgroup2(CGROUP_DIR))
		g->kind = CGROUP_V2;
	else if (is_cgroup2(UNIFIED))
		g->kind = CGROUP_HYBRID;
	else
		g->kind = access(CGROUP_DIR "/devices", F_OK) == 0 ?
		    CGROUP_V1 : CGROUP_NONE;
	if (geteuid() != 0 && (g->kind != CGROUP_V2 || !delegated(g->base,
	    sizeof(g->base))))
		g->kind = CGROUP_NONE;
}

int
cgroups_oom(const struct cgroups *g, const struct pin_container_state *state)
{
	const char *file = g->kind == CGROUP_V2 ? "memory.events" :
	    "memory.oom_control";
	char group[CGROUP_NAME_MAX], dir[CGROUP_PATH_MAX], text[1024], *at;

	if (state->exit_code == 0)
		return (0);
	cgroup_locate(g, state->id, group);
	if (!cgroup_dir(g, "memory", group, dir) ||
	    !cgroup_read(dir, file, text, sizeof(text)))
		return (0);
	at = strstr(text, "oom_kill ");
	return (at != NULL && strtol(at + 9, NULL, 10) > 0);
}

/* ---- limits ------------------------------------------------------------ */

int64_t
cgroups_quota(int64_t cpu_milli)
{
	int64_t quota = cpu_milli * CGROUP_PERIOD / 1000;

	return (quota < 1000 ? 1000 : quota);	/* the kernel's least */
}

int64_t
cgroups_shares(int64_t cpu_request)
{
	int64_t shares = cpu_request * 1024 / 1000;

	return (shares < SHARES_MIN ? SHARES_MIN : shares > SHARES_MAX ?
	    SHARES_MAX : shares);
}

/* From shares of v1, 2 to 262144, to a weight of v2, 1 to 10000. */
int64_t
cgroups_weight(int64_t cpu_request)
{
	return (1 + (cgroups_shares(cpu_request) - SHARES_MIN) * 9999 /
	    (SHARES_MAX - SHARES_MIN));
}

/* Whoever joins is a fork's child, with one thread. v1 has a file for single
 * threads, and who moves himself by that need not wait until every processor
 * has let go of what it reads: up to 10 ms, before each command. */
static void
will_join(struct cgroup_limits *l, const char *dir)
{
	char *file = l->join[l->n];

	snprintf(file, CGROUP_PATH_MAX, "%.480s/tasks", dir);
	if (access(file, W_OK) != 0) {
		if (l->program == CGROUP_PROGRAM_UNIFIED)
			return;
		snprintf(file, CGROUP_PATH_MAX, "%.480s/cgroup.procs", dir);
	}
	for (uint32_t i = 0; i < l->n; i++)
		if (strcmp(l->join[i], file) == 0)
			return;
	l->n++;
}

static int
use_controller(const struct cgroups *g, const char *controller,
    struct cgroup_limits *l)
{
	char dir[CGROUP_PATH_MAX];

	if (!cgroup_create(g, controller, l->group, dir))
		return (0);
	will_join(l, dir);
	return (1);
}

/* Memory and cpu are always used, because a resize may bring limits later. */
static void
create_groups(const struct cgroups *g, struct cgroup_limits *l)
{
	char dir[CGROUP_PATH_MAX];

	/* An OCI runtime would fail if a parent were removed under it. */
	if (l->program == CGROUP_PROGRAM_ALL)
		cgroup_create_everywhere(g, l->group);
	else if (l->program == CGROUP_PROGRAM_UNIFIED)
		(void)cgroup_create(g, "unified", l->group, dir);
	/* EBUSY: the base group of v2 has processes. Enabling cpu would turn it
	 * into a threaded group, which cannot have containers below it. */
	if (!use_controller(g, "memory", l) && errno == EBUSY)
		return;
	(void)use_controller(g, "cpu", l);
	if (l->pod != NULL && l->pod->pids > 0 && use_controller(g, "pids", l))
		l->set |= CGROUP_PIDS;
	if (l->hugepages != NULL && l->hugepages->n > 0)
		(void)use_controller(g, "hugetlb", l);
	if (l->cpus != NULL || l->memory_nodes != NULL)
		(void)use_controller(g, "cpuset", l);
}

static void
limit_v2(const struct cgroups *g, struct cgroup_limits *l)
{
	char dir[CGROUP_PATH_MAX], text[64];

	if (!cgroup_dir(g, "unified", l->group, dir))
		return;
	if (l->memory > 0 &&
	    cgroup_write_number(dir, "memory.max", l->memory)) {
		(void)cgroup_write(dir, "memory.oom.group", "1");
		l->set |= CGROUP_MEMORY;
	}
	if (cgroup_write_number(dir, "memory.swap.max", l->swap))
		l->set |= CGROUP_SWAP;
	snprintf(text, sizeof(text), "%lld %d",
	    (long long)cgroups_quota(l->cpu_milli), CGROUP_PERIOD);
	if (l->cpu_milli > 0 && cgroup_write(dir, "cpu.max", text))
		l->set |= CGROUP_CPU;
	if (cgroup_write_number(dir, "cpu.weight",
	    cgroups_weight(l->cpu_request)))
		l->set |= CGROUP_WEIGHT;
}

/* v1 can only limit the sum of memory and swap. A container without a memory
 * limit therefore gets no swap, rather than all of it. */
static void
limit_memory_v1(const struct cgroups *g, struct cgroup_limits *l)
{
	char dir[CGROUP_PATH_MAX];

	if (!cgroup_dir(g, "memory", l->group, dir))
		return;
	if (l->memory > 0 &&
	    cgroup_write_number(dir, "memory.limit_in_bytes", l->memory)) {
		l->set |= CGROUP_MEMORY;
		if (cgroup_write_number(dir, "memory.memsw.limit_in_bytes",
		    l->memory + l->swap))
			l->set |= CGROUP_SWAP;
	}
	if (l->swap == 0 || (l->set & CGROUP_SWAP) == 0)
		(void)cgroup_write(dir, "memory.swappiness", "0");
}

static void
limit_cpu_v1(const struct cgroups *g, struct cgroup_limits *l)
{
	int64_t shares = cgroups_shares(l->cpu_request);
	int64_t quota = cgroups_quota(l->cpu_milli);
	char dir[CGROUP_PATH_MAX];

	if (!cgroup_dir(g, "cpu", l->group, dir))
		return;
	if (cgroup_write_number(dir, "cpu.shares", shares))
		l->set |= CGROUP_WEIGHT;
	if (l->cpu_milli > 0 &&
	    cgroup_write_number(dir, "cpu.cfs_period_us", CGROUP_PERIOD) &&
	    cgroup_write_number(dir, "cpu.cfs_quota_us", quota))
		l->set |= CGROUP_CPU;
}

static void
limit_cpuset(const struct cgroups *g, struct cgroup_limits *l)
{
	const char *nodes = l->memory_nodes;
	char dir[CGROUP_PATH_MAX];

	if (!cgroup_dir(g, "cpuset", l->group, dir))
		return;
	if (l->cpus != NULL && !cgroup_write(dir, "cpuset.cpus", l->cpus))
		return;
	if (nodes == NULL || cgroup_write(dir, "cpuset.mems", nodes))
		l->set |= CGROUP_CPUSET;
}

/* Nodes may be made; opened only those that every container has, and its
 * terminals. */
static void
limit_devices_v1(const struct cgroups *g, struct cgroup_limits *l)
{
	static const char *const allowed[] = { "c *:* m", "b *:* m",
	    "c 1:3 rwm", "c 1:5 rwm", "c 1:7 rwm", "c 1:8 rwm", "c 1:9 rwm",
	    "c 5:0 rwm", "c 5:2 rwm", "c 136:* rwm" };
	char dir[CGROUP_PATH_MAX];

	if (!cgroup_create(g, "devices", l->group, dir) ||
	    !cgroup_write(dir, "devices.deny", "a"))
		return;
	for (size_t i = 0; i < PIN_LEN(allowed); i++)
		(void)cgroup_write(dir, "devices.allow", allowed[i]);
	for (uint32_t i = 0; i < l->nmore; i++)
		(void)cgroup_write(dir, "devices.allow", l->more[i]);
	l->set |= CGROUP_DEVICES;
	will_join(l, dir);
}

void
cgroups_limit(const struct cgroups *g, const char *id,
    struct cgroup_limits *l)
{
	uint32_t refused = 0;

	l->set = l->n = 0;
	cgroup_of_container(l->pod, id, l->group);
	if (g->kind == CGROUP_NONE)
		return;
	create_groups(g, l);
	if (l->pod != NULL)
		refused = cgroup_limit_pod(g, id, l->pod);
	if (g->kind == CGROUP_V2) {
		limit_v2(g, l);
	} else {
		limit_memory_v1(g, l);
		limit_cpu_v1(g, l);
		if (l->devices)
			limit_devices_v1(g, l);
	}
	limit_cpuset(g, l);
	if (l->hugepages != NULL &&
	    cgroup_limit_hugepages(g, l->group, l->hugepages))
		l->set |= CGROUP_HUGEPAGES;
	l->set &= ~refused;
}
