/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup_mt -- containers that start while others end: each gets its group,
 * though the common one goes with the last that leaves.
 * The files are part of two plugins and of no library, so they are included.
 * Contract: plugins/runtime/common/cgroup.h. */
#include "plugins/runtime/common/cgroup_linux.c" /* NOLINT */
#include "plugins/runtime/common/cgroup_pod_linux.c" /* NOLINT */
#include "plugins/runtime/common/cgroup_tree_linux.c" /* NOLINT */
#include "plugins/runtime/common/usage_linux.c" /* NOLINT */

#include <pthread.h>

#include "tap.h"

#define STARTS		3000

static struct cgroups	 groups;
static int		 leaving = 1;

static void *
end_others(void *arg)
{
	while (__atomic_load_n(&leaving, __ATOMIC_RELAXED))
		cgroups_remove(&groups, "other");
	return (arg);
}

int
main(void)
{
	const struct pin_pod_limits pod = { .qos = PIN_QOS_BURSTABLE };
	struct cgroup_limits limits;
	pthread_t other;
	int i, without = 0;

	if (geteuid() != 0)
		SKIP_ALL("root", "cgroups take root");
	cgroups_open(&groups, tap_tmp());
	if (groups.kind == CGROUP_NONE)
		SKIP_ALL("root", "no cgroups that may be used");
	if (pthread_create(&other, NULL, end_others, NULL) != 0)
		BAIL("no thread");
	for (i = 0; i < STARTS; i++) {
		limits = (struct cgroup_limits){ .cpu_milli = 100 };
		limits.pod = i % 2 == 0 ? &pod : NULL;
		cgroups_limit(&groups, "one", &limits);
		without += (limits.set & CGROUP_CPU) == 0;
		cgroups_remove(&groups, "one");
	}
	__atomic_store_n(&leaving, 0, __ATOMIC_RELAXED);
	(void)pthread_join(other, NULL);
	OK(without == 0, "of %d starts %d had no limit", STARTS, without);
	return (tap_done());
}
