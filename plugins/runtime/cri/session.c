/* SPDX-License-Identifier: BSD-2-Clause
 *
 * session.c -- joins the descriptors of a pin_session to the runtime's
 * streaming server. The protocol is SPDY, because containerd's WebSocket
 * protocols cannot signal the end of standard input.
 * Threads: opened by any, then the plugin's loop.
 * Contract: pintle/runtime.h; v4.channel.k8s.io. */
#include "cri.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/net/plugin/url.h"
#include "core/net/pump.h"
#include "core/net/remote/spdy.h"

#define STATUS_MAX	(4u << 20)	/* it may quote the whole command */
#define SWITCHING_PROTOCOLS 101

enum { IN, OUT, ERR, RESIZE, END, CHANNELS };

static const struct {
	const char	*type;
	uint32_t	 wanted_by;	/* 0: always there */
} channels[CHANNELS] = {
	[IN] = { "stdin", PIN_SESSION_IN },
	[OUT] = { "stdout", PIN_SESSION_OUT },
	[ERR] = { "stderr", PIN_SESSION_ERR },
	[RESIZE] = { "resize", PIN_SESSION_TERMINAL },
	[END] = { "error", 0 },
};

struct cri_session {
	struct cri_session *next;
	struct cri	*cri;
	struct pin_msg	 begin;
	struct http_place server;
	char		*target;
	int		 fds[CHANNELS];		/* until they are streams */
	/* The two sides of each channel, unless a pump has taken them. */
	struct pin_stream *agent[CHANNELS], *runtime[CHANNELS];
	struct pump	 pumps[ERR + 1];
	struct pin_stream *request;
	struct spdy	*spdy;
	int		 nopen;		/* outputs and status yet to end */
	struct pin_out	 status;
	unsigned	 rows, columns;
	char		 size_line[32];
	size_t		 size_len;
};

/* ---- ending ----------------------------------------------------------- */

static void
session_free(struct cri_session *s)
{
	for (size_t i = 0; i < PIN_LEN(s->pumps); i++)
		pump_stop(&s->pumps[i]);
	for (int i = 0; i < CHANNELS; i++) {
		if (s->fds[i] >= 0)
			close(s->fds[i]);
		pin_stream_close(&s->agent[i]);
		pin_stream_close(&s->runtime[i]);
	}
	pin_stream_close(&s->request);
	spdy_free(&s->spdy);
	pin_out_fini(&s->status);
	free(s->target);
	free(s);
}

static void
session_close(struct cri_session *s)
{
	struct cri_session **link = &s->cri->sessions;

	while (*link != s)
		link = &(*link)->next;
	*link = s->next;
	session_free(s);
}

void
cri_sessions_close(struct cri *cri)
{
	struct cri_session *s;

	while ((s = cri->sessions) != NULL) {
		cri->sessions = s->next;
		session_free(s);
	}
}

/* Tells the agent "exit CODE" or "error WHAT", and frees the session. */
static void
conclude(struct cri_session *s, const char *verdict, struct pin_str detail)
{
	char line[PIN_ERR_TEXT_MAX];
	size_t len;

	snprintf(line, sizeof(line), "%s " PIN_SFMT, verdict, PIN_SARG(detail));
	len = strlen(line);
	line[len++] = '\n';
	if (s->agent[END] != NULL) {
		(void)pin_stream_write(s->agent[END], line, len);
		pin_stream_end(s->agent[END]);
	}
	session_close(s);
}

static void
conclude_by_status(struct cri_session *s, const struct pin_obj *o)
{
	pin_node root = pin_obj_root(o);
	pin_node causes = pin_obj_at(o, root, "details", "causes", NULL);
	pin_node cause = pin_obj_first(o, causes);

	if (pin_str_is(member_text(o, root, "status"), "Success"))
		conclude(s, "exit", PIN_STR("0"));
	else if (pin_str_is(member_text(o, cause, "reason"), "ExitCode"))
		conclude(s, "exit", member_text(o, cause, "message"));
	else
		conclude(s, "error",
		    member_text(o, cause != 0 ? cause : root, "message"));
}

static void
on_output_end(void *arg)
{
	struct cri_session *s = arg;
	struct pin_obj *status = NULL;

	if (--s->nopen > 0)
		return;
	if (s->status.len > 0)
		(void)pin_obj_parse(NULL, s->status.p, s->status.len, &status,
		    NULL);
	if (status != NULL)
		conclude_by_status(s, status);
	else
		conclude(s, "error",
		    PIN_STR("the connection to the runtime was lost"));
	pin_obj_free(&status);
}

static void
on_input_end(void *arg)
{
	(void)arg;
}

/* The streams break with the connection, after what they hold has been read. */
static void
on_disconnect(void *arg, const char *why)
{
	(void)arg;
	(void)why;
}

static void
on_agent_gone(void *arg, struct pin_stream *stream, uint32_t events)
{
	char byte;

	(void)events;
	if (pin_stream_read(stream, &byte, 1) != PIN_EAGAIN)
		session_close(arg);
}

/* ---- streaming -------------------------------------------------------- */

static void
on_status(void *arg, struct pin_stream *stream, uint32_t events)
{
	struct cri_session *s = arg;
	char bytes[1024];
	int64_t n;

	(void)events;
	while ((n = pin_stream_read(stream, bytes, sizeof(bytes))) > 0)
		pin_out_put(&s->status, bytes, (size_t)n);
	if (n == PIN_EAGAIN)
		return;
	pin_stream_want(stream, 0);
	on_output_end(s);
}

static void
send_size(struct cri_session *s)
{
	char json[64];

	snprintf(json, sizeof(json), "{\"Width\":%u,\"Height\":%u}\n",
	    s->columns, s->rows);
	if (s->rows > 0 && s->columns > 0)
		(void)pin_stream_write(s->runtime[RESIZE], json, strlen(json));
}

static void
on_resize(void *arg, struct pin_stream *stream, uint32_t events)
{
	struct cri_session *s = arg;
	char byte, *rest;
	int64_t n;

	(void)events;
	while ((n = pin_stream_read(stream, &byte, 1)) > 0) {
		if (s->size_len < sizeof(s->size_line) - 1)
			s->size_line[s->size_len++] = byte;
		if (byte != '\n')
			continue;
		s->size_line[s->size_len] = '\0';
		s->size_len = 0;
		s->rows = (unsigned)strtoul(s->size_line, &rest, 10);
		s->columns = (unsigned)strtoul(rest, NULL, 10);
		send_size(s);
	}
	if (n != PIN_EAGAIN)
		pin_stream_want(stream, 0);
}

static void
start_reading(struct cri_session *s, struct pin_stream *stream,
    pin_stream_ready_fn *ready)
{
	pin_stream_hear(stream, ready, s);
	pin_stream_want(stream, PIN_STREAM_READ);
}

static void
join_channel(struct cri_session *s, int i)
{
	struct pin_stream *agent = s->agent[i], *runtime = s->runtime[i];

	switch (i) {
	case END:
		s->nopen++;
		start_reading(s, runtime, on_status);
		break;
	case RESIZE:
		send_size(s);
		start_reading(s, agent, on_resize);
		break;
	case IN:
		pump_start(&s->pumps[i], agent, runtime, on_input_end, s);
		s->agent[i] = s->runtime[i] = NULL;
		break;
	default:
		s->nopen++;
		pump_start(&s->pumps[i], runtime, agent, on_output_end, s);
		s->agent[i] = s->runtime[i] = NULL;
	}
}

/* ---- connecting ------------------------------------------------------- */

static void
on_answer(void *arg, struct pin_stream *stream, const struct http_answer *a)
{
	static const struct spdy_events events = { .over = on_disconnect };
	struct cri_session *s = arg;
	char why[64];

	if (a == NULL) {
		conclude(s, "error", pin_str(pin_stream_why(stream)));
		return;
	}
	if (a->status != SWITCHING_PROTOCOLS) {
		snprintf(why, sizeof(why),
		    "the runtime's streaming server answered %d", a->status);
		conclude(s, "error", pin_str(why));
		return;
	}
	s->request = NULL;
	s->spdy = spdy_new(stream, s->cri->loop, 0, &events, s);
	/* The server reads no data until all streams are open. */
	for (int i = 0; i < CHANNELS; i++)
		if (s->agent[i] != NULL)
			s->runtime[i] = spdy_open(s->spdy, channels[i].type);
	for (int i = 0; i < CHANNELS; i++)
		if (s->agent[i] != NULL)
			join_channel(s, i);
}

static void
on_begin(struct pin_msg *msg)
{
	struct cri_session *s = OWNER_OF(msg, struct cri_session, begin);
	struct cri *cri = s->cri;
	const struct http_header headers[] = {
		{ PIN_STR("Connection"), PIN_STR("Upgrade") },
		{ PIN_STR("Upgrade"), PIN_STR("SPDY/3.1") },
		{ PIN_STR("X-Stream-Protocol-Version"),
		    PIN_STR("v4.channel.k8s.io") },
	};
	struct http_request request = {
		.to = &s->server,
		.method = PIN_STR("POST"),
		.target = pin_str(s->target),
		.headers = headers,
		.nheaders = PIN_LEN(headers),
		.timeout_ms = cri->timeout_ms,
		.answered = on_answer,
		.arg = s,
	};
	struct pin_err err = PIN_ERR_INIT;

	s->next = cri->sessions;
	cri->sessions = s;
	for (int i = 0; i < CHANNELS; i++) {
		int fd = s->fds[i];

		s->fds[i] = -1;
		if (fd >= 0)
			(void)pump_pipe(cri->loop, fd, &s->agent[i], &err);
	}
	if (err.code != PIN_OK) {
		conclude(s, "error", pin_str(err.text));
		return;
	}
	start_reading(s, s->agent[END], on_agent_gone);
	s->request = http_ask(cri->pool, &request);
}

static int
locate_server(struct cri_session *s, struct pin_str given, struct pin_err *err)
{
	char text[CRI_PATH_MAX];
	struct url url;

	COPY_TEXT(text, given);
	if (url_parse(text, &url, err) != PIN_OK)
		return (pin_err_wrap(err, "the runtime's streaming URL"));
	if (url.is_tls || !url_address(url.host, url.port, &s->server.addr))
		return (pin_err_set(err, PIN_EINVALID, "the runtime's "
		    "streaming server must use plain HTTP and an IP address"));
	s->target = pin_xstrndup(url.target.p, url.target.len);
	return (PIN_OK);
}

int
cri_session_open(struct cri *cri, struct pin_str url, uint32_t wants,
    struct pin_session *out, struct pin_err *err)
{
	int32_t *theirs[CHANNELS] = {
		&out->in, &out->out, &out->err, &out->resize, &out->end,
	};
	struct cri_session *s = pin_xcalloc(1, sizeof(*s));
	int rc = locate_server(s, url, err);

	s->cri = cri;
	s->rows = out->rows;
	s->columns = out->columns;
	s->begin.fn = on_begin;
	pin_out_init(&s->status, NULL, STATUS_MAX);
	for (int i = 0; i < CHANNELS; i++) {
		int is_wanted = (channels[i].wanted_by & ~wants) == 0;
		int pair[2] = { -1, -1 };

		if (rc == PIN_OK && is_wanted && cri_os_socketpair(pair) != 0)
			rc = pin_err_os(err, PIN_EIO, errno, "socketpair");
		s->fds[i] = pair[0];
		*theirs[i] = pair[1];
	}
	if (rc == PIN_OK) {
		pin_loop_post(cri->loop, &s->begin);
		return (PIN_OK);
	}
	for (int i = 0; i < CHANNELS; i++) {
		if (*theirs[i] >= 0)
			close(*theirs[i]);
		*theirs[i] = -1;
	}
	session_free(s);
	return (rc);
}
