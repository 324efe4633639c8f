/* SPDX-License-Identifier: BSD-2-Clause
 *
 * handover.c -- the sending side: collects connections and starts the relay.
 * Contract: handover.h. */
#include "core/net/handover_int.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <pintle/arena.h>

#include "core/host/real.h"
#include "core/program.h"

#define INPUT_MAX	((size_t)1 << 30)
#define START_MS	10000

struct handover {
	struct handover_header header;
	struct pin_out	 input;
	int		*fds;
	uint32_t	 nfds, capacity;
};

struct handover *
handover_new(uint64_t idle_ms, uint64_t half_closed_ms)
{
	struct handover *h = pin_xcalloc(1, sizeof(*h));

	h->header.format = HANDOVER_FORMAT;
	h->header.idle_ms = idle_ms;
	h->header.half_closed_ms = half_closed_ms;
	pin_out_init(&h->input, NULL, INPUT_MAX);
	pin_out_put(&h->input, &h->header, sizeof(h->header));
	return (h);
}

void
handover_free(struct handover **hp)
{
	struct handover *h = *hp;

	*hp = NULL;
	for (uint32_t i = 0; i < h->nfds; i++)
		(void)close(h->fds[i]);
	pin_out_fini(&h->input);
	free(h->fds);
	free(h);
}

static int
duplicate(struct pin_sock *sock)
{
	return (fcntl(pin_sock_fd(sock), F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
}

static void
add_socket(struct handover *h, int fd, struct pin_str unsent)
{
	struct handover_socket record = { fd, (uint32_t)unsent.len };

	PIN_ASSERT(unsent.len <= HANDOVER_UNSENT_MAX);
	if (h->nfds == h->capacity) {
		h->capacity = h->capacity * 2 + 64;
		h->fds = pin_xrealloc(h->fds, h->capacity * sizeof(*h->fds));
	}
	h->fds[h->nfds++] = fd;
	pin_out_put(&h->input, &record, sizeof(record));
	if (unsent.len > 0)
		pin_out_put(&h->input, unsent.p, unsent.len);
}

int
handover_add(struct handover *h, const struct handover_side side[2],
    struct pin_err *err)
{
	int first = duplicate(side[0].sock);
	int second = first < 0 ? -1 : duplicate(side[1].sock);

	if (second < 0) {
		int rc = pin_err_os(err, PIN_EIO, errno, "duplicate a socket");

		if (first >= 0)
			(void)close(first);
		return (rc);
	}
	add_socket(h, first, side[0].unsent);
	add_socket(h, second, side[1].unsent);
	h->header.connections++;
	return (PIN_OK);
}

uint32_t
handover_count(const struct handover *h)
{
	return (h->header.connections);
}

int
handover_start(struct handover *h, const char *program, const char *lock_path,
    struct pin_err *err)
{
	const char *argv[] = { program, "relay", lock_path, NULL };
	struct program relay = { .argv = argv, .input = h->input.p,
	    .input_len = h->input.len, .timeout_ms = START_MS };

	if (h->input.failed != PIN_OK)
		return (pin_err_set(err, PIN_ELIMIT,
		    "no room for the unsent bytes (at most %zu)", INPUT_MAX));
	memcpy(h->input.p, &h->header, sizeof(h->header));
	for (uint32_t i = 0; i < h->nfds; i++)
		(void)fcntl(h->fds[i], F_SETFD, 0);
	return (program_run(&relay, err));
}

pid_t
handover_holder(const char *lock_path)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int fd = open(lock_path, O_RDONLY | O_CLOEXEC);
	int is_held;

	if (fd < 0)
		return (0);
	is_held = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	(void)close(fd);
	return (is_held ? lock.l_pid : 0);
}
