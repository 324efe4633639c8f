/* SPDX-License-Identifier: BSD-2-Clause
 *
 * elements.c -- a port of a Service as elements of maps.
 * Proxy loop. Contract: nftables.h. */
#include "core/net/ip.h"
#include "nftables.h"

void
nft_ip(struct pin_out *o, const struct pin_ip *ip)
{
	char text[IP_TEXT_MAX];

	pin_out_cstr(o, ip_print(ip, text));
}

void
nft_range(struct pin_out *o, const struct pin_cidr *c)
{
	char text[IP_TEXT_MAX];

	pin_out_cstr(o, cidr_print(c, text));
}

/* What elements of one way in have in common. */
struct entry {
	const struct nftables *nft;
	struct nft_elements *list;
	const struct service *service;
	const struct way *way;
};

/* Its text begins with the way's key and goes on as the caller writes. */
static struct nft_element *
element_begin(const struct entry *e, enum nft_set set)
{
	struct nft_elements *l = e->list;
	struct nft_element *el;

	if (l->n == l->cap) {
		l->cap = l->cap == 0 ? 64 : l->cap * 2;
		l->of = pin_xrealloc(l->of, l->cap * sizeof(*l->of));
	}
	el = &l->of[l->n++];
	*el = (struct nft_element){ .set = (uint8_t)set,
	    .is_ip6 = e->way->ip.family == 6, .kind = NFT_NO_CHAIN,
	    .at = (uint32_t)l->text.len };
	if (e->way->kind != WAY_NODE) {
		nft_ip(&l->text, &e->way->ip);
		pin_out_cstr(&l->text, " . ");
	}
	if (set < SET_ENDPOINTS) {
		pin_out_u64(&l->text, e->service->protocol);
		pin_out_cstr(&l->text, " . ");
	}
	pin_out_u64(&l->text, e->way->port);
	return (el);
}

static void
key_end(const struct entry *e, struct nft_element *el)
{
	el->key_len = (uint32_t)e->list->text.len - el->at;
	el->len = el->key_len;
}

static void
element_end(const struct entry *e, struct nft_element *el)
{
	el->len = (uint32_t)e->list->text.len - el->at;
}

/* The chain that draws one of them, and all of them by number. */
static void
lead_to(const struct entry *e, enum nft_set set, enum nft_kind kind,
    uint32_t policy, uint32_t count)
{
	const struct service *s = e->service;
	struct pin_out *text = &e->list->text;
	enum nft_set endpoints = (e->way->kind == WAY_NODE ?
	    SET_PORT_ENDPOINTS : SET_ENDPOINTS) + nft_protocol(s->protocol);
	uint32_t number = kind == TO_NEAR || kind == TO_NEAR_PORT ?
	    NFT_NEAR_FIRST : 0;
	struct nft_element *el = element_begin(e, set);
	int is_steered = nft_is_steered(e->nft, kind);

	if (is_steered)
		count = 0;
	key_end(e, el);
	pin_out_cstr(text, " : goto ");
	if (s->affinity_s > 0 && !is_steered) {
		char name[NFT_NAME_SIZE];

		nft_sticky_name(s, kind, name);
		pin_out_cstr(text, name);
	} else {
		pin_out_printf(text, "%s-%u", nft_kind_name(kind), count);
		el->kind = (uint8_t)kind;
		el->count = count;
	}
	element_end(e, el);
	if (is_steered)
		return;
	for (uint32_t i = 0; i < s->nendpoints; i++) {
		const struct pin_endpoint *to = &s->endpoints[i];

		if (to->ip.family != e->way->ip.family ||
		    (to->flags & policy) == 0)
			continue;
		el = element_begin(e, endpoints);
		pin_out_cstr(text, " . ");
		pin_out_u64(text, number++);
		key_end(e, el);
		pin_out_cstr(text, " : ");
		nft_ip(text, &to->ip);
		pin_out_cstr(text, " . ");
		pin_out_u64(text, to->port);
		element_end(e, el);
	}
}

static void
refuse(const struct entry *e, const char *how)
{
	struct nft_element *el = element_begin(e, e->way->kind == WAY_NODE ?
	    SET_REFUSED_PORTS : SET_REFUSED);

	key_end(e, el);
	pin_out_cstr(&e->list->text, how);
	element_end(e, el);
}

/* A load balancer's address lets in those it is meant for. */
static void
guard(const struct entry *e)
{
	const struct pin_cidr *c = service_ranges(e->service);
	uint32_t n = e->service->nranges;

	for (uint32_t i = 0; i < n; i++)
		if (c[i].ip.family == e->way->ip.family && c[i].bits == 0)
			return;
	if (n == 0)
		return;
	key_end(e, element_begin(e, SET_GUARDED));
	for (uint32_t i = 0; i < n; i++) {
		struct nft_element *el;

		if (c[i].ip.family != e->way->ip.family)
			continue;
		el = element_begin(e, SET_RANGES);
		pin_out_cstr(&e->list->text, " . ");
		nft_range(&e->list->text, &c[i]);
		key_end(e, el);
	}
}

static void
way_read(const struct entry *e)
{
	const struct service *s = e->service;
	uint16_t family = e->way->ip.family;
	uint32_t policy = service_policy(s, e->way);
	uint32_t count = service_count(s, family, policy);
	uint32_t all = service_count(s, family, PIN_ENDPOINT_CLUSTER);
	int is_port = e->way->kind == WAY_NODE;
	int is_far = e->way->kind != WAY_CLUSTER &&
	    policy == PIN_ENDPOINT_LOCAL;

	if (count > 0)
		lead_to(e, is_port ? SET_PORTS : SET_SERVICES,
		    e->way->kind == WAY_CLUSTER ? TO_CLUSTER : is_far ?
		    is_port ? TO_LOCAL_PORT : TO_LOCAL : is_port ?
		    TO_EXTERNAL_PORT : TO_EXTERNAL, policy, count);
	else
		refuse(e, all == 0 ? " : goto refuse" : is_far ?
		    " : goto drop-far" : " : drop");
	if (is_far && all > 0)
		lead_to(e, is_port ? SET_NEAR_PORTS : SET_NEAR,
		    is_port ? TO_NEAR_PORT : TO_NEAR, PIN_ENDPOINT_CLUSTER,
		    all);
	if (e->way->kind == WAY_BALANCER)
		guard(e);
}

void
nft_elements_read(const struct nftables *nft, struct nft_elements *l,
    const struct service *s)
{
	l->n = 0;
	l->text.len = 0;
	for (uint32_t i = 0; s != NULL && i < s->nways; i++) {
		struct entry e = { .nft = nft, .list = l, .service = s,
		    .way = &service_ways(s)[i] };

		if (!e.way->is_taken)
			way_read(&e);
	}
}
