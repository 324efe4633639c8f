/* SPDX-License-Identifier: BSD-2-Clause
 *
 * out.c -- the growing byte string every encoder writes to.
 * Keeps no state but the caller's struct. One thread at a time.
 * Contract: pintle/arena.h. */
#include <pintle/arena.h>
#include <pintle/err.h>

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OUT_FIRST	((size_t)256)

void
pin_out_init(struct pin_out *o, struct pin_arena *a, size_t max)
{
	memset(o, 0, sizeof(*o));
	o->arena = a;
	o->max = max;
}

void
pin_out_fini(struct pin_out *o)
{
	if (o->arena == NULL)
		free(o->p);
	o->p = NULL;
	o->len = o->cap = 0;
}

/* Makes room for len more bytes. */
static int
grow(struct pin_out *o, size_t len)
{
	size_t want, cap;
	char *p;

	if (o->failed != PIN_OK)
		return (0);
	if (len > o->max - o->len) {
		o->failed = PIN_ELIMIT;
		return (0);
	}
	want = o->len + len;
	cap = o->cap < OUT_FIRST / 2 ? OUT_FIRST : o->cap;
	while (cap < want && cap <= SIZE_MAX / 4)
		cap *= 2;
	if (cap > o->max)
		cap = o->max;
	if (cap < want)
		cap = want;
	if (o->arena != NULL)
		p = pin_arena_grow(o->arena, o->p, o->cap, cap);
	else
		p = realloc(o->p, cap);
	if (p == NULL) {
		o->failed = PIN_ENOMEM;
		return (0);
	}
	o->p = p;
	o->cap = cap;
	return (1);
}

/* Kept out of line, so that the usual case saves no registers. */
static __attribute__((noinline)) void *
room_after_growing(struct pin_out *o, size_t len)
{
	char *p;

	if (o->failed != PIN_OK || len > o->max - o->len) {
		if (o->failed == PIN_OK)
			o->failed = PIN_ELIMIT;
		return (NULL);
	}
	if (o->p == NULL || o->cap - o->len < len) {
		if (!grow(o, len != 0 ? len : 1))
			return (NULL);
	}
	p = o->p + o->len;
	o->len += len;
	return (p);
}

static inline void *
room(struct pin_out *o, size_t len)
{
	size_t used = o->len;

	if (o->failed != PIN_OK || len >= o->cap - used || len > o->max - used)
		return (room_after_growing(o, len));
	o->len = used + len;
	return (o->p + used);
}

void *
pin_out_room(struct pin_out *o, size_t len)
{
	return (room(o, len));
}

void
pin_out_put(struct pin_out *o, const void *bytes, size_t len)
{
	void *p;

	if (len == 0)
		return;
	p = room(o, len);
	if (p != NULL)
		memcpy(p, bytes, len);
}

void
pin_out_str(struct pin_out *o, struct pin_str s)
{
	pin_out_put(o, s.p, s.len);
}

void
pin_out_cstr(struct pin_out *o, const char *s)
{
	pin_out_put(o, s, strlen(s));
}

void
pin_out_char(struct pin_out *o, char c)
{
	char *p = room(o, 1);

	if (p != NULL)
		*p = c;
}

void
pin_out_u64(struct pin_out *o, uint64_t v)
{
	char buf[20];
	size_t i = sizeof(buf);

	do {
		buf[--i] = (char)('0' + v % 10);
		v /= 10;
	} while (v != 0);
	pin_out_put(o, buf + i, sizeof(buf) - i);
}

void
pin_out_i64(struct pin_out *o, int64_t v)
{
	if (v < 0) {
		pin_out_char(o, '-');
		pin_out_u64(o, 0 - (uint64_t)v);
	} else
		pin_out_u64(o, (uint64_t)v);
}

/* ---- formats -------------------------------------------------------- */

enum { INT_PLAIN, INT_LONG, INT_LONG_LONG, INT_SIZE };

/* The length word of a number: "", l, ll, z. */
static int
int_size(const char **fmt)
{
	if (**fmt == 'z') {
		(*fmt)++;
		return (INT_SIZE);
	}
	if (**fmt != 'l')
		return (INT_PLAIN);
	(*fmt)++;
	if (**fmt != 'l')
		return (INT_LONG);
	(*fmt)++;
	return (INT_LONG_LONG);
}

static void
put_string(struct pin_out *o, const char *s, int max)
{
	const char *end;

	if (s == NULL)
		s = "(null)";
	end = max < 0 ? NULL : memchr(s, '\0', (size_t)max);
	if (max < 0)
		pin_out_put(o, s, strlen(s));
	else
		pin_out_put(o, s, end != NULL ? (size_t)(end - s) :
		    (size_t)max);
}

/* One conversion behind its %; returns what follows, NULL: not one of those
 * that nearly all formats consist of. */
static const char *
convert(struct pin_out *o, const char *fmt, va_list *ap)
{
	int size, max = -1;

	if (fmt[0] == '.' && fmt[1] == '*' && fmt[2] == 's') {
		max = va_arg(*ap, int);
		fmt += 2;
	}
	if (*fmt == 's') {
		put_string(o, va_arg(*ap, const char *), max);
		return (fmt + 1);
	}
	if (*fmt == 'c' || *fmt == '%') {
		pin_out_char(o, *fmt == 'c' ? (char)va_arg(*ap, int) : '%');
		return (fmt + 1);
	}
	size = int_size(&fmt);
	if (*fmt == 'u')
		pin_out_u64(o, size == INT_PLAIN ? va_arg(*ap, unsigned int) :
		    size == INT_LONG ? va_arg(*ap, unsigned long) :
		    size == INT_SIZE ? va_arg(*ap, size_t) :
		    va_arg(*ap, unsigned long long));
	else if (*fmt == 'd' && size != INT_SIZE)
		pin_out_i64(o, size == INT_PLAIN ? va_arg(*ap, int) :
		    size == INT_LONG ? va_arg(*ap, long) :
		    va_arg(*ap, long long));
	else
		return (NULL);
	return (fmt + 1);
}

/* PIN_EINVAL: there is something in it that only printf(3) knows. */
static int
format(struct pin_out *o, const char *fmt, va_list *ap)
{
	size_t plain;

	while (fmt != NULL && *fmt != '\0') {
		plain = strcspn(fmt, "%");
		pin_out_put(o, fmt, plain);
		fmt += plain;
		if (*fmt == '%')
			fmt = convert(o, fmt + 1, ap);
	}
	return (fmt != NULL ? PIN_OK : PIN_EINVAL);
}

static void
format_any(struct pin_out *o, const char *fmt, va_list ap, va_list again)
{
	char small[256], *p;
	int n;

	n = vsnprintf(small, sizeof(small), fmt, ap);
	if (n < 0) {
		o->failed = PIN_ENOMEM;
	} else if ((size_t)n < sizeof(small)) {
		pin_out_put(o, small, (size_t)n);
	} else if ((p = pin_out_room(o, (size_t)n + 1)) != NULL) {
		vsnprintf(p, (size_t)n + 1, fmt, again);
		o->len--;		/* the NUL */
	}
}

void
pin_out_vprintf(struct pin_out *o, const char *fmt, va_list ap)
{
	va_list quick, again;
	size_t before = o->len;

	if (o->failed != PIN_OK)
		return;
	va_copy(quick, ap);
	va_copy(again, ap);
	if (format(o, fmt, &quick) != PIN_OK && o->failed == PIN_OK) {
		o->len = before;
		format_any(o, fmt, ap, again);
	}
	if (o->failed != PIN_OK)
		o->len = before;	/* all of it or nothing */
	va_end(again);
	va_end(quick);
}

void
pin_out_printf(struct pin_out *o, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	pin_out_vprintf(o, fmt, ap);
	va_end(ap);
}
