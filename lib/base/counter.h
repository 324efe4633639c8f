/* SPDX-License-Identifier: BSD-2-Clause
 *
 * counter.h -- counters that are kept as text, such as a revision in an
 * annotation. Pure. */
#ifndef PIN_COUNTER_H
#define PIN_COUNTER_H

#include <pintle/abi.h>

/* The value of the digits that text begins with. A number that could not be
 * incremented counts as 0, like text without digits. */
static inline int64_t
counter_parse(struct pin_str text)
{
	int64_t value = 0;

	for (size_t i = 0; i < text.len; i++) {
		int digit = text.p[i] - '0';

		if (digit < 0 || digit > 9)
			break;
		if (value > (INT64_MAX - 1 - digit) / 10)
			return (0);
		value = value * 10 + digit;
	}
	return (value);
}

#endif
