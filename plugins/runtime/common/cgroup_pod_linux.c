/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup_pod_linux.c -- limits of the groups above containers: pods, QoS
 * classes and the node.
 * Threads: work pool. Contract: cgroup.h; docs/resources.md, "Cgroups". */
#include "cgroup_tree.h"

#include <errno.h>
#include <stdio.h>

#define KIB		INT64_C(1024)

/* A limit of 0 is none, and then it is no failure that it cannot be set. */
static int
write_limit(const struct cgroups *g, const char *controller, const char *group,
    const char *file, int64_t limit, const char *unlimited)
{
	char dir[CGROUP_PATH_MAX];

	if (!cgroup_dir(g, controller, group, dir))
		return (limit == 0);
	if (limit > 0)
		return (cgroup_write_number(dir, file, limit));
	(void)cgroup_write(dir, file, unlimited);
	return (1);
}

static int
limit_memory(const struct cgroups *g, const char *group, int64_t bytes)
{
	int is_v2 = g->kind == CGROUP_V2;
	const char *file = is_v2 ? "memory.max" : "memory.limit_in_bytes";
	const char *unlimited = is_v2 ? "max" : "-1";

	return (write_limit(g, "memory", group, file, bytes, unlimited));
}

static int
limit_pids(const struct cgroups *g, const char *group, int64_t pids)
{
	return (write_limit(g, "pids", group, "pids.max", pids, "max"));
}

static void
set_quota_if_empty(const char *dir, const char *quota)
{
	char pids[16];

	if (cgroup_read(dir, "cgroup.procs", pids, sizeof(pids)) &&
	    pids[0] == '\0')
		(void)cgroup_write(dir, "cpu.cfs_quota_us", quota);
}

/* The period is left at the kernel's default, which is CGROUP_PERIOD. */
static int
limit_cpu(const struct cgroups *g, const char *group, int64_t milli)
{
	int64_t quota = milli > 0 ? cgroups_quota(milli) : 0;
	char dir[CGROUP_PATH_MAX];

	if (g->kind == CGROUP_V2)
		return (write_limit(g, "cpu", group, "cpu.max", quota, "max"));
	if (write_limit(g, "cpu", group, "cpu.cfs_quota_us", quota, "-1"))
		return (1);
	if (!cgroup_dir(g, "cpu", group, dir))
		return (0);
	/* v1 refuses a quota below that of a child, even an exited one. */
	cgroup_each_child(dir, set_quota_if_empty, "-1");
	return (cgroup_write_number(dir, "cpu.cfs_quota_us", quota));
}

static void
set_weight(const struct cgroups *g, const char *group, int64_t request)
{
	char dir[CGROUP_PATH_MAX];

	if (!cgroup_dir(g, "cpu", group, dir))
		return;
	if (g->kind == CGROUP_V2)
		(void)cgroup_write_number(dir, "cpu.weight",
		    cgroups_weight(request));
	else
		(void)cgroup_write_number(dir, "cpu.shares",
		    cgroups_shares(request));
}

/* Tries the file names of both versions: a hybrid node may have either. */
static int
write_hugetlb(const char *dir, int64_t page_size, const char *counter,
    int64_t limit)
{
	static const char *const suffixes[] = { "max", "limit_in_bytes" };
	const char *unit = "KMG";
	char file[64];

	for (page_size /= KIB; page_size >= KIB && unit[1] != '\0'; unit++)
		page_size /= KIB;
	for (size_t i = 0; i < PIN_LEN(suffixes); i++) {
		snprintf(file, sizeof(file), "hugetlb.%lld%cB.%s%s",
		    (long long)page_size, *unit, counter, suffixes[i]);
		if (cgroup_write_number(dir, file, limit))
			return (1);
	}
	return (0);
}

int
cgroup_limit_hugepages(const struct cgroups *g, const char *group,
    const struct pin_hugepages *pages)
{
	char dir[CGROUP_PATH_MAX];

	if (pages->n > 0 && !cgroup_dir(g, "hugetlb", group, dir))
		return (0);
	for (uint32_t i = 0; i < pages->n; i++) {
		int64_t size = pages->of[i].page_size;

		if (!write_hugetlb(dir, size, "", pages->of[i].limit))
			return (0);
		/* With this limit (Linux 5.7) mmap fails cleanly, where the
		 * other one alone would end in SIGBUS at the first access. */
		(void)write_hugetlb(dir, size, "rsvd.", pages->of[i].limit);
	}
	return (1);
}

uint32_t
cgroup_limit_pod(const struct cgroups *g, const char *uid,
    const struct pin_pod_limits *pod)
{
	char group[CGROUP_NAME_MAX];
	uint32_t refused = 0;

	cgroup_of_pod(pod->qos, uid, group);
	set_weight(g, group, pod->cpu_request);
	if (!limit_memory(g, group, pod->memory))
		refused |= CGROUP_MEMORY;
	if (!limit_cpu(g, group, pod->cpu_milli))
		refused |= CGROUP_CPU;
	if (!limit_pids(g, group, pod->pids))
		refused |= CGROUP_PIDS;
	if (!cgroup_limit_hugepages(g, group, &pod->hugepages))
		refused |= CGROUP_HUGEPAGES;
	return (refused);
}

int
cgroups_change_pod(const struct cgroups *g, const char *uid,
    const struct pin_pod_limits *pod, struct pin_err *err)
{
	char group[CGROUP_NAME_MAX], dir[CGROUP_PATH_MAX];
	uint32_t refused;
	int rc;

	cgroup_of_pod(pod->qos, uid, group);
	if (!cgroup_dir(g, "cpu", group, dir))
		return (PIN_OK);
	rc = cgroup_check_memory(g, group, pod->memory, err);
	if (rc != PIN_OK)
		return (rc);
	refused = cgroup_limit_pod(g, uid, pod);
	if ((refused & (CGROUP_MEMORY | CGROUP_CPU)) == 0)
		return (PIN_OK);
	return (pin_err_set(err, PIN_EINVALID,
	    "the pod's cgroup refuses the new %s limit",
	    (refused & CGROUP_MEMORY) != 0 ? "memory" : "cpu"));
}

int
cgroups_change_node(const struct cgroups *g, const struct pin_node_limits *node,
    struct pin_err *err)
{
	set_weight(g, "", node->cpu_request);
	set_weight(g, cgroup_of_class(PIN_QOS_BURSTABLE),
	    node->burstable_cpu_request);
	set_weight(g, cgroup_of_class(PIN_QOS_BEST_EFFORT), 0);
	if (g->kind == CGROUP_NONE)
		return (PIN_OK);
	/* ENOENT: the node's group exists only while there are containers. */
	if (!limit_memory(g, "", node->memory) && errno != ENOENT)
		return (pin_err_os(err, PIN_EIO, errno,
		    "memory limit of cgroup %s", g->name));
	if (!limit_pids(g, "", node->pids) && errno != ENOENT)
		return (pin_err_os(err, PIN_EIO, errno,
		    "pid limit of cgroup %s", g->name));
	return (PIN_OK);
}
