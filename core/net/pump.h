/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pump.h -- one stream into another, one way. A slow reader holds up his
 * writer; at rest there is no buffer.
 * Threads: the streams' loop, which is the same. */
#ifndef PINTLE_NET_PUMP_H
#define PINTLE_NET_PUMP_H

#include "core/net/stream.h"

struct pump {
	struct pin_stream *from, *to;	/* ours; NULL: closed */
	char		*rest;		/* read and not taken yet */
	size_t		 off, len;
	size_t		 last;		/* how much may still come */
	uint32_t	 is_last;	/* no more than what is there */
	uint32_t	 is_over;
	void		(*over)(void *arg);
	void		*arg;
};

/* over comes once, from the loop: the writer has ended and all is written. When
 * the reader is gone, what comes is dropped. */
PIN_API void pump_start(struct pump *, PIN_OWN struct pin_stream *from,
	    PIN_OWN struct pin_stream *to, void (*over)(void *), void *arg);
/* What the writer wrote so far is all there is: others may still have his end
 * open. over comes then. */
void	pump_finish(struct pump *);
/* Closes what is left, at any time, also from over. */
PIN_API void pump_stop(struct pump *);

/* A pipe, which is then the stream's. */
PIN_API int pump_pipe(struct pin_loop *, int fd, PIN_OWN struct pin_stream **,
	    struct pin_err *);

#endif
