/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sandbox.h -- pods of a runtime that is a daemon of its own and makes their
 * sandboxes, networks included.
 * Threads: the pod's worker. Contract: pintle/runtime.h, `sandbox`. */
#ifndef PINTLE_KUBELET_SANDBOX_H
#define PINTLE_KUBELET_SANDBOX_H

#include "core/kubelet/kubelet_int.h"

#define POD_CIDRS_MAX	160		/* bytes of text */

int	pod_has_sandbox(const struct kpod *);
/* PIN_EUNAVAIL, and an Event: the runtime cannot tell yet what it runs. Going
 * on would report the pod's containers as lost. */
int	sandbox_check_runtime(struct kpod *);
/* Sets pod->net, or pod->refused on PIN_EINVALID. */
int	sandbox_make(struct kpod *, struct pin_err *);

/* node.c, any thread: spec.podCIDRs, joined by commas. */
void	node_pod_cidrs(struct kubelet *, char out[POD_CIDRS_MAX]);

#endif
