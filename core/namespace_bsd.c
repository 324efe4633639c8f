/* SPDX-License-Identifier: BSD-2-Clause
 *
 * namespace_bsd.c -- a BSD has no namespaces.
 * Any thread. Contract: namespace.h. */
#include "core/namespace.h"

int
namespace_exists(const char *path)
{
	(void)path;
	return (0);
}

int
namespace_make(int kind, const char *path, const char *owner,
    struct pin_err *err)
{
	(void)kind;
	(void)owner;
	return (pin_err_set(err, PIN_EUNAVAIL, "%s: this system has no "
	    "namespaces", path));
}

int
namespace_make_user(const char *path, uint32_t first_id, uint32_t count,
    struct pin_err *err)
{
	(void)first_id;
	(void)count;
	return (pin_err_set(err, PIN_EUNAVAIL, "%s: this system has no user "
	    "namespaces", path));
}

int
namespace_is_owned_by(const char *path, const char *owner)
{
	(void)path;
	(void)owner;
	return (0);
}

int
namespace_remove(const char *path, struct pin_err *err)
{
	(void)path;
	(void)err;
	return (PIN_OK);
}
