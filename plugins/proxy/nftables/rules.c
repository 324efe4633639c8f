/* SPDX-License-Identifier: BSD-2-Clause
 *
 * rules.c -- the part of the table that is the same whatever Services there
 * are, and the chains that draw an endpoint.
 * Priorities: `guard` sees the address that the client asked for, before it is
 * changed (dstnat, -100); `nobody` sees what is left of it afterwards.
 * Proxy loop. Contract: nftables.h. */
#include <string.h>

#include "nftables.h"

#define WAY	" daddr . meta l4proto . th dport"
#define PORT	"meta l4proto . th dport"
/* WAY for a set of intervals. There nft 1.0.6 swaps the byte order of the
 * one-byte `meta l4proto`, an operation that newer kernels refuse. */
#define RANGED	" daddr . ct protocol . th dport"
/* Connection tracking may begin with these rules, and then takes the next
 * packet of an established connection of proxy/userspace for a new one. */
#define SKIP_ESTABLISHED "  tcp flags & syn == 0 return\n"

/* A map of endpoints. There is one for each protocol, for nft 1.0.6 cannot read
 * back one whose data is `th dport`, the port of any. */
#define BY_ADDRESS(port) "map", "FAMILY daddr . " port " . numgen random " \
	"mod 2 : FAMILY daddr . " port ";"
#define BY_PORT(port) "map", port " . numgen random mod 2 : FAMILY daddr . " \
	port ";"

/* FAMILY stands for ip or ip6. */
static const struct {
	const char	*name, *what, *type;
} sets[NFT_SETS] = {
	[SET_SERVICES] = { "services", "map", "FAMILY" WAY " : verdict;" },
	[SET_NEAR] = { "near", "map", "FAMILY" WAY " : verdict;" },
	[SET_REFUSED] = { "refused", "map", "FAMILY" WAY " : verdict;" },
	[SET_PORTS] = { "ports", "map", PORT " : verdict;" },
	[SET_NEAR_PORTS] = { "near-ports", "map", PORT " : verdict;" },
	[SET_REFUSED_PORTS] = { "refused-ports", "map", PORT " : verdict;" },
	[SET_GUARDED] = { "guarded", "set", "FAMILY" WAY ";" },
	[SET_RANGES] = { "ranges", "set", "FAMILY" RANGED " . FAMILY saddr; "
	    "flags interval;" },
	[SET_HAIRPIN] = { "hairpin", "set", "FAMILY saddr . FAMILY daddr;" },
	[SET_CLUSTER] = { "cluster", "set", "FAMILY daddr; flags interval;" },
	[SET_ENDPOINTS] = { "tcp-endpoints", BY_ADDRESS("tcp dport") },
	[SET_ENDPOINTS + 1] = { "udp-endpoints", BY_ADDRESS("udp dport") },
	[SET_ENDPOINTS + 2] = { "sctp-endpoints", BY_ADDRESS("sctp dport") },
	[SET_PORT_ENDPOINTS] = { "port-tcp-endpoints", BY_PORT("tcp dport") },
	[SET_PORT_ENDPOINTS + 1] = { "port-udp-endpoints",
	    BY_PORT("udp dport") },
	[SET_PORT_ENDPOINTS + 2] = { "port-sctp-endpoints",
	    BY_PORT("sctp dport") },
};

static const char hooks[] =
    "chain guard {\n"
    SKIP_ESTABLISHED
    "  ip" WAY " vmap @refused4\n"
    "  ip6" WAY " vmap @refused6\n"
    "  ip" WAY " @guarded4 ip" RANGED " . ip saddr != @ranges4 drop\n"
    "  ip6" WAY " @guarded6 ip6" RANGED " . ip6 saddr != @ranges6 drop\n"
    "  fib daddr type local meta nfproto ipv4 " PORT " vmap @refused-ports4\n"
    "  fib daddr type local meta nfproto ipv6 " PORT " vmap @refused-ports6\n"
    "}\n"
    "chain nobody {\n"
    SKIP_ESTABLISHED
    "  ip daddr @cluster4 goto refuse\n"
    "  ip6 daddr @cluster6 goto refuse\n"
    "}\n"
    "chain near {\n"
    "  ip" WAY " vmap @near4\n"
    "  ip6" WAY " vmap @near6\n"
    "  fib daddr type local meta nfproto ipv4 " PORT " vmap @near-ports4\n"
    "  fib daddr type local meta nfproto ipv6 " PORT " vmap @near-ports6\n"
    "}\n"
    "chain services {\n"
    SKIP_ESTABLISHED
    "  fib saddr type local jump near\n"
    "  ip saddr @pods4 jump near\n"
    "  ip6 saddr @pods6 jump near\n"
    "  ip" WAY " vmap @services4\n"
    "  ip6" WAY " vmap @services6\n"
    "  fib daddr type local jump node-ports\n"
    "}\n"
    "chain guard-in { type filter hook prerouting priority -110;\n"
    "  ct state new jump guard\n}\n"
    "chain guard-out { type filter hook output priority -110;\n"
    "  ct state new jump guard\n}\n"
    "chain nat-in { type nat hook prerouting priority -100;\n"
    "  jump services\n}\n"
    "chain nat-out { type nat hook output priority -100;\n"
    "  jump services\n}\n"
    "chain nobody-in { type filter hook prerouting priority -90;\n"
    "  ct state new jump nobody\n}\n"
    "chain nobody-out { type filter hook output priority -90;\n"
    "  ct state new jump nobody\n}\n"
    /* A reply that came too late for its connection would not be translated,
     * and its receiver, who does not know that address, ends the connection. */
    "chain forward { type filter hook forward priority 0;\n"
    "  ct state invalid drop\n}\n";

const char *
nft_set_name(enum nft_set set)
{
	return (sets[set].name);
}

static void
put_type(struct pin_out *o, const char *type, int is_ip6)
{
	const char *next;

	for (; (next = strstr(type, "FAMILY")) != NULL; type = next + 6) {
		pin_out_put(o, type, (size_t)(next - type));
		pin_out_cstr(o, is_ip6 ? "ip6" : "ip");
	}
	pin_out_cstr(o, type);
}

static void
put_ranges(struct pin_out *o, const char *name, const struct pin_cidr *c,
    uint32_t n)
{
	for (int is_ip6 = 0; is_ip6 < 2; is_ip6++) {
		const char *before = "  elements = { ";

		pin_out_printf(o, "set %s%c { type ipv%c_addr; flags interval;"
		    "\n", name, is_ip6 ? '6' : '4', is_ip6 ? '6' : '4');
		for (uint32_t i = 0; i < n; i++) {
			if ((c[i].ip.family == 6) != is_ip6)
				continue;
			pin_out_cstr(o, before);
			nft_range(o, &c[i]);
			before = ", ";
		}
		pin_out_cstr(o, before[0] == ',' ? " }\n}\n" : "}\n");
	}
}

static void
put_sources(const struct nftables *nft, struct pin_out *o)
{
	pin_out_printf(o, "chain refuse {\n"
	    "  meta l4proto tcp reject with tcp reset\n"
	    "  reject with icmpx port-unreachable\n}\n"
	    /* Clients of this node may go to endpoints elsewhere. */
	    "chain drop-far {\n"
	    "  fib saddr type local return\n"
	    "  ip saddr @pods4 return\n"
	    "  ip6 saddr @pods6 return\n"
	    "  drop\n}\n"
	    "chain source { type nat hook postrouting priority 100;\n"
	    "  oifname lo return\n"
	    "  meta mark & 0x%x != 0 meta mark set meta mark & 0x%x "
	    "masquerade fully-random\n"
	    "  ct status dnat ip saddr . ip daddr @hairpin4 masquerade "
	    "fully-random\n"
	    "  ct status dnat ip6 saddr . ip6 daddr @hairpin6 masquerade "
	    "fully-random\n}\n", nft->mark, ~nft->mark);
}

static void
put_node_ports(const struct nftables *nft, struct pin_out *o)
{
	pin_out_cstr(o, "chain node-ports {\n");
	if (!nft->loopback_ports)
		pin_out_cstr(o, "  ip daddr 127.0.0.0/8 return\n");
	/* What leaves ::1 finds no way back. */
	pin_out_printf(o, "  ip6 daddr ::1 return\n"
	    "  ip daddr @nodes4 " PORT " vmap @ports4\n"
	    "  ip6 daddr @nodes6 " PORT " vmap @ports6\n}\n");
	/* Loopback addresses may be routed then: not from other machines. */
	if (nft->loopback_ports)
		pin_out_cstr(o, "chain loopback { type filter hook prerouting "
		    "priority -300;\n"
		    "  iifname != lo ip daddr 127.0.0.0/8 drop\n}\n");
}

void
nft_rules(const struct nftables *nft, struct pin_out *o)
{
	pin_out_printf(o, "table inet %s {\n", nft->table);
	for (int i = 0; i < NFT_SETS * 2; i++) {
		pin_out_printf(o, "%s %s%c { typeof ", sets[i / 2].what,
		    sets[i / 2].name, i % 2 ? '6' : '4');
		put_type(o, sets[i / 2].type, i % 2);
		pin_out_cstr(o, " }\n");
	}
	for (int is_ip6 = 0; is_ip6 < 2; is_ip6++)
		pin_out_printf(o, "set sticky%c { typeof %s saddr . numgen inc "
		    "mod 2; flags dynamic,timeout; size %d; }\n",
		    is_ip6 ? '6' : '4', is_ip6 ? "ip6" : "ip",
		    NFT_STICKY_CLIENTS);
	put_ranges(o, "pods", nft->pods, nft->npods);
	put_ranges(o, "nodes", nft->nodes, nft->nnodes);
	put_sources(nft, o);
	put_node_ports(nft, o);
	pin_out_cstr(o, hooks);
	pin_out_cstr(o, "}\n");
	if (nft->ipvs_mark != 0)
		nft_steer_rules(nft, o);
}

/* ---- chains that draw -------------------------------------------- */

const char *
nft_kind_name(enum nft_kind kind)
{
	static const char *const names[NFT_KINDS] = { "to-cluster",
	    "to-external", "to-local", "from-here", "port-to-external",
	    "port-to-local", "port-from-here" };

	return (names[kind]);
}

static void
put_rule(const struct nftables *nft, struct pin_out *o, const char *chain,
    const char *when)
{
	pin_out_printf(o, "add rule inet %s %s %s", nft->table, chain, when);
}

static int
has_pods_of(const struct nftables *nft, uint16_t family)
{
	for (uint32_t i = 0; i < nft->npods; i++)
		if (nft->pods[i].ip.family == family)
			return (1);
	return (0);
}

void
nft_chain_source(const struct nftables *nft, struct pin_out *o,
    const char *chain, enum nft_kind kind)
{
	const char *when[3] = { NULL };
	int n = 0;

	if (kind == TO_EXTERNAL || kind == TO_EXTERNAL_PORT)
		when[n++] = "";
	else if (kind != TO_LOCAL && kind != TO_LOCAL_PORT)
		when[n++] = "fib saddr type local ";
	if (kind == TO_CLUSTER && has_pods_of(nft, 4))
		when[n++] = "ip saddr != @pods4 ";
	if (kind == TO_CLUSTER && has_pods_of(nft, 6))
		when[n++] = "ip6 saddr != @pods6 ";
	for (int i = 0; i < n; i++) {
		put_rule(nft, o, chain, when[i]);
		pin_out_printf(o, "meta mark set meta mark | 0x%x\n",
		    nft->mark);
	}
}

void
nft_chain_draw(const struct nftables *nft, struct pin_out *o,
    const char *chain, enum nft_kind kind, uint16_t family, uint32_t count)
{
	static const char *const protocols[] = NFT_PROTOCOLS;
	int is_near = kind == TO_NEAR || kind == TO_NEAR_PORT;
	int is_port = kind >= TO_EXTERNAL_PORT;
	const char *name = family == 6 ? "ip6" : "ip";

	for (int i = 0; i < (int)PIN_LEN(protocols); i++) {
		put_rule(nft, o, chain, "meta nfproto ");
		pin_out_printf(o, "ipv%c dnat %s to ", family == 6 ? '6' : '4',
		    name);
		if (!is_port)
			pin_out_printf(o, "%s daddr . ", name);
		pin_out_printf(o, "%s dport . numgen random mod %u offset %u "
		    "map @%s%c\n", protocols[i], count, is_near ?
		    NFT_NEAR_FIRST : 0, nft_set_name((is_port ?
		    SET_PORT_ENDPOINTS : SET_ENDPOINTS) + (enum nft_set)i),
		    family == 6 ? '6' : '4');
	}
}
