/* SPDX-License-Identifier: BSD-2-Clause
 *
 * wire.c -- see wire.h.
 * Pure. Contract: wire.h. */
#include "core/net/grpc/wire.h"

#include <pintle/err.h>

enum { VARINT = 0, FIXED64 = 1, TEXT = 2, FIXED32 = 5 };
enum { ENTRY_KEY = 1, ENTRY_VALUE = 2 };

#define VARINT_MAX	10		/* bytes */

struct wire
wire_of(struct pin_str s)
{
	const uint8_t *p = (const uint8_t *)(s.p != NULL ? s.p : "");

	return ((struct wire){ .p = p, .end = p + s.len });
}

static int
varint(struct wire *w, uint64_t *out)
{
	uint32_t shift = 0;

	*out = 0;
	do {
		if (w->p == w->end || shift > 63)
			return (-1);
		*out |= (uint64_t)(*w->p & 0x7f) << shift;
		shift += 7;
	} while ((*w->p++ & 0x80) != 0);
	return (0);
}

int
wire_next(struct wire *w)
{
	uint64_t key, len;

	if (w->p == w->end)
		return (0);
	if (varint(w, &key) != 0 || key >> 3 == 0 || key >> 3 > UINT32_MAX)
		return (-1);
	w->number = (uint32_t)(key >> 3);
	w->is_text = (key & 7) == TEXT;
	w->value = 0;
	w->text = (struct pin_str){ "", 0 };
	if ((key & 7) == VARINT)
		return (varint(w, &w->value) == 0 ? 1 : -1);
	len = (key & 7) == FIXED64 ? 8 : 4;
	if (w->is_text ? varint(w, &len) != 0 : (key & 7) != FIXED64 &&
	    (key & 7) != FIXED32)
		return (-1);
	if (len > (size_t)(w->end - w->p))
		return (-1);
	if (w->is_text)
		w->text = (struct pin_str){ (const char *)w->p, len };
	w->p += len;
	return (1);
}

int
wire_seek(struct wire *w, uint32_t number)
{
	while (wire_next(w) > 0)
		if (w->number == number)
			return (1);
	return (0);
}

struct pin_str
wire_get_text(struct pin_str message, uint32_t number)
{
	struct wire w = wire_of(message);

	return (wire_seek(&w, number) ? w.text : PIN_STR_NONE);
}

uint64_t
wire_get_number(struct pin_str message, uint32_t number)
{
	struct wire w = wire_of(message);

	return (wire_seek(&w, number) ? w.value : 0);
}

struct pin_str
wire_get_entry(struct pin_str message, uint32_t number, const char *key)
{
	struct wire w = wire_of(message);

	while (wire_seek(&w, number))
		if (pin_str_eq(wire_get_text(w.text, ENTRY_KEY), pin_str(key)))
			return (wire_get_text(w.text, ENTRY_VALUE));
	return (PIN_STR_NONE);
}

static void
put_varint(struct pin_out *o, uint64_t v)
{
	for (; v >= 0x80; v >>= 7)
		pin_out_char(o, (char)(v | 0x80));
	pin_out_char(o, (char)v);
}

void
wire_put_text(struct pin_out *o, uint32_t number, struct pin_str s)
{
	put_varint(o, (uint64_t)number << 3 | TEXT);
	put_varint(o, s.len);
	pin_out_put(o, s.p, s.len);
}

void
wire_put_number(struct pin_out *o, uint32_t number, uint64_t v)
{
	put_varint(o, (uint64_t)number << 3 | VARINT);
	put_varint(o, v);
}

void
wire_put_entry(struct pin_out *o, uint32_t number, struct pin_str key,
    struct pin_str value)
{
	size_t entry = wire_begin(o, number);

	wire_put_text(o, ENTRY_KEY, key);
	wire_put_text(o, ENTRY_VALUE, value);
	wire_end(o, entry);
}

size_t
wire_begin(struct pin_out *o, uint32_t number)
{
	put_varint(o, (uint64_t)number << 3 | TEXT);
	return (o->len);
}

/* The length is known only now: it is appended, then moved to the front. */
void
wire_end(struct pin_out *o, size_t begin)
{
	size_t end = o->len, width;
	char length[VARINT_MAX];

	put_varint(o, end - begin);
	if (o->failed != PIN_OK)
		return;
	width = o->len - end;
	memcpy(length, o->p + end, width);
	memmove(o->p + begin + width, o->p + begin, end - begin);
	memcpy(o->p + begin, length, width);
}
