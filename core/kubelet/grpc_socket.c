/* SPDX-License-Identifier: BSD-2-Clause
 *
 * grpc_socket.c -- serves a gRPC service on a UNIX socket.
 * Threads, contract: grpc_socket.h. */
#include "core/kubelet/grpc_socket.h"

#include <stdio.h>
#include <unistd.h>

int
grpc_socket_open(struct grpc_socket *s, struct kubelet *k, const char *dir,
    struct pin_err *err)
{
	struct http_server_opts opts = { .host = k->host, .fronts = &k->loop,
	    .nfronts = 1, .handler = &s->handler };
	char text[KUBELET_PATH_MAX];
	struct pin_addr addr;
	int rc;

	s->handler = grpc_handler(&s->service);
	snprintf(text, sizeof(text), "unix:%s/kubelet.sock", dir);
	rc = pin_addr_parse(text, &addr, err);
	if (rc == PIN_OK)
		rc = dirs_make(dir, 0750, err);
	if (rc == PIN_OK)
		rc = http_server_open(&opts, &s->http, err);
	if (rc != PIN_OK)
		return (rc);
	(void)unlink(addr.path);	/* left by an earlier agent */
	return (http_server_listen(s->http, &addr, NULL, NULL, err));
}

void
grpc_socket_close(struct grpc_socket *s)
{
	if (s->http != NULL)
		http_server_close(&s->http, 0);
}

void
grpc_socket_finish(void *arg, struct grpc_call *call, int code,
    const char *text)
{
	(void)arg;
	grpc_answer(&call, code, text);
}
