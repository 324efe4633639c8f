/* SPDX-License-Identifier: BSD-2-Clause
 *
 * item.c -- reference-counted items, and sorted tables of them.
 * A table belongs to one thread at a time. Contract: policy.h. */
#include "policy.h"

#include <stdlib.h>
#include <string.h>

static char *
copy_text(struct pin_str text)
{
	return (pin_xstrndup(text.len > 0 ? text.p : "", text.len));
}

struct item *
item_new(struct pin_str namespace, struct pin_str name)
{
	struct item *item = pin_xcalloc(1, sizeof(*item));

	atomic_init(&item->refs, 1);
	item->namespace = copy_text(namespace);
	item->name = copy_text(name);
	item->obj = pin_obj_new(NULL);
	if (item->obj == NULL)
		abort();		/* as any small allocation does */
	return (item);
}

void
item_release(struct item *item)
{
	if (atomic_fetch_sub(&item->refs, 1) > 1)
		return;
	pin_obj_free(&item->obj);
	free(item->namespace);
	free(item->name);
	free(item);
}

pin_node
item_keep(struct item *item, const char *key, const struct pin_obj *from,
    pin_node node)
{
	pin_node root = pin_obj_root(item->obj);

	if (node == 0)
		return (0);
	return (pin_obj_set_node(item->obj, root, pin_str(key), from, node));
}

static int
items_equal(const struct item *a, const struct item *b)
{
	return (strcmp(a->uid, b->uid) == 0 &&
	    memcmp(a->ips, b->ips, sizeof(a->ips)) == 0 &&
	    pin_obj_equal(a->obj, pin_obj_root(a->obj),
	    b->obj, pin_obj_root(b->obj)));
}

/* ---- tables ----------------------------------------------------------- */

static int
compare_key(const struct item *item, struct pin_str namespace,
    struct pin_str name)
{
	int order = pin_str_cmp(pin_str(item->namespace), namespace);

	return (order != 0 ? order : pin_str_cmp(pin_str(item->name), name));
}

/* Whether the key is there; *at is where it is, or where it belongs. */
static int
table_search(const struct table *t, struct pin_str namespace,
    struct pin_str name, size_t *at)
{
	size_t low = 0, high = t->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (compare_key(t->items[middle], namespace, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*at = low;
	return (low < t->count &&
	    compare_key(t->items[low], namespace, name) == 0);
}

struct item *
table_get(const struct table *t, struct pin_str namespace,
    struct pin_str name)
{
	size_t at;

	return (table_search(t, namespace, name, &at) ? t->items[at] : NULL);
}

int
table_set(struct table *t, struct item *item)
{
	struct pin_str namespace = pin_str(item->namespace);
	size_t at;

	if (table_search(t, namespace, pin_str(item->name), &at)) {
		int differs = !items_equal(t->items[at], item);

		item_release(t->items[at]);
		t->items[at] = item;
		return (differs);
	}
	if (t->count == t->capacity) {
		t->capacity = 2 * t->capacity + 1;
		t->items = pin_xrealloc(t->items,
		    t->capacity * sizeof(struct item *));
	}
	memmove(&t->items[at + 1], &t->items[at],
	    (t->count - at) * sizeof(struct item *));
	t->items[at] = item;
	t->count++;
	return (1);
}

int
table_remove(struct table *t, struct pin_str namespace, struct pin_str name)
{
	size_t at;

	if (!table_search(t, namespace, name, &at))
		return (0);
	item_release(t->items[at]);
	t->count--;
	memmove(&t->items[at], &t->items[at + 1],
	    (t->count - at) * sizeof(struct item *));
	return (1);
}

struct table
table_slice(const struct table *t, const char *namespace)
{
	struct table slice = { .count = 0 };
	size_t first;

	(void)table_search(t, pin_str(namespace), PIN_STR(""), &first);
	for (size_t i = first; i < t->count; i++) {
		if (strcmp(t->items[i]->namespace, namespace) != 0)
			break;
		slice.items = &t->items[first];
		slice.count++;
	}
	return (slice);
}

void
table_copy(struct table *to, const struct table *from)
{
	to->count = from->count;
	to->capacity = from->count + 1;
	to->items = pin_xcalloc(to->capacity, sizeof(struct item *));
	for (size_t i = 0; i < from->count; i++) {
		to->items[i] = from->items[i];
		atomic_fetch_add(&to->items[i]->refs, 1);
	}
}

void
table_clear(struct table *t)
{
	for (size_t i = 0; i < t->count; i++)
		item_release(t->items[i]);
	free(t->items);
	*t = (struct table){ .count = 0 };
}
