/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sorted.c -- writes an object with sorted members and parses it again.
 * Contract: sorted.h. */
#include "sorted.h"

#include <stdlib.h>

/* No type of the API is this deep; free-form data below it keeps its order. */
#define DEPTH_MAX	64

struct child {
	struct pin_str	key;
	pin_node	node;
};

static int
by_key(const void *a, const void *b)
{
	const struct child *x = a, *y = b;

	return (pin_str_cmp(x->key, y->key));
}

static void
write_sorted(const struct pin_obj *o, pin_node value, int depth,
    struct pin_out *out)
{
	int is_object = pin_obj_type(o, value) == PIN_OBJECT;
	uint32_t count = pin_obj_count(o, value);
	pin_node node = pin_obj_first(o, value);
	struct child *children;

	if (node == 0 || depth == DEPTH_MAX) {
		pin_obj_write(o, value, out);
		return;
	}
	children = pin_arena_alloc(out->arena, count * sizeof(*children));
	if (children == NULL) {
		out->failed = PIN_ENOMEM;
		return;
	}
	for (uint32_t i = 0; i < count; i++, node = pin_obj_next(o, node))
		children[i] = (struct child){ pin_obj_key(o, node), node };
	if (is_object)
		qsort(children, count, sizeof(*children), by_key);

	pin_out_char(out, is_object ? '{' : '[');
	for (uint32_t i = 0; i < count; i++) {
		if (i > 0)
			pin_out_char(out, ',');
		if (is_object) {
			pin_json_quote(out, children[i].key);
			pin_out_char(out, ':');
		}
		write_sorted(o, children[i].node, depth + 1, out);
	}
	pin_out_char(out, is_object ? '}' : ']');
}

struct pin_obj *
sorted_copy(struct pin_arena *arena, const struct pin_obj *o)
{
	struct pin_err err = PIN_ERR_INIT;
	struct pin_obj *copy = NULL;
	struct pin_out text;

	pin_out_init(&text, arena, SIZE_MAX);
	write_sorted(o, pin_obj_root(o), 0, &text);
	if (text.failed != PIN_OK ||
	    pin_obj_parse(arena, text.p, text.len, &copy, &err) != PIN_OK)
		return (NULL);
	return (copy);
}
