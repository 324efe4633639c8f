/* SPDX-License-Identifier: BSD-2-Clause
 *
 * spdy_heads.h -- what SPDY streams are opened with: names and values, all of a
 * connection's in one compressed stream.
 * Pure but for memory; one thread a reader.
 * Contract: SPDY/3.1, section 2.6.10. */
#ifndef PINTLE_REMOTE_SPDY_HEADS_H
#define PINTLE_REMOTE_SPDY_HEADS_H

#include <pintle/abi.h>

#define SPDY_HEAD_MAX	16384u		/* bytes of one, decompressed */
#define SPDY_FIELDS_MAX	64u

struct spdy_field {
	struct pin_str	name, value;
};

struct spdy_head {
	uint32_t	 n, pad;
	struct spdy_field field[SPDY_FIELDS_MAX];
	char		 bytes[SPDY_HEAD_MAX];	/* what the fields point into */
};

struct spdy_heads;

struct spdy_heads *spdy_heads_new(void);
void	spdy_heads_free(PIN_OWN struct spdy_heads **);
/* The next block; they must come in the connection's order. 0: it is broken,
 * and so is every later one. */
int	spdy_heads_read(struct spdy_heads *, const char *, size_t,
	    struct spdy_head *);
/* None when absent. Names are lower-case on the wire. */
struct pin_str spdy_value(const struct spdy_head *, const char *name);

/* An empty block of ours; is_first: of the connection. Returns its length. */
#define SPDY_NOTHING_MAX	16u
size_t	spdy_nothing(char to[SPDY_NOTHING_MAX], int is_first);
/* The same with one field, streamType. */
#define SPDY_TYPE_HEAD_MAX	64u
size_t	spdy_type_head(char to[SPDY_TYPE_HEAD_MAX], const char *type,
	    int is_first);

#endif
