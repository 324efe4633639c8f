/* SPDX-License-Identifier: BSD-2-Clause
 *
 * logs.c -- containers' logs: GET /containerLogs/NAMESPACE/POD/CONTAINER[/
 * ATTEMPT] (none: the newest) with the query of the subresource pods/log.
 * Followed files are looked at again every LOG_POLL_MS.
 * Loop. Contract: text/plain; the CRI's stamps are taken off unless asked
 * for; 404 when nothing was ever started. */
#include <sys/stat.h>

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/kubelet/serve.h"
#include "core/net/http/parse.h"
#include "lib/timefmt/timefmt.h"

#define LOG_POLL_MS	200
#define LOG_CHUNK	65536
#define LOG_AHEAD_MAX	16	/* files a slow reader may be behind */

struct stream {
	struct serve_answer head;
	struct exchange	*ex;
	struct kubelet	*k;
	struct pin_timer timer;
	int		 fd;
	int		 next[LOG_AHEAD_MAX];	/* begun since, in order */
	int		 nnext;
	int		 follow, stamps, waiting;
	int64_t		 tail, limit;	/* -1: all */
	int64_t		 since_s;	/* 0: from the beginning */
	char		 uid[64], name[64];
	uint32_t	 attempt;
	size_t		 have;
	char		 part[LOG_CHUNK];
};

static void
stream_end(struct stream *s, int ok)
{
	struct exchange *ex = s->ex;

	pin_timer_stop(&s->timer);
	close(s->fd);
	while (s->nnext > 0)
		close(s->next[--s->nnext]);
	free(s);
	ex->data = NULL;
	ex->ops->finish(ex, ok);
}

/* Where the last n lines begin. */
static int64_t
tail_at(int fd, int64_t n)
{
	int64_t at = lseek(fd, 0, SEEK_END), lines = 0;
	char buf[4096];
	ssize_t k, i;

	while (at > 0) {
		size_t want = at < (int64_t)sizeof(buf) ? (size_t)at :
		    sizeof(buf);

		k = pread(fd, buf, want, (off_t)(at - (int64_t)want));
		if (k <= 0)
			return (0);
		for (i = k; i-- > 0;)
			if (buf[i] == '\n' && lines++ == n)
				return (at - k + i + 1);
		at -= k;
	}
	return (0);
}

/* One line of the file; "TIME STREAM F|P text". */
static void
put_line(struct stream *s, struct pin_out *o, const char *p, size_t len)
{
	const char *a = memchr(p, ' ', len), *b, *c;
	struct pin_str stamp;
	int64_t at;

	if (a == NULL || (b = memchr(a + 1, ' ', len - (size_t)(a + 1 - p))) ==
	    NULL || (c = memchr(b + 1, ' ', len - (size_t)(b + 1 - p))) ==
	    NULL)
		return;
	/* Not compared as text: containerd writes its local time. */
	stamp = (struct pin_str){ p, (size_t)(a - p) };
	if (s->since_s != 0 && pin_time_parse(stamp, &at, NULL) == PIN_OK &&
	    at < s->since_s)
		return;
	if (s->stamps)
		pin_out_put(o, p, (size_t)(a - p) + 1);
	pin_out_put(o, c + 1, len - (size_t)(c + 1 - p));
	if (b[1] == 'F')
		pin_out_char(o, '\n');
}

/* 0: the stream has ended. */
static int
send_out(struct stream *s, struct pin_out *o)
{
	struct pin_buf *b;
	size_t n = o->len;
	int64_t credit;

	if (s->limit >= 0 && (int64_t)n > s->limit)
		n = (size_t)s->limit;
	if (s->limit >= 0)
		s->limit -= (int64_t)n;
	b = n > 0 ? pin_buf_copy(o->p, n) : NULL;
	pin_out_fini(o);
	if (b != NULL) {
		credit = s->ex->ops->send(s->ex, b, 0, n);
		pin_buf_put(&b);
		s->waiting = credit <= 0;
		if (credit == PIN_ECLOSED) {
			stream_end(s, 0);
			return (0);
		}
	}
	if (s->limit == 0) {
		stream_end(s, 1);
		return (0);
	}
	return (1);
}

/* May this instance still write? */
static int
is_live(const struct stream *s)
{
	struct kpod *pod = pods_find(s->k, s->uid, strlen(s->uid));
	char path[KUBELET_PATH_MAX];

	if (pod == NULL || pod->gone || !pod_runs(pod, s->name))
		return (0);
	snprintf(path, sizeof(path), "%s/pods/%s/%s/%u.log", s->k->data,
	    s->uid, s->name, s->attempt + 1);	/* a later one has a file */
	return (access(path, F_OK) != 0);
}

static int
same(int fd, const char *path)
{
	struct stat a, b;

	return (fd >= 0 && fstat(fd, &a) == 0 && stat(path, &b) == 0 &&
	    a.st_ino == b.st_ino && a.st_dev == b.st_dev);
}

/* The shim sets a full file aside as .1, over the one that was there, and
 * begins another. What is open is not lost to the reader, however slow: .1 is
 * opened too when it is not the one we know. */
static void
look_ahead(struct stream *s)
{
	int last = s->nnext > 0 ? s->next[s->nnext - 1] : s->fd, aside, fd;
	char path[KUBELET_PATH_MAX], old[KUBELET_PATH_MAX + 2];

	snprintf(path, sizeof(path), "%s/pods/%s/%s/%u.log", s->k->data,
	    s->uid, s->name, s->attempt);
	snprintf(old, sizeof(old), "%s.1", path);
	if (s->nnext + 2 > LOG_AHEAD_MAX || same(last, path))
		return;
	aside = open(old, O_RDONLY | O_CLOEXEC);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0 && (aside < 0 || same(aside, old))) {
		if (aside >= 0 && !same(last, old))
			s->next[s->nnext++] = aside;
		else if (aside >= 0)
			close(aside);
		s->next[s->nnext++] = fd;
		return;
	}
	if (aside >= 0)		/* again later: it is turned just now */
		close(aside);
	if (fd >= 0)
		close(fd);
}

/* What comes next, also of the files begun since. A file ends with a line. */
static ssize_t
read_on(struct stream *s)
{
	char *at = s->part + s->have;
	size_t room = sizeof(s->part) - s->have;
	ssize_t n;

	for (;;) {
		n = read(s->fd, at, room);
		if (n > 0 || s->nnext == 0)
			return (n);
		close(s->fd);
		s->fd = s->next[0];
		s->nnext--;
		memmove(s->next, s->next + 1, (size_t)s->nnext *
		    sizeof(s->next[0]));
	}
}

static void
pump(struct stream *s)
{
	int live = s->follow && is_live(s);	/* before the last read */
	struct pin_out o;
	char *nl, *p;
	ssize_t n;

	if (s->follow)
		look_ahead(s);
	while (!s->waiting) {
		n = read_on(s);
		if (n <= 0)
			break;
		s->have += (size_t)n;
		pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
		for (p = s->part; (nl = memchr(p, '\n', s->have -
		    (size_t)(p - s->part))) != NULL; p = nl + 1)
			put_line(s, &o, p, (size_t)(nl - p));
		s->have -= (size_t)(p - s->part);
		memmove(s->part, p, s->have);
		if (s->have == sizeof(s->part))
			s->have = 0;		/* no line is that long */
		if (!send_out(s, &o))
			return;
	}
	s->ex->ops->flush(s->ex);
	if (live || (s->follow && s->waiting))
		pin_timer_start(&s->timer, LOG_POLL_MS);
	else if (!s->waiting)
		stream_end(s, 1);
}

static void
again(struct pin_timer *t)
{
	pump((struct stream *)(void *)((char *)t - offsetof(struct stream,
	    timer)));
}

/* ---- requests ------------------------------------------------------------ */

/* The newest instance that has a log. -1: none. */
static int64_t
newest(struct kubelet *k, const char *uid, const char *name)
{
	char path[KUBELET_PATH_MAX];
	int64_t best = -1, v;
	struct dirent *e;
	DIR *d;

	snprintf(path, sizeof(path), "%s/pods/%s/%s", k->data, uid, name);
	d = opendir(path);
	while (d != NULL && (e = readdir(d)) != NULL)
		if (strstr(e->d_name, ".log") != NULL && (v = strtoll(
		    e->d_name, NULL, 10)) > best)
			best = v;
	if (d != NULL)
		closedir(d);
	return (best);
}

static int
query_true(const struct stream *s, const char *name)
{
	struct pin_str v;

	return (http_query_value(s->ex->arena, s->ex->head.query, name, &v) &&
	    http_query_true(v));
}

/* `absent` when it is not there. */
static int64_t
query_number(const struct stream *s, const char *name, int64_t absent)
{
	struct pin_str v;
	char text[32];

	if (!http_query_value(s->ex->arena, s->ex->head.query, name, &v))
		return (absent);
	str_copy(text, sizeof(text), v);
	return (strtoll(text, NULL, 10));
}

static void
query(struct stream *s)
{
	struct pin_str text;
	int64_t at = query_number(s, "sinceSeconds", -1);

	s->follow = query_true(s, "follow");
	s->stamps = query_true(s, "timestamps");
	s->tail = query_number(s, "tailLines", -1);
	s->limit = query_number(s, "limitBytes", -1);
	if (at >= 0)
		s->since_s = pin_host_wall(s->k->host) / 1000000000 - at;
	else if (http_query_value(s->ex->arena, s->ex->head.query,
	    "sinceTime", &text) && pin_time_parse(text, &at, NULL) == PIN_OK)
		s->since_s = at;
}

static void
credit(struct exchange *ex)
{
	struct stream *s = ex->data;

	s->waiting = 0;
	pump(s);
}

static void
gone(struct exchange *ex)
{
	stream_end(ex->data, 0);
}

void
serve_logs(struct serve *sv, struct exchange *ex,
    const struct serve_names *names, int64_t attempt)
{
	struct http_header h = { PIN_STR("Content-Type"),
	    PIN_STR("text/plain") };
	struct kpod *pod = serve_pod(sv, names);
	char file[KUBELET_PATH_MAX];
	struct stream *s;
	int64_t n;

	if (pod == NULL) {
		serve_text(ex, 404, "pod is not on this node\n");
		return;
	}
	s = pin_xcalloc(1, sizeof(*s));
	s->head = (struct serve_answer){ credit, gone };
	s->ex = ex;
	s->k = sv->k;
	snprintf(s->uid, sizeof(s->uid), "%s", pod->uid);
	snprintf(s->name, sizeof(s->name), "%s", names->container);
	pin_timer_init(&s->timer, sv->k->loop, again);
	query(s);
	n = attempt >= 0 ? attempt : newest(sv->k, s->uid, s->name);
	s->attempt = (uint32_t)n;
	container_log(pod, s->name, s->attempt, file);
	s->fd = n < 0 ? -1 : open(file, O_RDONLY | O_CLOEXEC);
	if (s->fd < 0) {
		free(s);
		serve_text(ex, 404, attempt >= 0 ? "previous terminated "
		    "container not found" : "waiting to start");
		return;
	}
	if (s->tail >= 0)
		(void)lseek(s->fd, (off_t)tail_at(s->fd, s->tail), SEEK_SET);
	ex->data = s;
	ex->ops->start(ex, 200, &h, 1);
	pump(s);
}
