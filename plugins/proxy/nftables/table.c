/* SPDX-License-Identifier: BSD-2-Clause
 *
 * table.c -- the life of the table, for proxy/nftables and proxy/ipvs.
 * Thread: the proxy loop; `serves` any. Contract: nftables.h. */
#include <stdlib.h>

#include "../common/modes.h"
#include "core/program.h"
#include "nftables.h"

int
nft_table_open(struct pin_env *env, const struct pin_conf *conf,
    struct nftables **out, struct pin_err *err)
{
	struct nftables *nft = pin_xcalloc(1, sizeof(*nft));
	int rc;

	nft->magic = NFT_MAGIC;
	nft->env = env;
	nft->mark = UINT32_C(1) << pin_conf_int(conf, "masquerade-bit");
	nft->loopback_ports = (uint32_t)pin_conf_bool(conf,
	    "localhost-node-ports");
	host_own_name(env, nft->table);
	PIN_ASSERT(pthread_mutex_init(&nft->lock, NULL) == 0);
	rc = host_ranges(conf, "node-port-addresses", nft->nodes,
	    &nft->nnodes, err);
	if (rc == PIN_OK)
		rc = host_ranges(conf, "pod-cidrs", nft->pods, &nft->npods,
		    err);
	nft->program = program_find(pin_conf_string(conf, "nft"));
	if (rc == PIN_OK && nft->program == NULL)
		rc = pin_err_set(err, PIN_ECONFIG, "%s: there is no program "
		    "'%s': install nftables", pin_conf_where(conf, "nft"),
		    pin_conf_string(conf, "nft"));
	if (rc == PIN_OK)
		rc = host_may_filter(err);
	if (rc == PIN_OK)
		*out = nft;
	else
		nft_table_close(nft);
	return (rc);
}

int
nft_table_apply(struct nftables *nft, struct services *is,
    const struct pin_proxy_state *st, struct pin_err *err)
{
	enum mode mode = nft->ipvs_mark != 0 ? MODE_IPVS : MODE_NFTABLES;
	struct services *was;
	int is_first = nft->now == NULL, rc;

	PIN_VALID(nft, NFT_MAGIC);
	if (is_first)
		host_prepare(nft->env, nft->loopback_ports != 0);
	rc = nft_sync(nft, is, st, err);
	if (rc != PIN_OK) {
		services_free(&is);	/* the kernel has the old ones */
		return (rc);
	}
	(void)pthread_mutex_lock(&nft->lock);
	was = nft->now;
	nft->now = is;
	(void)pthread_mutex_unlock(&nft->lock);
	if (is_first)
		modes_retire(nft->env, mode);
	host_forget_flows(nft->env, was, is);
	services_free(&was);
	return (PIN_OK);
}

int
nft_table_serves(void *self, const struct pin_ip *ip, uint16_t port,
    uint32_t protocol)
{
	struct nftables *nft = self;
	int yes;

	PIN_VALID(nft, NFT_MAGIC);
	(void)pthread_mutex_lock(&nft->lock);
	yes = services_serve(nft->now, ip, port, protocol);
	(void)pthread_mutex_unlock(&nft->lock);
	return (yes && host_has_route(ip, port));
}

void
nft_table_close(void *self)
{
	struct nftables *nft = self;

	PIN_VALID(nft, NFT_MAGIC);
	for (int i = 0; i < NFT_KINDS; i++)
		free(nft->chains[i].of);
	free(nft->hairpins);
	free(nft->program);
	services_free(&nft->now);
	(void)pthread_mutex_destroy(&nft->lock);
	nft->magic = 0;
	free(nft);
}
