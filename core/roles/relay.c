/* SPDX-License-Identifier: BSD-2-Clause
 *
 * relay.c -- the verb `relay`.
 * Contract: core/net/handover.h. */
#include <stdio.h>

#include "core/cli/cli.h"
#include "core/net/handover.h"

int
pin_verb_relay(const struct pin_args *args)
{
	const char *lock_path = args->nwords > 0 ? args->word[0] : NULL;
	struct pin_err err = PIN_ERR_INIT;

	if (handover_serve(args->host, lock_path, &err) == PIN_OK)
		return (PIN_EXIT_OK);
	(void)fprintf(stderr, "pintle relay: %s\n", err.text);
	return (PIN_EXIT_FAILED);
}
