/* SPDX-License-Identifier: BSD-2-Clause
 *
 * deadline.h -- timed waits on condition variables by the monotonic clock. By
 * default they follow the time of day, which may be set at any moment.
 * Any thread. Contract: pthread_cond_timedwait(3). */
#ifndef PINTLE_DEADLINE_H
#define PINTLE_DEADLINE_H

#include <pintle/err.h>

#include <pthread.h>
#include <time.h>

static inline void
deadline_cond_init(pthread_cond_t *cond)
{
	pthread_condattr_t attr;

	PIN_ASSERT(pthread_condattr_init(&attr) == 0);
	PIN_ASSERT(pthread_condattr_setclock(&attr, CLOCK_MONOTONIC) == 0);
	PIN_ASSERT(pthread_cond_init(cond, &attr) == 0);
	(void)pthread_condattr_destroy(&attr);
}

/* For a condition variable that deadline_cond_init has made. */
static inline struct timespec
deadline_in_ms(uint64_t ms)
{
	struct timespec at;

	(void)clock_gettime(CLOCK_MONOTONIC, &at);
	at.tv_nsec += (long)(ms % 1000) * 1000000;
	at.tv_sec += (time_t)(ms / 1000) + at.tv_nsec / 1000000000;
	at.tv_nsec %= 1000000000;
	return (at);
}

static inline struct timespec
deadline_in_s(uint64_t seconds)
{
	return (deadline_in_ms(seconds * 1000));
}

#endif
