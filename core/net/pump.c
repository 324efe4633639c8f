/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pump.c -- see pump.h.
 * Contract: pump.h. */
#include "core/net/pump.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/host/real.h"

#define PIECE		16384	/* one TLS record */
#define PIECES		32	/* before others have their turn */
/* More than a pipe holds: what was in it at the end is less. */
#define LAST_MAX	((size_t)1 << 20)

static void
drop_rest(struct pump *p)
{
	free(p->rest);
	p->rest = NULL;
	p->off = p->len = 0;
}

/* 1: nothing is left behind. */
static int
write_rest(struct pump *p)
{
	int64_t n;

	while (p->off < p->len && p->to != NULL) {
		n = pin_stream_write(p->to, p->rest + p->off, p->len -
		    p->off);
		if (n == PIN_EAGAIN)
			return (0);
		if (n < 0)
			pin_stream_close(&p->to);
		else
			p->off += (size_t)n;
	}
	drop_rest(p);
	return (1);
}

static void
keep(struct pump *p, const char *bytes, size_t len)
{
	p->rest = pin_xmalloc(len);
	memcpy(p->rest, bytes, len);
	p->off = 0;
	p->len = len;
}

static void
end(struct pump *p)
{
	if (p->to != NULL)
		pin_stream_end(p->to);
	pin_stream_close(&p->to);
	pin_stream_close(&p->from);
	p->is_over = 1;
}

static void
move(struct pump *p)
{
	char piece[PIECE];
	int64_t n;
	int i;

	for (i = 0; i < PIECES && write_rest(p); i++) {
		n = pin_stream_read(p->from, piece, sizeof(piece));
		if (n == PIN_EAGAIN && !p->is_last)
			return;
		if (n <= 0 || (p->is_last && p->last < (size_t)n)) {
			end(p);
			return;
		}
		p->last -= p->is_last ? (size_t)n : 0;
		keep(p, piece, (size_t)n);
	}
}

static void
want(struct pump *p)
{
	int held = p->rest != NULL;

	pin_stream_want(p->from, held ? 0 : PIN_STREAM_READ);
	if (p->to != NULL)
		pin_stream_want(p->to, held ? PIN_STREAM_WRITE : 0);
}

static void
on_ready(void *arg, struct pin_stream *s, uint32_t events)
{
	struct pump *p = arg;

	(void)s;
	(void)events;
	move(p);
	if (p->is_over)
		p->over(p->arg);
	else
		want(p);
}

void
pump_start(struct pump *p, struct pin_stream *from, struct pin_stream *to,
    void (*over)(void *), void *arg)
{
	memset(p, 0, sizeof(*p));
	p->from = from;
	p->to = to;
	p->over = over;
	p->arg = arg;
	pin_stream_hear(from, on_ready, p);
	if (to != NULL)
		pin_stream_hear(to, on_ready, p);
	want(p);
}

void
pump_finish(struct pump *p)
{
	if (p->from == NULL || p->is_last)
		return;
	p->is_last = 1;
	p->last = LAST_MAX;
	pin_stream_want(p->from, PIN_STREAM_READ);
	/* An empty pipe is not ready: that it is empty is to be seen. */
	stream_tell(p->from, PIN_STREAM_READ);
}

void
pump_stop(struct pump *p)
{
	pin_stream_close(&p->from);
	pin_stream_close(&p->to);
	drop_rest(p);
}

int
pump_pipe(struct pin_loop *loop, int fd, struct pin_stream **out,
    struct pin_err *err)
{
	struct stream_socket o = { .loop = loop };
	int rc;

	*out = NULL;
	o.sock = pin_sock_wrap(fd);
	rc = pin_sock_attach(o.sock, loop, NULL, NULL, err);
	if (rc != PIN_OK)
		pin_sock_close(&o.sock);
	else
		*out = stream_of_socket(&o);
	return (rc);
}
