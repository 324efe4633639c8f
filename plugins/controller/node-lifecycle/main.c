/* SPDX-License-Identifier: BSD-2-Clause
 *
 * node-lifecycle -- controller: a node that says nothing is not ready, and
 * neither are its pods; taints say what a node's conditions mean for pods.
 * Remembers when a node was last heard of: clocks of nodes are not compared.
 * Controller loop. A key is a node's name, or ZONES.
 * Contract: pintle/controller.h; upstream's node-lifecycle-controller. */
#include <stdlib.h>

#include "lifecycle.h"

#define ZONES	"zones:"	/* no node has a colon in its name */

static pin_controller_reconcile_fn lifecycle_reconcile;
static pin_controller_map_fn map_node, map_lease, map_pod;
static pin_open_fn lifecycle_open;
static pin_close_fn lifecycle_close;

static const struct pin_controller_watch lifecycle_watches[] = {
	[NODES] = { "", "v1", "nodes", map_node },
	[LEASES] = { "coordination.k8s.io", "v1", "leases", map_lease },
	[PODS] = { "", "v1", "pods", map_pod },
	{ NULL, NULL, NULL, NULL }
};

static const struct pin_controller_ops lifecycle_ops = {
	.size = sizeof(lifecycle_ops),
	.watches = lifecycle_watches,
	.reconcile = lifecycle_reconcile,
	.component = "node-controller",
};

/* A node agent renews its Lease every ten seconds, and tells everything again
 * after fifteen in which it could not. */
#define GRACE_MIN_MS	20000

static const struct pin_option lifecycle_options[] = {
	{ "grace", PIN_OPT_DURATION, 0, "50s", "how long a node may say "
	    "nothing", GRACE_MIN_MS, INT64_C(86400000) },
	{ "startup-grace", PIN_OPT_DURATION, 0, "60s", "the same before its "
	    "first status", 1000, INT64_C(86400000) },
	{ "eviction-interval", PIN_OPT_DURATION, 0, "10s", "between two nodes "
	    "of a zone that lose their pods", 1000, INT64_C(86400000) },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(CONTROLLER),
	.name = "node-lifecycle", .version = "1.0",
	.summary = "what a node's silence and conditions mean for pods",
	.options = lifecycle_options,
	.ops = &lifecycle_ops,
	.open = lifecycle_open, .close = lifecycle_close,
};

static int
lifecycle_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct lifecycle *lc = pin_xcalloc(1, sizeof(*lc));

	(void)err;
	lc->heard = since_new(pin_env_host(env));
	lc->grace_s = pin_conf_int(conf, "grace") / 1000;
	lc->startup_s = pin_conf_int(conf, "startup-grace") / 1000;
	lc->evict_s = pin_conf_int(conf, "eviction-interval") / 1000;
	*self = lc;
	return (PIN_OK);
}

static void
lifecycle_close(void *self)
{
	struct lifecycle *lc = self;

	since_free(&lc->heard);
	free(lc);
}

/* ---- which keys --------------------------------------------------------- */

static pin_node
taints(const struct pin_obj *node)
{
	return (pin_obj_at(node, pin_obj_root(node), "spec", "taints", NULL));
}

static void
map_node(void *self, struct pin_reconcile *rc, const struct pin_obj *node,
    const struct pin_obj *before, struct pin_keys *out)
{
	if (!pin_map_deleted(rc))
		(void)health_node(self, node, pin_reconcile_now(rc));
	pin_keys_add(out, PIN_STR_NONE, meta_get(node, "name"));
	if (before == NULL || pin_map_deleted(rc) ||
	    !pin_str_eq(condition_status(node, "Ready"),
	    condition_status(before, "Ready")) ||
	    !pin_obj_equal(node, taints(node), before, taints(before)))
		pin_keys_add(out, PIN_STR_NONE, PIN_STR(ZONES));
}

/* A renewal is only noted: the node's key comes back when its time is up. */
static void
map_lease(void *self, struct pin_reconcile *rc, const struct pin_obj *lease,
    const struct pin_obj *before, struct pin_keys *out)
{
	(void)before;
	(void)out;
	if (!pin_map_deleted(rc) && pin_str_is(meta_get(lease, "namespace"),
	    LEASE_NAMESPACE))
		(void)health_lease(self, lease, pin_reconcile_now(rc));
}

/* Pods are looked at when their node falls silent, never because of what they
 * say: one that is ready on a silent node is news of a node that is back, and
 * the Node's own may come later. */
static void
map_pod(void *self, struct pin_reconcile *rc, const struct pin_obj *pod,
    const struct pin_obj *before, struct pin_keys *out)
{
	(void)self;
	(void)rc;
	(void)pod;
	(void)before;
	(void)out;
}

static int
lifecycle_reconcile(void *self, struct pin_reconcile *rc, struct pin_str ns,
    struct pin_str name, struct pin_plan *plan, struct pin_err *err)
{
	const struct pin_obj *node;
	int32_t rc_code = PIN_OK;

	if (pin_str_is(name, ZONES)) {
		zones_check(self, rc, plan, err, &rc_code);
		return (rc_code);
	}
	node = pin_cache_get(rc, NODES, ns, name);
	if (node == NULL)
		health_forget(self, name);
	else if (!taints_by_condition(rc, plan, node))
		health_check(self, rc, plan, node);
	return (PIN_OK);
}
