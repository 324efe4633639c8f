/* SPDX-License-Identifier: BSD-2-Clause
 *
 * worker.h -- a thread that brings the kernel in line with the cluster after
 * every change, and retries until that succeeds. Views must not block, so they
 * only wake it.
 * Threads: worker_wake from any; the rest from the control thread.
 * Contract: below. */
#ifndef PIN_NETWORK_WORKER_H
#define PIN_NETWORK_WORKER_H

#include <pintle/plugin.h>

struct worker;

/* PIN_EAGAIN: a view has not synced yet. Any other error, and that one if it
 * lasts, is logged and becomes an Event of the Node. On success the job may set
 * *repeat_ms to run again after that time even if nothing changes. */
typedef int worker_job_fn(void *arg, uint32_t *repeat_ms, struct pin_err *);

/* reason: of the Events; a constant. */
PIN_OWN struct worker *worker_new(struct pin_env *, const char *reason,
	    worker_job_fn *, void *arg);
/* The job runs at once, and after every worker_wake. */
int	worker_start(struct worker *, struct pin_err *);
void	worker_wake(struct worker *);
/* Waits for a running job. worker_wake remains harmless until worker_free. */
void	worker_stop(struct worker *);
void	worker_free(PIN_OWN struct worker **);

#endif
