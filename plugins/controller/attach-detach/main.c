/* SPDX-License-Identifier: BSD-2-Clause
 *
 * attach-detach -- controller: keeps a VolumeAttachment for each CSI volume on
 * each node whose pods need it. The driver's attacher does the attaching.
 * Threads and contract: attach.h. */
#include "attach.h"

static pin_open_fn attach_open;
static pin_close_fn attach_close;
static pin_controller_reconcile_fn attach_reconcile;

static const struct pin_controller_watch attach_watches[] = {
	[VOLUMES] = { "", "v1", "persistentvolumes", NULL },
	[CLAIMS] = { "", "v1", "persistentvolumeclaims", map_claim },
	[PODS] = { "", "v1", "pods", map_pod },
	[NODES] = { "", "v1", "nodes", map_node },
	[ATTACHMENTS] = { STORAGE_GROUP, "v1", "volumeattachments",
	    map_attachment },
	[DRIVERS] = { STORAGE_GROUP, "v1", "csidrivers", map_driver },
	{ NULL, NULL, NULL, NULL }
};

static const struct pin_controller_ops attach_ops = {
	.size = sizeof(attach_ops),
	/* Volumes of one node write the same list, and two PersistentVolumes
	 * may stand for the same disk. */
	.workers = 1,
	.watches = attach_watches,
	.reconcile = attach_reconcile,
	.component = "attachdetach-controller",
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(CONTROLLER),
	.name = "attach-detach", .version = "1.0",
	.summary = "has CSI volumes attached to the nodes of their pods",
	.ops = &attach_ops,
	.open = attach_open, .close = attach_close,
};

static int
attach_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	(void)conf;
	(void)err;
	*self = since_new(pin_env_host(env));
	return (PIN_OK);
}

static void
attach_close(void *self)
{
	struct since *unneeded = self;

	since_free(&unneeded);
}

static int
attach_reconcile(void *self, struct pin_reconcile *rc, struct pin_str ns,
    struct pin_str name, struct pin_plan *plan, struct pin_err *err)
{
	if (pin_str_is(ns, NODE_KEYS)) {
		const struct pin_obj *node;

		node = pin_cache_get(rc, NODES, PIN_STR_NONE, name);
		if (node != NULL)
			plan_volumes_attached(rc, plan, node, PIN_STR_NONE,
			    PIN_STR_NONE);
	} else
		reconcile_volume(self, rc, plan, name);
	/* A plan made from an incomplete list of pods must not run. */
	if (pin_arena_full(pin_reconcile_arena(rc)))
		return (pin_err_set(err, PIN_ENOMEM, "out of memory"));
	return (PIN_OK);
}
