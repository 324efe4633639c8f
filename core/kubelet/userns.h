/* SPDX-License-Identifier: BSD-2-Clause
 *
 * userns.h -- user namespaces of pods with hostUsers: false. The agent makes
 * them, because the pod's network namespace must belong to its user namespace
 * and exists before the runtime hears of the pod.
 * Work pool. Contract: docs/node.md, "User namespaces". */
#ifndef PINTLE_KUBELET_USERNS_H
#define PINTLE_KUBELET_USERNS_H

#include "core/kubelet/kubelet_int.h"

/* Sets pod->userns if the pod asks for one and its runtime has the feature; a
 * runtime without it refuses the pod itself. */
int	userns_make(struct kpod *, struct pin_err *);
/* Comes before a pod's directory is removed, which frees its range. */
void	userns_release(const char *pod_dir);
/* The member runtimeHandlers of the Node's status, after a comma. */
void	userns_write_handlers(const struct kubelet *, struct pin_out *);

#endif
