/* SPDX-License-Identifier: BSD-2-Clause
 *
 * change_linux.c -- other limits for a container that runs: what its cgroups
 * had comes back when one of them is refused; and the end of all in them.
 * Work pool. Contract: cgroup.h; the kernel's admin-guide on cgroups. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "cgroup_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define KILL_TRIES	100	/* 1 ms apart: what was killed dies */
#define CPUSET_TRIES	8	/* while commands start in the container */
#define VALUE_MAX	64		/* of one setting, as text */

/* What is written, in order; at most the two of memory and three of cpu. */
#define SETTINGS_MAX	6

struct setting {
	char		 path[CGROUP_PATH_MAX + 64];
	char		 now[VALUE_MAX], was[VALUE_MAX];
	const char	*resource;
};

struct change {
	uint32_t	 n;
	struct setting	 all[SETTINGS_MAX];
};

static int
value_read(const char *path, char out[VALUE_MAX])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : read(fd, out, VALUE_MAX - 1);

	if (fd >= 0)
		close(fd);
	out[n > 0 ? n : 0] = '\0';
	out[strcspn(out, "\n")] = '\0';
	return (n > 0);
}

static int
value_write(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC), e;
	ssize_t n;

	if (fd < 0)
		return (0);
	n = write(fd, text, strlen(text));
	e = errno;
	close(fd);
	errno = e;
	return (n == (ssize_t)strlen(text));
}

/* 1: there is such a file in the group, and it is to be `value`. */
static int
note(struct change *c, const char *resource, const char *dir,
    const char *file, const char *value)
{
	struct setting *s = &c->all[c->n];

	snprintf(s->path, sizeof(s->path), "%s/%s", dir, file);
	snprintf(s->now, sizeof(s->now), "%s", value);
	s->resource = resource;
	if (!value_read(s->path, s->was))
		return (0);
	c->n++;
	return (1);
}

static void
number(char out[VALUE_MAX], int64_t v)
{
	snprintf(out, VALUE_MAX, "%lld", (long long)v);
}

static int
missing(const char *resource, struct pin_err *err)
{
	return (pin_err_set(err, PIN_EINVALID, "resources.%s: the cgroups of "
	    "this container do not take it", resource));
}

/* ---- what is to be written ---------------------------------------------- */

static int64_t
swap_of(const struct pin_container_limits *l)
{
	size_t before_1_8 = offsetof(struct pin_container_limits, swap);

	return (l->size > before_1_8 ? l->swap : 0);
}

static int
change_v2(const struct cgroups *g, const char *group,
    const struct pin_container_limits *l, struct change *c,
    struct pin_err *err)
{
	char dir[CGROUP_PATH_MAX], text[VALUE_MAX];

	snprintf(dir, sizeof(dir), "%s%s/%s", g->base, g->name, group);
	number(text, l->memory);
	if (!note(c, "memory", dir, "memory.max", l->memory > 0 ? text :
	    "max") && l->memory > 0)
		return (missing("limits.memory", err));
	number(text, swap_of(l));
	(void)note(c, "memory", dir, "memory.swap.max", text);
	snprintf(text, sizeof(text), "%lld %d",
	    (long long)cgroups_quota(l->cpu_milli), CGROUP_PERIOD);
	if (!note(c, "cpu", dir, "cpu.max", l->cpu_milli > 0 ? text : "max") &&
	    l->cpu_milli > 0)
		return (missing("limits.cpu", err));
	number(text, cgroups_weight(l->cpu_request));
	(void)note(c, "cpu", dir, "cpu.weight", text);
	return (PIN_OK);
}

/* The limit of memory and swap is never below that of memory: the wider one is
 * written first. */
static int
change_memory_v1(const struct cgroups *g, const char *group,
    const struct pin_container_limits *l, struct change *c,
    struct pin_err *err)
{
	static const char limit[] = "memory.limit_in_bytes",
	    both[] = "memory.memsw.limit_in_bytes";
	char dir[CGROUP_PATH_MAX], text[VALUE_MAX], path[CGROUP_PATH_MAX + 64];
	char sum[VALUE_MAX];
	int grows;

	snprintf(dir, sizeof(dir), CGROUP_DIR "/memory%s/%s", g->name, group);
	snprintf(path, sizeof(path), "%s/%s", dir, limit);
	if (!value_read(path, text))
		return (l->memory > 0 ? missing("limits.memory", err) :
		    PIN_OK);
	grows = l->memory == 0 || strtoll(text, NULL, 10) < l->memory;
	number(text, l->memory > 0 ? l->memory : -1);
	number(sum, l->memory > 0 ? l->memory + swap_of(l) : -1);
	if (grows)
		(void)note(c, "memory", dir, both, sum);
	(void)note(c, "memory", dir, limit, text);
	if (!grows)
		(void)note(c, "memory", dir, both, sum);
	return (PIN_OK);
}

static int
change_v1(const struct cgroups *g, const char *group,
    const struct pin_container_limits *l, struct change *c,
    struct pin_err *err)
{
	static const char *const tops[] = { "cpu", "cpu,cpuacct" };
	char dir[CGROUP_PATH_MAX], text[VALUE_MAX];
	int rc = change_memory_v1(g, group, l, c, err), found = 0;

	for (size_t i = 0; i < PIN_LEN(tops) && !found; i++) {
		snprintf(dir, sizeof(dir), CGROUP_DIR "/%s%s/%s", tops[i],
		    g->name, group);
		number(text, cgroups_shares(l->cpu_request));
		found = note(c, "cpu", dir, "cpu.shares", text);
	}
	number(text, l->cpu_milli > 0 ? cgroups_quota(l->cpu_milli) : -1);
	if (rc == PIN_OK && l->cpu_milli > 0 && (!found || !note(c, "cpu", dir,
	    "cpu.cfs_period_us", "100000")))
		return (missing("limits.cpu", err));
	if (found)
		(void)note(c, "cpu", dir, "cpu.cfs_quota_us", text);
	return (rc);
}

/* ---- all or none -------------------------------------------------------- */

static int
apply(const struct change *c, struct pin_err *err)
{
	uint32_t i = 0;
	int e;

	while (i < c->n && (strcmp(c->all[i].now, c->all[i].was) == 0 ||
	    value_write(c->all[i].path, c->all[i].now)))
		i++;
	if (i == c->n)
		return (PIN_OK);
	e = errno;
	(void)pin_err_os(err, e == EBUSY ? PIN_EAGAIN : PIN_EINVALID, e,
	    "resources of %s: %s", c->all[i].resource, c->all[i].path);
	while (i-- > 0)
		(void)value_write(c->all[i].path, c->all[i].was);
	return (err != NULL ? err->code : e == EBUSY ? PIN_EAGAIN :
	    PIN_EINVALID);
}

int
cgroups_change(const struct cgroups *g, const char *id,
    const struct pin_container_limits *l, struct pin_err *err)
{
	struct change c = { .n = 0 };
	char group[CGROUP_NAME_MAX];
	int rc;

	if (g->kind == CGROUP_NONE)
		return (pin_err_set(err, PIN_EINVALID, "resources: there are "
		    "no cgroups that this agent may use"));
	cgroup_locate(g, id, group);
	rc = cgroup_check_memory(g, group, l->memory, err);
	if (rc == PIN_OK)
		rc = g->kind == CGROUP_V2 ? change_v2(g, group, l, &c, err) :
		    change_v1(g, group, l, &c, err);
	return (rc == PIN_OK ? apply(&c, err) : rc);
}

/* ---- the end ------------------------------------------------------------- */

/* 1: there was somebody. Who is born meanwhile is seen the next time. */
static int
kill_all(const char *path)
{
	FILE *f = fopen(path, "re");
	int found = 0;
	long pid;

	while (f != NULL && fscanf(f, "%ld", &pid) == 1)
		found |= pid > 1 && kill((pid_t)pid, SIGKILL) == 0;
	if (f != NULL)
		fclose(f);
	return (found);
}

void
cgroups_kill(const struct cgroups *g, const char *id)
{
	struct timespec moment = { 0, 1000000 };
	char group[CGROUP_NAME_MAX], dir[CGROUP_PATH_MAX];
	char path[CGROUP_PATH_MAX + 16];

	cgroup_locate(g, id, group);
	if (!cgroup_dir(g, "cpu", group, dir))
		return;
	snprintf(path, sizeof(path), "%s/cgroup.procs", dir);
	for (int n = 0; n < KILL_TRIES && kill_all(path); n++)
		(void)nanosleep(&moment, NULL);
}

/* ---- other CPUs -------------------------------------------------------- */

/* On v1 a group must contain the CPUs of the groups below it, which commands in
 * the container have. So it is widened first and narrowed last. */
static void
move_cpuset_v1(const char *dir, const char *cpus)
{
	size_t len = strlen(cpus) + 1;
	char *both = pin_xmalloc(len + CGROUP_LIST_MAX);

	snprintf(both, len + 1, "%s,", cpus);
	if (cgroup_read(dir, "cpuset.cpus", both + len, CGROUP_LIST_MAX))
		(void)cgroup_write(dir, "cpuset.cpus", both);
	free(both);
	cgroup_each_child(dir, move_cpuset_v1, cpus);
	(void)cgroup_write(dir, "cpuset.cpus", cpus);
}

int
cgroups_set_cpus(const struct cgroups *g, const char *id, const char *cpus,
    struct pin_err *err)
{
	char group[CGROUP_NAME_MAX], dir[CGROUP_PATH_MAX];

	cgroup_locate(g, id, group);
	if (!cgroup_dir(g, "cpu", group, dir))
		return (pin_err_set(err, PIN_ENOTFOUND,
		    "container %s has no cgroup", id));
	(void)cgroup_dir(g, "cpuset", group, dir);
	for (int i = 0; i < CPUSET_TRIES; i++) {
		if (cgroup_write(dir, "cpuset.cpus", cpus))
			return (PIN_OK);
		if (errno != EBUSY)
			break;
		move_cpuset_v1(dir, cpus);
	}
	if (errno == ENOENT)
		return (pin_err_set(err, PIN_EINVALID, "container %s was "
		    "started without a cpuset and needs a restart", id));
	return (pin_err_os(err, PIN_EIO, errno, "%s/cpuset.cpus", dir));
}
