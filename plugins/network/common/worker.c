/* SPDX-License-Identifier: BSD-2-Clause
 *
 * worker.c -- the thread, its pauses and its Events. It waits by the monotonic
 * clock, so setting the time does not delay a retry.
 * Contract: worker.h. */
#include "worker.h"

#include <pintle/view.h>

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PAUSE_MS	50	/* between two runs: changes are batched */
#define RETRY_MS	2000	/* after a failure */
#define QUIET_TRIES	100	/* PIN_EAGAIN in a row that are no failure */
#define REMIND_TRIES	150	/* an Event is repeated, as Events expire */
#define NS_PER_MS	1000000L
#define NS_PER_S	1000000000L

struct worker {
	struct pin_env	*env;
	const char	*reason;
	worker_job_fn	*job;
	void		*arg;
	pthread_t	 thread;
	int		 has_thread;
	pthread_mutex_t	 lock;
	pthread_cond_t	 changed;
	int		 has_work, is_stopping;	/* with lock */
	/* The thread's own. */
	uint32_t	 failures;		/* in a row */
	char		 reported[PIN_ERR_TEXT_MAX];
};

static struct timespec
time_after(uint32_t ms)
{
	struct timespec at;

	(void)clock_gettime(CLOCK_MONOTONIC, &at);
	at.tv_nsec += (long)(ms % 1000) * NS_PER_MS;
	at.tv_sec += (time_t)(ms / 1000) + at.tv_nsec / NS_PER_S;
	at.tv_nsec %= NS_PER_S;
	return (at);
}

/* timeout_ms 0: none. Returns 0 when the thread has to end. */
static int
wait_for_work(struct worker *w, uint32_t timeout_ms)
{
	struct timespec end = time_after(timeout_ms);
	int error = 0, is_stopping;

	(void)pthread_mutex_lock(&w->lock);
	while (!w->has_work && !w->is_stopping && error != ETIMEDOUT)
		error = timeout_ms == 0 ?
		    pthread_cond_wait(&w->changed, &w->lock) :
		    pthread_cond_timedwait(&w->changed, &w->lock, &end);
	w->has_work = 0;
	is_stopping = w->is_stopping;
	(void)pthread_mutex_unlock(&w->lock);
	return (!is_stopping);
}

static void
report_failure(struct worker *w, const struct pin_err *err)
{
	int is_new = strcmp(w->reported, err->text) != 0;

	if (is_new)
		pin_env_log(w->env, PIN_LOG_WARN, "%s", err->text);
	if (is_new || w->failures % REMIND_TRIES == 0)
		(void)pin_env_event(w->env, NULL, "Warning", w->reason, "%s",
		    err->text);
	memcpy(w->reported, err->text, sizeof(w->reported));
}

/* Returns when the job is due again, in ms; 0: after the next change. */
static uint32_t
run_job(struct worker *w)
{
	struct pin_err err = PIN_ERR_INIT;
	uint32_t repeat_ms = 0;
	int rc = w->job(w->arg, &repeat_ms, &err);

	if (rc == PIN_OK) {
		w->failures = 0;
		w->reported[0] = '\0';
		return (repeat_ms);
	}
	w->failures++;
	if (rc == PIN_EAGAIN && w->failures < QUIET_TRIES)
		return (PAUSE_MS);
	report_failure(w, &err);
	return (RETRY_MS);
}

static void *
worker_main(void *arg)
{
	const struct timespec pause = { .tv_nsec = PAUSE_MS * NS_PER_MS };
	struct worker *w = arg;
	uint32_t due_ms = 0;

	while (wait_for_work(w, due_ms)) {
		due_ms = run_job(w);
		(void)nanosleep(&pause, NULL);
	}
	return (NULL);
}

struct worker *
worker_new(struct pin_env *env, const char *reason, worker_job_fn *job,
    void *arg)
{
	struct worker *w = pin_xcalloc(1, sizeof(*w));
	pthread_condattr_t attr;

	w->env = env;
	w->reason = reason;
	w->job = job;
	w->arg = arg;
	w->has_work = 1;
	(void)pthread_mutex_init(&w->lock, NULL);
	(void)pthread_condattr_init(&attr);
	(void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&w->changed, &attr);
	(void)pthread_condattr_destroy(&attr);
	return (w);
}

int
worker_start(struct worker *w, struct pin_err *err)
{
	int error = pthread_create(&w->thread, NULL, worker_main, w);

	if (error != 0)
		return (pin_err_os(err, PIN_EINTERNAL, error, "thread"));
	w->has_thread = 1;
	return (PIN_OK);
}

void
worker_wake(struct worker *w)
{
	(void)pthread_mutex_lock(&w->lock);
	w->has_work = 1;
	(void)pthread_cond_signal(&w->changed);
	(void)pthread_mutex_unlock(&w->lock);
}

void
worker_stop(struct worker *w)
{
	if (!w->has_thread)
		return;
	(void)pthread_mutex_lock(&w->lock);
	w->is_stopping = 1;
	(void)pthread_cond_signal(&w->changed);
	(void)pthread_mutex_unlock(&w->lock);
	(void)pthread_join(w->thread, NULL);
	w->has_thread = 0;
}

void
worker_free(struct worker **wp)
{
	struct worker *w = *wp;

	*wp = NULL;
	(void)pthread_cond_destroy(&w->changed);
	(void)pthread_mutex_destroy(&w->lock);
	free(w);
}
