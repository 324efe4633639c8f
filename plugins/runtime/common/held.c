/* SPDX-License-Identifier: BSD-2-Clause
 *
 * held.c -- small files in a container's directory: what remove must know
 * when the agent that started it is long gone.
 * Work pool. Contract: pod.h. */
#include "pod.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/files.h"

/* Not synced: the container does not survive a power cut either, and a file
 * that is empty afterwards counts as missing. */
int
runtime_note(const struct shims *p, const char *id, const char *file,
    const char *text, struct pin_err *err)
{
	char path[SHIMS_PATH_MAX];
	int fd, rc = PIN_OK;

	if (shims_path(p, path, id, file) != PIN_OK)
		return (pin_err_set(err, PIN_EINVAL, "container id \"%s\"",
		    id));
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0 || files_write(fd, text, strlen(text)) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "%s", path);
	if (fd >= 0)
		close(fd);
	return (rc);
}

/* The note first: what it names may be released though it is not held. */
int
runtime_image_hold(const struct shims *p, const char *id,
    const struct image_info *image, struct pin_err *err)
{
	int rc = runtime_note(p, id, "image", image->id, err);

	return (rc != PIN_OK ? rc : image_hold(pin_env_host(p->env),
	    pin_env_data(p->env), image->id, id, err));
}

void
runtime_image_release(const struct shims *p, const char *id)
{
	char image[IMAGE_ID_MAX];
	int known = shims_text(p, id, "image", image, sizeof(image));

	image_release(pin_env_host(p->env), pin_env_data(p->env), known ?
	    image : NULL, id);
}

int
runtime_note_stop(const struct shims *p, const char *id, int signal,
    struct pin_err *err)
{
	char text[16];

	if (signal < 0)
		pin_env_log(p->env, PIN_LOG_WARN, "container %s: the "
		    "STOPSIGNAL of its image is none of this system: it will "
		    "get SIGTERM", id);
	if (signal <= 0 || signal == SIGTERM)
		return (PIN_OK);
	snprintf(text, sizeof(text), "%d", signal);
	return (runtime_note(p, id, "stop", text, err));
}

int
runtime_signal(const struct shims *p, const char *id, int signal)
{
	char text[16];

	if (signal != SIGTERM || !shims_text(p, id, "stop", text,
	    sizeof(text)))
		return (signal);
	return (atoi(text));
}

struct search {
	const struct shims *p;
	char		 name[256];	/* "UID-CONTAINER-" */
	long		 pid;
};

static int
match(void *arg, const char *id)
{
	struct search *q = arg;
	size_t n = strlen(q->name);
	char text[128];

	if (strncmp(id, q->name, n) == 0 && strchr(id + n, '-') == NULL &&
	    shims_alive(q->p, id) && shims_text(q->p, id, "pid", text,
	    sizeof(text)))
		q->pid = strtol(text, NULL, 10);
	return (0);
}

long
runtime_process_of(const struct shims *p, const char *pod_uid,
    const char *container)
{
	struct search q = { .p = p };

	snprintf(q.name, sizeof(q.name), "%s-%s-", pod_uid, container);
	(void)pin_path_list(pin_env_host(p->env), p->root, match, &q, NULL);
	return (q.pid);
}
