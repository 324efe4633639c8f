/* SPDX-License-Identifier: BSD-2-Clause
 *
 * volume.c -- attaches one volume where pods need it and detaches it elsewhere.
 * Threads and contract: attach.h. */
#include "attach.h"

/* On the VolumeAttachments made here. As an annotation it is the volume's name
 * in a Node's status, which is still needed after a PersistentVolume has been
 * removed by force. As a label it is a digest of that, to look them up by. */
#define VOLUME_MARK	"pintle.dev/volume"
#define LABEL_LENGTH	40

#define FORCE_DETACH_S	360	/* from a node that is not Ready */
#define RECHECK_MS	10000	/* for changes that no event maps to this key */

struct item {
	struct item	*next;
	const struct pin_obj *object;
};

struct volume {
	struct pin_reconcile *rc;
	struct pin_plan	*plan;
	struct pin_arena *arena;
	struct since	*unneeded;	/* by the name of an attachment */
	const struct pin_obj *pv;	/* NULL: it is gone */
	struct pin_str	 name, driver, unique_name, claim;
	struct pin_obj	*labels;
	struct item	*pods, *attachments;
	int		 names_claim;	/* the pod being examined does */
};

static void
append_item(struct volume *v, struct item **at, const struct pin_obj *object)
{
	while (*at != NULL)
		at = &(*at)->next;
	*at = pin_arena_alloc(v->arena, sizeof(**at));
	if (*at != NULL)
		**at = (struct item){ .object = object };
}

/* The first pod or attachment of a list that is on this node, or NULL. */
static const struct pin_obj *
first_on_node(const struct item *item, struct pin_str node)
{
	for (; item != NULL; item = item->next)
		if (pin_str_eq(spec_text(item->object, "nodeName"), node))
			return (item->object);
	return (NULL);
}

/* ---- what there is ---------------------------------------------------- */

static void
compare_claim(void *arg, uint32_t kind, struct pin_str name)
{
	struct volume *v = arg;

	v->names_claim |= kind == PIN_REF_CLAIM && pin_str_eq(name, v->claim);
}

static int
collect_pod(void *arg, const struct pin_obj *pod)
{
	struct volume *v = arg;

	v->names_claim = 0;
	if (pod_needs_node(pod).len > 0)
		pin_pod_refs(pod, compare_claim, v);
	if (v->names_claim)
		append_item(v, &v->pods, pod);
	return (0);
}

static void
collect_pods(struct volume *v)
{
	pin_node ref = member_of(v->pv, "spec", "claimRef");
	struct pin_str ns = text_at(v->pv, ref, "namespace");
	struct pin_str uid = text_at(v->pv, ref, "uid");
	const struct pin_obj *claim, *driver;

	driver = pin_cache_get(v->rc, DRIVERS, PIN_STR_NONE, v->driver);
	if (ref == 0 || !pin_csi_requires_attach(driver))
		return;
	v->claim = text_at(v->pv, ref, "name");
	claim = pin_cache_get(v->rc, CLAIMS, ns, v->claim);
	if (claim == NULL ||
	    !pin_str_eq(spec_text(claim, "volumeName"), v->name) ||
	    (uid.len > 0 && !pin_str_eq(meta_get(claim, "uid"), uid)))
		return;
	pin_cache_list(v->rc, PODS, ns, collect_pod, v);
}

static int
collect_attachment(void *arg, const struct pin_obj *attachment)
{
	struct volume *v = arg;

	if (v->pv != NULL || pin_str_eq(attachment_volume(attachment), v->name))
		append_item(v, &v->attachments, attachment);
	return (0);
}

static void
collect_for_pv(struct volume *v)
{
	pin_node csi = member_of(v->pv, "spec", "csi");
	struct pin_str handle = text_at(v->pv, csi, "volumeHandle");
	char digest[PIN_CSI_DIGEST_SIZE];

	if (csi == 0)
		return;
	v->driver = text_at(v->pv, csi, "driver");
	v->unique_name = pin_str(pin_arena_printf(v->arena, NULL,
	    PIN_CSI_VOLUME_PREFIX PIN_SFMT "^" PIN_SFMT,
	    PIN_SARG(v->driver), PIN_SARG(handle)));
	v->labels = pin_obj_new(v->arena);
	if (v->labels == NULL)
		return;
	pin_csi_digest(&v->unique_name, 1, digest);
	pin_obj_set_str(v->labels, pin_obj_root(v->labels), VOLUME_MARK,
	    (struct pin_str){ digest, LABEL_LENGTH });
	pin_cache_selected(v->rc, ATTACHMENTS, PIN_STR_NONE, v->labels,
	    pin_obj_root(v->labels), collect_attachment, v);
	collect_pods(v);
}

/* ---- detaching -------------------------------------------------------- */

/* A healthy node is waited for however long it takes to unmount. */
static int
may_force_detach(struct volume *v, const struct pin_obj *attachment,
    const struct pin_obj *node)
{
	int64_t now = pin_reconcile_now(v->rc);
	int64_t start = since(v->unneeded, meta_get(attachment, "name"),
	    meta_get(attachment, "uid"), now);

	if (node_is_out_of_service(node))
		return (1);
	return (!condition_is(node, "Ready", "True") &&
	    now - start >= FORCE_DETACH_S);
}

static void
detach_if_unneeded(struct volume *v, const struct pin_obj *attachment)
{
	pin_node notes = member_of(attachment, "metadata", "annotations");
	struct pin_str unique_name = text_at(attachment, notes, VOLUME_MARK);
	struct pin_str node_name = spec_text(attachment, "nodeName");
	struct pin_str name = meta_get(attachment, "name");
	const struct pin_obj *node;
	struct pin_target target;

	if (unique_name.len == 0 ||
	    !pin_str_eq(attachment_volume(attachment), v->name))
		return;
	node = pin_cache_get(v->rc, NODES, PIN_STR_NONE, node_name);
	if (meta_deleted(attachment) ||
	    first_on_node(v->pods, node_name) != NULL) {
		since_forget(v->unneeded, name);
		return;
	}
	if (node != NULL && pin_node_has_in_use(node, unique_name) &&
	    !may_force_detach(v, attachment, node)) {
		pin_plan_requeue(v->plan, RECHECK_MS);
		return;
	}
	/* If the agent has just begun to use the volume, this write conflicts
	 * and ends the plan before the deletion. */
	if (node != NULL)
		plan_volumes_attached(v->rc, v->plan, node, PIN_STR_NONE,
		    unique_name);
	target = meta_target(attachment, STORAGE_GROUP, "v1",
	    "volumeattachments");
	pin_plan_delete(v->plan, &target, NULL);
}

/* ---- attaching -------------------------------------------------------- */

static void
create_attachment(struct volume *v, struct pin_str node)
{
	struct pin_target target = { .group = STORAGE_GROUP, .version = "v1",
	    .resource = "volumeattachments" };
	struct pin_obj *o = pin_obj_new(v->arena);
	char name[PIN_ATTACHMENT_NAME_SIZE];
	pin_node root, metadata, notes, spec, source;

	if (o == NULL || !pin_attachment_name(v->unique_name, node, name))
		return;
	target.name = pin_str(name);
	root = pin_obj_root(o);
	pin_obj_set_str(o, root, "apiVersion", PIN_STR(STORAGE_GROUP "/v1"));
	pin_obj_set_str(o, root, "kind", PIN_STR("VolumeAttachment"));
	metadata = pin_obj_set_new(o, root, "metadata", PIN_OBJECT);
	pin_obj_set_str(o, metadata, "name", target.name);
	pin_obj_set_node(o, metadata, PIN_STR("labels"), v->labels,
	    pin_obj_root(v->labels));
	notes = pin_obj_set_new(o, metadata, "annotations", PIN_OBJECT);
	pin_obj_set_str(o, notes, VOLUME_MARK, v->unique_name);
	spec = pin_obj_set_new(o, root, "spec", PIN_OBJECT);
	pin_obj_set_str(o, spec, "attacher", v->driver);
	pin_obj_set_str(o, spec, "nodeName", node);
	source = pin_obj_set_new(o, spec, "source", PIN_OBJECT);
	pin_obj_set_str(o, source, "persistentVolumeName", v->name);
	pin_plan_create(v->plan, &target, o);
	append_item(v, &v->attachments, o);
}

static void
attach_unless_exclusive(struct volume *v, const struct pin_obj *pod,
    struct pin_str node)
{
	const struct pin_obj *holder;

	if (first_on_node(v->attachments, node) != NULL)
		return;			/* planned for an earlier pod */
	if (v->attachments == NULL ||
	    pin_has_access_mode(v->pv, "ReadWriteMany") ||
	    pin_has_access_mode(v->pv, "ReadOnlyMany")) {
		create_attachment(v, node);
		return;
	}
	holder = v->attachments->object;
	pin_plan_event(v->plan, pod, "Warning", "FailedAttachVolume",
	    "Multi-Attach error for volume \"" PIN_SFMT "\": it is exclusively "
	    "attached to node " PIN_SFMT, PIN_SARG(v->name),
	    PIN_SARG(spec_text(holder, "nodeName")));
}

static void
report_attach_error(struct volume *v, const struct pin_obj *pod,
    const struct pin_obj *attachment)
{
	pin_node error = member_of(attachment, "status", "attachError");
	struct pin_str message = text_at(attachment, error, "message");

	if (message.len > 0)
		pin_plan_event(v->plan, pod, "Warning", "FailedAttachVolume",
		    "AttachVolume.Attach failed for volume \"" PIN_SFMT "\" : "
		    PIN_SFMT, PIN_SARG(v->name), PIN_SARG(message));
}

static void
attach_for_pod(struct volume *v, const struct pin_obj *pod)
{
	struct pin_str node_name = spec_text(pod, "nodeName");
	const struct pin_obj *node, *attachment;

	node = pin_cache_get(v->rc, NODES, PIN_STR_NONE, node_name);
	attachment = attachment_on(v->rc, v->unique_name, node_name);
	if (node == NULL) {
		pin_plan_requeue(v->plan, RECHECK_MS);
	} else if (attachment == NULL) {
		attach_unless_exclusive(v, pod, node_name);
	} else if (!pin_attachment_is_usable(attachment)) {
		report_attach_error(v, pod, attachment);
	} else if (!pin_node_has_attached(node, v->unique_name)) {
		if (first_on_node(v->pods, node_name) == pod)
			plan_volumes_attached(v->rc, v->plan, node,
			    v->unique_name, PIN_STR_NONE);
		pin_plan_event(v->plan, pod, "Normal", "SuccessfulAttachVolume",
		    "AttachVolume.Attach succeeded for volume \"" PIN_SFMT "\"",
		    PIN_SARG(v->name));
	}
}

void
reconcile_volume(struct since *unneeded, struct pin_reconcile *rc,
    struct pin_plan *plan, struct pin_str name)
{
	struct volume v = { .rc = rc, .plan = plan, .unneeded = unneeded,
	    .arena = pin_reconcile_arena(rc), .name = name };
	const struct item *item;

	v.pv = pin_cache_get(rc, VOLUMES, PIN_STR_NONE, name);
	if (v.pv != NULL)
		collect_for_pv(&v);
	else
		pin_cache_list(rc, ATTACHMENTS, PIN_STR_NONE,
		    collect_attachment, &v);
	for (item = v.attachments; item != NULL; item = item->next) {
		if (pin_str_eq(attachment_volume(item->object), name))
			detach_if_unneeded(&v, item->object);
		else if (v.pods != NULL)	/* another PV has this handle */
			pin_plan_requeue(plan, RECHECK_MS);
	}
	for (item = v.pods; item != NULL; item = item->next)
		attach_for_pod(&v, item->object);
}
