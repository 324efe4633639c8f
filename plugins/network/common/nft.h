/* SPDX-License-Identifier: BSD-2-Clause
 *
 * nft.h -- the nftables table that the plugins bridge and policy share. Each
 * writes chains of its own.
 * Any thread; nft_run blocks. Contract: nft(8). */
#ifndef PIN_NETWORK_NFT_H
#define PIN_NETWORK_NFT_H

#include <pintle/arena.h>

#include "names.h"

#define NFT_TEXT_MAX	((size_t)64 << 20)	/* of one transaction */

/* Runs the commands as one transaction: after an error nothing has changed. */
int	nft_run(const struct pin_out *commands, struct pin_err *);

/* Commands that leave the chains of the plugin policy empty, or remove them,
 * whether or not they exist. */
void	nft_empty_policy_chains(const struct names *, struct pin_out *);
void	nft_remove_policy_chains(const struct names *, struct pin_out *);

#endif
