/* SPDX-License-Identifier: BSD-2-Clause
 *
 * node-volume-limits -- scheduler plugin: a node gets no more volumes of a CSI
 * driver than its CSINode allows. A claim that several pods use counts once;
 * one that is not bound yet counts for the provisioner of its class.
 * Scheduler loop. Contract: pintle/scheduler.h; upstream's NodeVolumeLimits. */
#include <pintle/scheduler.h>
#include <pintle/view.h>

#include "common/storage.h"
#include "lib/resources/refs.h"

#define STORAGE_GROUP	"storage.k8s.io"

struct claim {
	struct claim	*next;
	struct pin_str	 ns, name, driver;
};

/* A set of claims, filled pod by pod. */
struct claims {
	struct pin_env	*env;
	struct pin_arena *arena;
	struct claim	*first;
	struct pin_str	 ns;		/* of the pod being added */
	int		 rc;		/* an error sticks */
};

static pin_open_fn limits_open;
static pin_sched_filter_fn limits_filter;

static const struct pin_scheduler_ops limits_ops = {
	.size = sizeof(limits_ops),
	.filter = limits_filter,
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(SCHEDULER),
	.name = "node-volume-limits", .version = "1.0",
	.summary = "no more CSI volumes on a node than its drivers allow",
	.ops = &limits_ops,
	.open = limits_open,
};

static int
limits_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	(void)conf;
	(void)err;
	*self = env;
	return (PIN_OK);
}

/* On the heap, because the claims of a whole cluster may pass through one
 * call. NULL: there is none, or set->rc has the error. */
static struct pin_obj *
read_object(struct claims *set, const char *group, const char *resource,
    struct pin_str ns, struct pin_str name)
{
	struct pin_buf *bytes = NULL;
	struct pin_obj *o = NULL;
	int rc;

	if (name.len == 0)
		return (NULL);
	rc = pin_read(set->env, group, resource, ns, name, &bytes, NULL, NULL);
	if (rc == PIN_OK)
		rc = pin_obj_parse(NULL, (const char *)bytes->data, bytes->len,
		    &o, NULL);
	pin_buf_put(&bytes);
	if (rc != PIN_OK && rc != PIN_ENOTFOUND)
		set->rc = rc;
	return (o);
}

static struct pin_str
driver_of(struct claims *set, const struct pin_obj *claim)
{
	struct pin_str class_name, driver = PIN_STR_NONE;
	struct pin_obj *o;
	pin_node name = 0;

	o = read_object(set, "", "persistentvolumes", PIN_STR_NONE,
	    storage_spec(claim, "volumeName"));
	if (o != NULL) {
		name = pin_obj_at(o, pin_obj_root(o), "spec", "csi", "driver",
		    NULL);
	} else if (storage_class(claim, &class_name)) {
		o = read_object(set, STORAGE_GROUP, "storageclasses",
		    PIN_STR_NONE, class_name);
		if (o != NULL)
			name = pin_obj_get(o, pin_obj_root(o), "provisioner");
	}
	if (name != 0)
		driver = pin_arena_str(set->arena, pin_obj_str(o, name));
	pin_obj_free(&o);
	return (driver);
}

static int
has_claim(const struct claims *set, struct pin_str ns, struct pin_str name)
{
	for (const struct claim *c = set->first; c != NULL; c = c->next)
		if (pin_str_eq(c->name, name) && pin_str_eq(c->ns, ns))
			return (1);
	return (0);
}

static void
add_claim(void *arg, uint32_t kind, struct pin_str name)
{
	struct claims *set = arg;
	struct pin_obj *object;
	struct claim *claim;
	struct pin_str driver;

	if (kind != PIN_REF_CLAIM || has_claim(set, set->ns, name))
		return;
	object = read_object(set, "", "persistentvolumeclaims", set->ns, name);
	if (object == NULL)
		return;
	driver = driver_of(set, object);
	pin_obj_free(&object);
	if (driver.len == 0)
		return;
	claim = pin_arena_alloc(set->arena, sizeof(*claim));
	if (claim == NULL)
		return;
	*claim = (struct claim){ .next = set->first, .ns = set->ns,
	    .name = pin_arena_str(set->arena, name), .driver = driver };
	set->first = claim;
}

static int
add_pod(void *arg, const struct pin_obj *pod)
{
	struct claims *set = arg;
	pin_node metadata = pin_obj_get(pod, pin_obj_root(pod), "metadata");

	set->ns = pin_obj_str(pod, pin_obj_get(pod, metadata, "namespace"));
	pin_pod_refs(pod, add_claim, set);
	return (pin_arena_full(set->arena) ? PIN_ENOMEM : set->rc);
}

/* Claims of a driver in `set`, but not in `except`, which may be NULL. */
static int64_t
count_claims(const struct claims *set, struct pin_str driver,
    const struct claims *except)
{
	int64_t count = 0;

	for (const struct claim *c = set->first; c != NULL; c = c->next)
		count += pin_str_eq(c->driver, driver) &&
		    (except == NULL || !has_claim(except, c->ns, c->name));
	return (count);
}

/* o: the CSINode. 1 if a limit would be exceeded, 0, or an error. */
static int
exceeds_limit(const struct claims *wanted, const struct pin_snapshot *snap,
    uint32_t node, const struct pin_obj *o)
{
	struct claims present = { .env = wanted->env, .arena = wanted->arena };
	pin_node list = pin_obj_at(o, pin_obj_root(o), "spec", "drivers", NULL);
	int64_t limit, added;
	int rc;

	for (pin_node d = pin_obj_first(o, list); d != 0;
	    d = pin_obj_next(o, d)) {
		struct pin_str name = pin_obj_str(o, pin_obj_get(o, d, "name"));
		pin_node count = pin_obj_at(o, d, "allocatable", "count", NULL);

		if (!pin_obj_i64(o, count, &limit) ||
		    count_claims(wanted, name, NULL) == 0)
			continue;
		rc = pin_snap_pods(snap, node, PIN_PODS_CLAIMS, add_pod,
		    &present);
		if (rc != PIN_OK)
			return (rc);
		added = count_claims(wanted, name, &present);
		if (added > 0 &&
		    count_claims(&present, name, NULL) + added > limit)
			return (1);
	}
	return (0);
}

static int
limits_filter(void *self, const struct pin_snapshot *snap,
    const struct pin_sched_pod *pod, struct pin_bits *nodes,
    struct pin_reasons *reasons)
{
	struct claims wanted = { .env = self, .arena = pin_snap_arena(snap) };
	struct pin_obj *csinode;
	int rc = add_pod(&wanted, pod->obj);

	if (rc != PIN_OK || wanted.first == NULL)
		return (rc);
	for (uint32_t i = pin_bits_next(nodes, 0); i < nodes->n;
	    i = pin_bits_next(nodes, i + 1)) {
		csinode = read_object(&wanted, STORAGE_GROUP, "csinodes",
		    PIN_STR_NONE, pin_snap_name(snap, i));
		if (csinode == NULL)
			continue;
		rc = exceeds_limit(&wanted, snap, i, csinode);
		pin_obj_free(&csinode);
		if (rc < 0)
			return (rc);
		if (rc == 0)
			continue;
		pin_bits_clear(nodes, i);
		pin_reason_add(reasons, i, PIN_NOFIT,
		    "node(s) exceed max volume count");
	}
	return (wanted.rc);
}
