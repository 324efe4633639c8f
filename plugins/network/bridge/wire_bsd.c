/* SPDX-License-Identifier: BSD-2-Clause
 *
 * wire_bsd.c -- no bridge here: network namespaces are Linux's.
 * Control thread. Contract: bridge.h. */
#include "bridge.h"

int
wire_can(struct pin_err *err)
{
	return (pin_err_set(err, PIN_EUNAVAIL, "the network plugin bridge is "
	    "for Linux; take network = { plugin = \"host\"; }"));
}

/* Nobody comes past wire_can. */

int
wire_base(const struct bridge *b, const struct pin_cidr *own, uint32_t nown,
    uint32_t *mtu, struct pin_err *err)
{
	(void)b;
	(void)own;
	(void)nown;
	(void)mtu;
	return (wire_can(err));
}

int
wire_make(const struct bridge *b, const struct net_pod *p,
    const struct pin_ip *gateways, uint32_t mtu, const char *userns,
    char netns[256], struct pin_err *err)
{
	(void)b;
	(void)p;
	(void)gateways;
	(void)mtu;
	(void)userns;
	(void)netns;
	return (wire_can(err));
}

int
wire_remove(const struct bridge *b, const char *uid, struct pin_err *err)
{
	(void)b;
	(void)uid;
	return (wire_can(err));
}

void
wire_sweep(const struct bridge *b)
{
	(void)b;
}

void
wire_end(const struct bridge *b)
{
	(void)b;
}

int
ways_set(const struct bridge *b, const struct net_node *nodes,
    const struct net_node *own, struct pin_err *err)
{
	(void)b;
	(void)nodes;
	(void)own;
	return (wire_can(err));
}
