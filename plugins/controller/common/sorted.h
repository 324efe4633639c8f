/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sorted.h -- JSON with its members in the order in which Go writes a map,
 * for values that clients compare byte for byte. Pure. */
#ifndef CONTROLLER_SORTED_H
#define CONTROLLER_SORTED_H

#include <pintle/arena.h>
#include <pintle/object.h>

/* NULL: the arena is full. */
struct pin_obj *sorted_copy(struct pin_arena *, const struct pin_obj *);

#endif
