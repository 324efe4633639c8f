/* SPDX-License-Identifier: BSD-2-Clause
 *
 * spdy.c -- one connection.
 *
 *	OPEN -> FINISHED (we are done, the client goes) -> CLOSED
 *	  +---> LEAVING (it broke the protocol) -----------^
 *
 * Threads: the stream's loop. Contract: spdy.h. */
#include "spdy.h"

#include <stdlib.h>
#include <string.h>

#include "line.h"

#define CONTROL_MAX	16384u		/* bytes of a control frame */
#define WINDOW		65536		/* until somebody says otherwise */
#define WINDOW_MAX	INT64_C(0x7fffffff)
#define SHELVES		64u		/* of lanes, by number */

enum { OPEN, FINISHED, LEAVING, CLOSED };

enum { SYN_STREAM = 1, SYN_REPLY = 2, RST_STREAM = 3, SETTINGS = 4, PING = 6,
    GOAWAY = 7, HEADERS = 8, WINDOW_UPDATE = 9 };
enum { FIN = 1, UNIDIRECTIONAL = 2, INITIAL_WINDOW = 7, INVALID_STREAM = 2 };

struct spdy {
	struct line	 line;
	const struct spdy_events *events;
	void		*arg;
	struct spdy_heads *heads;	/* NULL: no stream was opened yet */
	struct lane	*shelf[SHELVES];
	uint32_t	 turn;		/* the shelf that is told first */
	uint32_t	 state;
	size_t		 held;		/* in all lanes */
	int64_t		 window, first_window; /* all streams'; a new one's */
	int64_t		 unsaid;
	struct pin_timer late;
	uint32_t	 nlanes, lanes_max, last_id;
	uint32_t	 data_id, data_left; /* of the DATA frame at work */
	uint8_t		 in_data, is_last, has_windows, has_replied;
	uint8_t		 is_freed, is_told, is_working, is_client;
	const char	*why;
};

static uint32_t
number_at(const char *p)
{
	const uint8_t *u = (const uint8_t *)p;

	return ((uint32_t)u[0] << 24 | (uint32_t)u[1] << 16 |
	    (uint32_t)u[2] << 8 | u[3]);
}

static char *
put_number(char *p, uint32_t n)
{
	p[0] = (char)(n >> 24);
	p[1] = (char)(n >> 16);
	p[2] = (char)(n >> 8);
	p[3] = (char)n;
	return (p + 4);
}

static char *
control(struct spdy *s, uint32_t type, size_t len)
{
	char *p = line_room(&s->line, 8 + len);

	p = put_number(p, 0x80030000u | type);
	return (put_number(p, (uint32_t)len));
}

static void
say_two(struct spdy *s, uint32_t type, uint32_t a, uint32_t b)
{
	if (s->state <= FINISHED && s->line.s != NULL)
		(void)put_number(put_number(control(s, type, 8), a), b);
}

/* ---- lanes ---------------------------------------------------------- */

static struct lane **
place_of(struct spdy *s, uint32_t id)
{
	struct lane **l = &s->shelf[id / 2 % SHELVES];

	while (*l != NULL && (*l)->id != id)
		l = &(*l)->next;
	return (l);
}

static void
forget(struct spdy *s, struct lane *lane)
{
	struct lane **l = place_of(s, lane->id);

	PIN_ASSERT(*l == lane);
	*l = lane->next;
	s->nlanes--;
}

static void
each_lane(struct spdy *s, void (*fn)(struct spdy *, struct lane *, int64_t),
    int64_t n)
{
	struct lane *l, *next;
	uint32_t i;

	for (i = 0; i < SHELVES; i++)
		for (l = s->shelf[(s->turn + i) % SHELVES]; l != NULL;
		    l = next) {
			next = l->next;
			fn(s, l, n);
		}
}

static void
break_lane(struct spdy *s, struct lane *l, int64_t n)
{
	(void)n;
	forget(s, l);
	s->held -= l->held;
	lane_break(l, s->why != NULL ? s->why : "the connection is over");
}

/* Whoever is told first this time is told last the next. */
static void
offer_room(struct spdy *s, struct lane *l, int64_t n)
{
	(void)s;
	(void)n;
	lane_room(l);
}

static void
widen(struct spdy *s, struct lane *l, int64_t n)
{
	(void)s;
	l->window += n;
}

/* ---- the lanes' carrier --------------------------------------------- */

static int64_t
room_for(struct lane *l)
{
	struct spdy *s = l->carrier;
	int64_t n = LANE_WRITE_MAX;

	if (line_unsent(&s->line) >= LINE_ROOM)
		(void)line_flush(&s->line);
	if (line_unsent(&s->line) >= LINE_ROOM)
		return (0);
	if (s->has_windows) {
		n = n < l->window ? n : l->window;
		n = n < s->window ? n : s->window;
	}
	return (n > 0 ? n : 0);
}

static int
has_room(struct lane *l)
{
	return (room_for(l) > 0);
}

static void
send_data(struct lane *l, const void *bytes, size_t len, uint32_t flags)
{
	struct spdy *s = l->carrier;
	char *p = line_room(&s->line, 8 + len);

	p = put_number(put_number(p, l->id), flags << 24 | (uint32_t)len);
	if (len > 0)
		memcpy(p, bytes, len);
	l->window -= (int64_t)len;
	s->window -= (int64_t)len;
}

static int64_t
write_data(struct lane *l, const void *bytes, size_t len)
{
	int64_t room = l->is_urgent ? LANE_WRITE_MAX : room_for(l);

	if (room == 0)
		return (PIN_EAGAIN);
	l->is_urgent = 0;
	len = len < (size_t)room ? len : (size_t)room;
	send_data(l, bytes, len, 0);
	return ((int64_t)len);
}

static void
end_lane(struct lane *l)
{
	if (!l->is_broken)
		send_data(l, NULL, 0, FIN);
}

/* The client may send as much again, where it cares. */
static void
said_again(struct spdy *s, struct lane *l, size_t n)
{
	s->unsaid += (int64_t)n;
	if (s->has_windows && s->unsaid >= WINDOW / 2) {
		say_two(s, WINDOW_UPDATE, 0, (uint32_t)s->unsaid);
		s->unsaid = 0;
	}
	if (l == NULL || l->in_ended)
		return;
	l->unsaid += (int64_t)n;
	if (s->has_windows && l->unsaid >= WINDOW / 2) {
		say_two(s, WINDOW_UPDATE, l->id, (uint32_t)l->unsaid);
		l->unsaid = 0;
	}
}

static void
taken(struct lane *l, size_t n)
{
	struct spdy *s = l->carrier;
	size_t before = s->held;

	s->held -= n;
	said_again(s, l, n);
	if (before >= LANES_HELD_MAX / 2 && s->held < LANES_HELD_MAX / 2)
		line_wake(&s->line);
}

static void
closed(struct lane *l)
{
	struct spdy *s = l->carrier;

	if (!l->out_ended && !l->is_broken) {
		if (l->is_mild)
			send_data(l, NULL, 0, FIN);
		else
			say_two(s, RST_STREAM, l->id, SPDY_CANCEL);
	}
	forget(s, l);
}

static const struct lane_ops lane_ops = {
	.write = write_data,
	.has_room = has_room,
	.end = end_lane,
	.taken = taken,
	.closed = closed,
};

/* ---- frames --------------------------------------------------------- */

static void
leave(struct spdy *s, uint32_t status, const char *why)
{
	s->why = why;
	say_two(s, GOAWAY, s->last_id, status);
	s->state = LEAVING;
	pin_timer_start(&s->late, SPDY_LINGER_MS);
}

static int
broken(struct spdy *s, const char *why)
{
	leave(s, SPDY_BAD, why);
	return (0);
}

static void
open_lane(struct spdy *s, uint32_t id, uint32_t flags,
    const struct spdy_head *head)
{
	char nothing[SPDY_NOTHING_MAX], *p;
	struct lane *l;
	uint32_t rc = SPDY_REFUSED;
	size_t len;

	if (s->state != OPEN || s->nlanes >= s->lanes_max ||
	    (flags & UNIDIRECTIONAL) != 0) {
		say_two(s, RST_STREAM, id, SPDY_REFUSED);
		return;
	}
	l = lane_new(s->line.soon.loop, &lane_ops, s, id);
	l->window = s->first_window;
	l->in_ended = (flags & FIN) != 0;
	*place_of(s, id) = l;
	s->nlanes++;
	/* Clients drop what comes before the reply. */
	len = spdy_nothing(nothing, !s->has_replied);
	rc = s->events->opened(s->arg, l, head);
	if (rc != SPDY_TAKEN) {
		struct pin_stream *stream = lane_stream(l);

		say_two(s, RST_STREAM, id, rc);
		l->out_ended = 1;	/* said already */
		pin_stream_close(&stream);
		return;
	}
	s->has_replied = 1;
	p = put_number(control(s, SYN_REPLY, 4 + len), id);
	memcpy(p, nothing, len);
}

static int
on_head(struct spdy *s, uint32_t type, uint32_t flags, const char *p,
    uint32_t len)
{
	struct spdy_head *head;
	uint32_t id, skip = type == SYN_STREAM ? 10 : 4;
	struct lane *l;

	if (len < skip)
		return (broken(s, "a frame is too short"));
	id = number_at(p) & 0x7fffffffu;
	if (type == SYN_STREAM && (id % 2 == 0 || id <= s->last_id))
		return (broken(s, "a stream's number is not the next"));
	if (s->heads == NULL)
		s->heads = spdy_heads_new();
	head = pin_xmalloc(sizeof(*head));
	if (!spdy_heads_read(s->heads, p + skip, len - skip, head)) {
		free(head);
		return (broken(s, "a head cannot be read"));
	}
	if (type == SYN_STREAM) {
		s->last_id = id;
		open_lane(s, id, flags, head);
	} else if ((l = *place_of(s, id)) != NULL && (flags & FIN) != 0)
		lane_hear_end(l);
	free(head);
	return (1);
}

static void
use_windows(struct spdy *s)
{
	s->has_windows = 1;
	said_again(s, NULL, 0);
}

static int
on_settings(struct spdy *s, const char *p, uint32_t len)
{
	uint32_t i, n = len < 4 ? 0 : number_at(p), value;

	if (len < 4 || (len - 4) / 8 != n || (len - 4) % 8 != 0)
		return (broken(s, "settings of a wrong length"));
	for (i = 0; i < n; i++) {
		value = number_at(p + 8 + 8 * i);
		if ((number_at(p + 4 + 8 * i) & 0xffffff) != INITIAL_WINDOW)
			continue;
		if (value > WINDOW_MAX)
			return (broken(s, "a window is too large"));
		each_lane(s, widen, (int64_t)value - s->first_window);
		s->first_window = value;
	}
	use_windows(s);
	return (1);
}

static int
on_window(struct spdy *s, uint32_t id, uint32_t more)
{
	struct lane *l = id != 0 ? *place_of(s, id) : NULL;
	int64_t *window = id == 0 ? &s->window : l != NULL ? &l->window :
	    NULL;

	use_windows(s);
	if (window == NULL)
		return (1);
	if (more == 0 || more > WINDOW_MAX || *window + more > WINDOW_MAX)
		return (broken(s, "a window is too large"));
	*window += more;
	return (1);
}

static int
on_control(struct spdy *s, uint32_t type, uint32_t flags, const char *p,
    uint32_t len)
{
	struct lane *l;

	if (type == SYN_STREAM || type == HEADERS)
		return (on_head(s, type, flags, p, len));
	if (type == SETTINGS)
		return (on_settings(s, p, len));
	if (type == SYN_REPLY)
		return (s->is_client ? 1 : broken(s, "a reply to nothing"));
	if (type != RST_STREAM && type != PING && type != WINDOW_UPDATE)
		return (1);		/* GOAWAY: it will close, too */
	if (len != (type == PING ? 4 : 8))
		return (broken(s, "a frame of a wrong length"));
	if (type == WINDOW_UPDATE)
		return (on_window(s, number_at(p) & 0x7fffffffu,
		    number_at(p + 4)));
	if (type == PING) {
		if (number_at(p) % 2 != s->is_client)	/* theirs */
			(void)put_number(control(s, PING, 4), number_at(p));
		return (1);
	}
	l = *place_of(s, number_at(p) & 0x7fffffffu);
	/* Go's servers finish by resetting: what they sent before is valid. */
	if (l != NULL && s->is_client)
		lane_hear_end(l);
	if (l != NULL)
		s->held -= lane_reset(l, "the client reset the stream");
	return (1);
}

/* Part of a DATA frame. */
static void
on_data(struct spdy *s, const char *p, size_t len)
{
	struct lane *l = *place_of(s, s->data_id);
	size_t held = l != NULL && !l->is_broken ? lane_hear(l, p, len) : 0;

	s->held += held;
	if (held < len)
		said_again(s, l, len - held);
	s->data_left -= (uint32_t)len;
	if (s->data_left > 0)
		return;
	s->in_data = 0;
	if (s->is_last && l != NULL)
		lane_hear_end(l);
}

/* The next frame, or a part of it, out of what is here. 0: there is none. */
static int
next_frame(struct spdy *s)
{
	const char *p = s->line.in + s->line.in_off;
	size_t n = s->line.in_len - s->line.in_off;
	uint32_t len, word;

	if (s->in_data) {
		n = n < s->data_left ? n : s->data_left;
		on_data(s, p, n);
		line_used(&s->line, n);
		return (1);
	}
	if (n < 8)
		return (0);
	word = number_at(p);
	len = number_at(p + 4) & 0xffffff;
	if (word >> 31 == 0) {
		if (word == 0 || word % 2 == 0 || word > s->last_id)
			return (broken(s, "data for a stream that never was"));
		s->data_id = word;
		s->data_left = len;
		s->is_last = (number_at(p + 4) >> 24 & FIN) != 0;
		s->in_data = 1;
		line_used(&s->line, 8);
		if (len == 0)
			on_data(s, NULL, 0);
		return (1);
	}
	if (word >> 16 != 0x8003)
		return (broken(s, "another version, or no SPDY at all"));
	if (len > CONTROL_MAX)
		return (broken(s, "a control frame is too long"));
	if (n < 8 + len || !on_control(s, word & 0xffff,
	    number_at(p + 4) >> 24, p + 8, len))
		return (0);
	line_used(&s->line, 8 + len);
	return (1);
}

/* ---- the loop's call ------------------------------------------------ */

static int
may_read(const struct spdy *s)
{
	return (s->state <= FINISHED && s->held < LANES_HELD_MAX &&
	    line_unsent(&s->line) < LINE_STUCK);
}

static void
gone(struct spdy *s)
{
	if (s->why == NULL)
		s->why = "the client is gone";
	s->state = CLOSED;
	pin_stream_close(&s->line.s);
}

static void
listen_on(struct spdy *s)
{
	int64_t n = 1;
	uint32_t i;

	for (i = 0; i <= LINE_PIECES; i++) {
		while (s->line.in != NULL && may_read(s) && next_frame(s))
			;
		if (i == LINE_PIECES || !may_read(s))
			return;
		n = line_read(&s->line);
		if (n == PIN_EAGAIN)
			return;
		if (n <= 0) {
			gone(s);
			return;
		}
	}
}

static void
destroy(struct spdy *s, int is_good)
{
	pin_timer_stop(&s->late);
	line_close(&s->line, is_good);
	spdy_heads_free(&s->heads);
	free(s);
}

static int
work(void *arg)
{
	struct spdy *s = arg;
	int rc;

	s->is_working = 1;
	listen_on(s);
	rc = line_flush(&s->line);
	if (rc == PIN_ECLOSED && s->state != CLOSED)
		gone(s);
	if (rc == PIN_OK && s->state == LEAVING) {
		s->state = CLOSED;
		line_close(&s->line, 1);
	}
	if (s->state >= LEAVING && !s->is_told) {
		s->is_told = 1;
		each_lane(s, break_lane, 0);
		if (!s->is_freed)
			s->events->over(s->arg, s->why);
	} else if (s->state == OPEN && line_unsent(&s->line) < LINE_ROOM / 2) {
		s->turn++;
		each_lane(s, offer_room, 0);
	}
	s->line.is_deaf = s->state >= LEAVING || s->held >= LANES_HELD_MAX;
	s->is_working = 0;
	if (s->is_freed && s->state == CLOSED) {
		destroy(s, 1);
		return (0);
	}
	return (1);
}

static void
on_late(struct pin_timer *t)
{
	struct spdy *s = (struct spdy *)(void *)((char *)t -
	    offsetof(struct spdy, late));

	if (s->state == FINISHED && line_unsent(&s->line) == 0)
		s->state = LEAVING;
	else
		pin_stream_close(&s->line.s);
	pin_timer_start(&s->line.soon, 0);
}

/* ---- spdy.h --------------------------------------------------------- */

struct spdy *
spdy_new(struct pin_stream *stream, struct pin_loop *loop, uint32_t lanes_max,
    const struct spdy_events *events, void *arg)
{
	struct spdy *s = pin_xcalloc(1, sizeof(*s));

	s->events = events;
	s->arg = arg;
	s->lanes_max = lanes_max;
	s->window = s->first_window = WINDOW;
	pin_timer_init(&s->late, loop, on_late);
	line_open(&s->line, stream, loop, work, s);
	return (s);
}

struct pin_stream *
spdy_open(struct spdy *s, const char *type)
{
	char head[SPDY_TYPE_HEAD_MAX], *p;
	size_t len = spdy_type_head(head, type, s->last_id == 0);
	struct lane *l;

	s->is_client = 1;
	s->last_id += s->last_id == 0 ? 1 : 2;
	l = lane_new(s->line.soon.loop, &lane_ops, s, s->last_id);
	l->window = s->first_window;
	l->is_mild = 1;
	*place_of(s, l->id) = l;
	s->nlanes++;
	p = put_number(control(s, SYN_STREAM, 10 + len), l->id);
	memset(p, 0, 6);	/* associated stream, priority, slot */
	memcpy(p + 6, head, len);
	return (lane_stream(l));
}

static void
finish_lane(struct spdy *s, struct lane *l, int64_t n)
{
	if (!l->out_ended && !l->is_broken)
		send_data(l, NULL, 0, FIN);
	break_lane(s, l, n);
}

void
spdy_finish(struct spdy **sp)
{
	struct spdy *s = *sp;

	*sp = NULL;
	if (s == NULL)
		return;
	s->is_freed = 1;
	if (s->state == OPEN) {
		each_lane(s, finish_lane, 0);
		s->state = FINISHED;
		pin_timer_start(&s->late, SPDY_LINGER_MS);
		line_wake(&s->line);
	} else if (s->state == CLOSED && !s->is_working)
		destroy(s, 1);
}

void
spdy_free(struct spdy **sp)
{
	struct spdy *s = *sp;

	*sp = NULL;
	if (s == NULL)
		return;
	s->is_freed = 1;
	if (s->state == OPEN) {
		each_lane(s, break_lane, 0);
		leave(s, 0, "the connection is over");
	}
	if (!s->is_working && (s->state == CLOSED ||
	    line_flush(&s->line) != PIN_EAGAIN))
		destroy(s, 1);
}
