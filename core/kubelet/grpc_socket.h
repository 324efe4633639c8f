/* SPDX-License-Identifier: BSD-2-Clause
 *
 * grpc_socket.h -- unary gRPC services of the agent, each on a socket
 * DIR/kubelet.sock.
 * Threads: open and close from the control thread, calls on the agent's loop.
 * Contract: core/net/grpc/grpc.h. */
#ifndef PINTLE_KUBELET_GRPC_SOCKET_H
#define PINTLE_KUBELET_GRPC_SOCKET_H

#include "core/kubelet/kubelet_int.h"
#include "core/net/grpc/grpc.h"
#include "core/net/http/server.h"

struct grpc_socket {
	struct grpc_service service;	/* set by the owner before open */
	struct exchange_handler handler;
	struct http_server *http;
};

int	grpc_socket_open(struct grpc_socket *, struct kubelet *,
	    const char *dir, struct pin_err *);
void	grpc_socket_close(struct grpc_socket *);	/* also if not open */
/* The `over` callback for a method that replies in its `message` callback. */
void	grpc_socket_finish(void *arg, struct grpc_call *, int code,
	    const char *text);

#endif
