/* SPDX-License-Identifier: BSD-2-Clause
 *
 * confine.h -- Linux capabilities, and the kernel files that an unprivileged
 * container may not read or write.
 * Pure. Contract: capabilities(7); procMount of a securityContext. */
#ifndef RUNTIME_CONFINE_H
#define RUNTIME_CONFINE_H

#include <pintle/runtime.h>

#define RUNTIME_CAPS	41

extern const char *const runtime_caps[RUNTIME_CAPS];	/* by number */
extern const char *const runtime_masked_paths[];	/* both end in NULL */
extern const char *const runtime_read_only_paths[];

/* Pods may write a name in any letter case, with or without "CAP_". */
struct pin_str runtime_cap_name(struct pin_str);	/* drops the prefix */
int	runtime_cap_is(struct pin_str name, const char *cap);
/* PIN_EINVALID: the container adds or drops a name that is no capability. */
int	runtime_check_caps(const struct pin_container *, struct pin_err *);

#endif
