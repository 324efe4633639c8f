/* SPDX-License-Identifier: BSD-2-Clause
 *
 * attach.h -- shared by the files of the controller attach-detach.
 * A key is the name of a PersistentVolume, or that of a Node in the
 * pseudo-namespace NODE_KEYS.
 * Controller loop. Contract: pintle/controller.h; docs/csi.md, "Attaching". */
#ifndef PLUGIN_ATTACH_H
#define PLUGIN_ATTACH_H

#include "../common/condition.h"
#include "../common/since.h"
#include "lib/resources/attachment.h"
#include "lib/resources/refs.h"

#define NODE_KEYS	"node"
#define STORAGE_GROUP	"storage.k8s.io"

enum { VOLUMES, CLAIMS, PODS, NODES, ATTACHMENTS, DRIVERS };

/* keys.c */
pin_controller_map_fn map_claim, map_pod, map_node, map_attachment, map_driver;
/* The node on which a pod needs its volumes; empty if there is none. */
struct pin_str	pod_needs_node(const struct pin_obj *);
struct pin_str	attachment_volume(const struct pin_obj *);

/* volume.c */
void	reconcile_volume(struct since *, struct pin_reconcile *,
	    struct pin_plan *, struct pin_str name);

/* node.c. `volume` is a name as in a Node's status. */
const struct pin_obj *attachment_on(struct pin_reconcile *,
	    struct pin_str volume, struct pin_str node);
/* Rewrites status.volumesAttached, provided that the Node has not changed.
 * Entries without a usable VolumeAttachment are dropped in any case; `add` and
 * `drop` may be none. */
void	plan_volumes_attached(struct pin_reconcile *, struct pin_plan *,
	    const struct pin_obj *node, struct pin_str add,
	    struct pin_str drop);
int	node_is_out_of_service(const struct pin_obj *);

static inline pin_node
member_of(const struct pin_obj *o, const char *part, const char *name)
{
	return (pin_obj_at(o, pin_obj_root(o), part, name, NULL));
}

static inline struct pin_str
text_at(const struct pin_obj *o, pin_node parent, const char *name)
{
	return (pin_obj_str(o, pin_obj_get(o, parent, name)));
}

static inline struct pin_str
spec_text(const struct pin_obj *o, const char *name)
{
	return (pin_obj_str(o, member_of(o, "spec", name)));
}

#endif
