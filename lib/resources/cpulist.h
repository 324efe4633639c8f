/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cpulist.h -- sets of CPU numbers, and their text form: "0-3,8".
 * Pure. Contract: the list format of Linux's cpuset(7). */
#ifndef PIN_RESOURCES_CPULIST_H
#define PIN_RESOURCES_CPULIST_H

#include <pintle/err.h>

#define CPULIST_MAX	4096		/* CPU numbers are below this */

/* Zeroed memory is the empty set. */
struct cpulist {
	uint64_t	 word[CPULIST_MAX / 64];
};

#define CPULIST_FOREACH(cpu, set)					\
	for (uint32_t cpu = cpulist_next((set), 0); (cpu) < CPULIST_MAX; \
	    (cpu) = cpulist_next((set), (cpu) + 1))

int	 cpulist_has(const struct cpulist *, uint32_t cpu);
void	 cpulist_add(struct cpulist *, uint32_t cpu);
/* The lowest member that is at least `from`; CPULIST_MAX if there is none. */
uint32_t cpulist_next(const struct cpulist *, uint32_t from);
uint32_t cpulist_count(const struct cpulist *);
int	 cpulist_contains(const struct cpulist *, const struct cpulist *part);

/* These change their first argument. */
void	 cpulist_unite(struct cpulist *, const struct cpulist *);
void	 cpulist_intersect(struct cpulist *, const struct cpulist *);
void	 cpulist_subtract(struct cpulist *, const struct cpulist *);

/* PIN_OK or PIN_EINVAL. White space around the items is ignored. */
int	 cpulist_parse(const char *text, struct cpulist *);
char	*cpulist_format(const struct cpulist *);	/* the caller frees */

#endif
