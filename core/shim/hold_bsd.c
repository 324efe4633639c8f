/* SPDX-License-Identifier: BSD-2-Clause
 *
 * hold_bsd.c -- a BSD has no namespaces to hold.
 * One thread. Contract: shim.h. */
#include "core/shim/shim_int.h"

#include <stdio.h>

int
shim_hold(const char *file, const char *userns)
{
	(void)file;
	(void)userns;
	(void)fprintf(stderr, "pintle hold: this system has no namespaces\n");
	return (1);
}
