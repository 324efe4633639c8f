/* SPDX-License-Identifier: BSD-2-Clause
 *
 * serve_exec.c -- a client talks with a command in a container (exec) or with
 * its first process (attach): his streams joined with the descriptors that the
 * runtime gives.
 *
 *	ACCEPTED -> WAITING -> STARTING -> TALKING -> gone
 *
 * A thread is taken only for STARTING. When the client goes, so does all that
 * he started. Loop. Contract: serve.h; the end is told as kubelet does. */
#include "core/kubelet/serve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/net/http/parse.h"
#include "core/net/pump.h"
#include "core/net/remote/channels.h"

#define COMMAND_MAX	4096		/* words */
#define SIZE_TEXT_MAX	128		/* of one {"Width":..,"Height":..} */
#define INTERNAL	"Internal error occurred: "

enum { ACCEPTED, WAITING, STARTING, TALKING };

struct session {
	struct session	*next, **at;
	struct session	*next_waiting;
	struct serve	*serve;
	struct task	 task;
	uint32_t	 state, is_attach;
	uint32_t	 is_gone;	/* the client, while it is STARTING */
	uint32_t	 has_ended;	/* the command */
	char		 uid[64], container[64];
	const char	**command;	/* one block; NULL: attach */
	char		*words;
	struct channels	*channels;
	struct pin_session s;
	int		 rc;
	struct pin_err	 err;
	struct pump	 in, out, error;
	struct pin_stream *end, *size_from, *size_to;
	size_t		 nend, nsize;
	char		 size[SIZE_TEXT_MAX];
	char		 said[1200];	/* by `end` */
};

static void start_next(struct serve *);

/* ---- its end ----------------------------------------------------------- */

static void
close_descriptors(struct pin_session *s)
{
	int32_t *all[] = { &s->in, &s->out, &s->err, &s->resize, &s->end };

	for (size_t i = 0; i < PIN_LEN(all); i++) {
		if (*all[i] >= 0)
			close(*all[i]);
		*all[i] = -1;
	}
}

static void
session_free(struct session *s)
{
	*s->at = s->next;
	if (s->next != NULL)
		s->next->at = s->at;
	s->serve->nsessions--;
	pump_stop(&s->in);
	pump_stop(&s->out);
	pump_stop(&s->error);
	pin_stream_close(&s->end);
	pin_stream_close(&s->size_from);
	pin_stream_close(&s->size_to);
	close_descriptors(&s->s);
	if (s->channels != NULL)
		channels_free(&s->channels);
	free(s->command);
	free(s->words);
	free(s);
}

void
serve_exec_stop(struct serve *sv)
{
	struct session *s, *next;

	for (s = sv->sessions; s != NULL; s = next) {
		next = s->next;
		session_free(s);
	}
}

/* Small enough for a stream that nobody has written to. */
static void
say(struct session *s, struct pin_out *o)
{
	struct pin_stream *to = channels_take(s->channels, CHANNEL_ERROR);

	if (to != NULL && o->len > 0)
		(void)pin_stream_write(to, o->p, o->len);
	if (to != NULL)
		pin_stream_end(to);
	pin_stream_close(&to);
	pin_out_fini(o);
	session_free(s);
}

static void
command_text(const struct session *s, struct pin_out *o)
{
	pin_out_char(o, '[');
	for (size_t i = 0; s->command != NULL && s->command[i] != NULL; i++)
		pin_out_printf(o, "%s%s", i > 0 ? " " : "", s->command[i]);
	pin_out_char(o, ']');
}

/* With a code, or 0. */
static void
tell_exit(struct session *s, int code)
{
	struct pin_out o, text;

	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_init(&text, NULL, KUBELET_TEXT_MAX);
	if (code != 0) {
		pin_out_cstr(&text, "command terminated with non-zero exit "
		    "code: error executing command ");
		command_text(s, &text);
		pin_out_printf(&text, ", exit code %d", code);
	}
	if (!channels_wants_status(s->channels)) {
		pin_out_put(&o, text.p, text.len);
	} else if (code == 0) {
		pin_out_cstr(&o, "{\"metadata\":{},\"status\":\"Success\"}");
	} else {
		pin_out_cstr(&o, "{\"metadata\":{},\"status\":\"Failure\","
		    "\"message\":");
		pin_json_quote(&o, (struct pin_str){ text.p, text.len });
		pin_out_printf(&o, ",\"reason\":\"NonZeroExitCode\",\"details"
		    "\":{\"causes\":[{\"reason\":\"ExitCode\",\"message\":"
		    "\"%d\"}]}}", code);
	}
	pin_out_fini(&text);
	say(s, &o);
}

static void
tell_error(struct session *s, const char *why)
{
	char text[1400];
	struct pin_out o;

	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	snprintf(text, sizeof(text), INTERNAL "error %s container: %s",
	    s->is_attach ? "attaching to" : "executing command in", why);
	if (channels_wants_status(s->channels)) {
		pin_out_cstr(&o, "{\"metadata\":{},\"status\":\"Failure\","
		    "\"message\":");
		pin_json_quote(&o, pin_str(text));
		pin_out_cstr(&o, ",\"reason\":\"InternalError\",\"details\":"
		    "{\"causes\":[{\"message\":");
		pin_json_quote(&o, pin_str(text + strlen(INTERNAL)));
		pin_out_cstr(&o, "}]},\"code\":500}");
	} else
		pin_out_cstr(&o, text);
	say(s, &o);
}

/* ---- while they talk --------------------------------------------------- */

/* All that the command wrote has gone to the client. */
static void
check_over(struct session *s)
{
	int code;

	if (!s->has_ended || !s->out.is_over || !s->error.is_over)
		return;
	if (strncmp(s->said, "error ", 6) == 0)
		tell_error(s, s->said + 6);
	else if (s->is_attach)
		tell_exit(s, 0);
	else {
		/* It went with its container. */
		code = strncmp(s->said, "exit ", 5) == 0 ? atoi(s->said + 5) :
		    137;
		tell_exit(s, code);
	}
}

static void
on_output_over(void *arg)
{
	check_over(arg);
}

static void
on_input_over(void *arg)
{
	(void)arg;
}

static void
on_end(void *arg, struct pin_stream *stream, uint32_t events)
{
	struct session *s = arg;
	int64_t n = pin_stream_read(stream, s->said + s->nend,
	    sizeof(s->said) - 1 - s->nend);

	(void)events;
	if (n == PIN_EAGAIN)
		return;
	s->nend += n > 0 ? (size_t)n : 0;
	s->said[s->nend] = '\0';
	if (n > 0 && strchr(s->said, '\n') == NULL)
		return;
	s->said[strcspn(s->said, "\n")] = '\0';
	pin_stream_want(stream, 0);
	s->has_ended = 1;
	pump_finish(&s->out);
	pump_finish(&s->error);
	check_over(s);
}

/* One value of JSON after the other; each ends with its brace. */
static void
take_size(struct session *s)
{
	struct pin_obj *o = NULL;
	int64_t rows = 0, columns = 0;
	char text[64];
	int n;

	if (pin_obj_parse(NULL, s->size, s->nsize, &o, NULL) == PIN_OK) {
		(void)pin_obj_i64(o, pin_obj_get(o, pin_obj_root(o),
		    "Height"), &rows);
		(void)pin_obj_i64(o, pin_obj_get(o, pin_obj_root(o),
		    "Width"), &columns);
	}
	pin_obj_free(&o);
	if (rows <= 0 || rows > UINT16_MAX || columns <= 0 ||
	    columns > UINT16_MAX)
		return;
	n = snprintf(text, sizeof(text), "%d %d\n", (int)rows, (int)columns);
	(void)pin_stream_write(s->size_to, text, (size_t)n);
}

static void
on_size(void *arg, struct pin_stream *stream, uint32_t events)
{
	struct session *s = arg;
	char text[512];
	int64_t n, i;

	(void)events;
	while ((n = pin_stream_read(stream, text, sizeof(text))) > 0)
		for (i = 0; i < n; i++) {
			if (s->nsize < sizeof(s->size))
				s->size[s->nsize++] = text[i];
			if (text[i] != '}')
				continue;
			take_size(s);
			s->nsize = 0;
		}
	if (n != PIN_EAGAIN)
		pin_stream_want(stream, 0);
}

/* A descriptor of the runtime's as a stream; NULL: there is none, or no more
 * can be watched. */
static struct pin_stream *
stream_of(struct session *s, int32_t *fd)
{
	struct pin_stream *stream = NULL;
	struct pin_err err = PIN_ERR_INIT;

	if (*fd >= 0 && pump_pipe(s->serve->k->loop, *fd, &stream, &err) !=
	    PIN_OK)
		pin_log(s->serve->k->host, PIN_LOG_WARN, "a command in a "
		    "container: %s", err.text);
	*fd = -1;
	return (stream);
}

/* from or to may be missing: then there is nothing to wait for. */
static void
join(struct session *s, struct pump *p, struct pin_stream *from,
    struct pin_stream *to, void (*over)(void *))
{
	if (from != NULL) {
		pump_start(p, from, to, over, s);
		return;
	}
	if (to != NULL)
		pin_stream_end(to);
	pin_stream_close(&to);
	p->is_over = 1;
}

static void
talk(struct session *s)
{
	s->state = TALKING;
	s->end = stream_of(s, &s->s.end);
	if (s->end == NULL) {
		tell_error(s, "no more descriptors can be watched");
		return;
	}
	join(s, &s->in, channels_take(s->channels, CHANNEL_STDIN),
	    stream_of(s, &s->s.in), on_input_over);
	join(s, &s->out, stream_of(s, &s->s.out), channels_take(s->channels,
	    CHANNEL_STDOUT), on_output_over);
	join(s, &s->error, stream_of(s, &s->s.err), channels_take(s->channels,
	    CHANNEL_STDERR), on_output_over);
	s->size_to = stream_of(s, &s->s.resize);
	s->size_from = s->size_to != NULL ? channels_take(s->channels,
	    CHANNEL_RESIZE) : NULL;
	if (s->size_from != NULL) {
		pin_stream_hear(s->size_from, on_size, s);
		pin_stream_want(s->size_from, PIN_STREAM_READ);
	}
	pin_stream_hear(s->end, on_end, s);
	pin_stream_want(s->end, PIN_STREAM_READ);
}

/* ---- the start --------------------------------------------------------- */

/* A thread of its own. */
static void
start_run(struct task *t)
{
	struct session *s = (struct session *)(void *)((char *)t -
	    offsetof(struct session, task));
	struct serve_found at;

	s->rc = serve_find(s->serve->k, s->uid, s->container, &at);
	if (s->rc != PIN_OK)
		(void)pin_err_set(&s->err, s->rc, "container not found "
		    "(\"%s\")", s->container);
	else if (s->is_attach ? !PIN_HAS(at.rt, talk) : !PIN_HAS(at.rt, exec))
		s->rc = pin_err_set(&s->err, PIN_EINVALID, "the runtime %s "
		    "lets nobody %s", at.rt_name, s->is_attach ?
		    "attach to its containers" : "run commands in its "
		    "containers");
	else if (s->is_attach)
		s->rc = at.rt->talk(at.self, at.id, &s->s, &s->err);
	else
		s->rc = at.rt->exec(at.self, at.id, &s->s, &s->err);
}

static void
start_done(struct task *t)
{
	struct session *s = (struct session *)(void *)((char *)t -
	    offsetof(struct session, task));
	struct serve *sv = s->serve;

	sv->starting--;
	start_next(sv);
	if (s->is_gone)
		session_free(s);
	else if (t->no_thread)
		tell_error(s, "no thread could be made");
	else if (s->rc != PIN_OK)
		tell_error(s, s->err.text);
	else
		talk(s);
}

static void
start_next(struct serve *sv)
{
	struct session *s;

	while (sv->starting < SERVE_STARTS_MAX && (s = sv->waiting) != NULL) {
		sv->waiting = s->next_waiting;
		if (sv->waiting == NULL)
			sv->waiting_tail = &sv->waiting;
		sv->starting++;
		s->state = STARTING;
		s->task.fn = start_run;
		s->task.done = start_done;
		tasks_start(sv->tasks, &s->task);
	}
}

static void
wait_no_more(struct session *s)
{
	struct session **at = &s->serve->waiting;

	while (*at != s)
		at = &(*at)->next_waiting;
	*at = s->next_waiting;
	if (s->next_waiting == NULL)
		s->serve->waiting_tail = at;
}

static void
on_stand(void *arg, struct channels *c)
{
	struct session *s = arg;

	(void)c;
	s->state = WAITING;
	*s->serve->waiting_tail = s;
	s->serve->waiting_tail = &s->next_waiting;
	start_next(s->serve);
}

static void
on_gone(void *arg, struct channels *c, const char *why)
{
	struct session *s = arg;

	(void)c;
	(void)why;
	if (s->state == STARTING) {	/* a thread has it */
		s->is_gone = 1;
		channels_free(&s->channels);
		return;
	}
	if (s->state == WAITING)
		wait_no_more(s);
	session_free(s);
}

/* ---- the request ------------------------------------------------------- */

/* 0: there is none, or too much of it. */
static int
read_command(struct session *s, const struct exchange *ex)
{
	struct pin_str rest = ex->head.query, key, value;
	size_t room = ex->head.query.len + 1, len = 0, n = 0;

	s->words = pin_xmalloc(room);
	s->command = pin_xcalloc(COMMAND_MAX + 1, sizeof(*s->command));
	while (http_query_pair(ex->arena, &rest, &key, &value)) {
		if (!pin_str_is(key, "command"))
			continue;
		if (n == COMMAND_MAX || len + value.len + 1 > room)
			return (0);
		s->command[n++] = s->words + len;
		memcpy(s->words + len, value.p, value.len);
		len += value.len;
		s->words[len++] = '\0';
	}
	return (n > 0);
}

static uint32_t
wanted(const struct exchange *ex, uint32_t *channels)
{
	int tty = serve_asks(ex, "tty");
	uint32_t wants = tty ? PIN_SESSION_TERMINAL : 0;

	*channels = 0;
	if (serve_asks(ex, "input")) {
		wants |= PIN_SESSION_IN;
		*channels |= CHANNEL_BIT(CHANNEL_STDIN);
	}
	if (serve_asks(ex, "output")) {
		wants |= PIN_SESSION_OUT;
		*channels |= CHANNEL_BIT(CHANNEL_STDOUT);
	}
	if (serve_asks(ex, "error") && !tty) {	/* a terminal has one way out */
		wants |= PIN_SESSION_ERR;
		*channels |= CHANNEL_BIT(CHANNEL_STDERR);
	}
	return (wants);
}

static struct session *
session_new(struct serve *sv, const struct kpod *pod,
    const struct serve_names *names)
{
	struct session *s = pin_xcalloc(1, sizeof(*s));

	s->serve = sv;
	s->err = (struct pin_err)PIN_ERR_INIT;
	s->s.size = sizeof(s->s);
	s->s.in = s->s.out = s->s.err = s->s.resize = s->s.end = -1;
	snprintf(s->uid, sizeof(s->uid), "%s", pod->uid);
	snprintf(s->container, sizeof(s->container), "%s", names->container);
	s->next = sv->sessions;
	s->at = &sv->sessions;
	if (s->next != NULL)
		s->next->at = &s->next;
	sv->sessions = s;
	sv->nsessions++;
	return (s);
}

void
serve_exec(struct serve *sv, struct exchange *ex, struct kpod *pod,
    const struct serve_names *names, int is_attach)
{
	static const struct channels_events events = { on_stand, on_gone };
	struct session *s = session_new(sv, pod, names);
	struct channels_options o = { .events = &events, .arg = s };
	const char *why = NULL;

	s->is_attach = (uint32_t)is_attach;
	s->s.wants = wanted(ex, &o.wanted);
	o.is_tty = (s->s.wants & PIN_SESSION_TERMINAL) != 0;
	if (o.wanted == 0)
		why = "you must specify at least 1 of stdin, stdout, stderr\n";
	else if (!is_attach && !read_command(s, ex))
		why = "a command is needed, of at most 4096 words\n";
	if (why != NULL) {
		session_free(s);
		serve_text(ex, 400, why);
		return;
	}
	s->s.command = s->command;
	s->channels = channels_accept(ex, &o);
	if (s->channels == NULL)
		session_free(s);
}
