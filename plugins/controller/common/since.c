/* SPDX-License-Identifier: BSD-2-Clause
 *
 * since.c -- see since.h: a hash table that doubles.
 * Contract: since.h. */
#include "since.h"

#include <stdlib.h>
#include <string.h>

#define SLOTS_FIRST	64
#define NS		INT64_C(1000000000)

struct fact {
	struct fact	*next;
	uint64_t	 hash, state;	/* of its name, and of what it is */
	int64_t		 from;		/* as if the clock was never set */
	size_t		 len;
	char		 what[];
};

struct since {
	struct fact	**slots;
	size_t		 nslots, nfacts;
	struct pin_host	*host;
	int64_t		 first_offset_ns;
};

/* FNV-1a */
static uint64_t
hash_of(struct pin_str s)
{
	uint64_t h = UINT64_C(14695981039346656037);
	size_t i;

	for (i = 0; i < s.len; i++)
		h = (h ^ (unsigned char)s.p[i]) * UINT64_C(1099511628211);
	return (h ^ h >> 32);
}

static int64_t
clock_offset_ns(struct pin_host *host)
{
	return (pin_host_wall(host) - (int64_t)pin_host_now(host));
}

/* How far the clock has been set since the table was made, rounded. */
static int64_t
clock_steps_s(const struct since *s)
{
	int64_t ns = clock_offset_ns(s->host) - s->first_offset_ns;

	return ((ns < 0 ? ns - NS / 2 : ns + NS / 2) / NS);
}

struct since *
since_new(struct pin_host *host)
{
	struct since *s = pin_xcalloc(1, sizeof(*s));

	s->host = host;
	s->first_offset_ns = clock_offset_ns(host);
	s->nslots = SLOTS_FIRST;
	s->slots = pin_xcalloc(s->nslots, sizeof(struct fact *));
	return (s);
}

void
since_free(PIN_OWN struct since **sp)
{
	struct since *s = *sp;
	struct fact *f;
	size_t i;

	*sp = NULL;
	if (s == NULL)
		return;
	for (i = 0; i < s->nslots; i++)
		while ((f = s->slots[i]) != NULL) {
			s->slots[i] = f->next;
			free(f);
		}
	free(s->slots);
	free(s);
}

/* Where it hangs, or would. */
static struct fact **
place(struct since *s, struct pin_str what, uint64_t hash)
{
	struct fact **at = &s->slots[hash & (s->nslots - 1)];

	while (*at != NULL && ((*at)->hash != hash || !pin_str_eq(what,
	    (struct pin_str){ (*at)->what, (*at)->len })))
		at = &(*at)->next;
	return (at);
}

static void
make_room(struct since *s)
{
	size_t n = s->nslots * 2, i;
	struct fact **to, *f;

	if (s->nfacts < s->nslots)
		return;
	to = pin_xcalloc(n, sizeof(*to));
	for (i = 0; i < s->nslots; i++)
		while ((f = s->slots[i]) != NULL) {
			s->slots[i] = f->next;
			f->next = to[f->hash & (n - 1)];
			to[f->hash & (n - 1)] = f;
		}
	free(s->slots);
	s->slots = to;
	s->nslots = n;
}

int64_t
since(struct since *s, struct pin_str what, struct pin_str state, int64_t now)
{
	uint64_t hash = hash_of(what), is = hash_of(state);
	int64_t steps = clock_steps_s(s);
	struct fact **at, *f;

	make_room(s);
	at = place(s, what, hash);
	f = *at;
	if (f == NULL) {
		f = pin_xcalloc(1, sizeof(*f) + what.len);
		f->hash = hash;
		f->len = what.len;
		if (what.len > 0)
			memcpy(f->what, what.p, what.len);
		f->state = is;
		f->from = now - steps;
		*at = f;
		s->nfacts++;
	} else if (f->state != is) {
		f->state = is;
		f->from = now - steps;
	}
	return (f->from + steps);
}

void
since_forget(struct since *s, struct pin_str what)
{
	struct fact **at = place(s, what, hash_of(what)), *f = *at;

	if (f == NULL)
		return;
	*at = f->next;
	s->nfacts--;
	free(f);
}
