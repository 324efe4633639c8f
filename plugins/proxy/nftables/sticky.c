/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sticky.c -- session affinity: who came before goes where it went. A chain
 * asks a set for (client, endpoint), for each endpoint in turn; an endpoint is
 * there a number made of its name, so that what is remembered outlives a new
 * transaction and this process, and ends with the endpoint.
 * (One map from client to endpoint would need no chain of its own, but nft up
 * to 1.0.6 cannot write one for IPv6.)
 * Proxy loop. Contract: nftables.h. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "nftables.h"

static uint64_t
hash(uint64_t h, const void *p, size_t len)
{
	for (size_t i = 0; i < len; i++)
		h = (h ^ ((const uint8_t *)p)[i]) * UINT64_C(1099511628211);
	return (h);
}

static uint64_t
service_hash(const struct service *s)
{
	uint64_t h = hash(UINT64_C(14695981039346656037), service_name(s),
	    s->name_len);

	h = hash(h, &s->port, sizeof(s->port));
	return (hash(h, &s->protocol, sizeof(s->protocol)));
}

void
nft_sticky_name(const struct service *s, enum nft_kind kind,
    char name[NFT_NAME_SIZE])
{
	(void)snprintf(name, NFT_NAME_SIZE, "%s-%016" PRIx64,
	    nft_kind_name(kind), service_hash(s));
}

struct sticky {
	struct nft_batch *batch;
	const struct service *service;
	const char	*chain;
	uint64_t	 hash;
};

/* It is remembered that this client went there. */
static void
put_choice(const struct sticky *y, const struct pin_endpoint *to,
    int is_known, uint32_t left)
{
	const struct service *s = y->service;
	const char *family = to->ip.family == 6 ? "ip6" : "ip";
	struct pin_out *o = &y->batch->sticky;
	/* A number below 2^32 - 1, which numgen can make. */
	uint32_t id = (uint32_t)(hash(hash(y->hash, &to->ip, sizeof(to->ip)),
	    &to->port, sizeof(to->port)) % UINT32_C(4294967290));

	pin_out_printf(o, "add rule inet %s %s meta l4proto %u ",
	    y->batch->nft->table, y->chain, s->protocol);
	if (is_known)
		pin_out_printf(o, "%s saddr . numgen inc mod 1 offset %u "
		    "@sticky%c ", family, id, to->ip.family == 6 ? '6' : '4');
	else
		pin_out_printf(o, "meta nfproto ipv%c numgen random mod %u == "
		    "0 ", to->ip.family == 6 ? '6' : '4', left);
	pin_out_printf(o, "update @sticky%c { %s saddr . numgen inc mod 1 "
	    "offset %u timeout %us } dnat %s to ", to->ip.family == 6 ? '6' :
	    '4', family, id, s->affinity_s, family);
	pin_out_cstr(o, to->ip.family == 6 ? "[" : "");
	nft_ip(o, &to->ip);
	pin_out_printf(o, "%s:%u\n", to->ip.family == 6 ? "]" : "",
	    (unsigned int)to->port);
}

static void
put_choices(const struct sticky *y, enum nft_kind kind, uint32_t policy,
    uint16_t family)
{
	const struct service *s = y->service;
	uint32_t count = service_count(s, family, policy);

	for (int is_known = 1; is_known >= 0; is_known--) {
		uint32_t left = count;

		for (uint32_t i = 0; i < s->nendpoints; i++)
			if (s->endpoints[i].ip.family == family &&
			    (s->endpoints[i].flags & policy) != 0)
				put_choice(y, &s->endpoints[i], is_known,
				    left--);
	}
	/* When no more clients can be remembered, that rule does not match. */
	if (count > 0)
		nft_chain_draw(y->batch->nft, &y->batch->sticky, y->chain,
		    kind, family, count);
}

/* The kinds of chain that ways in to it lead to. */
static uint32_t
kinds_of(const struct service *s, uint32_t policies[NFT_KINDS])
{
	uint32_t kinds = 0;

	for (uint32_t i = 0; s != NULL && s->affinity_s > 0 && i < s->nways;
	    i++) {
		const struct way *w = &service_ways(s)[i];
		int is_port = w->kind == WAY_NODE;
		enum nft_kind kind = w->kind == WAY_CLUSTER ? TO_CLUSTER :
		    s->local_only ? is_port ? TO_LOCAL_PORT : TO_LOCAL :
		    is_port ? TO_EXTERNAL_PORT : TO_EXTERNAL;
		enum nft_kind near = is_port ? TO_NEAR_PORT : TO_NEAR;

		kinds |= 1u << kind;
		policies[kind] = service_policy(s, w);
		if (s->local_only && w->kind != WAY_CLUSTER) {
			kinds |= 1u << near;
			policies[near] = PIN_ENDPOINT_CLUSTER;
		}
	}
	return (kinds);
}

static void
chain_write(struct nft_batch *b, const struct service *s, enum nft_kind kind,
    uint32_t policy, int is_there)
{
	char name[NFT_NAME_SIZE];
	struct sticky y = { .batch = b, .service = s, .chain = name,
	    .hash = service_hash(s) };

	nft_sticky_name(s, kind, name);
	pin_out_printf(&b->sticky, "%s chain inet %s %s\n", is_there ?
	    "flush" : "add", b->nft->table, name);
	nft_chain_source(b->nft, &b->sticky, name, kind);
	nft_steer_chain(b->nft, &b->sticky, name, kind);
	put_choices(&y, kind, policy, 4);
	put_choices(&y, kind, policy, 6);
}

void
nft_sticky_change(struct nft_batch *b, const struct service *was,
    const struct service *is)
{
	uint32_t policies[NFT_KINDS] = { 0 }, unused[NFT_KINDS];
	uint32_t before = kinds_of(was, unused);
	uint32_t after = kinds_of(is, policies);
	char name[NFT_NAME_SIZE];

	for (enum nft_kind kind = 0; kind < NFT_KINDS; kind++) {
		int was_there = (before >> kind & 1) != 0;

		if (nft_is_steered(b->nft, kind))
			continue;
		if (after >> kind & 1) {
			chain_write(b, is, kind, policies[kind], was_there);
		} else if (was_there) {
			nft_sticky_name(was, kind, name);
			pin_out_printf(&b->sticky_gone, "delete chain inet %s "
			    "%s\n", b->nft->table, name);
		}
	}
}
