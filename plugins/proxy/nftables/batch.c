/* SPDX-License-Identifier: BSD-2-Clause
 *
 * batch.c -- from what there was and what there is to one transaction of nft:
 * chains that are new, elements that go, elements that come, chains nobody
 * leads to any more.
 * Proxy loop. Contract: nftables.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../common/modes.h"
#include "core/program.h"
#include "nftables.h"

/* ---- elements ---------------------------------------------------- */

static void
chain_use(struct nftables *nft, const struct nft_element *el, int by)
{
	struct nft_chains *c = &nft->chains[el->kind];

	if (el->count >= c->cap) {
		uint32_t cap = el->count + 16;

		c->of = pin_xrealloc(c->of, cap * sizeof(*c->of));
		memset(&c->of[c->cap], 0, (cap - c->cap) * sizeof(*c->of));
		c->cap = cap;
	}
	c->of[el->count].uses += (uint32_t)by;
}

static void
element_write(struct nft_batch *b, const struct nft_elements *l,
    const struct nft_element *el, int is_added)
{
	struct pin_out *o = is_added ? &b->added[el->set][el->is_ip6] :
	    &b->removed[el->set][el->is_ip6];

	if (o->len > 0)
		pin_out_cstr(o, ",\n");
	pin_out_put(o, l->text.p + el->at, is_added ? el->len : el->key_len);
	if (el->kind != NFT_NO_CHAIN)
		chain_use(b->nft, el, is_added ? 1 : -1);
}

static int
element_cmp(const struct nft_elements *al, const struct nft_element *a,
    const struct nft_elements *bl, const struct nft_element *b)
{
	uint32_t len = a->len < b->len ? a->len : b->len;
	int c;

	if (a->set != b->set || a->is_ip6 != b->is_ip6)
		return (a->set * 2 + a->is_ip6 < b->set * 2 + b->is_ip6 ? -1 :
		    1);
	c = memcmp(al->text.p + a->at, bl->text.p + b->at, len);
	return (c != 0 ? c : a->len < b->len ? -1 : a->len > b->len);
}

/* qsort has no argument; one list at a time, on one thread. */
static _Thread_local const struct nft_elements *sorted;

static int
in_order(const void *a, const void *b)
{
	return (element_cmp(sorted, a, sorted, b));
}

static void
sort(const struct nft_elements *l)
{
	sorted = l;
	if (l->n > 1)
		qsort(l->of, l->n, sizeof(*l->of), in_order);
}

static void
changed(void *arg, const struct service *was, const struct service *is)
{
	struct nft_batch *b = arg;
	uint32_t i = 0, k = 0;

	nft_elements_read(b->nft, &b->was, was);
	nft_elements_read(b->nft, &b->is, is);
	if (was != NULL && is != NULL) {
		sort(&b->was);
		sort(&b->is);
	}
	while (i < b->was.n || k < b->is.n) {
		int c = i == b->was.n ? 1 : k == b->is.n ? -1 :
		    element_cmp(&b->was, &b->was.of[i], &b->is, &b->is.of[k]);

		if (c < 0)
			element_write(b, &b->was, &b->was.of[i], 0);
		else if (c > 0)
			element_write(b, &b->is, &b->is.of[k], 1);
		i += c <= 0;
		k += c >= 0;
	}
	nft_sticky_change(b, was, is);
}

/* ---- what all Services share ------------------------------------- */

static int
ip_cmp(const void *a, const void *b)
{
	return (memcmp(a, b, sizeof(struct pin_ip)));
}

static void
hairpin_write(struct nft_batch *b, const struct pin_ip *ip, int is_added)
{
	int is_ip6 = ip->family == 6;
	struct pin_out *o = is_added ? &b->added[SET_HAIRPIN][is_ip6] :
	    &b->removed[SET_HAIRPIN][is_ip6];

	if (o->len > 0)
		pin_out_cstr(o, ",\n");
	nft_ip(o, ip);
	pin_out_cstr(o, " . ");
	nft_ip(o, ip);
}

/* Endpoints that may ask their own Service: those that are here. */
static struct pin_ip *
hairpins_read(const struct services *t, uint32_t *count)
{
	struct pin_ip *of = NULL;
	uint32_t n = 0, cap = 0, kept = 0;

	for (uint32_t i = 0; i < services_size(t); i++) {
		const struct service *s = services_at(t, i);

		for (uint32_t k = 0; k < s->nendpoints; k++) {
			const struct pin_endpoint *e = &s->endpoints[k];

			if (!e->local && !(e->flags & PIN_ENDPOINT_SOMEWHERE))
				continue;
			if (n == cap) {
				cap = cap == 0 ? 64 : cap * 2;
				of = pin_xrealloc(of, cap * sizeof(*of));
			}
			of[n++] = e->ip;
		}
	}
	if (n > 1)
		qsort(of, n, sizeof(*of), ip_cmp);
	for (uint32_t i = 0; i < n; i++)
		if (kept == 0 || ip_cmp(&of[kept - 1], &of[i]) != 0)
			of[kept++] = of[i];
	*count = kept;
	return (of);
}

static void
hairpins_compare(struct nft_batch *b, const struct pin_ip *is, uint32_t nis)
{
	const struct pin_ip *was = b->nft->hairpins;
	uint32_t i = 0, k = 0, nwas = b->nft->nhairpins;

	while (i < nwas || k < nis) {
		int c = i == nwas ? 1 : k == nis ? -1 : ip_cmp(&was[i], &is[k]);

		if (c < 0)
			hairpin_write(b, &was[i], 0);
		else if (c > 0)
			hairpin_write(b, &is[k], 1);
		i += c <= 0;
		k += c >= 0;
	}
}

/* Where cluster IPs come from; few, and they hardly ever change. */
static uint32_t
ranges_compare(struct nft_batch *b, const struct pin_proxy_state *st,
    struct pin_cidr is[NFT_RANGES_MAX], struct pin_out *flush)
{
	uint32_t n = st->size >= sizeof(*st) ? st->nservice_cidrs : 0;

	if (n > NFT_RANGES_MAX)
		n = NFT_RANGES_MAX;
	if (n > 0)
		memcpy(is, st->service_cidrs, n * sizeof(*is));
	n = services_tidy_ranges(is, n);
	if (n == b->nft->nranges && memcmp(is, b->nft->ranges, n *
	    sizeof(*is)) == 0)
		return (n);
	for (int is_ip6 = 0; is_ip6 < 2; is_ip6++)
		pin_out_printf(flush, "flush set inet %s %s%c\n",
		    b->nft->table, nft_set_name(SET_CLUSTER), is_ip6 ? '6' :
		    '4');
	for (uint32_t i = 0; i < n; i++) {
		struct pin_out *o = &b->added[SET_CLUSTER]
		    [is[i].ip.family == 6];

		if (o->len > 0)
			pin_out_cstr(o, ",\n");
		nft_range(o, &is[i]);
	}
	return (n);
}

/* ---- the transaction --------------------------------------------- */

static void
put_elements(struct nft_batch *b, struct pin_out *o, const char *verb,
    struct pin_out (*elements)[2])
{
	for (int i = 0; i < NFT_SETS * 2; i++) {
		const struct pin_out *of = &elements[i / 2][i % 2];

		if (of->len == 0)
			continue;
		pin_out_printf(o, "%s element inet %s %s%c {\n", verb,
		    b->nft->table, nft_set_name(i / 2), i % 2 ? '6' : '4');
		pin_out_put(o, of->p, of->len);
		pin_out_cstr(o, "\n}\n");
	}
}

/* Those that somebody leads to from now on, or nobody any more. */
static void
put_chains(struct nftables *nft, struct pin_out *o, int are_new)
{
	char name[NFT_NAME_SIZE];

	for (enum nft_kind kind = 0; kind < NFT_KINDS; kind++)
		for (uint32_t i = 0; i < nft->chains[kind].cap; i++) {
			struct nft_chain *c = &nft->chains[kind].of[i];

			if (are_new ? c->uses == 0 || c->is_there :
			    c->uses > 0 || !c->is_there)
				continue;
			c->is_there = (uint32_t)are_new;
			(void)snprintf(name, sizeof(name), "%s-%u",
			    nft_kind_name(kind), i);
			pin_out_printf(o, "%s chain inet %s %s\n", are_new ?
			    "add" : "delete", nft->table, name);
			if (!are_new)
				continue;
			nft_chain_source(nft, o, name, kind);
			nft_steer_chain(nft, o, name, kind);
			if (nft_is_steered(nft, kind))
				continue;
			nft_chain_draw(nft, o, name, kind, 4, i);
			nft_chain_draw(nft, o, name, kind, 6, i);
		}
}

static int
run(struct nftables *nft, const struct pin_out *text, struct pin_err *err)
{
	const char *argv[] = { nft->program, "-f", "-", NULL };
	struct program p = { .argv = argv, .input = text->p,
	    .input_len = text->len, .timeout_ms = NFT_SYNC_MS };

	if (text->failed != PIN_OK)
		return (pin_err_set(err, PIN_ELIMIT, "rules of more than %zu "
		    "bytes", NFT_TEXT_MAX));
	return (program_run(&p, err));
}

static void
forget(struct nftables *nft)
{
	for (int i = 0; i < NFT_KINDS; i++) {
		free(nft->chains[i].of);
		nft->chains[i] = (struct nft_chains){ 0 };
	}
	free(nft->hairpins);
	nft->hairpins = NULL;
	nft->nhairpins = nft->nranges = 0;
}

static void
batch_init(struct nft_batch *b, struct nftables *nft)
{
	*b = (struct nft_batch){ .nft = nft };
	for (int i = 0; i < NFT_SETS * 2; i++) {
		pin_out_init(&b->added[i / 2][i % 2], NULL, NFT_TEXT_MAX);
		pin_out_init(&b->removed[i / 2][i % 2], NULL, NFT_TEXT_MAX);
	}
	pin_out_init(&b->sticky, NULL, NFT_TEXT_MAX);
	pin_out_init(&b->sticky_gone, NULL, NFT_TEXT_MAX);
	pin_out_init(&b->was.text, NULL, NFT_TEXT_MAX);
	pin_out_init(&b->is.text, NULL, NFT_TEXT_MAX);
}

static void
batch_fini(struct nft_batch *b)
{
	for (int i = 0; i < NFT_SETS * 2; i++) {
		pin_out_fini(&b->added[i / 2][i % 2]);
		pin_out_fini(&b->removed[i / 2][i % 2]);
	}
	pin_out_fini(&b->sticky);
	pin_out_fini(&b->sticky_gone);
	pin_out_fini(&b->was.text);
	pin_out_fini(&b->is.text);
	free(b->was.of);
	free(b->is.of);
}

/* `head` is what comes before everything else. */
static int
apply(struct nftables *nft, struct pin_out *head, const struct services *is,
    const struct pin_proxy_state *st, struct pin_err *err)
{
	struct pin_cidr ranges[NFT_RANGES_MAX];
	struct nft_batch b;
	struct pin_ip *hairpins;
	uint32_t nhairpins, nranges;
	size_t nothing = head->len;
	int rc = PIN_OK;

	batch_init(&b, nft);
	services_compare(nft->is_whole ? nft->now : NULL, is, changed, &b);
	hairpins = hairpins_read(is, &nhairpins);
	hairpins_compare(&b, hairpins, nhairpins);
	nranges = ranges_compare(&b, st, ranges, head);
	put_chains(nft, head, 1);
	pin_out_put(head, b.sticky.p, b.sticky.len);
	put_elements(&b, head, "delete", b.removed);
	put_elements(&b, head, "add", b.added);
	put_chains(nft, head, 0);
	pin_out_put(head, b.sticky_gone.p, b.sticky_gone.len);
	batch_fini(&b);
	if (head->len > nothing || !nft->is_whole)
		rc = run(nft, head, err);
	free(nft->hairpins);
	nft->hairpins = hairpins;
	nft->nhairpins = nhairpins;
	memcpy(nft->ranges, ranges, nranges * sizeof(ranges[0]));
	nft->nranges = nranges;
	return (rc);
}

int
nft_sync(struct nftables *nft, const struct services *is,
    const struct pin_proxy_state *st, struct pin_err *err)
{
	struct pin_out text;
	int was_whole = nft->is_whole != 0, had_table = 0, rc;

	pin_out_init(&text, NULL, NFT_TEXT_MAX);
	if (!was_whole) {
		forget(nft);
		had_table = modes_clear_table(nft->program, nft->table,
		    "sticky", &text);
		nft_rules(nft, &text);
	}
	rc = apply(nft, &text, is, st, err);
	if (rc != PIN_OK && had_table) {
		/* It may be from another version: all of it goes. */
		forget(nft);
		text.len = 0;
		pin_out_printf(&text, "delete table inet %s\n", nft->table);
		nft_rules(nft, &text);
		rc = apply(nft, &text, is, st, err);
	}
	nft->is_whole = rc == PIN_OK;
	pin_out_fini(&text);
	return (rc);
}
