/* SPDX-License-Identifier: BSD-2-Clause
 *
 * os_linux.c -- the system calls that POSIX lacks.
 * Any thread. Contract: cri.h. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "cri.h"

#include <sys/socket.h>
#include <sys/syscall.h>

#include <unistd.h>

int
cri_os_socketpair(int fds[2])
{
	int type = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;

	return (socketpair(AF_UNIX, type, 0, fds));
}

int
cri_os_watch_process(long pid)
{
	return ((int)syscall(SYS_pidfd_open, pid, 0));
}
