/* SPDX-License-Identifier: BSD-2-Clause
 *
 * relay.c -- see relay.h. A relay at rest holds no buffer. */
#include "core/net/relay.h"

#include <stdlib.h>
#include <string.h>

#define RELAY_PIECE	16384u	/* one TLS record: what a read brings */
#define RELAY_ROOM	(4 * RELAY_PIECE)	/* written at once */
#define RELAY_TURNS	8	/* times that, before others have their turn */

/* From one side to the other. */
struct way {
	struct pin_stream *from, *to;
	char		*rest;		/* read and not taken yet */
	size_t		 off, len;
	uint64_t	 moved;
	uint32_t	 is_over, pad;
};

struct relay {
	struct pin_stream *side[2];
	struct way	 way[2];	/* way[i]: from side[i] */
	void		(*over)(void *);
	void		*arg;
};

static void
relay_free(struct relay *r)
{
	pin_stream_close(&r->side[0]);
	pin_stream_close(&r->side[1]);
	free(r->way[0].rest);
	free(r->way[1].rest);
	free(r);
}

/* PIN_OK: nothing is left behind. */
static int
write_rest(struct way *w)
{
	int64_t n;

	while (w->off < w->len) {
		n = pin_stream_write(w->to, w->rest + w->off, w->len - w->off);
		if (n < 0)
			return ((int)n);
		w->off += (size_t)n;
	}
	free(w->rest);
	w->rest = NULL;
	w->off = w->len = 0;
	return (PIN_OK);
}

static void
keep_rest(struct way *w, const char *p, size_t len)
{
	w->rest = pin_xmalloc(len);
	memcpy(w->rest, p, len);
	w->off = 0;
	w->len = len;
}

/* PIN_OK: all of it is taken. What is not stays with the way. */
static int
pass_on(struct way *w, const char *p, size_t len)
{
	size_t off = 0;
	int64_t n = 0;

	while (off < len) {
		n = pin_stream_write(w->to, p + off, len - off);
		if (n <= 0)
			break;
		off += (size_t)n;
	}
	if (off == len)
		return (PIN_OK);
	if (n < 0 && n != PIN_EAGAIN)
		return ((int)n);
	keep_rest(w, p + off, len - off);
	return (PIN_EAGAIN);
}

/* As much as there is and as there is room for, with one write: a socket makes
 * one send(2) of it. PIN_OK: there may be more. An end or a break is met again
 * once everything before it is out. */
static int
move_some(struct way *w, char *room)
{
	size_t len = 0;
	int64_t n;
	int rc;

	do {
		n = pin_stream_read(w->from, room + len, RELAY_ROOM - len);
		len += n > 0 ? (size_t)n : 0;
	} while (n > 0 && RELAY_ROOM - len >= RELAY_PIECE);
	w->moved += len;
	rc = pass_on(w, room, len);
	if (rc != PIN_OK || n > 0)
		return (rc);
	if (n == 0) {
		w->is_over = 1;
		pin_stream_end(w->to);
	}
	return (n == 0 ? PIN_EAGAIN : (int)n);
}

/* Moves what can be moved now. PIN_ECLOSED: a side broke. */
static int
move(struct way *w)
{
	char *room;
	int i, rc;

	if (w->is_over)
		return (PIN_OK);
	rc = write_rest(w);
	room = rc == PIN_OK ? pin_xmalloc(RELAY_ROOM) : NULL;
	for (i = 0; rc == PIN_OK && i < RELAY_TURNS; i++)
		rc = move_some(w, room);
	free(room);
	return (rc == PIN_EAGAIN ? PIN_OK : rc);
}

static void
want(struct relay *r, int i)
{
	uint32_t events = 0;

	if (!r->way[i].is_over && r->way[i].rest == NULL)
		events |= PIN_STREAM_READ;
	if (r->way[1 - i].rest != NULL)
		events |= PIN_STREAM_WRITE;
	pin_stream_want(r->side[i], events);
}

static void
on_ready(void *arg, struct pin_stream *s, uint32_t events)
{
	struct relay *r = arg;
	void (*over)(void *) = r->over;
	void *over_arg = r->arg;
	int rc;

	(void)s;
	(void)events;
	rc = move(&r->way[0]);
	if (rc == PIN_OK)
		rc = move(&r->way[1]);
	if (rc == PIN_OK && !(r->way[0].is_over && r->way[1].is_over)) {
		want(r, 0);
		want(r, 1);
		return;
	}
	relay_free(r);
	over(over_arg);
}

struct relay *
relay_new(struct pin_stream *a, struct pin_stream *b, void (*over)(void *),
    void *arg)
{
	struct relay *r = pin_xcalloc(1, sizeof(*r));

	r->side[0] = r->way[0].from = r->way[1].to = a;
	r->side[1] = r->way[1].from = r->way[0].to = b;
	r->over = over;
	r->arg = arg;
	pin_stream_hear(a, on_ready, r);
	pin_stream_hear(b, on_ready, r);
	want(r, 0);
	want(r, 1);
	return (r);
}

void
relay_send_first(struct relay *r, int side, const char *p, size_t len)
{
	if (len == 0)
		return;
	keep_rest(&r->way[1 - side], p, len);
	want(r, 0);
	want(r, 1);
}

uint64_t
relay_moved(const struct relay *r)
{
	return (r->way[0].moved + r->way[1].moved);
}

int
relay_is_half_closed(const struct relay *r)
{
	return (r->way[0].is_over || r->way[1].is_over);
}

void
relay_stop(struct relay **rp)
{
	struct relay *r = *rp;

	*rp = NULL;
	if (r != NULL)
		relay_free(r);
}
