/* SPDX-License-Identifier: BSD-2-Clause
 *
 * spdy.h -- SPDY/3.1 as far as Kubernetes uses it, mostly the server's side:
 * streams that the client opens, each way with an end of its own.
 * Threads: the stream's loop.
 * Contract: the SPDY/3.1 draft. Their library (moby/spdystream) knows no flow
 * control: it sends at once whatever it has, and a WINDOW_UPDATE only fills its
 * queues. So windows hold, both ways, from the client's first SETTINGS or
 * WINDOW_UPDATE; without one only the connection holds writers up. */
#ifndef PINTLE_REMOTE_SPDY_H
#define PINTLE_REMOTE_SPDY_H

#include "lane.h"
#include "spdy_heads.h"

/* A client may read what was sent long after the command's end, and older ones
 * lose what they have not read when the connection goes. */
#define SPDY_LINGER_MS		(5u * 60 * 1000)

enum {				/* why a stream is refused or reset */
	SPDY_TAKEN = 0,
	SPDY_BAD = 1,			/* against the protocol */
	SPDY_REFUSED = 3,
	SPDY_CANCEL = 5,
};

struct spdy;

struct spdy_events {
	/* The client opens a stream. SPDY_TAKEN: the lane is the receiver's.
	 * May not free the connection. */
	uint32_t (*opened)(void *arg, struct lane *, const struct spdy_head *);
	/* The client is gone; lanes are broken by then. Once, from the loop;
	 * may free the connection. */
	void	(*over)(void *arg, const char *why);
};

PIN_API struct spdy *spdy_new(PIN_OWN struct pin_stream *, struct pin_loop *,
	    uint32_t lanes_max, const struct spdy_events *, void *arg);
/* For the client's side, where lanes_max is 0 and `opened` never comes: opens a
 * stream with this streamType. Call it right after spdy_new. */
PIN_API struct pin_stream *spdy_open(struct spdy *, const char *type);
/* Lanes that are open break, but tell the client an end. What was written goes
 * out, then the client has SPDY_LINGER_MS to go first. */
void		 spdy_finish(PIN_OWN struct spdy **);
/* At once, after what can be written now. */
PIN_API void spdy_free(PIN_OWN struct spdy **);

#endif
