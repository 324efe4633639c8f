/* SPDX-License-Identifier: BSD-2-Clause
 *
 * warn_policy.c -- whether a NetworkPolicy has an effect depends on each node's
 * configuration. Agents publish that in an annotation of their Node.
 * Front loop. Contract: warn.h; docs/network-policy.md. */
#include "core/apiserver/request/warn.h"

struct census {
	struct pin_arena *arena;
	uint32_t	 nodes, unenforced;
	struct pin_str	 example;	/* the first that does not enforce */
};

static int
count_node(void *arg, const struct pin_kv *kv)
{
	const char *json = (const char *)kv->value->data;
	struct census *census = arg;
	struct pin_obj *node;
	pin_node metadata, name, enforces;

	if (pin_obj_parse(NULL, json, kv->value->len, &node, NULL) != PIN_OK)
		return (0);
	metadata = pin_obj_get(node, pin_obj_root(node), "metadata");
	name = pin_obj_get(node, metadata, "name");
	enforces = pin_obj_at(node, metadata, "annotations",
	    "pintle.dev/network-policy", NULL);
	census->nodes++;
	if (!pin_str_is(pin_obj_str(node, enforces), "true")) {
		if (census->unenforced == 0)
			census->example = pin_arena_str(census->arena,
			    pin_obj_str(node, name));
		census->unenforced++;
	}
	pin_obj_free(&node);
	return (0);
}

static void
count_nodes(struct request *r, struct census *census)
{
	const struct pin_res_row *nodes;
	struct pin_range range = { .size = sizeof(range) };
	struct pin_range_result result = { .size = sizeof(result) };
	struct pin_err ignored = PIN_ERR_INIT;
	char *end;

	nodes = pin_res_find(r->schema, "", "v1", "nodes");
	range.start = store_key(r->arena, r->schema, nodes, PIN_STR_NONE,
	    PIN_STR_NONE);
	end = pin_arena_strndup(r->arena, range.start.p, range.start.len);
	if (end == NULL || range.start.len == 0)
		return;
	end[range.start.len - 1]++;
	range.end = (struct pin_str){ end, range.start.len };
	(void)r->srv->store->range(r->srv->store_self, &range, count_node,
	    census, &result, &ignored);
}

void
warn_unenforced_policy(struct request *r)
{
	struct census census = { .arena = r->arena };

	if (!pin_str_is(r->info.resource, "networkpolicies") ||
	    !pin_str_is(r->info.group, "networking.k8s.io"))
		return;
	count_nodes(r, &census);
	if (census.unenforced > 0)
		request_warn(r, "NetworkPolicy is not enforced by the agent on "
		    "%u of %u nodes: " PIN_SFMT " has no network-policy in its "
		    "configuration", census.unenforced, census.nodes,
		    PIN_SARG(census.example));
}
