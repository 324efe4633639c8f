/* SPDX-License-Identifier: BSD-2-Clause
 *
 * nftables -- proxy plugin that lets the kernel lead packets to endpoints, by
 * rules that it writes with nft(8). What it wrote stays when it is closed, so
 * that Services work on while the node agent is away; the next one takes over.
 * Thread: the proxy loop; `serves` any. Contract: pintle/proxy.h. */
#include <limits.h>
#include <stdio.h>

#include "../common/virtual.h"
#include "nftables.h"

static pin_open_fn nft_open;
static pin_proxy_apply_fn nft_apply;
static pin_proxy_drain_fn nft_drain;

static const struct pin_option options[] = {
	NFT_OPTIONS,
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

static const struct pin_proxy_ops ops = {
	.size = sizeof(ops),
	.apply = nft_apply,
	.serves = nft_table_serves,
	.wants = PIN_PROXY_SCTP,
	.drain = nft_drain,
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(PROXY),
	.name = "nftables", .version = "1.0",
	.summary = "all kinds of Services by nftables, a few maps whatever "
	    "their number",
	.options = options, .ops = &ops,
	.open = nft_open, .close = nft_table_close,
};

static int
nft_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct nftables *nft = NULL;
	int rc = nft_table_open(env, conf, &nft, err);

	*self = nft;
	return (rc);
}

/* For scripts/down.sh, which removes the table. */
static void
record_table_name(const struct nftables *nft)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/proxy.table",
	    pin_env_data(nft->env));
	(void)pin_path_replace(pin_env_host(nft->env), path, nft->table,
	    strlen(nft->table), 0, NULL);
}

static int
nft_apply(void *self, const struct pin_proxy_state *st, struct pin_err *err)
{
	struct nftables *nft = self;
	struct services *services;

	PIN_VALID(nft, NFT_MAGIC);
	if (nft->now == NULL)
		record_table_name(nft);
	services = host_services(nft->env, st, nft->said);
	return (nft_table_apply(nft, services, st, err));
}

static int
nft_drain(void *self)
{
	struct nftables *nft = self;

	PIN_VALID(nft, NFT_MAGIC);
	return (virtuals_retire(nft->env));
}
