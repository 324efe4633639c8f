/* SPDX-License-Identifier: BSD-2-Clause
 *
 * role_int.h -- what the files of the role share: who is where, and what is
 * said to the API server.
 * Thread: the scheduler's loop. Contract: scheduler.h. */
#ifndef PINTLE_SCHEDULER_ROLE_INT_H
#define PINTLE_SCHEDULER_ROLE_INT_H

#include <pthread.h>

#include "core/client/informer.h"
#include "core/scheduler/sched.h"
#include "core/scheduler/scheduler.h"

#define SCHED_TURN_NS		UINT64_C(5000000)	/* of deciding */
#define SCHED_BINDS_MAX		1024	/* bindings at the server; then the
					 * next pod waits */
/* A failure costs two writes, and a thousand pods may fail in a second. So
 * many are told at once; then one after another, at twice the pace of upstream,
 * so that they leave the API server to those who ask it. */
#define SCHED_TELL_BURST	200
#define SCHED_TELL_NS		UINT64_C(10000000)	/* between two */
#define SCHED_TELL_MORE		10	/* a wake-up, which share a sync of
					 * the disk */
#define SCHED_TELLS_MAX		16	/* writes at the server at once */
#define SCHED_CLOSE_MAX_S	10	/* of waiting for the server */
#define SCHED_PREBIND_MS	600000	/* for the claims of a pod to be bound;
					 * then another node is looked for */
#define SCHED_WATCHES		6	/* kinds that are followed */
#define SCHED_BODY_MAX		((size_t)64 << 10)

struct recorder;
struct waiting;

struct scheduler {
	struct pin_host	*host;
	struct pin_plugins *plugins;
	struct pin_loop	*loop;
	struct client	*client;
	struct informers *informers;
	struct recorder	*recorder;
	struct informer_user nodes, pods, claims, volumes, classes, csinodes;
	uint32_t	 synced;	/* of these */
	uint32_t	 stopping;
	struct sched	*sched;
	struct pin_set	*set;		/* whose plugins decide */
	struct pin_timer timer;
	struct pin_msg	 turn_msg;
	uint32_t	 again;		/* turn_msg is posted */
	uint32_t	 binds;		/* at the server */
	uint32_t	 tells, pad2;	/* conditions at the server */
	uint64_t	 told_ns;	/* when all that was told will have
					 * had its time */
	struct waiting	*waits;		/* prebind.c */
	struct pin_msg	 stop;
	pthread_mutex_t	 lock;
	pthread_cond_t	 ended;
	uint32_t	 gone, pad;
};

/* tell.c: what follows from a decision. */
void	tell_binding(struct scheduler *, const struct sched_decision *);
/* One failure, now. */
void	tell_failure(struct scheduler *, const struct sched_decision *);
/* Failures, as many as it is time for. When the next may be told; 0: there is
 * none, or an answer brings us back. */
uint64_t tell_owed(struct scheduler *, uint64_t now);
void	tell_failure(struct scheduler *, const struct sched_decision *);

/* prebind.c: tell_binding, once the pod's claims are bound; nothing is left to
 * do when it has none. Then: a claim has changed, the pod is gone. */
void	prebind(struct scheduler *, const struct sched_decision *);
void	prebind_claim(struct scheduler *, struct pin_str ns,
	    struct pin_str name);
void	prebind_forget(struct scheduler *, struct pin_str ns,
	    struct pin_str name);
void	prebind_stop(struct scheduler *);

#endif
