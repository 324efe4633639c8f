/* SPDX-License-Identifier: BSD-2-Clause
 *
 * tasks.c -- see tasks.h.
 * Contract: tasks.h. */
#include "core/kubelet/tasks.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>

#include "core/deadline.h"

struct tasks {
	struct pin_loop	*loop;
	pthread_mutex_t	 lock;
	pthread_cond_t	 more;		/* a task waits, or it closes */
	pthread_cond_t	 fewer;		/* a thread has ended */
	struct pin_msg	*first, **last;
	uint32_t	 waiting, threads, idle, closing;
};

static struct task *
task_of(struct pin_msg *msg)
{
	return ((struct task *)(void *)((char *)msg - offsetof(struct task,
	    msg)));
}

static void
task_done(struct pin_msg *msg)
{
	struct task *t = task_of(msg);

	t->done(t);
}

/* Under the lock. NULL: this thread is not needed any more. */
static struct task *
task_take(struct tasks *ts)
{
	struct timespec until;
	struct pin_msg *msg;
	int rc = 0;

	until = deadline_in_ms(TASKS_IDLE_MS);
	ts->idle++;
	while (ts->first == NULL && !ts->closing && rc != ETIMEDOUT)
		rc = pthread_cond_timedwait(&ts->more, &ts->lock, &until);
	ts->idle--;
	msg = ts->first;
	if (msg == NULL || ts->closing)
		return (NULL);
	ts->first = msg->next;
	if (ts->first == NULL)
		ts->last = &ts->first;
	ts->waiting--;
	return (task_of(msg));
}

static void *
thread_run(void *arg)
{
	struct tasks *ts = arg;
	struct task *t;

	(void)pthread_mutex_lock(&ts->lock);
	while ((t = task_take(ts)) != NULL) {
		(void)pthread_mutex_unlock(&ts->lock);
		t->fn(t);
		(void)pthread_mutex_lock(&ts->lock);
		/* Under the lock: when it closes, the loop may be gone. */
		t->msg.fn = task_done;
		if (!ts->closing)
			pin_loop_post(ts->loop, &t->msg);
	}
	ts->threads--;
	(void)pthread_cond_broadcast(&ts->fewer);
	(void)pthread_mutex_unlock(&ts->lock);
	return (NULL);
}

/* Under the lock. */
static int
thread_add(struct tasks *ts)
{
	sigset_t all, before;
	pthread_attr_t attr;
	pthread_t id;
	int rc;

	if (pthread_attr_init(&attr) != 0)
		return (0);
	(void)pthread_attr_setstacksize(&attr, TASKS_STACK);
	(void)pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	/* Signals are for the main thread, which waits for them. */
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	rc = pthread_create(&id, &attr, thread_run, ts);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	(void)pthread_attr_destroy(&attr);
	ts->threads += rc == 0;
	return (rc == 0);
}

struct tasks *
tasks_open(struct pin_loop *loop)
{
	struct tasks *ts = pin_xcalloc(1, sizeof(*ts));

	ts->loop = loop;
	ts->last = &ts->first;
	(void)pthread_mutex_init(&ts->lock, NULL);
	deadline_cond_init(&ts->more);
	deadline_cond_init(&ts->fewer);
	return (ts);
}

void
tasks_start(struct tasks *ts, struct task *t)
{
	int lost = 0;

	t->tasks = ts;
	t->no_thread = 0;
	t->msg.next = NULL;
	(void)pthread_mutex_lock(&ts->lock);
	if (ts->idle <= ts->waiting && ts->threads < TASKS_THREADS_MAX)
		lost = !thread_add(ts) && ts->threads == 0;
	if (!lost) {
		*ts->last = &t->msg;
		ts->last = &t->msg.next;
		ts->waiting++;
		(void)pthread_cond_signal(&ts->more);
	}
	(void)pthread_mutex_unlock(&ts->lock);
	if (lost) {
		t->no_thread = 1;
		t->msg.fn = task_done;
		pin_loop_post(ts->loop, &t->msg);
	}
}

int
tasks_close(struct tasks **out)
{
	struct tasks *ts = *out;
	struct timespec until;
	int rc = 0;

	*out = NULL;
	if (ts == NULL)
		return (0);
	until = deadline_in_ms(TASKS_CLOSE_MS);
	(void)pthread_mutex_lock(&ts->lock);
	ts->closing = 1;
	(void)pthread_cond_broadcast(&ts->more);
	while (ts->threads > 0 && rc != ETIMEDOUT)
		rc = pthread_cond_timedwait(&ts->fewer, &ts->lock, &until);
	rc = ts->threads > 0;
	(void)pthread_mutex_unlock(&ts->lock);
	if (rc)
		return (1);		/* they still use it */
	(void)pthread_cond_destroy(&ts->more);
	(void)pthread_cond_destroy(&ts->fewer);
	(void)pthread_mutex_destroy(&ts->lock);
	free(ts);
	return (0);
}
