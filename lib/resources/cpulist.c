/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cpulist.c -- sets of CPU numbers as bitmaps.
 * Pure. Contract: cpulist.h. */
#include "lib/resources/cpulist.h"

#include <stdio.h>
#include <string.h>

#define WORD_BITS	64
#define ITEM_MAX	sizeof(",4095")

int
cpulist_has(const struct cpulist *set, uint32_t cpu)
{
	return (cpu < CPULIST_MAX &&
	    ((set->word[cpu / WORD_BITS] >> (cpu % WORD_BITS)) & 1) != 0);
}

void
cpulist_add(struct cpulist *set, uint32_t cpu)
{
	set->word[cpu / WORD_BITS] |= UINT64_C(1) << (cpu % WORD_BITS);
}

uint32_t
cpulist_next(const struct cpulist *set, uint32_t from)
{
	while (from < CPULIST_MAX && !cpulist_has(set, from)) {
		if (set->word[from / WORD_BITS] == 0)
			from += WORD_BITS - from % WORD_BITS;
		else
			from++;
	}
	return (from);
}

uint32_t
cpulist_count(const struct cpulist *set)
{
	uint32_t n = 0;

	CPULIST_FOREACH(cpu, set)
		n++;
	return (n);
}

int
cpulist_contains(const struct cpulist *set, const struct cpulist *part)
{
	for (size_t i = 0; i < PIN_LEN(set->word); i++)
		if ((part->word[i] & ~set->word[i]) != 0)
			return (0);
	return (1);
}

void
cpulist_unite(struct cpulist *set, const struct cpulist *other)
{
	for (size_t i = 0; i < PIN_LEN(set->word); i++)
		set->word[i] |= other->word[i];
}

void
cpulist_intersect(struct cpulist *set, const struct cpulist *other)
{
	for (size_t i = 0; i < PIN_LEN(set->word); i++)
		set->word[i] &= other->word[i];
}

void
cpulist_subtract(struct cpulist *set, const struct cpulist *other)
{
	for (size_t i = 0; i < PIN_LEN(set->word); i++)
		set->word[i] &= ~other->word[i];
}

static const char *
skip_space(const char *text)
{
	return (text + strspn(text, " \t\r\n"));
}

/* Returns what follows the number, or NULL if there is no valid one. */
static const char *
parse_cpu(const char *text, uint32_t *cpu)
{
	const char *first = skip_space(text);

	*cpu = 0;
	for (text = first; *text >= '0' && *text <= '9'; text++) {
		*cpu = *cpu * 10 + (uint32_t)(*text - '0');
		if (*cpu >= CPULIST_MAX)
			return (NULL);
	}
	return (text > first ? skip_space(text) : NULL);
}

int
cpulist_parse(const char *text, struct cpulist *set)
{
	uint32_t first, last;

	memset(set, 0, sizeof(*set));
	if (*skip_space(text) == '\0')
		return (PIN_OK);
	for (;; text++) {
		text = parse_cpu(text, &first);
		last = first;
		if (text != NULL && *text == '-')
			text = parse_cpu(text + 1, &last);
		if (text == NULL || last < first)
			return (PIN_EINVAL);
		while (first <= last)
			cpulist_add(set, first++);
		if (*text != ',')
			return (*text == '\0' ? PIN_OK : PIN_EINVAL);
	}
}

char *
cpulist_format(const struct cpulist *set)
{
	char *text = pin_xcalloc(cpulist_count(set) + 1, ITEM_MAX);
	char *end = text;

	CPULIST_FOREACH(cpu, set) {
		int continues = cpu > 0 && cpulist_has(set, cpu - 1);

		if (continues && cpulist_has(set, cpu + 1))
			continue;
		if (end > text)
			*end++ = continues ? '-' : ',';
		end += snprintf(end, ITEM_MAX, "%u", cpu % CPULIST_MAX);
	}
	return (text);
}
