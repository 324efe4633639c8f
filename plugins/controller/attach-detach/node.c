/* SPDX-License-Identifier: BSD-2-Clause
 *
 * node.c -- a Node's status.volumesAttached, which allows its agent to mount.
 * Threads and contract: attach.h. */
#include "attach.h"

#define OUT_OF_SERVICE	"node.kubernetes.io/out-of-service"
#define PATCH_MAX	((size_t)3 << 20)

int
node_is_out_of_service(const struct pin_obj *node)
{
	pin_node taint = pin_obj_first(node, member_of(node, "spec", "taints"));

	for (; taint != 0; taint = pin_obj_next(node, taint))
		if (pin_str_is(text_at(node, taint, "key"), OUT_OF_SERVICE))
			return (1);
	return (0);
}

const struct pin_obj *
attachment_on(struct pin_reconcile *rc, struct pin_str volume,
    struct pin_str node)
{
	char name[PIN_ATTACHMENT_NAME_SIZE];

	if (!pin_attachment_name(volume, node, name))
		return (NULL);
	return (pin_cache_get(rc, ATTACHMENTS, PIN_STR_NONE, pin_str(name)));
}

static int
is_stale(struct pin_reconcile *rc, const struct pin_obj *node,
    struct pin_str volume)
{
	const struct pin_obj *attachment;

	if (!pin_str_prefix(volume, PIN_CSI_VOLUME_PREFIX))
		return (0);
	attachment = attachment_on(rc, volume, meta_get(node, "name"));
	return (attachment == NULL || !pin_attachment_is_usable(attachment));
}

void
plan_volumes_attached(struct pin_reconcile *rc, struct pin_plan *plan,
    const struct pin_obj *node, struct pin_str add, struct pin_str drop)
{
	struct pin_target target = meta_target(node, "", "v1", "nodes");
	pin_node list = member_of(node, "status", "volumesAttached");
	pin_node entry = pin_obj_first(node, list);
	struct pin_out patch;
	uint32_t kept = 0;

	pin_out_init(&patch, pin_reconcile_arena(rc), PATCH_MAX);
	pin_out_cstr(&patch, "{\"metadata\":{\"resourceVersion\":");
	pin_json_quote(&patch, meta_get(node, "resourceVersion"));
	pin_out_cstr(&patch, "},\"status\":{\"volumesAttached\":[");
	for (; entry != 0; entry = pin_obj_next(node, entry)) {
		struct pin_str volume = text_at(node, entry, "name");

		if (pin_str_eq(volume, drop) || is_stale(rc, node, volume))
			continue;
		if (kept++ > 0)
			pin_out_char(&patch, ',');
		pin_obj_write(node, entry, &patch);
	}
	if (add.len > 0) {
		pin_out_cstr(&patch, kept > 0 ? ",{\"name\":" : "{\"name\":");
		pin_json_quote(&patch, add);
		pin_out_cstr(&patch, ",\"devicePath\":\"\"}");
	} else if (kept == pin_obj_count(node, list))
		return;
	pin_out_cstr(&patch, "]}}");
	target.subresource = "status";
	pin_plan_patch(plan, &target, PIN_PATCH_TYPE_MERGE,
	    (struct pin_str){ patch.p, patch.len });
}
