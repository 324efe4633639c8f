/* SPDX-License-Identifier: BSD-2-Clause
 *
 * shim.c -- the verbs `shim` and `hold`.
 * Contract: core/cli/cli.h. */
#include "core/cli/cli.h"
#include "core/shim/shim.h"

int
pin_verb_shim(const struct pin_args *args)
{
	return (shim_main(args->word[0]));
}

int
pin_verb_hold(const struct pin_args *args)
{
	const char *userns = args->nwords > 1 ? args->word[1] : NULL;

	return (shim_hold(args->word[0], userns));
}
