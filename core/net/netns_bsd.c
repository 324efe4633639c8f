/* SPDX-License-Identifier: BSD-2-Clause
 *
 * netns_bsd.c -- there are no network namespaces here.
 * Any thread. Contract: netns.h. */
#include "core/net/netns.h"

static int
refuse(struct pin_err *err)
{
	return (pin_err_set(err, PIN_EUNAVAIL, "network namespaces are for "
	    "Linux"));
}

int
netns_make(const char *path, const char *userns, struct pin_err *err)
{
	(void)path;
	(void)userns;
	return (refuse(err));
}

int
netns_remove(const char *path, struct pin_err *err)
{
	(void)path;
	return (refuse(err));
}

int
netns_open(const char *path, int *fd, struct pin_err *err)
{
	(void)path;
	*fd = -1;
	return (refuse(err));
}

int
netns_enter(int fd, int *home, struct pin_err *err)
{
	(void)fd;
	*home = -1;
	return (refuse(err));
}

void
netns_leave(int *home)
{
	(void)home;
}
