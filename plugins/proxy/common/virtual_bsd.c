/* SPDX-License-Identifier: BSD-2-Clause
 *
 * virtual_bsd.c -- there is no IPVS here, so there is nothing to retire.
 * Contract: virtual.h. */
#include "virtual.h"

int
virtuals_retire(struct pin_env *env)
{
	(void)env;
	return (0);
}
