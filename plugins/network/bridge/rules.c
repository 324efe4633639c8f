/* SPDX-License-Identifier: BSD-2-Clause
 *
 * rules.c -- packets that leave the cluster get the node's address; ports of
 * the node lead to pods. One table of nft, said as a whole each time, which
 * the kernel takes over in one step:
 *
 *	guard		no pod reaches the node's loopback, or a vxlan
 *	prerouting	ports of the node, from outside and from pods
 *	output		the same from the node itself
 *	postrouting	whose answers would not come back otherwise
 *	leaving		from pods: what stays in the cluster keeps its address
 *
 * The plugin policy adds chains of its own to the table.
 * Work pool or the cluster's thread. Contract: bridge.h; nft(8). */
#include "bridge.h"

#include <stdlib.h>
#include <string.h>

#include "core/net/ip.h"
#include "plugins/network/common/nft.h"

static const char frame[] =
"add table inet T\n"
"add map inet T ports4 { type inet_proto . inet_service : "
    "ipv4_addr . inet_service; }\n"
"add map inet T ports6 { type inet_proto . inet_service : "
    "ipv6_addr . inet_service; }\n"
"add map inet T at4 { type ipv4_addr . inet_proto . inet_service : "
    "ipv4_addr . inet_service; }\n"
"add map inet T at6 { type ipv6_addr . inet_proto . inet_service : "
    "ipv6_addr . inet_service; }\n"
"add set inet T self4 { type ipv4_addr . ipv4_addr; }\n"
"add set inet T self6 { type ipv6_addr . ipv6_addr; }\n"
"flush map inet T ports4\nflush map inet T ports6\n"
"flush map inet T at4\nflush map inet T at6\n"
"flush set inet T self4\nflush set inet T self6\n"
"add chain inet T ports\n"
"add chain inet T leaving\n"
"add chain inet T guard { type filter hook prerouting priority -300; }\n"
"add chain inet T prerouting { type nat hook prerouting priority -100; }\n"
"add chain inet T output { type nat hook output priority -100; }\n"
"add chain inet T postrouting { type nat hook postrouting priority 100; }\n"
"flush chain inet T leaving\n"
"flush chain inet T ports\nflush chain inet T guard\n"
"flush chain inet T prerouting\n"
"flush chain inet T output\nflush chain inet T postrouting\n"
"add rule inet T guard iifname B ip daddr 127.0.0.0/8 drop\n"
"add rule inet T ports dnat ip to "
    "ip daddr . meta l4proto . th dport map @at4\n"
"add rule inet T ports dnat ip6 to "
    "ip6 daddr . meta l4proto . th dport map @at6\n"
"add rule inet T ports fib daddr type local dnat ip to "
    "meta l4proto . th dport map @ports4\n"
"add rule inet T ports fib daddr type local dnat ip6 to "
    "meta l4proto . th dport map @ports6\n"
"add rule inet T prerouting jump ports\n"
"add rule inet T output jump ports\n"
/* A pod that calls itself by the node, and the node by its loopback. */
"add rule inet T postrouting oifname B ip saddr . ip daddr @self4 masquerade\n"
"add rule inet T postrouting oifname B ip6 saddr . ip6 daddr @self6 "
    "masquerade\n"
"add rule inet T postrouting oifname B ip saddr 127.0.0.0/8 masquerade\n"
/* Devices of Pintle lead nowhere outside. */
"add rule inet T postrouting oifname \"pin*\" return\n";

/* T and B as words of their own are the table and the bridge. */
static void
put_frame(const struct names *n, struct pin_out *o)
{
	const char *p;

	for (p = frame; *p != '\0'; p++)
		if ((*p == 'T' || *p == 'B') && p[-1] == ' ' && (p[1] == ' ' ||
		    p[1] == '\n'))
			pin_out_cstr(o, *p == 'T' ? n->table : n->bridge);
		else
			pin_out_char(o, *p);
}

static void
element(const struct names *n, const char *set, uint16_t family,
    struct pin_out *o)
{
	pin_out_printf(o, "add element inet %s %s%d { ", n->table, set,
	    family);
}

static void
put_port(const struct names *n, const struct host_port *port,
    const struct pin_ip *ip, struct pin_out *o)
{
	char text[IP_TEXT_MAX];

	if (port->at.family != 0 && port->at.family != ip->family)
		return;
	element(n, port->at.family != 0 ? "at" : "ports", ip->family, o);
	if (port->at.family != 0)
		pin_out_printf(o, "%s . ", ip_print(&port->at, text));
	pin_out_printf(o, "%s . %u : %s . %u }\n", port->protocol,
	    port->outer, ip_print(ip, text), port->inner);
}

/* A port of one that goes may be asked for by the next already: the younger
 * pod, which stands before it, has it. */
static int
is_taken(const struct net_pod *pods, const struct net_pod *p, uint32_t nth)
{
	const struct host_port *port = &p->ports[nth], *other;
	uint32_t k, n;

	for (; ; pods = pods->next) {
		n = pods == p ? nth : pods->nports;
		for (k = 0; k < n; k++) {
			other = &pods->ports[k];
			if (other->outer == port->outer && memcmp(&other->at,
			    &port->at, sizeof(port->at)) == 0 && strcmp(
			    other->protocol, port->protocol) == 0)
				return (1);
		}
		if (pods == p)
			return (0);
	}
}

static void
put_pod(const struct bridge *b, const struct net_pod *p, struct pin_out *o)
{
	const struct names *n = &b->names;
	char text[IP_TEXT_MAX];
	uint32_t i, k;

	for (i = 0; i < p->nips && p->nports > 0; i++) {
		for (k = 0; k < p->nports; k++)
			if (!is_taken(b->pods, p, k))
				put_port(n, &p->ports[k], &p->ips[i], o);
		(void)ip_print(&p->ips[i], text);
		element(n, "self", p->ips[i].family, o);
		pin_out_printf(o, "%s . %s }\n", text, text);
	}
}

/* Every range and node of the family, as one set that nft makes of them: in a
 * named one it would take ranges together that this very step removes. */
static void
put_inside(const struct bridge *b, uint16_t family, struct pin_out *o)
{
	const struct net_node *node;
	char text[IP_TEXT_MAX];
	uint32_t i;

	for (i = 0; i < b->own.ncidrs; i++)
		if (b->own.cidrs[i].ip.family == family)
			pin_out_printf(o, "%s, ", cidr_print(&b->own.cidrs[i],
			    text));
	for (node = b->nodes; node != NULL; node = node->next) {
		for (i = 0; i < node->ncidrs; i++)
			if (node->cidrs[i].ip.family == family)
				pin_out_printf(o, "%s, ", cidr_print(
				    &node->cidrs[i], text));
		for (i = 0; i < node->nips; i++)
			if (node->ips[i].family == family)
				pin_out_printf(o, "%s, ", ip_print(
				    &node->ips[i], text));
	}
}

/* With b->lock. */
static void
put_all(const struct bridge *b, struct pin_out *o)
{
	const char *table = b->names.table, *ip;
	const struct net_pod *p;
	char text[IP_TEXT_MAX];
	uint32_t i;

	put_frame(&b->names, o);
	/* A node would unwrap such a packet and believe its inner source. */
	pin_out_printf(o, "add rule inet %s guard iifname %s udp dport %u "
	    "drop\n", table, b->names.bridge, b->vxlan_port);
	for (i = 0; i < b->own.ncidrs; i++) {
		ip = b->own.cidrs[i].ip.family == 6 ? "ip6" : "ip";
		pin_out_printf(o, "add rule inet %s postrouting %s saddr %s "
		    "jump leaving\n", table, ip, cidr_print(&b->own.cidrs[i],
		    text));
		pin_out_printf(o, "add rule inet %s leaving %s daddr { ",
		    table, ip);
		put_inside(b, b->own.cidrs[i].ip.family, o);
		pin_out_cstr(o, "} return\n");
	}
	pin_out_printf(o, "add rule inet %s leaving masquerade\n", table);
	for (p = b->pods; p != NULL; p = p->next)
		put_pod(b, p, o);
}

int
rules_apply(struct bridge *b, struct pin_err *err)
{
	struct pin_out text;
	int rc;

	pin_out_init(&text, NULL, NFT_TEXT_MAX);
	(void)pthread_mutex_lock(&b->rules);
	(void)pthread_mutex_lock(&b->lock);
	put_all(b, &text);
	(void)pthread_mutex_unlock(&b->lock);
	if (b->removes_policies)
		nft_remove_policy_chains(&b->names, &text);
	rc = nft_run(&text, err);
	if (rc == PIN_OK)
		b->removes_policies = 0;
	(void)pthread_mutex_unlock(&b->rules);
	pin_out_fini(&text);
	return (rc);
}

void
rules_remove(struct bridge *b)
{
	struct pin_out text;

	pin_out_init(&text, NULL, NFT_TEXT_MAX);
	/* Deleting what is not there would be an error. */
	pin_out_printf(&text, "add table inet %s\ndelete table inet %s\n",
	    b->names.table, b->names.table);
	(void)pthread_mutex_lock(&b->rules);
	(void)nft_run(&text, NULL);
	(void)pthread_mutex_unlock(&b->rules);
	pin_out_fini(&text);
}
