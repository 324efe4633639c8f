/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cluster.c -- which ranges of addresses this node and the others have, as the
 * Nodes say, and the thread that makes the node's devices, rules and routes
 * follow.
 * on_node: the host's thread, which must not wait; the rest: see bridge.h.
 * Contract: bridge.h. */
#include "bridge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/net/ip.h"

/* ---- what Nodes say --------------------------------------------------- */

static uint32_t
read_ranges(const struct pin_obj *o, struct pin_cidr out[NET_FAMILIES])
{
	pin_node n = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o), "spec",
	    "podCIDRs", NULL));
	uint32_t count = 0;

	for (; n != 0 && count < NET_FAMILIES; n = pin_obj_next(o, n))
		if (cidr_parse(pin_obj_str(o, n), &out[count]))
			count++;
	return (count);
}

static uint32_t
read_addresses(const struct pin_obj *o, struct pin_ip out[PIN_POD_IPS_MAX])
{
	pin_node n = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o), "status",
	    "addresses", NULL));
	uint32_t count = 0;

	for (; n != 0 && count < PIN_POD_IPS_MAX; n = pin_obj_next(o, n))
		if (pin_str_is(pin_obj_str(o, pin_obj_get(o, n, "type")),
		    "InternalIP") && ip_parse(pin_obj_str(o, pin_obj_get(o, n,
		    "address")), &out[count]))
			count++;
	return (count);
}

static struct net_node *
node_read(struct pin_str name, const struct pin_buf *buf)
{
	struct net_node *node;
	struct pin_obj *o;
	pin_node metadata;
	struct pin_str created;

	if (buf == NULL || pin_obj_parse(NULL, (const char *)buf->data,
	    buf->len, &o, NULL) != PIN_OK)
		return (NULL);
	node = pin_xcalloc(1, sizeof(*node));
	(void)snprintf(node->name, sizeof(node->name), PIN_SFMT,
	    PIN_SARG(name));
	metadata = pin_obj_get(o, pin_obj_root(o), "metadata");
	created = member_str(o, metadata, "creationTimestamp");
	if (created.len > 0)
		(void)snprintf(node->created, sizeof(node->created), PIN_SFMT,
		    PIN_SARG(created));
	node->ncidrs = read_ranges(o, node->cidrs);
	node->nips = read_addresses(o, node->ips);
	pin_obj_free(&o);
	return (node);
}

static void
on_own_node(struct bridge *b, const struct net_node *node)
{
	/* A Node that is away for a moment takes no range from its pods. */
	if (node == NULL || node->ncidrs == 0)
		return;
	if (memcmp(b->own.cidrs, node->cidrs, sizeof(node->cidrs)) != 0)
		memset(b->last, 0, sizeof(b->last));
	b->own = *node;
}

static void
on_node(void *arg, const struct pin_view_event *ev)
{
	struct net_node *node = node_read(ev->name, ev->object), **at, *was;
	struct bridge *b = arg;

	(void)pthread_mutex_lock(&b->lock);
	if (pin_str_is(ev->name, b->node)) {
		on_own_node(b, node);
		was = node;
	} else {
		for (at = &b->nodes; *at != NULL && !pin_str_is(ev->name,
		    (*at)->name); at = &(*at)->next)
			;
		was = *at;
		if (was != NULL) {
			*at = was->next;
			b->nnodes--;
		}
		if (node != NULL && b->nnodes < BRIDGE_NODES_MAX) {
			node->next = b->nodes;
			b->nodes = node;
			b->nnodes++;
		} else if (node != NULL) {
			pin_env_log(b->env, PIN_LOG_WARN, "more than %d nodes: "
			    "no route to %s", BRIDGE_NODES_MAX, node->name);
			free(node);
		}
	}
	(void)pthread_mutex_unlock(&b->lock);
	worker_wake(b->worker);
	free(was);
}

/* ---- what follows ----------------------------------------------------- */

static struct net_node
copy_own_node(struct bridge *b)
{
	struct net_node own;

	(void)pthread_mutex_lock(&b->lock);
	own = b->own;
	(void)pthread_mutex_unlock(&b->lock);
	return (own);
}

/* With b->base. */
static int
furnish(struct bridge *b, struct pin_err *err)
{
	struct net_node own = copy_own_node(b);
	uint32_t mtu = 0;
	int rc = wire_base(b, own.cidrs, own.ncidrs, &mtu, err);

	if (rc == PIN_OK) {
		atomic_store(&b->mtu, mtu);
		rc = rules_apply(b, err);
	}
	b->has_base = rc == PIN_OK;
	return (rc);
}

int
base_make(struct bridge *b, struct pin_err *err)
{
	int rc = PIN_OK;

	(void)pthread_mutex_lock(&b->base);
	if (!b->has_base)
		rc = furnish(b, err);
	(void)pthread_mutex_unlock(&b->base);
	return (rc);
}

static struct net_node *
copy_nodes(struct bridge *b)
{
	struct net_node *first = NULL, **at = &first, *node;

	(void)pthread_mutex_lock(&b->lock);
	for (node = b->nodes; node != NULL; node = node->next) {
		*at = pin_xmalloc(sizeof(**at));
		**at = *node;
		at = &(*at)->next;
	}
	*at = NULL;
	(void)pthread_mutex_unlock(&b->lock);
	return (first);
}

static int
follow(void *arg, uint32_t *repeat_ms, struct pin_err *err)
{
	struct bridge *b = arg;
	struct net_node own = copy_own_node(b);
	struct net_node *nodes, *next;
	int rc;

	(void)repeat_ms;
	if (own.ncidrs == 0)
		return (PIN_OK);
	/* Or the routes to the Nodes not listed so far would be removed. */
	if (!pin_view_synced(b->view))
		return (pin_err_set(err, PIN_EAGAIN,
		    "the API server has not listed the Nodes yet"));
	(void)pthread_mutex_lock(&b->base);
	rc = furnish(b, err);
	(void)pthread_mutex_unlock(&b->base);
	if (rc != PIN_OK)
		return (rc);
	nodes = copy_nodes(b);
	rc = ways_set(b, nodes, &own, err);
	for (; nodes != NULL; nodes = next) {
		next = nodes->next;
		free(nodes);
	}
	return (rc);
}

int
cluster_start(struct bridge *b, struct pin_err *err)
{
	int rc;

	b->worker = worker_new(b->env, "PodNetworkFailed", follow, b);
	rc = pin_view_open(b->env, "", "nodes", on_node, b, &b->view, err);
	return (rc == PIN_OK ? worker_start(b->worker, err) : rc);
}

void
cluster_stop(struct bridge *b)
{
	worker_stop(b->worker);
	if (b->view != NULL)
		pin_view_close(&b->view);
	worker_free(&b->worker);
}
