/* SPDX-License-Identifier: BSD-2-Clause
 *
 * grpc.h -- remote calls as gRPC makes them: messages both ways, one status at
 * the end. A unary call is one that sends one message and hears one.
 *
 *	call = grpc_ask(pool, &(struct grpc_request){ .to = &place,
 *	    .method = "/grpc.health.v1.Health/Check", .first = message,
 *	    .is_last = 1, .timeout_ms = 1000, .hear = &hear, .arg = me });
 *
 * What a message says is its owner's affair: these are bytes.
 * Threads: a call belongs to the loop of its pool or exchange.
 * Contract: gRPC over HTTP/2. A message is never kept beyond its callback, so
 * who is slow to hear holds up who speaks. */
#ifndef PINTLE_GRPC_H
#define PINTLE_GRPC_H

#include "core/net/http/ask.h"
#include "core/net/http/exchange.h"

#define GRPC_MESSAGE_MAX	(4u << 20)	/* unless a call says more */
#define GRPC_QUEUE_MAX		(1u << 20)	/* sent, and not out yet */

enum {
	GRPC_OK, GRPC_CANCELLED, GRPC_UNKNOWN, GRPC_INVALID_ARGUMENT,
	GRPC_DEADLINE_EXCEEDED, GRPC_NOT_FOUND, GRPC_ALREADY_EXISTS,
	GRPC_PERMISSION_DENIED, GRPC_RESOURCE_EXHAUSTED,
	GRPC_FAILED_PRECONDITION, GRPC_ABORTED, GRPC_OUT_OF_RANGE,
	GRPC_UNIMPLEMENTED, GRPC_INTERNAL, GRPC_UNAVAILABLE, GRPC_DATA_LOSS,
	GRPC_UNAUTHENTICATED
};

struct grpc_call;

/* What the other side does. Each may end the call. */
struct grpc_hear {
	void	(*message)(void *arg, struct grpc_call *, struct pin_str);
	/* Client: the status of the call, once. Server: GRPC_OK when the client
	 * has said all and waits for the status; any other code, perhaps after
	 * that, when it does not wait any more. */
	void	(*over)(void *arg, struct grpc_call *, int code,
		    const char *text);
	/* grpc_send may be called again after PIN_EBUSY. May be NULL. */
	void	(*room)(void *arg, struct grpc_call *);
};

/* PIN_EBUSY: GRPC_QUEUE_MAX bytes wait already, and this message was not taken;
 * PIN_ECLOSED: nobody hears it. It is copied. */
int	grpc_send(struct grpc_call *, struct pin_str);
const char *grpc_code_name(int code);		/* "NotFound" */

/* ---- asking ---------------------------------------------------------- */

struct grpc_request {
	const struct http_place *to;		/* with is_h2 */
	const char	*method;		/* "/package.Service/Method" */
	const struct http_header *metadata;	/* copied, as all of this */
	uint32_t	 nmetadata;
	uint32_t	 is_last;	/* nothing follows the first message */
	struct pin_str	 first;
	uint64_t	 timeout_ms;	/* of the whole call; 0: none */
	uint32_t	 message_max;	/* 0: GRPC_MESSAGE_MAX */
	uint32_t	 pad;
	const struct grpc_hear *hear;
	void		*arg;
};

PIN_API struct grpc_call *grpc_ask(struct http_pool *,
	    const struct grpc_request *);
void	grpc_end(struct grpc_call *);		/* nothing more is sent */
/* Forgets the call; one that is not over is taken back. */
PIN_API void grpc_close(PIN_OWN struct grpc_call **);
/* Was there a server at all? What tells no connection from a failed call. */
int	grpc_is_heard(const struct grpc_call *);

/* ---- answering ------------------------------------------------------- */

struct grpc_method {
	const char	*name;			/* "/package.Service/Method" */
	/* Calls grpc_listen, or grpc_answer. */
	void		(*begin)(void *arg, struct grpc_call *);
};

struct grpc_service {
	const struct grpc_method *methods;	/* the last has no name */
	void		*arg;
	uint32_t	 message_max;		/* 0: GRPC_MESSAGE_MAX */
	uint32_t	 pad;
};

/* A handler for http_server_open; the service outlives the server. */
struct exchange_handler grpc_handler(const struct grpc_service *);
void	grpc_listen(struct grpc_call *, const struct grpc_hear *, void *arg);
/* The call ends with this status, and is gone. Must come once for each, also
 * when nobody waits for it. */
void	grpc_answer(PIN_OWN struct grpc_call **, int code, const char *text);
const struct exchange *grpc_exchange(const struct grpc_call *);

#endif
