/* SPDX-License-Identifier: BSD-2-Clause
 *
 * taint-eviction -- controller: pods leave a node with a NoExecute taint that
 * they do not tolerate, or no longer.
 * Remembers since when a node has taints that do not say so themselves.
 * Controller loop. A key is a pod.
 * Contract: pintle/controller.h; KEP-166; upstream's
 * taint-eviction-controller. */
#include <stdlib.h>

#include "common/condition.h"
#include "common/since.h"

#define FOR_EVER	INT64_MAX

enum { PODS, NODES };

static pin_controller_reconcile_fn eviction_reconcile;
static pin_controller_map_fn map_pod, map_node;
static pin_open_fn eviction_open;
static pin_close_fn eviction_close;

static const struct pin_controller_watch eviction_watches[] = {
	[PODS] = { "", "v1", "pods", map_pod },
	[NODES] = { "", "v1", "nodes", map_node },
	{ NULL, NULL, NULL, NULL }
};

static const struct pin_controller_ops eviction_ops = {
	.size = sizeof(eviction_ops),
	.watches = eviction_watches,
	.reconcile = eviction_reconcile,
	.component = "node-controller",
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(CONTROLLER),
	.name = "taint-eviction", .version = "1.0",
	.summary = "pods leave nodes whose taints they do not tolerate",
	.ops = &eviction_ops,
	.open = eviction_open, .close = eviction_close,
};

static int
eviction_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	(void)conf;
	(void)err;
	*self = since_new(pin_env_host(env));
	return (PIN_OK);
}

static void
eviction_close(void *self)
{
	struct since *tainted = self;

	since_free(&tainted);
}

/* ---- taints and tolerations --------------------------------------------- */

static struct pin_str
text(const struct pin_obj *o, pin_node n, const char *member)
{
	return (pin_obj_str(o, pin_obj_get(o, n, member)));
}

static pin_node
spec_node(const struct pin_obj *o, const char *member)
{
	return (pin_obj_at(o, pin_obj_root(o), "spec", member, NULL));
}

/* The first from `taint` on that makes pods go; 0: none. */
static pin_node
no_execute(const struct pin_obj *node, pin_node taint)
{
	while (taint != 0 && !pin_str_is(text(node, taint, "effect"),
	    "NoExecute"))
		taint = pin_obj_next(node, taint);
	return (taint);
}

static pin_node
first_taint(const struct pin_obj *node)
{
	return (no_execute(node, pin_obj_first(node, spec_node(node,
	    "taints"))));
}

static pin_node
next_taint(const struct pin_obj *node, pin_node taint)
{
	return (no_execute(node, pin_obj_next(node, taint)));
}

static int
tolerates(const struct pin_obj *pod, pin_node toleration,
    const struct pin_obj *node, pin_node taint)
{
	struct pin_str effect = text(pod, toleration, "effect"),
	    key = text(pod, toleration, "key"),
	    operator = text(pod, toleration, "operator");

	if (effect.len > 0 && !pin_str_is(effect, "NoExecute"))
		return (0);
	if (key.len > 0 && !pin_str_eq(key, text(node, taint, "key")))
		return (0);
	if (pin_str_is(operator, "Exists"))
		return (1);
	return ((operator.len == 0 || pin_str_is(operator, "Equal")) &&
	    key.len > 0 && pin_str_eq(text(pod, toleration, "value"),
	    text(node, taint, "value")));
}

/* How long the pod may stay with this taint, in seconds: the first toleration
 * that fits says it. */
static int64_t
patience(const struct pin_obj *pod, const struct pin_obj *node,
    pin_node taint)
{
	pin_node t = pin_obj_first(pod, spec_node(pod, "tolerations"));
	int64_t seconds = FOR_EVER;

	while (t != 0 && !tolerates(pod, t, node, taint))
		t = pin_obj_next(pod, t);
	if (t == 0)
		return (0);
	(void)pin_obj_i64(pod, pin_obj_get(pod, t, "tolerationSeconds"),
	    &seconds);
	return (seconds > 0 ? seconds : 0);
}

/* ---- since when --------------------------------------------------------- */

/* What people write has no time: it is counted from when their taints of this
 * node last changed. */
static int64_t
untimed_since(struct since *tainted, struct pin_reconcile *rc,
    const struct pin_obj *node)
{
	struct pin_out out;
	pin_node taint;

	pin_out_init(&out, pin_reconcile_arena(rc), 1 << 20);
	for (taint = first_taint(node); taint != 0;
	    taint = next_taint(node, taint))
		if (text(node, taint, "timeAdded").len == 0)
			pin_obj_write(node, taint, &out);
	return (since(tainted, meta_get(node, "name"), (struct pin_str){
	    out.p, out.len }, pin_reconcile_now(rc)));
}

static int64_t
later(int64_t a, int64_t b)
{
	return (a > b ? a : b);
}

/* Since when the pod and the taint have been together. */
static int64_t
together_since(struct since *tainted, struct pin_reconcile *rc,
    const struct pin_obj *pod, const struct pin_obj *node, pin_node taint)
{
	int64_t added = meta_seconds(text(node, taint, "timeAdded")),
	    created = meta_seconds(meta_get(pod, "creationTimestamp")),
	    bound = meta_seconds(condition_str(pod, "PodScheduled",
	    "lastTransitionTime"));

	if (added == 0)
		added = untimed_since(tainted, rc, node);
	return (later(added, later(created, bound)));
}

/* ---- which keys --------------------------------------------------------- */

static void
map_pod(void *self, struct pin_reconcile *rc, const struct pin_obj *pod,
    const struct pin_obj *before, struct pin_keys *out)
{
	struct pin_str name = pin_obj_str(pod, spec_node(pod, "nodeName"));
	const struct pin_obj *node;

	(void)self;
	if (name.len == 0 || pin_map_deleted(rc) || (before != NULL &&
	    pin_str_eq(name, pin_obj_str(before, spec_node(before,
	    "nodeName"))) && pin_obj_equal(pod, spec_node(pod, "tolerations"),
	    before, spec_node(before, "tolerations"))))
		return;
	node = pin_cache_get(rc, NODES, PIN_STR_NONE, name);
	if (node != NULL && first_taint(node) != 0)
		pin_keys_add(out, meta_get(pod, "namespace"), meta_get(pod,
		    "name"));
}

struct tenants {
	struct pin_str	 node;
	struct pin_keys	*out;
};

static int
add_tenant(void *arg, const struct pin_obj *pod)
{
	struct tenants *t = arg;

	if (pin_str_eq(t->node, pin_obj_str(pod, spec_node(pod, "nodeName"))))
		pin_keys_add(t->out, meta_get(pod, "namespace"), meta_get(pod,
		    "name"));
	return (0);
}

static void
map_node(void *self, struct pin_reconcile *rc, const struct pin_obj *node,
    const struct pin_obj *before, struct pin_keys *out)
{
	struct tenants t = { .node = meta_get(node, "name"), .out = out };

	if (pin_map_deleted(rc) || first_taint(node) == 0)
		since_forget(self, t.node);
	else if (before == NULL || !pin_obj_equal(node, spec_node(node,
	    "taints"), before, spec_node(before, "taints")))
		pin_cache_list(rc, PODS, PIN_STR_NONE, add_tenant, &t);
}

/* ---- going -------------------------------------------------------------- */

static void
evict(struct pin_reconcile *rc, struct pin_plan *plan,
    const struct pin_obj *pod)
{
	static const struct pod_verdict verdict = {
	    .type = "DisruptionTarget", .status = "True",
	    .reason = "DeletionByTaintManager",
	    .message = "Taint manager: deleting due to NoExecute taint" };
	struct pin_target target = meta_target(pod, "", "v1", "pods");

	pin_plan_event(plan, pod, "Normal", "TaintManagerEviction",
	    "Marking for deletion Pod " PIN_SFMT "/" PIN_SFMT,
	    PIN_SARG(target.namespace), PIN_SARG(target.name));
	if (!pod_ended(pod))
		plan_pod_verdict(rc, plan, pod, &verdict);
	pin_plan_delete(plan, &target, NULL);
}

static int
eviction_reconcile(void *self, struct pin_reconcile *rc, struct pin_str ns,
    struct pin_str name, struct pin_plan *plan, struct pin_err *err)
{
	const struct pin_obj *pod = pin_cache_get(rc, PODS, ns, name), *node;
	int64_t now = pin_reconcile_now(rc), end = FOR_EVER, seconds, from;
	pin_node taint;

	(void)err;
	if (pod == NULL || meta_deleted(pod))
		return (PIN_OK);
	node = pin_cache_get(rc, NODES, PIN_STR_NONE, pin_obj_str(pod,
	    spec_node(pod, "nodeName")));
	taint = node != NULL ? first_taint(node) : 0;
	for (; taint != 0; taint = next_taint(node, taint)) {
		seconds = patience(pod, node, taint);
		if (seconds == FOR_EVER)
			continue;
		from = together_since(self, rc, pod, node, taint);
		if (seconds == 0)
			end = now;
		else if (from + seconds < end)
			end = from + seconds;
	}
	if (end <= now)
		evict(rc, plan, pod);
	else if (end != FOR_EVER)
		pin_plan_requeue(plan, (uint64_t)(end - now) * 1000);
	return (PIN_OK);
}
