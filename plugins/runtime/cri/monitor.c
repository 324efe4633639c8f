/* SPDX-License-Identifier: BSD-2-Clause
 *
 * monitor.c -- the thread that notices exits and rotates logs.
 *
 * Not every runtime sends events (containerd 1.6 does not), so the thread
 * sleeps on the first process of each container and sandbox, and lists the
 * runtime when one of them ends. It polls only while the runtime is away, has
 * yet to see an exit itself, or names no process that can be watched.
 * Contract: cri.h. */
#include "cri.h"

#include <sys/stat.h>

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#define POLL_FIRST_MS	20		/* doubles */
#define POLL_MAX_MS	1000

void
cri_monitor_wake(struct cri *cri)
{
	/* If the socket is full, the monitor wakes anyway. */
	ssize_t ignored = write(cri->wake[1], "", 1);

	(void)ignored;
}

/* The runtime writes on into the renamed file until it has reopened the log. If
 * that request is lost, the log is missing, and the next check repeats it. */
static void
rotate_log(struct cri *cri, const struct cri_record *r)
{
	struct pin_err err = PIN_ERR_INIT;
	char aside[sizeof(r->log) + 2];
	struct stat st;

	snprintf(aside, sizeof(aside), "%s.1", r->log);
	if (stat(r->log, &st) == 0 &&
	    (st.st_size < SHIM_LOG_MAX || rename(r->log, aside) != 0))
		return;
	if (cri_call_on(cri, RUNTIME_SERVICE "ReopenContainerLog", r->cri_id,
	    &err) == PIN_OK)
		return;
	pin_env_log(cri->env, PIN_LOG_WARN, "%s: %s", r->log, err.text);
	if (access(r->log, F_OK) != 0)
		(void)rename(aside, r->log);
}

static void
maintain_containers(struct cri *cri)
{
	int stops_are_lost = atomic_exchange(&cri->was_interrupted, 0);
	struct cri_records all = cri_records_copy(cri);

	for (size_t i = 0; i < all.n; i++) {
		const struct cri_record *r = &all.at[i];

		if (r->is_sandbox || r->phase != PHASE_RUNNING)
			continue;
		if (r->is_stopping && stops_are_lost)
			cri_send_stop(cri, r->cri_id, 1);
		rotate_log(cri, r);
	}
	free(all.at);
}

static int
check_runtime(struct cri *cri)
{
	struct pin_err err = PIN_ERR_INIT;
	int rc = cri_relist(cri, &err), was_away;

	pthread_mutex_lock(&cri->lock);
	was_away = cri->outage.code != PIN_OK;
	cri->outage = err;
	cri->outage.code = rc;
	cri->is_listed |= rc == PIN_OK;
	pthread_cond_broadcast(&cri->changed);
	pthread_mutex_unlock(&cri->lock);

	if (rc != PIN_OK) {
		if (!was_away && rc != PIN_ECANCELED)
			pin_env_log(cri->env, PIN_LOG_WARN, "%s", err.text);
		return (rc);
	}
	if (was_away)
		pin_env_log(cri->env, PIN_LOG_INFO, "the container runtime at "
		    "%s is back", cri->socket.addr.path);
	maintain_containers(cri);
	return (PIN_OK);
}

/* -1: the process is unknown or has ended already. */
static int
watch_process(long pid)
{
	struct pollfd p = { .fd = cri_os_watch_process(pid), .events = POLLIN };

	if (p.fd >= 0 && poll(&p, 1, 0) != 0) {
		close(p.fd);
		return (-1);
	}
	return (p.fd);
}

/* Returns 1 when something has happened, 0 when only time has passed. */
static int
wait_for_change(struct cri *cri, int must_poll, int poll_ms)
{
	struct cri_records all = cri_records_copy(cri);
	struct pollfd *fds = pin_xcalloc(all.n + 1, sizeof(*fds));
	int idle_ms = all.n > 0 ? (int)cri->check_ms : -1, nready;
	char drained[256];
	nfds_t n = 0;

	fds[n++] = (struct pollfd){ .fd = cri->wake[0], .events = POLLIN };
	for (size_t i = 0; i < all.n; i++) {
		int fd;

		if (all.at[i].phase != PHASE_RUNNING)
			continue;
		fd = watch_process(all.at[i].pid);
		if (fd < 0) {
			must_poll = 1;
			continue;
		}
		fds[n++] = (struct pollfd){ .fd = fd, .events = POLLIN };
	}
	free(all.at);
	nready = poll(fds, n, must_poll ? poll_ms : idle_ms);
	while (n > 1)
		close(fds[--n].fd);
	free(fds);
	while (read(cri->wake[0], drained, sizeof(drained)) > 0)
		continue;
	return (nready > 0);
}

static void *
monitor_main(void *arg)
{
	struct cri *cri = arg;
	int poll_ms = POLL_FIRST_MS;

	while (!atomic_load(&cri->is_closing)) {
		int is_away = check_runtime(cri) != PIN_OK;

		if (wait_for_change(cri, is_away, poll_ms) && !is_away)
			poll_ms = POLL_FIRST_MS;
		else if (poll_ms * 2 < POLL_MAX_MS)
			poll_ms *= 2;
		else
			poll_ms = POLL_MAX_MS;
	}
	return (NULL);
}

/* The runtime need not be up yet: at boot both start at the same time. */
int
cri_attach(void *self, const struct pin_runtime_sink *sink, struct pin_err *err)
{
	struct cri *cri = self;
	sigset_t all, old;
	int error;

	cri->sink = *sink;
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &old);
	error = pthread_create(&cri->monitor, NULL, monitor_main, cri);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (error != 0)
		return (pin_err_os(err, PIN_EIO, error, "monitor thread"));
	cri->has_monitor = 1;
	return (PIN_OK);
}
