/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pull.c -- the pull's own side: starts the child, says what it shall fetch,
 * and takes blobs from it into the store, verified.
 *
 *	manifest, or index and manifest -> config and layers -> the image
 *
 * Threads: the caller's, which waits. Contract: registry.h. */
#include <sys/socket.h>
#include <sys/wait.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/image/intake.h"
#include "core/registry/conf.h"
#include "core/registry/job.h"

#define TICK_MS		200		/* between looks whether to go on */
#define READ_MS		10000		/* for the rest of a message */
#define SPARE_MS	60000		/* names, connections, pauses */

struct part {				/* a blob that is asked for */
	struct image_blob blob;
	uint32_t	 number;	/* of the intake */
	uint32_t	 from;		/* the place it is asked of */
};

struct pull {
	struct pin_host	*host;
	struct registry_pull *req;
	struct pull_source source;
	struct image_intake *intake;
	int		 fd;
	pid_t		 child;
	uint32_t	 nplaces;
	uint64_t	 silence_ms;	/* then the child is given up */
	struct part	*parts;
	uint32_t	 nparts, asked, open;
	uint64_t	 done;		/* bytes of parts that are here */
	uint64_t	 total;
	char		*block;
};

/* ---- the child ------------------------------------------------------- */

static int
spawn(struct pull *p, int theirs, struct pin_err *err)
{
	static char *const env[] = { NULL };
	char name[] = "pintle", verb[] = "image-fetch";
	char *argv[] = { name, verb, NULL };
	posix_spawn_file_actions_t files;
	posix_spawnattr_t how;
	sigset_t none, all;
	int rc;

	(void)posix_spawn_file_actions_init(&files);
	(void)posix_spawnattr_init(&how);
	(void)sigemptyset(&none);
	(void)sigfillset(&all);
	(void)posix_spawnattr_setsigmask(&how, &none);
	(void)posix_spawnattr_setsigdefault(&how, &all);
	(void)posix_spawnattr_setpgroup(&how, 0);
	(void)posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGMASK |
	    POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
	rc = posix_spawn_file_actions_adddup2(&files, theirs, WIRE_FD);
	if (rc == 0)
		rc = posix_spawn(&p->child, p->req->exe, &files, &how, argv,
		    env);
	(void)posix_spawnattr_destroy(&how);
	(void)posix_spawn_file_actions_destroy(&files);
	return (rc == 0 ? PIN_OK : pin_err_os(err, PIN_EIO, rc, "%s",
	    p->req->exe));
}

static int
child_start(struct pull *p, const struct registry_login *l,
    struct pin_err *err)
{
	uint64_t timeout_ms;
	struct pin_out job;
	int raw[2], fd[2], rc;

	if (socketpair(AF_UNIX, SOCK_STREAM, 0, raw) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "socketpair"));
	for (int i = 0; i < 2; i++) {	/* so that dup2 makes a copy */
		fd[i] = fcntl(raw[i], F_DUPFD_CLOEXEC, WIRE_FD + 1);
		(void)close(raw[i]);
	}
	p->fd = fd[0];
	rc = fd[0] < 0 || fd[1] < 0 ? pin_err_os(err, PIN_EIO, EMFILE,
	    "socketpair") : spawn(p, fd[1], err);
	if (fd[1] >= 0)
		(void)close(fd[1]);
	if (rc != PIN_OK)
		return (rc);
	pin_out_init(&job, NULL, PULL_JOB_MAX);
	p->nplaces = pull_job_write(&p->source, p->req->conf, l, &job,
	    &timeout_ms);
	p->silence_ms = timeout_ms * PULL_TRIES_MAX * (p->nplaces + 1) +
	    SPARE_MS;
	if (p->nplaces == 0)
		rc = pin_err_set(err, PIN_EFORBIDDEN, "%s: registries.conf of "
		    "this node blocks %s", p->req->name, p->source.host);
	else if (job.failed != PIN_OK)
		rc = pin_err_set(err, PIN_ETOOBIG, "too much is configured "
		    "for %s", p->source.host);
	else if (wire_send(p->fd, WIRE_JOB, 0, job.p, job.len) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "the process that "
		    "fetches images");
	pin_out_fini(&job);
	return (rc);
}

static void
child_end(struct pull *p)
{
	int status;

	if (p->fd >= 0)
		(void)close(p->fd);
	if (p->child > 0) {
		(void)kill(p->child, SIGKILL);
		while (waitpid(p->child, &status, 0) < 0 && errno == EINTR)
			;
	}
	p->fd = -1;
	p->child = 0;
}

/* ---- its words ------------------------------------------------------- */

static int
is_given_up(struct pull *p, struct pin_err *err)
{
	struct registry_pull *req = p->req;
	/* A blob that a mirror got wrong has been counted twice. */
	uint64_t done = p->done < p->total ? p->done : p->total;

	if (req->progress == NULL ||
	    req->progress(req->arg, done, p->total) == 0)
		return (PIN_OK);
	return (pin_err_set(err, PIN_ECANCELED, "%s: the pull was given up",
	    req->name));
}

static int
wait_for_word(struct pull *p, struct pin_err *err)
{
	struct pollfd ready = { .fd = p->fd, .events = POLLIN };
	uint64_t waited = 0;

	while (poll(&ready, 1, TICK_MS) <= 0) {
		if (is_given_up(p, err) != PIN_OK)
			return (PIN_ECANCELED);
		waited += TICK_MS;
		if (waited > p->silence_ms)
			return (pin_err_set(err, PIN_ETIMEOUT, "nothing comes "
			    "from %s any more", p->source.host));
	}
	return (PIN_OK);
}

static int
ask(struct pull *p, uint32_t id, int is_manifest, struct pin_err *err)
{
	struct part *part = &p->parts[id];
	struct wire_ask a = { .is_manifest = (uint32_t)is_manifest,
	    .from = part->from, .size = part->blob.size };

	snprintf(a.what, sizeof(a.what), "%s", part->blob.digest[0] != '\0' ?
	    part->blob.digest : p->source.what);
	return (wire_send(p->fd, WIRE_ASK, id, &a, sizeof(a)) == 0 ? PIN_OK :
	    pin_err_os(err, PIN_EIO, errno, "the process that fetches "
	    "images"));
}

/* A blob is there. When it is the wrong one, whoever is next is asked; he who
 * only sent its end may have sent the right one. */
static int
on_done(struct pull *p, uint32_t id, const struct wire_done *done,
    int is_manifest, struct pin_err *err)
{
	struct part *part = &p->parts[id];
	int rc = image_intake_end(p->intake, part->number, is_manifest ?
	    done->digest : "", err);

	if (rc == PIN_ECORRUPT && done->place < p->nplaces) {
		part->from = done->place + !done->is_mixed;
		if (part->from < p->nplaces)
			return (ask(p, id, is_manifest, err));
	}
	p->open -= rc == PIN_OK;
	return (rc);
}

static int
on_failed(const struct pull *p, uint32_t len, struct pin_err *err)
{
	int32_t code;

	if (len < sizeof(code))
		return (pin_err_set(err, PIN_EINTERNAL, "no word of why"));
	memcpy(&code, p->block, sizeof(code));
	return (pin_err_set(err, code < 0 ? code : PIN_EIO, "%s: %.*s",
	    p->req->name, (int)(len - sizeof(code)), p->block +
	    sizeof(code)));
}

static int
hear(struct pull *p, int is_manifest, struct pin_err *err)
{
	struct wire_head head;
	struct wire_done done;
	int rc = wait_for_word(p, err);

	if (rc != PIN_OK)
		return (rc);
	if (wire_read(p->fd, &head, sizeof(head), READ_MS) != 0 ||
	    head.len > WIRE_BYTES_MAX || wire_read(p->fd, p->block, head.len,
	    READ_MS) != 0)
		return (pin_err_set(err, PIN_EIO, "%s: the process that "
		    "fetches images has died", p->req->name));
	if (head.kind == WIRE_FAILED)
		return (on_failed(p, head.len, err));
	if (head.id >= p->asked)
		return (pin_err_set(err, PIN_EINTERNAL, "nobody asked for "
		    "that"));
	if (head.kind == WIRE_DATA) {
		p->done += head.len;
		rc = image_intake_write(p->intake, p->parts[head.id].number,
		    p->block, head.len, err);
		return (rc == PIN_OK ? is_given_up(p, err) : rc);
	}
	if (head.kind != WIRE_DONE || head.len != sizeof(done))
		return (pin_err_set(err, PIN_EINTERNAL, "no such word"));
	memcpy(&done, p->block, sizeof(done));
	done.digest[sizeof(done.digest) - 1] = '\0';
	return (on_done(p, head.id, &done, is_manifest, err));
}

/* ---- the image ------------------------------------------------------- */

/* All of parts, so many at once. */
static int
fetch(struct pull *p, int is_manifest, struct pin_err *err)
{
	struct part *part;
	int rc = PIN_OK;

	p->asked = p->open = 0;
	p->done = 0;
	while (rc == PIN_OK && (p->asked < p->nparts || p->open > 0)) {
		if (p->asked == p->nparts || p->open == PULL_TOGETHER_MAX) {
			rc = hear(p, is_manifest, err);
			continue;
		}
		part = &p->parts[p->asked];
		part->from = 0;
		rc = image_intake_begin(p->intake, &part->blob, &part->number,
		    err);
		p->open += rc == PIN_OK;
		if (rc == PIN_OK) {
			rc = ask(p, p->asked, is_manifest, err);
		} else if (rc == PIN_EEXISTS) {
			p->done += part->blob.size;
			rc = PIN_OK;
		}
		p->asked++;
	}
	return (rc);
}

static int
fetch_all(struct pull *p, struct pin_err *err)
{
	struct image_blob next = { .size = PULL_MANIFEST_MAX, .is_less = 1 };
	const struct image_blob *blobs;
	uint32_t n;
	int rc;

	if (p->source.is_digest)
		snprintf(next.digest, sizeof(next.digest), "%.71s",
		    p->source.what);
	do {
		p->parts[0].blob = next;
		p->nparts = 1;
		rc = fetch(p, 1, err);
		if (rc == PIN_OK)
			rc = image_intake_manifest(p->intake,
			    p->parts[0].number, &next, &blobs, &n, err);
	} while (rc == PIN_EAGAIN);
	if (rc != PIN_OK)
		return (rc);
	free(p->parts);
	p->parts = pin_xcalloc(n, sizeof(*p->parts));
	p->nparts = n;
	for (uint32_t i = 0; i < n; i++) {
		p->parts[i].blob = blobs[i];
		p->total += blobs[i].size;
	}
	p->req->size = p->total;
	return (fetch(p, 0, err));
}

static int
pull_with(struct pull *p, const char *data, const char *name,
    const struct registry_login *l, struct pin_err *err)
{
	int rc = image_intake_open(p->host, data, p->req->name, name,
	    &p->intake, err);

	if (rc != PIN_OK)
		return (rc);
	p->total = 0;
	p->parts = pin_xcalloc(1, sizeof(*p->parts));
	rc = child_start(p, l, err);
	if (rc == PIN_OK)
		rc = fetch_all(p, err);
	child_end(p);
	if (rc == PIN_OK)
		rc = image_intake_commit(p->intake, err);
	if (rc == PIN_OK)
		snprintf(p->req->resolved, sizeof(p->req->resolved),
		    "%s/%s@%s", p->source.host, p->source.repository,
		    image_intake_digest(p->intake));
	free(p->parts);
	p->parts = NULL;
	image_intake_close(&p->intake);
	return (rc);
}

/* Those of the pod first, then the node's own. */
static uint32_t
logins_of(const struct pull *p, const char *name,
    struct registry_login logins[REGISTRY_LOGINS_MAX + 1])
{
	const struct registry_entry *e = registry_conf_find(p->req->conf,
	    p->source.host);
	uint32_t n = registry_keys_find(p->req->keys, name, logins);

	if (e != NULL && e->user != NULL)
		logins[n++] = (struct registry_login){ .user = e->user,
		    .password = e->password };
	if (n == 0)
		memset(&logins[n++], 0, sizeof(logins[0]));
	return (n);
}

int
registry_pull(struct pin_host *host, const char *data,
    struct registry_pull *req, struct pin_err *err)
{
	struct registry_login logins[REGISTRY_LOGINS_MAX + 1];
	struct pull *p = pin_xcalloc(1, sizeof(*p));
	char name[IMAGE_NAME_MAX];
	uint32_t n = 0;
	int rc = image_name(req->name, name, err);

	p->host = host;
	p->req = req;
	p->fd = -1;
	if (rc == PIN_OK) {
		pull_source_read(name, &p->source);
		n = logins_of(p, name, logins);
		p->block = pin_xmalloc(WIRE_BYTES_MAX);
	}
	for (uint32_t i = 0; i < n; i++) {
		rc = pull_with(p, data, name, &logins[i], err);
		/* A registry hides what one may not see. */
		if (rc != PIN_EUNAUTH && rc != PIN_ENOTFOUND)
			break;
	}
	free(p->block);
	free(p);
	return (rc);
}
