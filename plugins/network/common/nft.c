/* SPDX-License-Identifier: BSD-2-Clause
 *
 * nft.c -- runs nft, and lists the chains of the plugin policy: bridge has to
 * remove them once that plugin is no longer configured.
 * Any thread. Contract: nft.h. */
#include "nft.h"

#include <stdlib.h>

#include "core/program.h"

#define NFT_TIMEOUT_MS	20000

/* policy/rules.c explains them. */
static const struct {
	const char	*name, *hook;
} policy_chains[] = {
	{ "forward", " { type filter hook forward priority 0; }" },
	/* After IPVS, which translates at priority 99. */
	{ "input", " { type filter hook input priority 110; }" },
	{ "balanced", " { type filter hook postrouting priority 0; }" },
	{ "policies", "" },
	{ "from-pods", "" },
	{ "to-pods", "" },
};

int
nft_run(const struct pin_out *commands, struct pin_err *err)
{
	const char *argv[] = { NULL, "-f", "-", NULL };
	struct program nft = { .argv = argv, .input = commands->p,
	    .input_len = commands->len, .timeout_ms = NFT_TIMEOUT_MS };
	char *path;
	int rc;

	if (commands->failed != PIN_OK)
		return (pin_err_set(err, commands->failed,
		    "the rules do not fit into %zu MiB", NFT_TEXT_MAX >> 20));
	path = program_find("nft");
	if (path == NULL)
		return (pin_err_set(err, PIN_EUNAVAIL,
		    "the program nft is missing (package nftables)"));
	argv[0] = path;
	rc = program_run(&nft, err);
	free(path);
	return (rc);
}

void
nft_empty_policy_chains(const struct names *n, struct pin_out *out)
{
	pin_out_printf(out, "add table inet %s\n", n->table);
	for (size_t i = 0; i < PIN_LEN(policy_chains); i++) {
		pin_out_printf(out, "add chain inet %s %s%s\n", n->table,
		    policy_chains[i].name, policy_chains[i].hook);
		pin_out_printf(out, "flush chain inet %s %s\n", n->table,
		    policy_chains[i].name);
	}
}

void
nft_remove_policy_chains(const struct names *n, struct pin_out *out)
{
	nft_empty_policy_chains(n, out);
	for (size_t i = 0; i < PIN_LEN(policy_chains); i++)
		pin_out_printf(out, "delete chain inet %s %s\n", n->table,
		    policy_chains[i].name);
}
