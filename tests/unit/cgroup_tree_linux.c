/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cgroup_tree_linux.c -- a container in its pod's cgroup, beside one where
 * earlier versions put them: both are found and removed.
 * The files are part of two plugins and of no library, so they are included.
 * Contract: plugins/runtime/common/cgroup.h. */
#include "plugins/runtime/common/cgroup_linux.c" /* NOLINT */
#include "plugins/runtime/common/cgroup_pod_linux.c" /* NOLINT */
#include "plugins/runtime/common/cgroup_tree_linux.c" /* NOLINT */
#include "plugins/runtime/common/usage_linux.c" /* NOLINT */

#include "tap.h"

#define UID	"01234567-89ab-cdef-0123-456789abcdef"
#define OLD	UID "-old-0"
#define NEW	UID "-new-0"
#define POD	"burstable/pod" UID

static struct cgroups groups;

static int
exists(const char *group)
{
	char dir[CGROUP_PATH_MAX];

	return (cgroup_dir(&groups, "cpu", group, dir) ||
	    cgroup_dir(&groups, "memory", group, dir));
}

int
main(void)
{
	struct pin_pod_limits pod = { .qos = PIN_QOS_BURSTABLE,
	    .cpu_milli = 500 };
	struct cgroup_limits limits = { .cpu_milli = 500, .pod = &pod };
	char group[CGROUP_NAME_MAX], dir[CGROUP_PATH_MAX];

	cgroups_open(&groups, tap_tmp());
	if (geteuid() != 0 || groups.kind == CGROUP_NONE)
		SKIP_ALL("root", "no cgroups that may be used");
	CASE("both are found by their ids") {
		CHECK(cgroup_create(&groups, "memory", OLD, dir));
		cgroups_limit(&groups, NEW, &limits);
		cgroup_locate(&groups, OLD, group);
		CHECK_STR(group, OLD);
		cgroup_locate(&groups, NEW, group);
		CHECK_STR(group, POD "/" NEW);
	}
	CASE("a pod shrinks below the quota of a container that has exited") {
		pod.cpu_milli = 100;
		CHECK_INT(cgroups_change_pod(&groups, UID, &pod, NULL), PIN_OK);
	}
	CASE("each takes along the groups that only it was in") {
		cgroups_remove(&groups, NEW);
		CHECK(!exists("burstable") && exists(OLD));
		cgroups_remove(&groups, OLD);
		CHECK(!exists(""));
	}
	return (tap_done());
}
