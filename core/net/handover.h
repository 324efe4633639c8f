/* SPDX-License-Identifier: BSD-2-Clause
 *
 * handover.h -- proxied connections that outlive their process. Before it
 * exits, the process passes its socket pairs to `pintle relay`, which copies
 * bytes between them and exits with the last pair. The relay inherits the
 * sockets and reads their description from standard input.
 * Thread: one at a time. Contract: below. */
#ifndef PIN_NET_HANDOVER_H
#define PIN_NET_HANDOVER_H

#include <sys/types.h>

#include <pintle/host.h>

struct handover;

struct handover_side {
	struct pin_sock	*sock;
	struct pin_str	 unsent;	/* to be sent before anything else */
};

/* The relay closes a pair that stays idle for one to two times its timeout. */
PIN_API PIN_OWN struct handover *handover_new(uint64_t idle_ms,
    uint64_t half_closed_ms);
PIN_API void	 handover_free(PIN_OWN struct handover **);

/* Copies the descriptors and the bytes; the caller then closes its sockets. */
PIN_API int	 handover_add(struct handover *,
    const struct handover_side[2], struct pin_err *);
PIN_API uint32_t handover_count(const struct handover *);

/* Starts the relay in the calling thread's network namespace and waits until
 * it runs. It holds a shared lock on `lock_path`, unless that is NULL. */
PIN_API int	 handover_start(struct handover *, const char *program,
    const char *lock_path, struct pin_err *);
/* One of the relays that hold this lock, or 0. */
PIN_API pid_t	 handover_holder(const char *lock_path);

/* The relay's side. Forks, and returns in both processes. */
int		 handover_serve(struct pin_host *, const char *lock_path,
    struct pin_err *);

#endif
