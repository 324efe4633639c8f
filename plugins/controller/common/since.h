/* SPDX-License-Identifier: BSD-2-Clause
 *
 * since.h -- how long something has been as it is, where no object says so.
 * Soft memory: it begins anew with the process, which may only make somebody
 * wait longer.
 * Controller loop. Contract: the same questions at the same time have the same
 * answers. */
#ifndef CONTROLLER_SINCE_H
#define CONTROLLER_SINCE_H

#include <pintle/controller.h>

struct since;

struct since *since_new(struct pin_host *);
void	since_free(PIN_OWN struct since **);
/* Since when `what` has this state, UNIX seconds: now, when it has not been
 * asked for, or had another. When the clock is set the answer moves with it, so
 * that the age stays the same. */
int64_t	since(struct since *, struct pin_str what, struct pin_str state,
	    int64_t now);
void	since_forget(struct since *, struct pin_str what);

#endif
