/* SPDX-License-Identifier: BSD-2-Clause
 *
 * ask.h -- the other side of server.h: a request to an HTTP server. What is
 * returned is a stream, on which the rest of the request is written and the
 * body of the answer is read; after an upgrade it is the connection itself.
 * Threads: the loop of the pool.
 * Contract: RFC 9112, RFC 9113. A connection is used again when an answer was
 * read to its end. Only what cannot have taken effect is sent a second time. */
#ifndef PINTLE_HTTP_ASK_H
#define PINTLE_HTTP_ASK_H

#include "core/net/http/exchange.h"
#include "core/net/stream.h"

struct tls_client;

struct http_place {
	struct pin_addr	 addr;
	struct tls_client *tls;		/* NULL: plain; outlives the pool */
	const char	*name;		/* who it must prove to be */
	const char	*host;		/* Host field; NULL: the address */
	/* It speaks HTTP/2: requests share a connection. With tls that is a
	 * client of tls_client_use_h2, without it is said from the start. */
	uint32_t	 is_h2;
	uint32_t	 pad;
};

struct http_answer {
	int32_t		 status;
	uint32_t	 nheaders;
	const struct http_header *headers;	/* until answered returns */
	uint64_t	 body_len;	/* UINT64_MAX: not said */
};

/* NULL for an answer: there is none, and pin_stream_why says why. From the
 * loop, once. May close the stream; must do so some day. */
typedef void http_answered_fn(void *arg, struct pin_stream *,
    const struct http_answer *);

struct http_request {
	const struct http_place *to;
	struct pin_str	 method, target;
	/* Without Host, Content-Length, Transfer-Encoding. */
	const struct http_header *headers;
	uint32_t	 nheaders;
	uint32_t	 pad;
	struct pin_str	 body;		/* copied, as all of this */
	/* What will be written after it; UINT64_MAX: until the stream ends. */
	uint64_t	 more;
	uint64_t	 timeout_ms;	/* until the answer's head has come */
	http_answered_fn *answered;
	void		*arg;
	uint64_t	 connect_ms;	/* 0: as long as for the answer */
};

struct http_pool;

PIN_API struct http_pool *http_pool_new(struct pin_loop *);
/* Streams that are open go on. */
PIN_API void http_pool_free(PIN_OWN struct http_pool **);
PIN_API struct pin_stream *http_ask(struct http_pool *,
	    const struct http_request *);
/* The fields behind the body, once a read has said 0. Only HTTP/2 has them.
 * They live as long as the stream. */
const struct http_header *http_trailers(const struct pin_stream *,
	    uint32_t *n);
/* Did the server answer the connection at all, in HTTP/2? */
int	http_is_heard(const struct pin_stream *);

#endif
