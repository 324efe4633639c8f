/* SPDX-License-Identifier: BSD-2-Clause
 *
 * relay.h -- two streams joined: what one side says the other one hears, each
 * way ends on its own, and a slow reader holds up his writer.
 * Threads: the streams' loop, which is the same. */
#ifndef PINTLE_NET_RELAY_H
#define PINTLE_NET_RELAY_H

#include "core/net/stream.h"

struct relay;

/* over(arg) comes once, from the loop, when both ways have ended or one side
 * broke: the relay and its streams are gone by then. */
struct relay *relay_new(PIN_OWN struct pin_stream *,
	    PIN_OWN struct pin_stream *, void (*over)(void *arg), void *arg);
/* Bytes, copied, that the first (0) or second (1) stream gets before any
 * others. Only right after relay_new. */
void	relay_send_first(struct relay *, int side, const char *, size_t len);
/* Bytes read so far, from both sides. */
uint64_t relay_moved(const struct relay *);
int	relay_is_half_closed(const struct relay *);
/* Breaks both off; over is not called. */
void	relay_stop(PIN_OWN struct relay **);

#endif
