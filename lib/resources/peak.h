/* SPDX-License-Identifier: BSD-2-Clause
 *
 * peak.h -- the most that the containers of a pod need at one time. They
 * are added in their starting order; a transient one (an init container other
 * than a sidecar) has ended before the next one starts.
 * Pure. Contract: Kubernetes' "Resource sharing within containers". */
#ifndef PIN_RESOURCES_PEAK_H
#define PIN_RESOURCES_PEAK_H

#include <stdint.h>

struct peak {
	int64_t		 lasting, most;
};

/* The amount is not negative. Sums stop at INT64_MAX. */
static inline void
peak_add(struct peak *peak, int64_t amount, int is_transient)
{
	int64_t now = INT64_MAX;

	if (amount <= INT64_MAX - peak->lasting)
		now = peak->lasting + amount;
	if (now > peak->most)
		peak->most = now;
	if (!is_transient)
		peak->lasting = now;
}

#endif
