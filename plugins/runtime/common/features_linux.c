/* SPDX-License-Identifier: BSD-2-Clause
 *
 * features_linux.c -- which optional features of runtimes the kernel allows.
 * Any thread. Contract: pod.h. */
#include "pod.h"

#include <sys/utsname.h>

#include <stdio.h>
#include <stdlib.h>

static int
kernel_is_at_least(long major, long minor)
{
	struct utsname system;
	char *rest;
	long found;

	if (uname(&system) != 0)
		return (0);
	found = strtol(system.release, &rest, 10);
	if (found != major || *rest != '.')
		return (found > major);
	return (strtol(rest + 1, NULL, 10) >= minor);
}

static int
allows_user_namespaces(void)
{
	FILE *limit = fopen("/proc/sys/user/max_user_namespaces", "re");
	int first_digit;

	if (limit == NULL)
		return (0);
	first_digit = fgetc(limit);
	(void)fclose(limit);
	return (first_digit > '0');
}

uint32_t
runtime_os_features(void)
{
	uint32_t features = 0;

	if (kernel_is_at_least(5, 12))		/* mount_setattr(2) */
		features |= PIN_RUNTIME_RECURSIVE_READ_ONLY;
	/* An overlay over an id-mapped mount. */
	if (kernel_is_at_least(5, 19) && allows_user_namespaces())
		features |= PIN_RUNTIME_USER_NAMESPACES;
	return (features);
}
