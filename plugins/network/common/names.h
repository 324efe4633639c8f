/* SPDX-License-Identifier: BSD-2-Clause
 *
 * names.h -- the names of what a node agent creates. They contain a number
 * derived from its data directory and its node, so that two agents on one
 * machine leave each other's devices and rules alone.
 * Any thread. Contract: docs/network.md. */
#ifndef PIN_NETWORK_NAMES_H
#define PIN_NETWORK_NAMES_H

#include <pintle/plugin.h>

#define NAMES_DEVICE_MAX	16	/* with NUL, as the kernel has it */

struct names {
	char	id[9];
	char	bridge[NAMES_DEVICE_MAX], vxlan[NAMES_DEVICE_MAX];
	char	table[24];		/* of nft, family inet */
};

void	names_make(struct names *, struct pin_env *, const char *node);
/* "DIR/NAME" and "DATA/FOLDER/NAME", on the heap. */
PIN_OWN char *path_join(const char *dir, const char *name);
PIN_OWN char *data_path(struct pin_env *, const char *folder,
	    const char *name);

#endif
