/* SPDX-License-Identifier: BSD-2-Clause
 *
 * netns.h -- network namespaces: made, kept under a name, entered, left.
 * A thread that enters one is alone in it. Blocks for as long as the kernel
 * takes. Linux; elsewhere there are none, and all say so. Contract: below, and
 * ip-netns(8), which finds what lies in NETNS_DIR. */
#ifndef PIN_NETNS_H
#define PIN_NETNS_H

#include <pintle/err.h>

#define NETNS_DIR	"/run/netns"

/* A new one, with nothing but a loopback that is down, at this path below
 * NETNS_DIR. PIN_OK too when one is there. userns is the path of the user
 * namespace that owns it; NULL: the node's. */
PIN_API int	 netns_make(const char *path, const char *userns,
		    struct pin_err *);
/* It lives on while a process or a descriptor is in it. PIN_OK too when it is
 * not there. */
PIN_API int	 netns_remove(const char *path, struct pin_err *);
/* A descriptor. NULL: that of this thread. PIN_ENOTFOUND: there is none. */
PIN_API int	 netns_open(const char *path, int *fd, struct pin_err *);

/* The thread is in it until netns_leave, which closes what `home` keeps. */
PIN_API int	 netns_enter(int fd, int *home, struct pin_err *);
PIN_API void	 netns_leave(int *home);

#endif
