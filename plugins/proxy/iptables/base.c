/* SPDX-License-Identifier: BSD-2-Clause
 *
 * base.c -- the chains that all Services share. Each is declared, which
 * empties it, and then filled.
 * Proxy loop. Contract: iptables.h. */
#include "core/net/ip.h"
#include "iptables.h"

#define NEW	"-m conntrack --ctstate NEW"

static int
is_of(const struct pin_cidr *c, int is_ip6)
{
	return ((c->ip.family == 6) == is_ip6);
}

static void
declare(const struct iptables *t, struct pin_out *o, const char *letters)
{
	for (; *letters != '\0'; letters++)
		pin_out_printf(o, ":%s-%c - [0:0]\n", t->agent, *letters);
}

/* Connection tracking may begin with these rules, and then takes the next
 * packet of an established connection of proxy/userspace for a new one. */
static void
skip_established(const struct iptables *t, struct pin_out *o,
    const char *letters)
{
	for (; *letters != '\0'; letters++)
		pin_out_printf(o,
		    "-A %s-%c -p tcp --tcp-flags SYN NONE -j RETURN\n",
		    t->agent, *letters);
}

/* Node ports: at which of this node's addresses. */
static void
put_node_ports(const struct iptables *t, struct pin_out *o, int is_ip6)
{
	char range[IP_TEXT_MAX];

	/* What leaves ::1 finds no way back. */
	if (is_ip6)
		pin_out_printf(o, "-A %s-A -d ::1/128 -j RETURN\n", t->agent);
	else if (!t->loopback_ports)
		pin_out_printf(o, "-A %s-A -d 127.0.0.0/8 -j RETURN\n",
		    t->agent);
	for (uint32_t i = 0; i < t->nnodes; i++)
		if (is_of(&t->nodes[i], is_ip6))
			pin_out_printf(o, "-A %s-A -d %s -j %s-N\n", t->agent,
			    cidr_print(&t->nodes[i], range), t->agent);
}

/* S: ways in; A: addresses of node ports, N: these; M: marks; O: who comes from
 * outside the pods; P: after routing. */
void
ipt_base_nat(const struct iptables *t, struct pin_out *o, int is_ip6)
{
	const char *a = t->agent;
	char range[IP_TEXT_MAX];
	int has_pods = 0;

	declare(t, o, "SANMOP");
	skip_established(t, o, "SA");
	for (int i = 0; i < 2; i++) {
		const char *hook = i ? "OUTPUT" : "PREROUTING";

		pin_out_printf(o, "-I %s 1 -m addrtype --dst-type LOCAL -j %s-A"
		    "\n-I %s 1 -j %s-S\n", hook, a, hook, a);
	}
	pin_out_printf(o, "-I POSTROUTING 1 -j %s-P\n", a);
	pin_out_printf(o, "-A %s-M -j MARK --or-mark 0x%x\n", a, t->mark);
	pin_out_printf(o, "-A %s-P -o lo -j RETURN\n"
	    "-A %s-P -m mark ! --mark 0x%x/0x%x -j RETURN\n"
	    "-A %s-P -j MARK --xor-mark 0x%x\n"
	    "-A %s-P -j MASQUERADE --random-fully\n", a, a, t->mark, t->mark,
	    a, t->mark, a);
	pin_out_printf(o, "-A %s-O -m addrtype --src-type LOCAL -g %s-M\n", a,
	    a);
	for (uint32_t i = 0; i < t->npods; i++) {
		if (!is_of(&t->pods[i], is_ip6))
			continue;
		has_pods = 1;
		pin_out_printf(o, "-A %s-O -s %s -j RETURN\n", a,
		    cidr_print(&t->pods[i], range));
	}
	if (has_pods)
		pin_out_printf(o, "-A %s-O -j %s-M\n", a, a);
	put_node_ports(t, o, is_ip6);
}

/* R: refused and dropped; U: what is left for cluster IPs; T: what is on its
 * way through. */
void
ipt_base_filter(const struct iptables *t, struct pin_out *o, int is_ip6)
{
	const char *a = t->agent;
	static const char *const hooks[] = { "INPUT", "FORWARD", "OUTPUT" };
	char range[IP_TEXT_MAX];

	declare(t, o, "RUT");
	skip_established(t, o, "RU");
	for (size_t i = 0; i < PIN_LEN(hooks); i++)
		pin_out_printf(o, "-I %s 1 " NEW " -j %s-U\n"
		    "-I %s 1 " NEW " -j %s-R\n", hooks[i], a, hooks[i], a);
	pin_out_printf(o, "-I FORWARD 1 -j %s-T\n"
	    /* Late replies would not be translated, and end connections. */
	    "-A %s-T -m conntrack --ctstate INVALID -j DROP\n"
	    "-A %s-T -m mark --mark 0x%x/0x%x -j ACCEPT\n", a, a, a, t->mark,
	    t->mark);
	/* Loopback may be routed: not from other machines. */
	if (!is_ip6 && t->loopback_ports)
		pin_out_printf(o, "-I INPUT 1 ! -i lo -d 127.0.0.0/8 -m "
		    "conntrack ! --ctstate RELATED,ESTABLISHED,DNAT -m comment "
		    "--comment %s-L -j DROP\n", a);
	for (uint32_t i = 0; i < t->nranges; i++)
		if (is_of(&t->ranges[i], is_ip6))
			pin_out_printf(o, "-A %s-U -d %s -j REJECT\n", a,
			    cidr_print(&t->ranges[i], range));
}
