/* SPDX-License-Identifier: BSD-2-Clause
 *
 * netns_linux.c -- network namespaces by name: a file below NETNS_DIR on which
 * the namespace is mounted, as iproute2 keeps its own.
 * Thread: the caller's. Contract: netns.h. */
#define _GNU_SOURCE

#include "core/net/netns.h"

#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <unistd.h>

#include "core/namespace.h"

#define OWN	"/proc/thread-self/ns/net"

int
netns_open(const char *path, int *fd, struct pin_err *err)
{
	struct statfs fs;

	*fd = open(path != NULL ? path : OWN, O_RDONLY | O_CLOEXEC);
	if (*fd < 0)
		return (pin_err_os(err, errno == ENOENT ? PIN_ENOTFOUND :
		    PIN_EIO, errno, "network namespace %s", path != NULL ?
		    path : OWN));
	/* A file whose mount is gone: of the time before a restart. */
	if (fstatfs(*fd, &fs) == 0 && fs.f_type == NSFS_MAGIC)
		return (PIN_OK);
	(void)close(*fd);
	*fd = -1;
	return (pin_err_set(err, PIN_ENOTFOUND, "%s is no network namespace",
	    path != NULL ? path : OWN));
}

int
netns_enter(int fd, int *home, struct pin_err *err)
{
	int rc = netns_open(NULL, home, err), e;

	if (rc != PIN_OK || setns(fd, CLONE_NEWNET) == 0)
		return (rc);
	e = errno;
	(void)close(*home);
	*home = -1;
	return (pin_err_os(err, e == EPERM ? PIN_EFORBIDDEN : PIN_EIO, e,
	    "enter a network namespace"));
}

void
netns_leave(int *home)
{
	/* A thread in the wrong one would do harm from then on. */
	PIN_ASSERT(setns(*home, CLONE_NEWNET) == 0);
	(void)close(*home);
	*home = -1;
}

/* The folder is a mount of its own that others see, as iproute2 makes it: what
 * one process mounts there, all find. */
static int
folder_make(struct pin_err *err)
{
	int is_bound = 0;

	if (mkdir(NETNS_DIR, 0755) != 0 && errno != EEXIST)
		return (pin_err_os(err, PIN_EIO, errno, "%s", NETNS_DIR));
	while (mount("", NETNS_DIR, "none", MS_SHARED | MS_REC, NULL) != 0)
		if (errno != EINVAL || is_bound++ || mount(NETNS_DIR,
		    NETNS_DIR, "none", MS_BIND | MS_REC, NULL) != 0)
			return (pin_err_os(err, errno == EPERM ?
			    PIN_EFORBIDDEN : PIN_EIO, errno, "mount %s",
			    NETNS_DIR));
	return (PIN_OK);
}

int
netns_make(const char *path, const char *userns, struct pin_err *err)
{
	int rc = namespace_exists(path) ? PIN_OK : folder_make(err);

	if (rc != PIN_OK)
		return (rc);
	return (namespace_make(NAMESPACE_NET, path, userns, err));
}

int
netns_remove(const char *path, struct pin_err *err)
{
	return (namespace_remove(path, err));
}
