/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup_bsd.c -- a BSD has none.
 * Any thread. Contract: cgroup.h. */
#include "cgroup.h"

#include <string.h>

void
cgroups_open(struct cgroups *g, const char *data)
{
	(void)data;
	memset(g, 0, sizeof(*g));
}

void
cgroups_limit(const struct cgroups *g, const char *id,
    struct cgroup_limits *l)
{
	(void)g;
	(void)id;
	l->set = l->n = 0;
}

int
cgroups_oom(const struct cgroups *g, const struct pin_container_state *state)
{
	(void)g;
	(void)state;
	return (0);
}

void
cgroups_remove(const struct cgroups *g, const char *id)
{
	(void)g;
	(void)id;
}

uint32_t
cgroups_parts(const struct cgroups *g, const char *id, const char *name,
    char out[CGROUP_PARTS_MAX][CGROUP_PATH_MAX])
{
	(void)g;
	(void)id;
	(void)name;
	(void)out;
	return (0);
}

void
cgroups_stats(const struct cgroups *g, const char *id,
    struct pin_container_stats *out)
{
	(void)g;
	(void)id;
	(void)out;
}

int
cgroups_change(const struct cgroups *g, const char *id,
    const struct pin_container_limits *l, struct pin_err *err)
{
	(void)g;
	(void)id;
	(void)l;
	return (pin_err_set(err, PIN_EINVALID, "this system has no cgroups"));
}

void
cgroups_kill(const struct cgroups *g, const char *id)
{
	(void)g;
	(void)id;
}

int
cgroups_change_pod(const struct cgroups *g, const char *uid,
    const struct pin_pod_limits *pod, struct pin_err *err)
{
	(void)g;
	(void)uid;
	(void)pod;
	(void)err;
	return (PIN_OK);
}

int
cgroups_change_node(const struct cgroups *g, const struct pin_node_limits *node,
    struct pin_err *err)
{
	(void)g;
	(void)node;
	(void)err;
	return (PIN_OK);
}

int
cgroups_set_cpus(const struct cgroups *g, const char *id, const char *cpus,
    struct pin_err *err)
{
	(void)g;
	(void)id;
	(void)cpus;
	return (pin_err_set(err, PIN_EINVALID, "this system has no cgroups"));
}
