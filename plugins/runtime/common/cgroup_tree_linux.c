/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup_tree_linux.c -- names, creates and removes cgroups.
 *
 * Nothing is locked or remembered, because several runtime plugins share one
 * tree. Whoever removes a container also tries to remove the groups above it,
 * which the kernel refuses while they are in use; whoever creates one starts
 * over if a parent disappears meanwhile.
 * Threads: any. Contract: cgroup_tree.h. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "cgroup_tree.h"

#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define UID_LENGTH	36
#define FILE_PATH_MAX	(CGROUP_PATH_MAX + 64)

static const char *const v1_hierarchies[] = {
	"memory", "cpu", "cpuacct", "cpu,cpuacct", "cpuset", "devices",
	"freezer", "blkio", "pids", "hugetlb", "perf_event", "net_cls",
	"net_prio", "net_cls,net_prio", "systemd", "unified", "rdma", "misc",
};

static const char *const classes[] = {
	[PIN_QOS_GUARANTEED] = "",
	[PIN_QOS_BURSTABLE] = "burstable/",
	[PIN_QOS_BEST_EFFORT] = "besteffort/",
};

/* ---- files ------------------------------------------------------------- */

static int
open_in(const char *dir, const char *file, int flags)
{
	char path[FILE_PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	return (open(path, flags | O_CLOEXEC));
}

int
cgroup_read(const char *dir, const char *file, char *out, size_t size)
{
	int fd = open_in(dir, file, O_RDONLY);
	ssize_t n;

	if (fd < 0)
		return (0);
	n = read(fd, out, size - 1);
	close(fd);
	if (n < 0)
		return (0);
	if (n > 0 && out[n - 1] == '\n')
		n--;
	out[n] = '\0';
	return (1);
}

int
cgroup_write(const char *dir, const char *file, const char *text)
{
	int fd = open_in(dir, file, O_WRONLY), saved_errno;
	size_t len = strlen(text);
	ssize_t n;

	if (fd < 0)
		return (0);
	n = write(fd, text, len);
	saved_errno = errno;
	close(fd);
	errno = saved_errno;
	return (n == (ssize_t)len);
}

int
cgroup_write_number(const char *dir, const char *file, int64_t value)
{
	char text[32];

	snprintf(text, sizeof(text), "%lld", (long long)value);
	return (cgroup_write(dir, file, text));
}

void
cgroup_each_child(const char *dir, void (*fn)(const char *, const char *),
    const char *arg)
{
	char child[CGROUP_PATH_MAX];
	const struct dirent *entry;
	DIR *list = opendir(dir);
	int n;

	if (list == NULL)
		return;
	while ((entry = readdir(list)) != NULL) {
		if (entry->d_type != DT_DIR || entry->d_name[0] == '.')
			continue;
		n = snprintf(child, sizeof(child), "%s/%s", dir, entry->d_name);
		if (n < (int)sizeof(child))
			fn(child, arg);
	}
	closedir(list);
}

/* ---- names ------------------------------------------------------------- */

static size_t
count_hierarchies(const struct cgroups *g)
{
	if (g->kind == CGROUP_NONE)
		return (0);
	return (g->kind == CGROUP_V2 ? 1 : PIN_LEN(v1_hierarchies));
}

/* Returns the length of the part that names the hierarchy's root. On v2 there
 * is only one hierarchy, whatever it is called here. */
static size_t
format_dir(const struct cgroups *g, const char *hierarchy, const char *group,
    char dir[CGROUP_PATH_MAX])
{
	size_t root;

	if (g->kind == CGROUP_V2)
		snprintf(dir, CGROUP_PATH_MAX, "%s", g->base);
	else
		snprintf(dir, CGROUP_PATH_MAX, CGROUP_DIR "/%s", hierarchy);
	root = strlen(dir);
	snprintf(dir + root, CGROUP_PATH_MAX - root, "%s/%s", g->name, group);
	return (root);
}

/* A hybrid node has in v2 every controller that is not mounted as v1. */
static const char *
hierarchy_of(const struct cgroups *g, const char *controller)
{
	char root[64];

	if (g->kind == CGROUP_V2)
		return ("unified");
	snprintf(root, sizeof(root), CGROUP_DIR "/%s", controller);
	if (access(root, F_OK) == 0)
		return (controller);
	return (strcmp(controller, "cpu") == 0 ? "cpu,cpuacct" : "unified");
}

int
cgroup_dir(const struct cgroups *g, const char *controller, const char *group,
    char dir[CGROUP_PATH_MAX])
{
	(void)format_dir(g, hierarchy_of(g, controller), group, dir);
	return (g->kind != CGROUP_NONE && access(dir, F_OK) == 0);
}

const char *
cgroup_of_class(uint32_t qos)
{
	return (classes[qos < PIN_LEN(classes) ? qos : PIN_QOS_BURSTABLE]);
}

void
cgroup_of_pod(uint32_t qos, const char *uid, char group[CGROUP_NAME_MAX])
{
	snprintf(group, CGROUP_NAME_MAX, "%spod%.*s", cgroup_of_class(qos),
	    UID_LENGTH, uid);
}

static void
group_in_pod(uint32_t qos, const char *id, char group[CGROUP_NAME_MAX])
{
	size_t len;

	cgroup_of_pod(qos, id, group);
	len = strlen(group);
	snprintf(group + len, CGROUP_NAME_MAX - len, "/%s", id);
}

void
cgroup_of_container(const struct pin_pod_limits *pod, const char *id,
    char group[CGROUP_NAME_MAX])
{
	if (pod != NULL)
		group_in_pod(pod->qos, id, group);
	else
		snprintf(group, CGROUP_NAME_MAX, "%s", id);
}

void
cgroup_locate(const struct cgroups *g, const char *id,
    char group[CGROUP_NAME_MAX])
{
	char dir[CGROUP_PATH_MAX];

	for (uint32_t qos = 0; qos < PIN_LEN(classes); qos++) {
		group_in_pod(qos, id, group);
		if (cgroup_dir(g, "cpu", group, dir) ||
		    cgroup_dir(g, "memory", group, dir))
			return;
	}
	cgroup_of_container(NULL, id, group);
}

/* ---- creating ---------------------------------------------------------- */

/* Walks down a path: `level` becomes the first *len bytes of dir and one more
 * component. Returns 0 when there is none. */
static int
next_level(const char *dir, size_t *len, char level[CGROUP_PATH_MAX])
{
	if (dir[*len] == '\0')
		return (0);
	*len += 1 + strcspn(dir + *len + 1, "/");
	snprintf(level, CGROUP_PATH_MAX, "%.*s", (int)*len, dir);
	return (1);
}

static int
make_levels(const char *dir, size_t root)
{
	char level[CGROUP_PATH_MAX];
	int is_top = 1, tries = 0;
	size_t len = root;

	while (next_level(dir, &len, level)) {
		if (mkdir(level, 0755) == 0 || errno == EEXIST) {
			is_top = 0;
			continue;
		}
		/* ENODEV: the parent is being removed at this moment. */
		if (is_top || (errno != ENOENT && errno != ENODEV) ||
		    ++tries == CGROUP_MAKE_TRIES)
			return (0);
		len = root;
		is_top = 1;
	}
	return (1);
}

/* A new cpuset of v1 is empty, and no process can join it until it is set. */
static void
inherit_cpuset(const char *dir)
{
	static const char *const files[][2] = {
		{ "cpuset.cpus", "../cpuset.cpus" },
		{ "cpuset.mems", "../cpuset.mems" },
	};
	char list[CGROUP_LIST_MAX];

	for (size_t i = 0; i < PIN_LEN(files); i++) {
		if (!cgroup_read(dir, files[i][0], list, sizeof(list)) ||
		    list[0] != '\0')
			continue;
		if (cgroup_read(dir, files[i][1], list, sizeof(list)))
			(void)cgroup_write(dir, files[i][0], list);
	}
}

static int
create_in(const struct cgroups *g, const char *hierarchy, const char *group,
    char dir[CGROUP_PATH_MAX])
{
	size_t len = format_dir(g, hierarchy, group, dir);
	char level[CGROUP_PATH_MAX];

	if (!make_levels(dir, len))
		return (0);
	if (strcmp(hierarchy, "cpuset") == 0)
		while (next_level(dir, &len, level))
			inherit_cpuset(level);
	return (1);
}

/* Controllers are enabled last, when the new group keeps its parents from
 * being removed and created anew without them. */
int
cgroup_create(const struct cgroups *g, const char *controller,
    const char *group, char dir[CGROUP_PATH_MAX])
{
	const char *hierarchy = hierarchy_of(g, controller);
	size_t len = format_dir(g, hierarchy, group, dir);
	char level[CGROUP_PATH_MAX], enable[32];

	if (!create_in(g, hierarchy, group, dir))
		return (0);
	if (strcmp(hierarchy, "unified") != 0 ||
	    strcmp(controller, "unified") == 0)
		return (1);
	snprintf(enable, sizeof(enable), "+%s", controller);
	while (next_level(dir, &len, level))
		if (!cgroup_write(level, "../cgroup.subtree_control", enable))
			return (0);
	return (1);
}

void
cgroup_create_everywhere(const struct cgroups *g, const char *group)
{
	char dir[CGROUP_PATH_MAX];

	for (size_t i = 0; i < count_hierarchies(g); i++)
		(void)create_in(g, v1_hierarchies[i], group, dir);
}

uint32_t
cgroups_parts(const struct cgroups *g, const char *id, const char *name,
    char out[CGROUP_PARTS_MAX][CGROUP_PATH_MAX])
{
	char group[CGROUP_NAME_MAX];
	uint32_t n = 0;
	size_t len;

	cgroup_locate(g, id, group);
	len = strlen(group);
	snprintf(group + len, sizeof(group) - len, "/%s", name);
	for (size_t i = 0; i < count_hierarchies(g); i++) {
		(void)format_dir(g, v1_hierarchies[i], group, out[n]);
		if (mkdir(out[n], 0755) == 0)
			inherit_cpuset(out[n++]);
	}
	return (n);
}

/* ---- removing ---------------------------------------------------------- */

/* Processes that were just killed may still be in it. CGROUP_PATH_MAX bounds
 * the depth of the recursion. */
static void
remove_subtree(const char *dir, const char *unused)
{
	const struct timespec pause = { 0, 10000000 };

	if (rmdir(dir) == 0 || errno == ENOENT)
		return;
	cgroup_each_child(dir, remove_subtree, unused);
	for (int i = 0; i < CGROUP_REMOVE_TRIES; i++) {
		if (rmdir(dir) == 0 || errno != EBUSY)
			return;
		(void)nanosleep(&pause, NULL);
	}
}

static void
remove_with_parents(const struct cgroups *g, const char *hierarchy,
    const char *group)
{
	char dir[CGROUP_PATH_MAX];
	size_t root = format_dir(g, hierarchy, group, dir);
	char *slash;

	remove_subtree(dir, NULL);
	while ((slash = strrchr(dir + root + 1, '/')) != NULL) {
		*slash = '\0';
		if (rmdir(dir) != 0 && errno != ENOENT)
			return;
	}
}

/* Every place is tried: the container's own group, which would tell its class,
 * may already have been removed by the OCI runtime. */
void
cgroups_remove(const struct cgroups *g, const char *id)
{
	char group[CGROUP_NAME_MAX], top[CGROUP_PATH_MAX];

	for (size_t i = 0; i < count_hierarchies(g); i++) {
		(void)format_dir(g, v1_hierarchies[i], "", top);
		if (access(top, F_OK) != 0)
			continue;
		for (uint32_t qos = 0; qos < PIN_LEN(classes); qos++) {
			group_in_pod(qos, id, group);
			remove_with_parents(g, v1_hierarchies[i], group);
		}
		remove_with_parents(g, v1_hierarchies[i], id);
	}
}
