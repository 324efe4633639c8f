/* SPDX-License-Identifier: BSD-2-Clause
 *
 * namespace.h -- namespaces of Linux that exist without a process, because
 * they are mounted on a file. Other systems answer PIN_EUNAVAIL.
 * Any thread; blocks for as long as the kernel takes. Needs root.
 * Contract: below; namespaces(7). */
#ifndef PINTLE_NAMESPACE_H
#define PINTLE_NAMESPACE_H

#include <pintle/err.h>

enum { NAMESPACE_NET, NAMESPACE_IPC };

PIN_API int	 namespace_exists(const char *path);
/* Mounts a new namespace on path, unless one is there. owner is the path of the
 * user namespace whose root has capabilities over it; NULL: the node's. */
PIN_API int	 namespace_make(int kind, const char *path, const char *owner,
		    struct pin_err *);
/* The same for a user namespace, whose users and groups 0 to count - 1 are the
 * node's from first_id on. */
PIN_API int	 namespace_make_user(const char *path, uint32_t first_id,
		    uint32_t count, struct pin_err *);
PIN_API int	 namespace_is_owned_by(const char *path, const char *owner);
/* It lives on while it is in use. PIN_OK too when it is not there. */
PIN_API int	 namespace_remove(const char *path, struct pin_err *);

#endif
