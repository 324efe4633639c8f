/* SPDX-License-Identifier: BSD-2-Clause
 *
 * handover_serve.c -- the receiving side: `pintle relay`.
 * Thread: main, the only one. Contract: handover.h. */
#include "core/net/handover_int.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/host/real.h"
#include "core/net/relay.h"

struct server {
	struct handover_header header;
	struct pin_loop	*loop;
	uint32_t	 nopen;
};

struct side {
	struct pin_stream *stream;
	char		*unsent;
	size_t		 unsent_len;
};

struct connection {
	struct pin_timer timer;		/* first, for check_idle */
	struct server	*server;
	struct relay	*relay;
	uint64_t	 moved;		/* bytes, at the last check */
	uint64_t	 idle_ms;
};

/* ---- connections ------------------------------------------------- */

static void
connection_free(void *arg)
{
	struct connection *c = arg;

	pin_timer_stop(&c->timer);
	if (--c->server->nopen == 0)
		pin_loop_stop(c->server->loop);
	free(c);
}

static uint64_t
check_period(const struct handover_header *h)
{
	if (h->idle_ms < h->half_closed_ms)
		return (h->idle_ms);
	return (h->half_closed_ms);
}

static void
check_idle(struct pin_timer *timer)
{
	struct connection *c = (void *)timer;
	const struct handover_header *h = &c->server->header;
	uint64_t moved = relay_moved(c->relay);
	uint64_t limit = h->idle_ms;

	if (relay_is_half_closed(c->relay))
		limit = h->half_closed_ms;
	c->idle_ms = moved == c->moved ? c->idle_ms + check_period(h) : 0;
	c->moved = moved;
	if (c->idle_ms < limit) {
		pin_timer_start(timer, check_period(h));
		return;
	}
	relay_stop(&c->relay);
	connection_free(c);
}

static void
connection_start(struct server *s, const struct side sides[2])
{
	struct connection *c = pin_xcalloc(1, sizeof(*c));

	c->server = s;
	c->relay = relay_new(sides[0].stream, sides[1].stream,
	    connection_free, c);
	for (int i = 0; i < 2; i++)
		relay_send_first(c->relay, i, sides[i].unsent,
		    sides[i].unsent_len);
	pin_timer_init(&c->timer, s->loop, check_idle);
	pin_timer_start(&c->timer, check_period(&s->header));
	s->nopen++;
}

/* ---- standard input ---------------------------------------------- */

static int
read_exactly(void *to, size_t len)
{
	return (fread(to, 1, len, stdin) == len);
}

static int
bad_input(struct pin_err *err)
{
	return (pin_err_set(err, PIN_EINVAL,
	    "standard input is not a node agent's list of connections"));
}

static int
read_side(struct server *s, struct side *side, struct pin_err *err)
{
	struct handover_socket record;

	if (!read_exactly(&record, sizeof(record)) ||
	    record.fd <= STDERR_FILENO ||
	    record.unsent_len > HANDOVER_UNSENT_MAX)
		return (bad_input(err));
	side->unsent = pin_xmalloc(record.unsent_len + 1);
	side->unsent_len = record.unsent_len;
	if (!read_exactly(side->unsent, side->unsent_len))
		return (bad_input(err));
	return (stream_accept(s->loop, pin_sock_wrap(record.fd), NULL, 0,
	    &side->stream, err));
}

static int
read_connection(struct server *s, struct pin_err *err)
{
	struct side sides[2] = { 0 };
	int rc = read_side(s, &sides[0], err);

	if (rc == PIN_OK)
		rc = read_side(s, &sides[1], err);
	if (rc == PIN_OK)
		connection_start(s, sides);
	else if (sides[0].stream != NULL)
		pin_stream_close(&sides[0].stream);
	free(sides[0].unsent);
	free(sides[1].unsent);
	return (rc);
}

/* ---- the process ------------------------------------------------- */

/* The descriptor stays open for the life of the process. */
static int
take_lock(const char *path, struct pin_err *err)
{
	struct flock lock = { .l_type = F_RDLCK, .l_whence = SEEK_SET };
	int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || fcntl(fd, F_SETLK, &lock) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "%s", path));
	return (PIN_OK);
}

/* Leaves the sender's session, directory and pipes, and reports success. */
static int
detach(int ready, struct pin_err *err)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (null < 0 || setsid() < 0 || chdir("/") != 0 ||
	    write(ready, "", 1) != 1)
		return (pin_err_os(err, PIN_EIO, errno, "detach"));
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		(void)dup2(null, fd);
	(void)close(null);
	(void)close(ready);
	return (PIN_OK);
}

static int
serve(struct pin_host *host, const char *lock_path, int ready,
    struct pin_err *err)
{
	struct server s = { 0 };
	int rc;

	if (!read_exactly(&s.header, sizeof(s.header)) ||
	    s.header.format != HANDOVER_FORMAT || s.header.connections == 0)
		return (bad_input(err));
	rc = pin_loop_open(host, "relay", &s.loop, err);
	while (rc == PIN_OK && s.nopen < s.header.connections)
		rc = read_connection(&s, err);
	if (rc == PIN_OK && lock_path != NULL)
		rc = take_lock(lock_path, err);
	if (rc == PIN_OK)
		rc = detach(ready, err);
	if (rc != PIN_OK)
		return (rc);
	pin_loop_run(s.loop);
	pin_loop_close(&s.loop);
	return (PIN_OK);
}

int
handover_serve(struct pin_host *host, const char *lock_path,
    struct pin_err *err)
{
	int ready[2], is_running;
	pid_t child;
	char byte;

	if (pipe(ready) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "pipe"));
	child = fork();
	if (child < 0)
		return (pin_err_os(err, PIN_EIO, errno, "fork"));
	if (child == 0) {
		(void)close(ready[0]);
		return (serve(host, lock_path, ready[1], err));
	}
	(void)close(ready[1]);
	is_running = read(ready[0], &byte, 1) == 1;
	(void)close(ready[0]);
	if (!is_running)
		return (pin_err_set(err, PIN_EIO, "not started"));
	return (PIN_OK);
}
