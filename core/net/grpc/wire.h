/* SPDX-License-Identifier: BSD-2-Clause
 *
 * wire.h -- messages of gRPC as protobuf writes them, field by field, for who
 * speaks a small protocol without a schema.
 *
 *	struct wire w = wire_of(message);
 *	while (wire_next(&w) > 0)
 *		if (w.number == 1 && w.is_text) ... w.text ...
 *
 * Pure. Contract: protobuf's wire format; groups are refused. */
#ifndef PINTLE_GRPC_WIRE_H
#define PINTLE_GRPC_WIRE_H

#include <pintle/arena.h>

struct wire {
	const uint8_t	*p, *end;
	uint32_t	 number;	/* of the field */
	uint32_t	 is_text;	/* a string, a message */
	uint64_t	 value;		/* else */
	struct pin_str	 text;
};

PIN_API struct wire wire_of(struct pin_str message);
/* 1: a field, 0: the end, -1: bad */
PIN_API int wire_next(struct wire *);
PIN_API void wire_put_text(struct pin_out *, uint32_t number, struct pin_str);
PIN_API void wire_put_number(struct pin_out *, uint32_t number, uint64_t);

/* Moves to the next field with this number; 0: there is none. */
PIN_API int wire_seek(struct wire *, uint32_t number);
/* A field that is not repeated. An absent one is PIN_STR_NONE or 0, and so are
 * its own fields, so that look-ups chain without checks. */
PIN_API struct pin_str wire_get_text(struct pin_str message, uint32_t number);
PIN_API uint64_t wire_get_number(struct pin_str message, uint32_t number);
/* One entry of a map<string, string>. */
PIN_API struct pin_str wire_get_entry(struct pin_str message, uint32_t number,
	    const char *key);
PIN_API void wire_put_entry(struct pin_out *, uint32_t number,
	    struct pin_str key, struct pin_str value);
/* What is written between the two becomes a nested message. */
PIN_API size_t wire_begin(struct pin_out *, uint32_t number);
PIN_API void wire_end(struct pin_out *, size_t begin);

#endif
