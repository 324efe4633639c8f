/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pod-garbage-collector -- controller: takes away pods that no node agent will
 * ever end: of nodes that are gone or out of service, never scheduled ones,
 * and the oldest of too many that have finished.
 * Remembers since when a node is gone, and how many pods have finished.
 * Controller loop. A key is a pod, a node's name, or FINISHED.
 * Contract: pintle/controller.h; upstream's pod-garbage-collector. */
#include <stdlib.h>
#include <string.h>

#include "common/condition.h"
#include "common/since.h"

#define FINISHED	"finished:"	/* no node has a colon in its name */
#define OUT_OF_SERVICE	"node.kubernetes.io/out-of-service"

enum { PODS, NODES };

static pin_controller_reconcile_fn gc_reconcile;
static pin_controller_map_fn map_pod, map_node;
static pin_open_fn gc_open;
static pin_close_fn gc_close;

static const struct pin_controller_watch gc_watches[] = {
	[PODS] = { "", "v1", "pods", map_pod },
	[NODES] = { "", "v1", "nodes", map_node },
	{ NULL, NULL, NULL, NULL }
};

static const struct pin_controller_ops gc_ops = {
	.size = sizeof(gc_ops),
	.watches = gc_watches,
	.reconcile = gc_reconcile,
	.component = "pod-garbage-collector",
};

static const struct pin_option gc_options[] = {
	{ "node-gone", PIN_OPT_DURATION, 0, "40s", "within this time a node "
	    "that is made again finds its pods", 1000, INT64_C(86400000) },
	{ "finished-max", PIN_OPT_INT, 0, "12500", "finished pods that are "
	    "kept; 0: all", 0, INT32_MAX },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(CONTROLLER),
	.name = "pod-garbage-collector", .version = "1.0",
	.summary = "takes away pods that nobody else will",
	.options = gc_options,
	.ops = &gc_ops,
	.open = gc_open, .close = gc_close,
};

struct gc {
	struct since	*gone;		/* nodes */
	int64_t		 gone_s;	/* how long they may be */
	int64_t		 finished_max;
	int64_t		 finished;	/* pods in the cache */
};

/* The pods of one reconcile. */
struct found {
	struct gc	*gc;
	struct pin_reconcile *rc;
	struct pin_str	 node;
	const struct pin_obj **pods;
	uint32_t	 n, cap;
	int32_t		 rc_code, pad;
};

static int
gc_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct gc *gc = pin_xcalloc(1, sizeof(*gc));

	(void)err;
	gc->gone = since_new(pin_env_host(env));
	gc->gone_s = pin_conf_int(conf, "node-gone") / 1000;
	gc->finished_max = pin_conf_int(conf, "finished-max");
	*self = gc;
	return (PIN_OK);
}

static void
gc_close(void *self)
{
	struct gc *gc = self;

	since_free(&gc->gone);
	free(gc);
}

/* ---- which keys --------------------------------------------------------- */

static struct pin_str
node_of(const struct pin_obj *pod)
{
	return (pin_obj_str(pod, pin_obj_at(pod, pin_obj_root(pod), "spec",
	    "nodeName", NULL)));
}

/* An administrator says that it will not come back. */
static int
is_out_of_service(const struct pin_obj *node)
{
	pin_node t;

	if (condition_is(node, "Ready", "True"))
		return (0);
	t = pin_obj_at(node, pin_obj_root(node), "spec", "taints", NULL);
	for (t = pin_obj_first(node, t); t != 0; t = pin_obj_next(node, t))
		if (pin_str_is(pin_obj_str(node, pin_obj_get(node, t, "key")),
		    OUT_OF_SERVICE))
			return (1);
	return (0);
}

static void
count_finished(struct gc *gc, const struct pin_reconcile *rc,
    const struct pin_obj *pod, const struct pin_obj *before,
    struct pin_keys *out)
{
	int is = !pin_map_deleted(rc) && pod_ended(pod),
	    was = before != NULL && pod_ended(before);

	gc->finished += is - was;
	if (is && !was && gc->finished_max > 0 &&
	    gc->finished > gc->finished_max)
		pin_keys_add(out, PIN_STR_NONE, PIN_STR(FINISHED));
}

static void
map_pod(void *self, struct pin_reconcile *rc, const struct pin_obj *pod,
    const struct pin_obj *before, struct pin_keys *out)
{
	struct pin_str node = node_of(pod);
	const struct pin_obj *host;

	count_finished(self, rc, pod, before, out);
	if (pin_map_deleted(rc))
		return;
	if (node.len == 0) {
		if (meta_deleted(pod))
			pin_keys_add(out, meta_get(pod, "namespace"),
			    meta_get(pod, "name"));
		return;
	}
	if (before != NULL && pin_str_eq(node, node_of(before)) &&
	    meta_deleted(pod) == meta_deleted(before))
		return;
	host = pin_cache_get(rc, NODES, PIN_STR_NONE, node);
	if (host == NULL || (meta_deleted(pod) && is_out_of_service(host)))
		pin_keys_add(out, PIN_STR_NONE, node);
}

static void
map_node(void *self, struct pin_reconcile *rc, const struct pin_obj *node,
    const struct pin_obj *before, struct pin_keys *out)
{
	(void)self;
	(void)before;
	if (pin_map_deleted(rc) || is_out_of_service(node))
		pin_keys_add(out, PIN_STR_NONE, meta_get(node, "name"));
}

/* ---- finding pods ------------------------------------------------------- */

static void
keep(struct found *f, const struct pin_obj *pod)
{
	const struct pin_obj **more;
	uint32_t cap;

	if (f->n == f->cap) {
		cap = f->cap == 0 ? 64 : f->cap * 2;
		more = pin_arena_grow(pin_reconcile_arena(f->rc), f->pods,
		    f->cap * sizeof(*more), cap * sizeof(*more));
		if (more == NULL) {
			f->rc_code = PIN_ENOMEM;
			return;
		}
		f->pods = more;
		f->cap = cap;
	}
	f->pods[f->n++] = pod;
}

/* Only a finalizer holds it: there is nothing more to do. */
static int
is_done(const struct pin_obj *pod)
{
	int64_t grace = -1;

	(void)pin_obj_i64(pod, pin_obj_at(pod, pin_obj_root(pod), "metadata",
	    "deletionGracePeriodSeconds", NULL), &grace);
	return (meta_deleted(pod) && pod_ended(pod) && grace <= 0);
}

static int
keep_of_node(void *arg, const struct pin_obj *pod)
{
	struct found *f = arg;

	if (pin_str_eq(node_of(pod), f->node) && !is_done(pod))
		keep(f, pod);
	return (f->rc_code != PIN_OK);
}

static int
keep_finished(void *arg, const struct pin_obj *pod)
{
	struct found *f = arg;

	if (pod_ended(pod) && !meta_deleted(pod))
		keep(f, pod);
	return (f->rc_code != PIN_OK);
}

/* ---- taking them away --------------------------------------------------- */

/* No agent will say that they have ended, so it is said here. First all that
 * is said, then the deletions: each kind runs at once. */
static void
take_away(struct found *f, struct pin_plan *plan,
    const struct pod_verdict *verdict)
{
	struct pin_target target;
	uint32_t i;

	for (i = 0; i < f->n; i++)
		if (!pod_ended(f->pods[i]))
			plan_pod_verdict(f->rc, plan, f->pods[i], verdict);
	for (i = 0; i < f->n; i++) {
		target = meta_target(f->pods[i], "", "v1", "pods");
		pin_plan_delete_now(plan, &target);
	}
}

static void
node_is_gone(struct found *f, struct pin_plan *plan)
{
	static const struct pod_verdict orphaned = {
	    .type = "DisruptionTarget", .status = "True",
	    .reason = "DeletionByPodGC",
	    .message = "PodGC: node no longer exists", .phase = "Failed" };
	struct pin_target target = { .group = "", .version = "v1",
	    .resource = "nodes", .name = f->node };
	int64_t now = pin_reconcile_now(f->rc), end;
	const struct pin_obj *live;

	end = since(f->gc->gone, f->node, PIN_STR_NONE, now) +
	    f->gc->gone_s;
	if (now < end)
		pin_plan_requeue(plan, (uint64_t)(end - now) * 1000);
	else if (!pin_live_result(f->rc, &target, &live))
		pin_plan_live(plan, &target);
	else if (live == NULL)
		take_away(f, plan, &orphaned);
}

static void
reconcile_node(struct found *f, struct pin_plan *plan)
{
	static const struct pod_verdict ended = { .phase = "Failed" };
	const struct pin_obj *node = pin_cache_get(f->rc, NODES, PIN_STR_NONE,
	    f->node);
	uint32_t i, n = 0;

	if (node == NULL || is_out_of_service(node))
		pin_cache_list(f->rc, PODS, PIN_STR_NONE, keep_of_node, f);
	if (node == NULL && f->n > 0) {
		node_is_gone(f, plan);
		return;
	}
	since_forget(f->gc->gone, f->node);
	for (i = 0; i < f->n; i++)
		if (meta_deleted(f->pods[i]))
			f->pods[n++] = f->pods[i];
	f->n = n;
	take_away(f, plan, &ended);
}

static void
reconcile_pod(struct found *f, struct pin_plan *plan, struct pin_str ns,
    struct pin_str name)
{
	static const struct pod_verdict ended = { .phase = "Failed" };
	const struct pin_obj *pod = pin_cache_get(f->rc, PODS, ns, name);

	if (pod != NULL && meta_deleted(pod) && node_of(pod).len == 0 &&
	    !is_done(pod))
		keep(f, pod);
	take_away(f, plan, &ended);
}

static int
was_evicted(const struct pin_obj *pod)
{
	return (pin_str_is(pin_obj_str(pod, pin_obj_at(pod, pin_obj_root(pod),
	    "status", "reason", NULL)), "Evicted"));
}

/* The evicted first, then the oldest. */
static int
by_worth(const void *a, const void *b)
{
	const struct pin_obj *x = *(const struct pin_obj *const *)a,
	    *y = *(const struct pin_obj *const *)b;
	int c = was_evicted(y) - was_evicted(x);

	if (c == 0)
		c = pin_str_cmp(meta_get(x, "creationTimestamp"), meta_get(y,
		    "creationTimestamp"));
	return (c != 0 ? c : pin_str_cmp(meta_get(x, "name"), meta_get(y,
	    "name")));
}

static void
reconcile_finished(struct found *f, struct pin_plan *plan)
{
	pin_cache_list(f->rc, PODS, PIN_STR_NONE, keep_finished, f);
	if (f->gc->finished_max == 0 || f->n <= f->gc->finished_max)
		return;
	qsort(f->pods, f->n, sizeof(*f->pods), by_worth);
	f->n -= (uint32_t)f->gc->finished_max;
	take_away(f, plan, NULL);
}

static int
gc_reconcile(void *self, struct pin_reconcile *rc, struct pin_str ns,
    struct pin_str name, struct pin_plan *plan, struct pin_err *err)
{
	struct found f = { .gc = self, .rc = rc, .node = name };

	if (ns.len > 0)
		reconcile_pod(&f, plan, ns, name);
	else if (pin_str_is(name, FINISHED))
		reconcile_finished(&f, plan);
	else
		reconcile_node(&f, plan);
	if (f.rc_code != PIN_OK)
		return (pin_err_set(err, f.rc_code, "out of memory"));
	return (PIN_OK);
}
