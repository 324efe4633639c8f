/* SPDX-License-Identifier: BSD-2-Clause
 *
 * extended.c -- resources that an administrator has patched into the Node's
 * capacity. The agent never writes those entries; it keeps `allocatable` equal
 * to them.
 * Threads: resources_int.h. Contract: docs/resources.md. */
#include "core/kubelet/resources/resources_int.h"

static int
is_extended(const struct resources *r, struct pin_str name)
{
	return (name.len > 0 && memchr(name.p, '/', name.len) != NULL &&
	    !devices_know(r->k, name));
}

static pin_node
list_named(const struct resources *r, const char *list)
{
	return (pin_obj_get(r->node_lists, pin_obj_root(r->node_lists), list));
}

int64_t
extended_capacity(const struct resources *r, struct pin_str resource)
{
	const struct pin_obj *o = r->node_lists;
	struct pin_quantity q;
	pin_node entry;

	if (o == NULL || !is_extended(r, resource))
		return (-1);
	entry = pin_obj_getn(o, list_named(r, "capacity"), resource.p,
	    resource.len);
	if (entry == 0 ||
	    pin_quantity_parse(pin_obj_str(o, entry), &q, NULL) != PIN_OK)
		return (-1);
	return (pin_quantity_value(&q));
}

static void
write_key(struct pin_str name, struct pin_out *out)
{
	pin_out_char(out, ',');
	pin_json_quote(out, name);
	pin_out_char(out, ':');
}

/* Writes only the differences, as members of a patch. */
void
extended_write(const struct resources *r, struct pin_out *out)
{
	const struct pin_obj *o = r->node_lists;
	pin_node capacity, allocatable, n, other;
	struct pin_str name;

	if (o == NULL)
		return;
	capacity = list_named(r, "capacity");
	allocatable = list_named(r, "allocatable");
	for (n = pin_obj_first(o, capacity); n != 0; n = pin_obj_next(o, n)) {
		name = pin_obj_key(o, n);
		other = pin_obj_getn(o, allocatable, name.p, name.len);
		if (is_extended(r, name) && !pin_obj_equal(o, n, o, other)) {
			write_key(name, out);
			pin_obj_write(o, n, out);
		}
	}
	n = pin_obj_first(o, allocatable);
	for (; n != 0; n = pin_obj_next(o, n)) {
		name = pin_obj_key(o, n);
		other = pin_obj_getn(o, capacity, name.p, name.len);
		if (is_extended(r, name) && other == 0) {
			write_key(name, out);
			pin_out_cstr(out, "null");
		}
	}
}

static struct pin_obj *
copy_lists(const struct pin_obj *node)
{
	static const char *const lists[] = { "capacity", "allocatable" };
	pin_node status = pin_obj_get(node, pin_obj_root(node), "status");
	struct pin_obj *copy = pin_obj_new(NULL);

	for (size_t i = 0; copy != NULL && i < PIN_LEN(lists); i++) {
		pin_node list = pin_obj_get(node, status, lists[i]);

		if (list != 0)
			pin_obj_set_node(copy, pin_obj_root(copy),
			    pin_str(lists[i]), node, list);
	}
	return (copy);
}

void
resources_node_changed(struct kubelet *k, const struct pin_obj *node)
{
	struct resources *r = k->resources;
	struct pin_out differences;

	pin_out_init(&differences, NULL, KUBELET_TEXT_MAX);
	pthread_mutex_lock(&k->lock);
	pin_obj_free(&r->node_lists);
	if (node != NULL)
		r->node_lists = copy_lists(node);
	extended_write(r, &differences);
	pthread_mutex_unlock(&k->lock);
	if (differences.len > 0)
		node_tell(k);
	pin_out_fini(&differences);
}
