/* SPDX-License-Identifier: BSD-2-Clause
 *
 * steer.c -- the rules that proxy/ipvs adds: they mark a connection for IPVS,
 * and copy that mark to its packets so that routing delivers them there.
 * Proxy loop. Contract: nftables.h, common/virtual.h. */
#include "../common/virtual.h"
#include "core/net/marks.h"
#include "nftables.h"

#define IS_MARKED	"ct mark & " CONNECTION_MARK_IPVS " != 0"
#define MARK_CONNECTION	"ct mark set ct mark | " CONNECTION_MARK_IPVS " accept"
#define MARK_PACKET \
	"ct direction original " IS_MARKED " meta mark set meta mark | 0x%x\n"
#define UNMARK_PACKET	"meta mark set meta mark & 0x%x\n"

int
nft_is_steered(const struct nftables *nft, enum nft_kind kind)
{
	return (nft->ipvs_mark != 0 &&
	    (kind == TO_CLUSTER || kind == TO_EXTERNAL || kind == TO_LOCAL));
}

void
nft_steer_chain(const struct nftables *nft, struct pin_out *o,
    const char *chain, enum nft_kind kind)
{
	if (nft_is_steered(nft, kind))
		pin_out_printf(o, "add rule inet %s %s " MARK_CONNECTION "\n",
		    nft->table, chain);
	if (kind != TO_EXTERNAL_PORT && kind != TO_LOCAL_PORT)
		return;
	for (uint32_t i = 0; i < nft->nipvs_nodes; i++) {
		const struct pin_ip *ip = &nft->ipvs_nodes[i];

		pin_out_printf(o, "add rule inet %s %s %s daddr ", nft->table,
		    chain, ip->family == 6 ? "ip6" : "ip");
		nft_ip(o, ip);
		pin_out_cstr(o, " " MARK_CONNECTION "\n");
	}
}

/* A table of its own, because it outlasts a change of mode. Priority -99 is
 * after the chains that mark connections, and before IPVS in `output`. The mark
 * is removed after routing, or a tunnel's outer packet would inherit it. */
static void
put_marking_table(const struct nftables *nft, struct pin_out *o)
{
	uint32_t mark = nft->ipvs_mark;

	pin_out_printf(o,
	    "add table inet %s" VIRTUAL_TABLE_SUFFIX "\n"
	    "flush table inet %s" VIRTUAL_TABLE_SUFFIX "\n"
	    "table inet %s" VIRTUAL_TABLE_SUFFIX " {\n",
	    nft->table, nft->table, nft->table);
	pin_out_printf(o,
	    "chain mark-in { type filter hook prerouting priority -99;\n"
	    "  " MARK_PACKET "}\n"
	    "chain mark-out { type route hook output priority -99;\n"
	    "  fib saddr type local " MARK_PACKET "}\n", mark, mark);
	pin_out_printf(o,
	    "chain unmark-in { type filter hook input priority 0;\n"
	    "  " UNMARK_PACKET "}\n"
	    "chain unmark-out { type filter hook postrouting priority 0;\n"
	    "  " UNMARK_PACKET "}\n}\n", ~mark, ~mark);
}

void
nft_steer_rules(const struct nftables *nft, struct pin_out *o)
{
	/* The packet still has its cluster IP when `nobody` sees it. */
	pin_out_printf(o, "insert rule inet %s nobody " IS_MARKED " return\n",
	    nft->table);
	for (int is_ip6 = 0; is_ip6 < 2; is_ip6++) {
		const char *family = is_ip6 ? "ip6" : "ip";

		pin_out_printf(o, "add rule inet %s source " IS_MARKED
		    " %s saddr . %s daddr @hairpin%c masquerade fully-random\n",
		    nft->table, family, family, is_ip6 ? '6' : '4');
	}
	put_marking_table(nft, o);
}
