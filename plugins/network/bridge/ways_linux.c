/* SPDX-License-Identifier: BSD-2-Clause
 *
 * ways_linux.c -- how packets come to the pods of other nodes: by that node
 * itself where it is on a link of ours, else through a vxlan, whose neighbours
 * and stations are told from the Nodes and never learned:
 *
 *	10.244.1.0/24 via 192.0.2.2 dev eth0
 *	10.244.2.0/24 via 10.244.2.1 dev pinvxXXXXXXXX
 *	    10.244.2.1 has the hardware address of that node's vxlan, which is
 *	    at 198.51.100.7
 *
 * There is a vxlan as soon as there is another node: it may not know that we
 * share a link.
 * The cluster's thread. Contract: bridge.h. */
#define _GNU_SOURCE

#include "bridge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/net/ip.h"
#include "core/net/links_linux.h"

#define PROTOCOL	80	/* 'P', of routes that are ours */
#define VXLAN_ID	80

struct ways {
	const struct bridge *b;
	struct nl	*nl;
	const struct net_node *own, *others;
	uint32_t	 metric;	/* of this agent's routes */
	struct link	 vxlan;		/* index 0: not needed so far */
	struct route	*set;		/* as it has to be */
	uint32_t	 nset;
	struct route	*old;		/* as it is */
	uint32_t	 nold;
};

/* Of a node's vxlan, as all others can tell it: from the node's name. */
static void
mac_of(const char *node, uint8_t mac[6])
{
	uint64_t h = 14695981039346656037u;	/* FNV-1a */
	int i;

	for (; *node != '\0'; node++)
		h = (h ^ (uint8_t)*node) * 1099511628211u;
	mac[0] = 0x0a;			/* local, of one station */
	for (i = 1; i < 6; i++)
		mac[i] = (uint8_t)(h >> 8 * i);
}

static int
vxlan_make(struct ways *w, struct pin_err *err)
{
	const struct bridge *b = w->b;
	uint8_t mac[6];
	int rc;

	if (w->vxlan.index != 0)
		return (PIN_OK);
	if (b->nnode_ips == 0)
		return (pin_err_set(err, PIN_EUNAVAIL, "this node has no "
		    "address for a vxlan"));
	mac_of(b->node, mac);
	link_make_vxlan(w->nl, b->names.vxlan, VXLAN_ID, b->vxlan_port,
	    &b->node_ips[0], mac);
	rc = nl_run(w->nl, NULL, NULL, err);
	if (rc != PIN_OK && rc != PIN_EEXISTS)
		return (rc);
	/* Else it is that of another agent in this network. */
	rc = link_get(w->nl, b->names.vxlan, &w->vxlan, err);
	if (rc != PIN_OK)
		return (rc);
	link_up(w->nl, w->vxlan.index);
	return (nl_run(w->nl, NULL, NULL, err));
}

/* The address by which this node talks with pods elsewhere: their answers find
 * the way back by the range it is of. */
static struct pin_ip
own_address(const struct ways *w, uint16_t family)
{
	struct pin_ip none = { 0 };
	uint32_t i;

	for (i = 0; i < w->own->ncidrs; i++)
		if (w->own->cidrs[i].ip.family == family)
			return (cidr_nth(&w->own->cidrs[i], 1));
	return (none);
}

static int
by_vxlan(struct ways *w, const struct net_node *node,
    const struct pin_ip *machine, struct route *r, struct pin_err *err)
{
	uint8_t mac[6];
	int rc = vxlan_make(w, err);

	if (rc != PIN_OK)
		return (rc);
	mac_of(node->name, mac);
	r->index = w->vxlan.index;
	r->via = cidr_nth(&r->to, 1);
	r->from = own_address(w, r->to.ip.family);
	r->is_onlink = 1;
	neighbour_set(w->nl, r->index, &r->via, mac);
	station_set(w->nl, r->index, mac, machine);
	return (PIN_OK);
}

enum { NOWHERE, HERE, ON_LINK, FAR };

/* A node may have several addresses: that which is on a link of ours is its
 * own way in. */
static int
place_of(struct ways *w, const struct net_node *node, uint16_t family,
    struct route *r)
{
	int place = NOWHERE;
	struct route out;
	uint32_t i;

	for (i = 0; i < node->nips; i++) {
		if (route_get(w->nl, &node->ips[i], &out, NULL) != PIN_OK)
			continue;
		if (out.is_local)
			return (HERE);
		if (out.via.family == 0 && node->ips[i].family == family &&
		    place != ON_LINK) {
			r->via = node->ips[i];
			r->index = out.index;
			place = ON_LINK;
		} else if (place == NOWHERE)
			place = FAR;
	}
	return (place);
}

static int
way_to(struct ways *w, const struct net_node *node, const struct pin_cidr *c,
    struct pin_err *err)
{
	struct route r = { .to = *c, .metric = w->metric,
	    .protocol = PROTOCOL };
	int place = place_of(w, node, c->ip.family, &r);
	int rc = overlap_check(node, w->own, err);

	if (rc == PIN_OK)
		rc = overlap_check_older(node, w->others, err);
	if (rc != PIN_OK)
		return (rc);
	if (place == HERE || node->nips == 0)	/* another agent of this */
		return (PIN_OK);		/* machine; or not said yet */
	if (place == NOWHERE)
		return (pin_err_set(err, PIN_EUNAVAIL, "there is no route to "
		    "any of its addresses"));
	if (place == FAR)
		rc = by_vxlan(w, node, &node->ips[0], &r, err);
	else				/* it may see us otherwise */
		(void)vxlan_make(w, NULL);
	if (rc != PIN_OK)
		return (rc);
	route_set(w->nl, &r);
	w->set = pin_xrealloc(w->set, (w->nset + 1) * sizeof(*w->set));
	w->set[w->nset++] = r;
	return (nl_run(w->nl, NULL, NULL, err));
}

static void
see_route(void *arg, const struct route *r)
{
	struct ways *w = arg;

	if (r->metric != w->metric)
		return;
	w->old = pin_xrealloc(w->old, (w->nold + 1) * sizeof(*w->old));
	w->old[w->nold++] = *r;
}

static int
is_wanted(const struct ways *w, const struct route *r)
{
	uint32_t i;

	for (i = 0; i < w->nset; i++)
		if (w->set[i].to.bits == r->to.bits && ip_eq(
		    &w->set[i].to.ip, &r->to.ip))
			return (1);
	return (0);
}

static int
remove_others(struct ways *w, struct pin_err *err)
{
	int rc = route_each(w->nl, PROTOCOL, see_route, w, err);
	uint32_t i;

	for (i = 0; i < w->nold; i++)
		if (!is_wanted(w, &w->old[i])) {
			route_remove(w->nl, &w->old[i]);
			if (w->old[i].index == w->vxlan.index)
				neighbour_remove(w->nl, w->vxlan.index,
				    &w->old[i].via);
		}
	if (w->vxlan.index == 0)
		link_remove(w->nl, w->b->names.vxlan);
	return (rc == PIN_OK ? nl_run(w->nl, NULL, NULL, err) : rc);
}

int
ways_set(const struct bridge *b, const struct net_node *nodes,
    const struct net_node *own, struct pin_err *err)
{
	struct ways w = { .b = b, .own = own, .others = nodes };
	unsigned int number = 0;
	uint32_t i;
	int rc = nl_open(NETLINK_ROUTE, -1, &w.nl, err), one;

	if (rc != PIN_OK)
		return (rc);
	(void)sscanf(b->names.id, "%8x", &number);
	w.metric = 1024 + number % (1u << 20);
	for (; nodes != NULL; nodes = nodes->next)
		for (i = 0; i < nodes->ncidrs; i++) {
			/* One that cannot be reached keeps no other back. */
			one = way_to(&w, nodes, &nodes->cidrs[i], rc == PIN_OK ?
			    err : NULL);
			if (one != PIN_OK && rc == PIN_OK)
				rc = pin_err_wrap(err, "the way to pods of "
				    "node %s", nodes->name);
		}
	one = remove_others(&w, rc == PIN_OK ? err : NULL);
	nl_close(&w.nl);
	free(w.set);
	free(w.old);
	return (rc != PIN_OK ? rc : one);
}
