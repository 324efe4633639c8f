/* SPDX-License-Identifier: BSD-2-Clause
 *
 * ipvs -- proxy plugin that lets the kernel's IPVS choose endpoints. The table
 * of proxy/nftables refuses, filters and masquerades as it does in that mode,
 * but marks a connection for IPVS (common/virtual.h) instead of translating it.
 * Thread: the proxy loop; `serves` any. Contract: pintle/proxy.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../common/virtual.h"
#include "../nftables/nftables.h"
#include "core/net/ip.h"

#define IPVS_MAGIC	0x69707673u
/* Not `dh`, which refuses clients while the server it hashes to drains. */
#define SCHEDULERS	"rr wrr lc wlc sed nq sh mh lblc lblcr fo ovf twos"
#define TIMEOUT_MAX_MS	(INT64_C(20) * 24 * 3600 * 1000)

struct ipvs_proxy {
	uint32_t	 magic;
	struct nftables	*nft;
	struct virtuals	*virtuals;
};

static pin_open_fn proxy_ipvs_open;
static pin_close_fn proxy_ipvs_close;
static pin_proxy_apply_fn proxy_ipvs_apply;
static pin_proxy_serves_fn proxy_ipvs_serves;
static pin_proxy_drain_fn proxy_ipvs_drain;

static const struct pin_option options[] = {
	{ "scheduler", PIN_OPT_STRING, 0, "rr",
	    "how an endpoint is chosen: " SCHEDULERS, 0, 0 },
	{ "tcp-timeout", PIN_OPT_DURATION, 0, "24h",
	    "after which IPVS forgets an idle connection; 0s: leave the "
	    "kernel's setting", 0, TIMEOUT_MAX_MS },
	{ "ipvs-bit", PIN_OPT_INT, 0, "13",
	    "of the packet mark, for what is routed to IPVS", 0, 31 },
	NFT_OPTIONS,
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

static const struct pin_proxy_ops ops = {
	.size = sizeof(ops),
	.apply = proxy_ipvs_apply,
	.serves = proxy_ipvs_serves,
	.wants = PIN_PROXY_SCTP,
	.drain = proxy_ipvs_drain,
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(PROXY),
	.name = "ipvs", .version = "1.0",
	.summary = "all kinds of Services by IPVS, with a choice of schedulers",
	.options = options, .ops = &ops,
	.open = proxy_ipvs_open, .close = proxy_ipvs_close,
};

static int
is_scheduler(const char *name)
{
	for (const char *known = SCHEDULERS; *known != '\0';) {
		size_t len = strcspn(known, " ");

		if (strlen(name) == len && memcmp(name, known, len) == 0)
			return (1);
		known += len + (known[len] == ' ');
	}
	return (0);
}

static int
read_config(const struct pin_conf *conf, struct virtuals_config *out,
    struct pin_err *err)
{
	const char *scheduler = pin_conf_string(conf, "scheduler");
	int64_t timeout_ms = pin_conf_int(conf, "tcp-timeout");
	int64_t bit = pin_conf_int(conf, "ipvs-bit");

	if (!is_scheduler(scheduler))
		return (pin_err_set(err, PIN_ECONFIG,
		    "%s: scheduler '%s' is not one of " SCHEDULERS,
		    pin_conf_where(conf, "scheduler"), scheduler));
	if (bit == pin_conf_int(conf, "masquerade-bit"))
		return (pin_err_set(err, PIN_ECONFIG,
		    "%s: ipvs-bit and masquerade-bit must differ",
		    pin_conf_where(conf, "ipvs-bit")));
	(void)snprintf(out->scheduler, sizeof(out->scheduler), "%s", scheduler);
	out->mark = UINT32_C(1) << bit;
	out->tcp_timeout_s = (uint32_t)((timeout_ms + 999) / 1000);
	return (PIN_OK);
}

static int
proxy_ipvs_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct ipvs_proxy *p = pin_xcalloc(1, sizeof(*p));
	struct virtuals_config config = { 0 };
	int rc = read_config(conf, &config, err);

	p->magic = IPVS_MAGIC;
	if (rc == PIN_OK)
		rc = nft_table_open(env, conf, &p->nft, err);
	if (rc == PIN_OK)
		rc = virtuals_open(env, &config, &p->virtuals, err);
	if (rc != PIN_OK) {
		proxy_ipvs_close(p);
		return (rc);
	}
	p->nft->ipvs_mark = config.mark;
	*self = p;
	return (PIN_OK);
}

/* IPVS cannot send on a packet that comes from a loopback address. */
static int
can_balance_node_ports(const struct nftables *nft, const struct pin_ip *ip)
{
	static const struct pin_ip loopback6 = { .family = 6, .ip[15] = 1 };

	if ((ip->family == 4 && ip->ip[0] == 127) || ip_eq(ip, &loopback6))
		return (0);
	for (uint32_t i = 0; i < nft->nnodes; i++)
		if (cidr_has(&nft->nodes[i], ip))
			return (1);
	return (0);
}

/* At all other addresses, the table translates node ports itself. */
static void
choose_node_ips(struct nftables *nft, const struct pin_proxy_state *st)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < st->nnode_ips && n < NFT_RANGES_MAX; i++)
		if (can_balance_node_ports(nft, &st->node_ips[i]))
			nft->ipvs_nodes[n++] = st->node_ips[i];
	nft->nipvs_nodes = n;
}

static int
proxy_ipvs_apply(void *self, const struct pin_proxy_state *st,
    struct pin_err *err)
{
	struct ipvs_proxy *p = self;
	struct nftables *nft = p->nft;
	int is_first = nft->now == NULL, servers, rules;
	struct services *services;

	PIN_VALID(p, IPVS_MAGIC);
	if (is_first)
		choose_node_ips(nft, st);
	services = host_services(nft->env, st, nft->said);
	/* A virtual server must exist before the rules lead to it. */
	servers = virtuals_sync(p->virtuals, services, nft->ipvs_nodes,
	    nft->nipvs_nodes, err);
	if (is_first && servers == PIN_ENOTFOUND) {
		/* No such scheduler: leave the previous mode's rules. */
		services_free(&services);
		return (servers);
	}
	rules = nft_table_apply(nft, services, st, err);
	return (rules != PIN_OK ? rules : servers);
}

static int
proxy_ipvs_serves(void *self, const struct pin_ip *ip, uint16_t port,
    uint32_t protocol)
{
	struct ipvs_proxy *p = self;

	PIN_VALID(p, IPVS_MAGIC);
	return (nft_table_serves(p->nft, ip, port, protocol));
}

static int
proxy_ipvs_drain(void *self)
{
	struct ipvs_proxy *p = self;

	PIN_VALID(p, IPVS_MAGIC);
	return (virtuals_drain(p->virtuals));
}

static void
proxy_ipvs_close(void *self)
{
	struct ipvs_proxy *p = self;

	PIN_VALID(p, IPVS_MAGIC);
	virtuals_close(&p->virtuals);
	if (p->nft != NULL)
		nft_table_close(p->nft);
	p->magic = 0;
	free(p);
}
