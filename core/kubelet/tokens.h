/* SPDX-License-Identifier: BSD-2-Clause
 *
 * tokens.h -- service account tokens of a pod's volumes: asked for by the loop,
 * written by the worker, asked for again when a fifth of their life is left.
 * Threads: token_get by the pod's worker; the rest on the loop.
 * Contract: nobody waits. One that is not there yet is PIN_EAGAIN, and the pod
 * is looked at again when it comes. */
#ifndef PINTLE_KUBELET_TOKENS_H
#define PINTLE_KUBELET_TOKENS_H

#include "core/kubelet/kubelet_int.h"

/* at: serviceAccountToken of a volume; file: where the last one was written.
 * *out is on the heap. An old one does until a new one is there. */
int	token_get(struct kpod *, pin_node at, const char *file, char **out,
	    struct pin_err *);
/* The same by audience and lifetime; file may be NULL. */
int	token_get_for(struct kpod *, struct pin_str audience, int64_t seconds,
	    const char *file, char **out, struct pin_err *);
int64_t	token_expiry_s(const char *token);	/* UNIX time */

/* Asks for what the worker has missed since. */
void	tokens_follow(struct kpod *);
void	tokens_leave(struct kpod *);

#endif
