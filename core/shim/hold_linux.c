/* SPDX-License-Identifier: BSD-2-Clause
 *
 * hold_linux.c -- the PID namespace that containers of one pod share.
 * One thread. Contract: shim.h. */
#define _GNU_SOURCE
#include "core/shim/shim_int.h"

#include <sys/prctl.h>
#include <sys/wait.h>

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

/* Signals without a handler do not reach the first process of a namespace, but
 * for SIGKILL from outside. */
static void
bury(void)
{
	sigset_t child;
	int sig;

	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	(void)sigprocmask(SIG_BLOCK, &child, NULL);
	for (;;) {
		while (waitpid(-1, NULL, WNOHANG) > 0)
			;
		(void)sigwait(&child, &sig);
	}
}

/* This process sees the node's files, so the pod must not be able to trace it
 * or to look through /proc/1/root. */
static int
become_root_of(const char *userns)
{
	int fd = open(userns, O_RDONLY | O_CLOEXEC), rc;

	if (fd < 0)
		return (-1);
	rc = setns(fd, CLONE_NEWUSER);
	close(fd);
	if (rc != 0 || setgroups(0, NULL) != 0 || setgid(0) != 0 ||
	    setuid(0) != 0)
		return (-1);
	return (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0));
}

int
shim_hold(const char *file, const char *userns)
{
	int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	pid_t pid;

	if (fd < 0) {
		perror(file);
		return (1);
	}
	if ((userns != NULL && become_root_of(userns) != 0) ||
	    unshare(CLONE_NEWPID) != 0 || (pid = fork()) < 0) {
		perror("pintle hold: new namespaces");
		return (1);
	}
	if (pid == 0) {
		close(fd);
		bury();
	}
	if (dprintf(fd, "%ld\n", (long)pid) < 0) {
		perror(file);
		(void)kill(pid, SIGKILL);
		return (1);
	}
	return (0);
}
