/* SPDX-License-Identifier: BSD-2-Clause
 *
 * talkkit.c -- see talkkit.h. Waits for descriptors, never for a time.
 * Contract: talkkit.h. */
#include "talkkit.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tap.h"

#define SOON_MS		15000
#define MUCH		((size_t)8 << 20)	/* through cat and back */

static struct pin_err err;
static struct pin_session s;

static int
begin(const struct runkit *k, const char *what, uint32_t wants)
{
	const char *command[] = { "sh", "-c", what, NULL };
	int rc;

	memset(&s, 0, sizeof(s));
	s.size = sizeof(s);
	s.wants = wants;
	s.command = command;
	s.rows = 33;
	s.columns = 99;
	rc = k->ops->exec(*k->self, "run", &s, &err);
	if (rc != PIN_OK)
		tap_diag("%s: %s", what, err.text);
	return (rc);
}

static void
end(int32_t *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static void
end_all(void)
{
	end(&s.in);
	end(&s.out);
	end(&s.err);
	end(&s.resize);
	end(&s.end);
}

/* To its end, or, with `until`, to that text. */
static const char *
hear(int fd, const char *until)
{
	static char text[4096];
	struct pollfd p = { fd, POLLIN, 0 };
	size_t len = 0;
	ssize_t n;

	text[0] = '\0';
	while (len < sizeof(text) - 1 && poll(&p, 1, SOON_MS) == 1) {
		n = read(fd, text + len, sizeof(text) - 1 - len);
		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
			return (text);
		len += n > 0 ? (size_t)n : 0;
		text[len] = '\0';
		if (until != NULL && strstr(text, until) != NULL)
			return (text);
	}
	return ("nothing in time");
}

static int
says(int fd, const char *what)
{
	const char *text = hear(fd, what);

	if (strstr(text, what) != NULL)
		return (1);
	tap_diag("got %s", text);
	return (0);
}

/* Both ways at once, as poll says. How much came back. */
static size_t
pump(size_t len)
{
	static char piece[65536];
	struct pollfd p[2] = { { s.in, POLLOUT, 0 }, { s.out, POLLIN, 0 } };
	size_t sent = 0, got = 0;
	ssize_t n;

	while (poll(p, 2, SOON_MS) > 0) {
		if (p[0].revents != 0) {
			n = write(s.in, piece, sizeof(piece));
			sent += n > 0 ? (size_t)n : 0;
		}
		if (sent >= len) {
			end(&s.in);
			p[0].fd = -1;
		}
		n = p[1].revents != 0 ? read(s.out, piece, sizeof(piece)) : 1;
		if (n == 0)
			return (got == sent ? got : 0);
		got += p[1].revents != 0 && n > 0 ? (size_t)n : 0;
	}
	return (0);
}

static void
check_files(const struct runkit *k)
{
	CASE("%s: three files, the end of input, and a code", k->who) {
		CHECK_INT(begin(k, "read x; echo got $x; read y || echo end; "
		    "echo e >&2; exit 5", PIN_SESSION_IN | PIN_SESSION_OUT |
		    PIN_SESSION_ERR), PIN_OK);
		CHECK_INT((long)write(s.in, "hi\n", 3), 3);
		CHECK(says(s.out, "got hi\n"));
		end(&s.in);
		CHECK_STR(hear(s.out, NULL), "end\n");
		CHECK_STR(hear(s.err, NULL), "e\n");
		CHECK_STR(hear(s.end, NULL), "exit 5\n");
		end_all();
	}
	CASE("%s: who says nothing and wants nothing has nobody", k->who) {
		CHECK_INT(begin(k, "read x || echo lost; echo $MARK >&2; "
		    "kill -9 $$", PIN_SESSION_ERR), PIN_OK);
		CHECK_INT(s.in, -1);
		CHECK_INT(s.out, -1);
		CHECK_STR(hear(s.err, NULL), "here\n");
		CHECK_STR(hear(s.end, NULL), "exit 137\n");
		end_all();
	}
	CASE("%s: much of it, both ways", k->who) {
		CHECK_INT(begin(k, "head -c 999999999", PIN_SESSION_IN |
		    PIN_SESSION_OUT), PIN_OK);
		CHECK(pump(MUCH) >= MUCH);
		CHECK_STR(hear(s.end, NULL), "exit 0\n");
		end_all();
	}
}

static void
check_refused(const struct runkit *k)
{
	const char *command[] = { "no-such-command", NULL };

	CASE("%s: a command that is not there is named as elsewhere",
	    k->who) {
		memset(&s, 0, sizeof(s));
		s.size = sizeof(s);
		s.command = command;
		CHECK(k->ops->exec(*k->self, "run", &s, &err) != PIN_OK);
		if (!CHECK(strstr(err.text, "executable file ") != NULL &&
		    strstr(err.text, "no-such-command") != NULL &&
		    strstr(err.text, " not found in $PATH") != NULL))
			tap_diag("%s", err.text);
		CHECK_INT(s.end, -1);
		CHECK_INT(k->ops->exec(*k->self, "nobody", &s, &err),
		    PIN_ENOTFOUND);
	}
}

static void
check_terminal(const struct runkit *k)
{
	CASE("%s: a terminal, with a size that changes", k->who) {
		/* Waits without children: dash loses a signal as it forks. */
		CHECK_INT(begin(k, "read x; trap 'echo changed; exit 4' WINCH; "
		    "test -t 0 && test -t 1 && test -t 2 && : < /dev/tty && "
		    "echo terminal; while :; do read x; done",
		    PIN_SESSION_IN | PIN_SESSION_OUT | PIN_SESSION_ERR |
		    PIN_SESSION_TERMINAL), PIN_OK);
		CHECK_INT(s.err, -1);
		/* Under crun the first size is a change too; it is set now. */
		CHECK_INT((long)write(s.in, "\n", 1), 1);
		CHECK(says(s.out, "terminal\r\n"));
		CHECK_INT((long)write(s.resize, "40 120\n", 7), 7);
		CHECK(says(s.out, "changed\r\n"));
		CHECK_STR(hear(s.end, NULL), "exit 4\n");
		end_all();
	}
	CASE("%s: what is typed is heard, and Ctrl-C too", k->who) {
		CHECK_INT(begin(k, "read x; echo got $x; read x",
		    PIN_SESSION_IN | PIN_SESSION_OUT | PIN_SESSION_TERMINAL),
		    PIN_OK);
		CHECK_INT((long)write(s.in, "hi\n", 3), 3);
		CHECK(says(s.out, "got hi\r\n"));
		CHECK_INT((long)write(s.in, "\003", 1), 1);
		CHECK_STR(hear(s.end, NULL), "exit 130\n");
		end_all();
	}
}

/* A FIFO nobody writes to any more has an end. */
static void
check_gone(const struct runkit *k)
{
	CASE("%s: nobody listens any more: all of it is killed", k->who) {
		CHECK_INT(begin(k, "(setsid sleep 1000 &); echo on; sleep "
		    "1000; :", PIN_SESSION_OUT), PIN_OK);
		CHECK(says(s.out, "on\n"));
		end(&s.end);
		CHECK_STR(hear(s.out, NULL), "");
		end_all();
	}
}

void
talkkit_exec(const struct runkit *k)
{
	(void)signal(SIGPIPE, SIG_IGN);
	check_files(k);
	check_refused(k);
	check_terminal(k);
	check_gone(k);
	CASE("%s: what it uses", k->who) {
		struct pin_container_stats st = { .size = sizeof(st) };

		CHECK_INT(k->ops->stats(*k->self, "run", &st, &err), PIN_OK);
		CHECK(st.cpu_ns >= 0);
		CHECK(st.memory > 0 && st.working_set > 0);
		CHECK(st.processes >= 1);
		CHECK_INT(k->ops->stats(*k->self, "nobody", &st, &err),
		    PIN_ENOTFOUND);
	}
}

static int
listen_to(const struct runkit *k, struct pin_session *who)
{
	memset(who, 0, sizeof(*who));
	who->size = sizeof(*who);
	who->wants = PIN_SESSION_OUT | PIN_SESSION_ERR;
	return (k->ops->talk(*k->self, "run", who, &err));
}

void
talkkit_talk(const struct runkit *k)
{
	const char *command[] = { "sh", "-c", "while :; do echo tick; echo "
	    "tock >&2; sleep 0.05; done", NULL };
	struct pin_session other;

	CASE("%s: two hear the first process, and its end", k->who) {
		CHECK(k->start(command));
		CHECK_INT(listen_to(k, &s), PIN_OK);
		CHECK_INT(listen_to(k, &other), PIN_OK);
		CHECK(says(s.out, "tick\n") && says(s.err, "tock\n"));
		CHECK(says(other.out, "tick\n"));
		end_all();
		CHECK(says(other.out, "tick\n"));
		CHECK_INT(k->ops->kill(*k->self, "run", SIGKILL, &err),
		    PIN_OK);
		CHECK_STR(hear(other.end, NULL), "");
		s = other;
		end_all();
		CHECK_INT(k->ops->remove(*k->self, "run", &err), PIN_OK);
	}
}
