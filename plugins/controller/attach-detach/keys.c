/* SPDX-License-Identifier: BSD-2-Clause
 *
 * keys.c -- which volumes and nodes an event concerns.
 * Threads and contract: attach.h. */
#include "attach.h"

struct mapping {
	struct pin_reconcile *rc;
	struct pin_keys	*out;
	const struct pin_obj *object;
};

struct pin_str
pod_needs_node(const struct pin_obj *pod)
{
	return (pod_ended(pod) ? PIN_STR_NONE : spec_text(pod, "nodeName"));
}

struct pin_str
attachment_volume(const struct pin_obj *attachment)
{
	pin_node source = member_of(attachment, "spec", "source");

	return (text_at(attachment, source, "persistentVolumeName"));
}

static void
add_volume(struct pin_keys *out, struct pin_str name)
{
	if (name.len > 0)
		pin_keys_add(out, PIN_STR_NONE, name);
}

static int
is_update(struct pin_reconcile *rc, const struct pin_obj *object,
    const struct pin_obj *before)
{
	return (before != NULL && !pin_map_deleted(rc) &&
	    pin_str_eq(meta_get(object, "uid"), meta_get(before, "uid")));
}

void
map_claim(void *self, struct pin_reconcile *rc, const struct pin_obj *claim,
    const struct pin_obj *before, struct pin_keys *out)
{
	(void)self;
	(void)rc;
	add_volume(out, spec_text(claim, "volumeName"));
	if (before != NULL)
		add_volume(out, spec_text(before, "volumeName"));
}

static void
add_claimed_volume(void *arg, uint32_t kind, struct pin_str name)
{
	struct mapping *m = arg;
	const struct pin_obj *claim;

	if (kind != PIN_REF_CLAIM)
		return;
	claim = pin_cache_get(m->rc, CLAIMS, meta_get(m->object, "namespace"),
	    name);
	if (claim != NULL)
		add_volume(m->out, spec_text(claim, "volumeName"));
}

void
map_pod(void *self, struct pin_reconcile *rc, const struct pin_obj *pod,
    const struct pin_obj *before, struct pin_keys *out)
{
	struct mapping m = { rc, out, pod };

	(void)self;
	if (is_update(rc, pod, before) &&
	    pin_str_eq(pod_needs_node(pod), pod_needs_node(before)))
		return;
	if (pod_needs_node(pod).len > 0)
		pin_pod_refs(pod, add_claimed_volume, &m);
	if (before != NULL && pod_needs_node(before).len > 0)
		pin_pod_refs(before, add_claimed_volume, &m);
}

/* The volumes that `node` lists as attached, except those of which `other`,
 * another version of it or NULL, says the same. */
static void
add_changed_volumes(struct pin_reconcile *rc, const struct pin_obj *node,
    const struct pin_obj *other, struct pin_keys *out)
{
	struct pin_str node_name = meta_get(node, "name");
	pin_node list = member_of(node, "status", "volumesAttached");
	pin_node entry = pin_obj_first(node, list);

	for (; entry != 0; entry = pin_obj_next(node, entry)) {
		struct pin_str volume = text_at(node, entry, "name");
		const struct pin_obj *attachment;

		if (other != NULL && pin_node_has_attached(other, volume) &&
		    pin_node_has_in_use(other, volume) ==
		    pin_node_has_in_use(node, volume))
			continue;
		pin_keys_add(out, PIN_STR(NODE_KEYS), node_name);
		attachment = attachment_on(rc, volume, node_name);
		if (attachment != NULL)
			add_volume(out, attachment_volume(attachment));
	}
}

void
map_node(void *self, struct pin_reconcile *rc, const struct pin_obj *node,
    const struct pin_obj *before, struct pin_keys *out)
{
	int concerns_all = !is_update(rc, node, before) ||
	    node_is_out_of_service(node);

	(void)self;
	add_changed_volumes(rc, node, concerns_all ? NULL : before, out);
	if (before != NULL)
		add_changed_volumes(rc, before, node, out);
}

void
map_attachment(void *self, struct pin_reconcile *rc,
    const struct pin_obj *attachment, const struct pin_obj *before,
    struct pin_keys *out)
{
	(void)before;
	if (pin_map_deleted(rc))
		since_forget(self, meta_get(attachment, "name"));
	add_volume(out, attachment_volume(attachment));
	pin_keys_add(out, PIN_STR(NODE_KEYS),
	    spec_text(attachment, "nodeName"));
}

static int
add_volume_of_driver(void *arg, const struct pin_obj *pv)
{
	struct mapping *m = arg;
	pin_node csi = member_of(pv, "spec", "csi");

	if (pin_str_eq(text_at(pv, csi, "driver"), meta_get(m->object, "name")))
		add_volume(m->out, meta_get(pv, "name"));
	return (0);
}

void
map_driver(void *self, struct pin_reconcile *rc, const struct pin_obj *driver,
    const struct pin_obj *before, struct pin_keys *out)
{
	struct mapping m = { rc, out, driver };

	(void)self;
	(void)before;
	pin_cache_list(rc, VOLUMES, PIN_STR_NONE, add_volume_of_driver, &m);
}
