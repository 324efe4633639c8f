/* SPDX-License-Identifier: BSD-2-Clause
 *
 * revision.c -- see revision.h.
 * Contract: revision.h. */
#include "revision.h"

#include <stdio.h>
#include <stdlib.h>

#include "sorted.h"

#define NAME_PREFIX_MAX	223	/* upstream's: leaves room for the hash */

static struct pin_target
revision_target(const struct pin_obj *o)
{
	return (meta_target(o, "apps", "v1", "controllerrevisions"));
}

pin_node
revision_template(const struct revision *r)
{
	return (pin_obj_at(r->o, pin_obj_root(r->o), "data", "spec",
	    "template", NULL));
}

static int
lowest(const void *a, const void *b)
{
	const struct revision *x = a, *y = b;

	if (x->number != y->number)
		return (x->number < y->number ? -1 : 1);
	return (pin_str_cmp(x->name, y->name));
}

static struct revision
revision_of(const struct pin_obj *o)
{
	struct revision r = { .o = o, .name = meta_get(o, "name") };
	size_t at = r.name.len;

	while (at > 0 && r.name.p[at - 1] != '-')
		at--;
	r.hash = (struct pin_str){ r.name.p + at, r.name.len - at };
	(void)pin_obj_i64(o, pin_obj_get(o, pin_obj_root(o), "revision"),
	    &r.number);
	return (r);
}

/* ---- the current one --------------------------------------------------- */

static struct pin_obj *
new_revision(struct owner *w, int64_t number)
{
	struct pin_obj *o = pin_obj_new(pin_reconcile_arena(w->rc));
	pin_node from = pin_obj_root(w->o), meta, notes, labels, spec, t;

	if (o == NULL)
		return (NULL);
	meta = pin_obj_set_new(o, pin_obj_root(o), "metadata", PIN_OBJECT);
	labels = pin_obj_at(w->o, from, "spec", "template", "metadata",
	    "labels", NULL);
	if (labels != 0)
		pin_obj_set_node(o, meta, PIN_STR("labels"), w->o, labels);
	notes = pin_obj_at(w->o, from, "metadata", "annotations", NULL);
	if (notes != 0)			/* the change's cause is there */
		pin_obj_set_node(o, meta, PIN_STR("annotations"), w->o,
		    notes);
	meta_own(o, w->o, w->kind->api_version, w->kind->kind);
	spec = pin_obj_set_new(o, pin_obj_set_new(o, pin_obj_root(o), "data",
	    PIN_OBJECT), "spec", PIN_OBJECT);
	t = pin_obj_set_node(o, spec, PIN_STR("template"), w->o,
	    pin_obj_at(w->o, from, "spec", "template", NULL));
	pin_obj_set_str(o, t, "$patch", PIN_STR("replace"));
	pin_obj_set_i64(o, pin_obj_root(o), "revision", number);
	return (o);
}

static int
same_data(const struct pin_obj *a, const struct pin_obj *b)
{
	return (pin_obj_equal(a, pin_obj_get(a, pin_obj_root(a), "data"), b,
	    pin_obj_get(b, pin_obj_root(b), "data")));
}

/* Under the first name that is not somebody else's. */
static void
create_revision(struct history *h, uint32_t row, struct pin_obj *o)
{
	struct owner *w = h->owner;
	struct pin_arena *arena = pin_reconcile_arena(w->rc);
	pin_node template = pin_obj_at(o, pin_obj_root(o), "data", "spec",
	    "template", NULL);
	pin_node meta = pin_obj_get(o, pin_obj_root(o), "metadata");
	struct pin_str base = w->name, name;
	struct pin_target t;
	char hash[16];

	if (base.len > NAME_PREFIX_MAX)
		base.len = NAME_PREFIX_MAX;
	for (;; h->collisions++) {
		template_hash(o, template, h->collisions, hash);
		name.p = pin_arena_printf(arena, &name.len, PIN_SFMT "-%s",
		    PIN_SARG(base), hash);
		if (name.p == NULL) {
			w->failed = PIN_ENOMEM;
			return;
		}
		if (pin_cache_get(w->rc, row, w->ns, name) == NULL)
			break;
	}
	pin_obj_set_str(o, meta, "name", name);
	pin_obj_set_str(o, meta, "namespace", w->ns);
	pod_label(o, h->hash_label, pin_str(hash));
	/* kubectl finds the current revision by comparing the bytes of data. */
	o = sorted_copy(arena, o);
	if (o == NULL) {
		w->failed = PIN_ENOMEM;
		return;
	}
	t = revision_target(o);
	pin_plan_create(w->plan, &t, o);
	h->update = revision_of(o);
}

/* A template that was there before is the newest again. */
static void
renumber(struct history *h, struct revision *r, int64_t number)
{
	struct owner *w = h->owner;
	struct pin_obj *o = pin_obj_copy(pin_reconcile_arena(w->rc), r->o);
	struct pin_target t = revision_target(r->o);

	if (o == NULL) {
		w->failed = PIN_ENOMEM;
		return;
	}
	pin_obj_set_i64(o, pin_obj_root(o), "revision", number);
	pin_plan_update(w->plan, &t, o);
	r->number = number;
}

static void
take_current(struct history *h, uint32_t row)
{
	int64_t newest = h->n > 0 ? h->item[h->n - 1].number : 0;
	struct pin_obj *o = new_revision(h->owner, newest + 1);
	struct revision *r;
	uint32_t i;

	if (o == NULL) {
		h->owner->failed = PIN_ENOMEM;
		return;
	}
	for (i = h->n; i > 0; i--) {
		r = &h->item[i - 1];
		if (!same_data(r->o, o))
			continue;
		if (r->number < newest)
			renumber(h, r, newest + 1);
		h->update = *r;
		return;
	}
	create_revision(h, row, o);
}

/* ---- all of them --------------------------------------------------------- */

void
history_read(struct owner *w, uint32_t row, const char *hash_label,
    struct history *h)
{
	struct child_kind kind = { row, "apps", "v1", "controllerrevisions",
	    NULL, NULL };
	struct children all;
	uint32_t i;

	*h = (struct history){ .owner = w, .hash_label = hash_label };
	h->collisions = status_int(w->o, "collisionCount");
	children_claim(w, &kind, 0, &all);
	h->item = pin_arena_zalloc(pin_reconcile_arena(w->rc), (all.n + 1) *
	    sizeof(*h->item));
	if (h->item == NULL) {
		w->failed = PIN_ENOMEM;
		return;
	}
	for (i = 0; i < all.n; i++)
		if (!meta_deleted(all.item[i]))
			h->item[h->n++] = revision_of(all.item[i]);
	qsort(h->item, h->n, sizeof(*h->item), lowest);
	if (!w->waits && !w->deleted)
		take_current(h, row);
}

const struct revision *
history_named(const struct history *h, struct pin_str name)
{
	uint32_t i;

	if (name.len > 0 && pin_str_eq(h->update.name, name))
		return (&h->update);
	for (i = 0; i < h->n; i++)
		if (pin_str_eq(h->item[i].name, name))
			return (&h->item[i]);
	return (NULL);
}

void
history_forget(struct history *h, int64_t limit, history_needs_fn *needs,
    void *arg)
{
	struct pin_target t;
	int64_t idle = 0;
	uint32_t i;

	for (i = 0; i < h->n; i++)
		idle += !needs(arg, &h->item[i]);
	for (i = 0; i < h->n && idle > limit; i++) {
		if (needs(arg, &h->item[i]))
			continue;
		t = revision_target(h->item[i].o);
		pin_plan_delete(h->owner->plan, &t, NULL);
		idle--;
	}
}
