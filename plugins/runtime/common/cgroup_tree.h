/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup_tree.h -- the directories and files of cgroups, for the Linux files
 * behind cgroup.h. A `group` is a path below the node's own group: "" is that
 * group itself, "burstable/podUID/ID" a container's.
 * Threads: any. Contract: cgroup.h. */
#ifndef RUNTIME_CGROUP_TREE_H
#define RUNTIME_CGROUP_TREE_H

#include "cgroup.h"

#define CGROUP_LIST_MAX		16384	/* a list of CPUs, as text */

/* cgroup_tree_linux.c. All return 1 on success, else 0 with errno set. */
int	cgroup_read(const char *dir, const char *file, char *out, size_t size);
int	cgroup_write(const char *dir, const char *file, const char *text);
int	cgroup_write_number(const char *dir, const char *file, int64_t);
/* The group's directory in the hierarchy that has the controller; fails if the
 * directory does not exist. */
int	cgroup_dir(const struct cgroups *, const char *controller,
	    const char *group, char dir[CGROUP_PATH_MAX]);
/* The same, but creates the group and those above it, and makes the controller
 * available in them. */
int	cgroup_create(const struct cgroups *, const char *controller,
	    const char *group, char dir[CGROUP_PATH_MAX]);
void	cgroup_create_everywhere(const struct cgroups *, const char *group);
/* Calls fn with the directory of each group directly below dir. */
void	cgroup_each_child(const char *dir,
	    void (*fn)(const char *child, const char *arg), const char *arg);

const char *cgroup_of_class(uint32_t qos);
/* `uid` may also be the id of a container, which starts with its pod's uid. */
void	cgroup_of_pod(uint32_t qos, const char *uid,
	    char group[CGROUP_NAME_MAX]);
/* The group for a new container; the pod's limits may be NULL. */
void	cgroup_of_container(const struct pin_pod_limits *, const char *id,
	    char group[CGROUP_NAME_MAX]);
/* The group that an existing container is in. */
void	cgroup_locate(const struct cgroups *, const char *id,
	    char group[CGROUP_NAME_MAX]);

/* cgroup_pod_linux.c. Returns the CGROUP_ flags of limits that were refused. */
uint32_t cgroup_limit_pod(const struct cgroups *, const char *uid,
	    const struct pin_pod_limits *);
int	cgroup_limit_hugepages(const struct cgroups *, const char *group,
	    const struct pin_hugepages *);

/* usage_linux.c. PIN_EAGAIN: the group uses more memory than `limit`. */
int	cgroup_check_memory(const struct cgroups *, const char *group,
	    int64_t limit, struct pin_err *);

#endif
