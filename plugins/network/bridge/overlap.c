/* SPDX-License-Identifier: BSD-2-Clause
 *
 * overlap.c -- podCIDRs that overlap, which happens when they are set by hand.
 * The older Node keeps its range, so that a new one cannot take the traffic of
 * running pods. All agents come to the same decision.
 * Pure. Contract: bridge.h. */
#include "bridge.h"

#include <string.h>

#include "core/net/ip.h"

int
ranges_overlap(const struct pin_cidr *a, const struct pin_cidr *b)
{
	return (cidr_has(a, &b->ip) || cidr_has(b, &a->ip));
}

int
overlap_check(const struct net_node *node, const struct net_node *other,
    struct pin_err *err)
{
	char ours[IP_TEXT_MAX], theirs[IP_TEXT_MAX];

	for (uint32_t i = 0; i < node->ncidrs; i++)
		for (uint32_t k = 0; k < other->ncidrs; k++) {
			if (!ranges_overlap(&node->cidrs[i], &other->cidrs[k]))
				continue;
			return (pin_err_set(err, PIN_ECONFLICT,
			    "podCIDR %s of node %s overlaps %s of node %s",
			    cidr_print(&node->cidrs[i], ours), node->name,
			    cidr_print(&other->cidrs[k], theirs), other->name));
		}
	return (PIN_OK);
}

static int
is_older(const struct net_node *a, const struct net_node *b)
{
	int order = strcmp(a->created, b->created);

	return (order != 0 ? order < 0 : strcmp(a->name, b->name) < 0);
}

int
overlap_check_older(const struct net_node *node, const struct net_node *list,
    struct pin_err *err)
{
	int rc = PIN_OK;

	for (; list != NULL && rc == PIN_OK; list = list->next)
		if (is_older(list, node))
			rc = overlap_check(node, list, err);
	return (rc);
}
