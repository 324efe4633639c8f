/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pulls.h -- images on their way from registries: so many at once, and one for
 * all who want the same with the same credentials.
 * Threads: open, close and pulls_done with the loop; the rest by the workers of
 * pods. Each runs on a thread of its own (tasks.h).
 * Contract: nobody waits; a pod is looked at again when its pull is over. */
#ifndef PINTLE_KUBELET_PULLS_H
#define PINTLE_KUBELET_PULLS_H

#include "core/kubelet/kubelet_int.h"

#define PULLS_MAX	1024		/* on their way and waiting */

#define PULL_CREDENTIALS_MAX	128	/* half of them a pod's Secrets */

struct pulling;
struct pin_images_config;

struct pull_result {
	int		 rc;
	const char	*why, *warning;	/* as long as it is not left */
	uint64_t	 took_ms;	/* without waiting for its turn */
	uint64_t	 size;
	/* Also set while it is not over. */
	int		 is_queued;
	uint64_t	 bytes_done, bytes_total;	/* total 0: not known */
};

int	pulls_open(struct kubelet *, const struct pin_images_config *,
	    struct pin_err *);
/* Those that run are given up. Any thread. */
void	pulls_stop(struct pulls *);
/* After the loop, and not while one still runs. */
void	pulls_free(struct pulls **);

/* credentials: heap strings, the last one NULL, in a list with room for
 * PULL_CREDENTIALS_MAX of them; taken over. NULL: PULLS_MAX. */
struct pulling *pulls_ask(struct kpod *, const char *image,
	    PIN_OWN char **credentials);
/* 0: not yet. */
int	pulls_over(struct pulling *, struct pull_result *);
void	pulls_leave(struct kpod *, struct pulling **);

#endif
