/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup.h -- the cgroups of a node's containers: what there are, limits, and
 * what was killed for memory.
 * Threads: work pool; any for different containers.
 * Contract: a container's group is /NAME/CLASS/podUID/ID in each hierarchy;
 * Guaranteed pods have no CLASS. NAME is derived from the data directory, so
 * that two nodes of one machine do not meet. Containers without pod limits,
 * such as those that earlier versions started, are at /NAME/ID. Without root
 * all this is below the v2 group above the agent's, if that is delegated. */
#ifndef RUNTIME_CGROUP_H
#define RUNTIME_CGROUP_H

#include <pintle/runtime.h>

#include <stdint.h>

#define CGROUP_DIR		"/sys/fs/cgroup"
#define CGROUP_PATH_MAX		512
#define CGROUP_NAME_MAX		220	/* the part of a path below NAME */
#define CGROUP_PERIOD		100000	/* of cpu, microseconds, as upstream */
#define CGROUP_REMOVE_TRIES	100	/* 10 ms apart: what was killed dies */
#define CGROUP_MAKE_TRIES	100	/* while others take theirs away */

enum {					/* how they lie on this node */
	CGROUP_NONE = 0,
	CGROUP_V1 = 1,
	CGROUP_V2 = 2,
	CGROUP_HYBRID = 3,		/* v1, and v2 below /unified */
};

struct cgroups {
	uint32_t	 kind;		/* CGROUP_NONE: none that it may use */
	char		 name[32];	/* "/pintle-01234567" */
	char		 base[CGROUP_PATH_MAX / 2];	/* of v2 */
};

#define CGROUP_MEMORY	1u
#define CGROUP_CPU	2u
#define CGROUP_SWAP	4u
#define CGROUP_WEIGHT	8u	/* of cpu, among containers */
#define CGROUP_DEVICES	16u	/* v1 only */
#define CGROUP_PIDS	32u
#define CGROUP_HUGEPAGES 64u
#define CGROUP_CPUSET	128u

#define CGROUP_MORE_MAX	64
#define CGROUP_JOIN_MAX	6	/* controllers that limits are set in */

enum {					/* what an OCI runtime joins itself */
	CGROUP_PROGRAM_NONE = 0,
	CGROUP_PROGRAM_UNIFIED = 1,	/* the v2 hierarchy of a hybrid node */
	CGROUP_PROGRAM_ALL = 2,
};

struct cgroup_limits {
	int64_t		 memory, cpu_milli;	/* asked for; 0: none */
	int64_t		 cpu_request;		/* 0: the least weight */
	int64_t		 swap;			/* these as in pin_container */
	const struct pin_pod_limits *pod;
	const struct pin_hugepages *hugepages;
	const char	*cpus, *memory_nodes;
	uint32_t	 program;		/* CGROUP_PROGRAM_... */
	uint32_t	 devices;	/* only those of all containers, and: */
	uint32_t	 nmore;
	char		 more[CGROUP_MORE_MAX][48];	/* "c 10:229 rw" */
	uint32_t	 set;			/* those that hold */
	uint32_t	 n;
	/* A process that writes 0 into each is in the group. */
	char		 join[CGROUP_JOIN_MAX][CGROUP_PATH_MAX];
	char		 group[CGROUP_NAME_MAX];	/* below NAME */
};

void	cgroups_open(struct cgroups *, const char *data);
/* Makes the group of id with what can be limited. */
void	cgroups_limit(const struct cgroups *, const char *id,
	    struct cgroup_limits *);
/* limits.c. Before cgroups_limit: fills in what the container asks for. After
 * it: lists the limits that are not in force; returns 0 if all are. */
void	cgroups_wanted(const struct pin_container *, struct cgroup_limits *);
int	cgroups_unenforced(const struct cgroup_limits *, char *names,
	    size_t size);
/* The operations update_pod, update_node and set_cpus of pintle/runtime.h. */
int	cgroups_change_pod(const struct cgroups *, const char *uid,
	    const struct pin_pod_limits *, struct pin_err *);
int	cgroups_change_node(const struct cgroups *,
	    const struct pin_node_limits *, struct pin_err *);
int	cgroups_set_cpus(const struct cgroups *, const char *id,
	    const char *cpus, struct pin_err *);
/* change_linux.c: other limits for the group of id, all or none. PIN_EAGAIN: it
 * uses more memory; PIN_EINVALID: the group does not take it. */
int	cgroups_change(const struct cgroups *, const char *id,
	    const struct pin_container_limits *, struct pin_err *);
int64_t	cgroups_weight(int64_t cpu_request);	/* as v2 takes it */
/* A group `name` below each of the container's, for some of its processes;
 * how many, with their directories in out. */
#define CGROUP_PARTS_MAX	20
uint32_t cgroups_parts(const struct cgroups *, const char *id,
	    const char *name, char out[CGROUP_PARTS_MAX][CGROUP_PATH_MAX]);
/* 1: it failed, and the kernel has killed something in the group for memory;
 * on v1 that may be a child of the first process, which ended by itself. */
int	cgroups_oom(const struct cgroups *, const struct pin_container_state *);
/* SIGKILL for all that is in it. change_linux.c */
void	cgroups_kill(const struct cgroups *, const char *id);
/* What the group of id says; -1 stays where it says nothing. */
void	cgroups_stats(const struct cgroups *, const char *id,
	    struct pin_container_stats *);
/* Its groups, and the common ones after the last. */
void	cgroups_remove(const struct cgroups *, const char *id);
/* quota of a period of the limit, and weight of the request, as OCI runtimes
 * are told and as v1 takes */
int64_t	cgroups_quota(int64_t cpu_milli);
int64_t	cgroups_shares(int64_t cpu_request);

#endif
