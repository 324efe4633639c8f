/* SPDX-License-Identifier: BSD-2-Clause
 *
 * networks.h -- calls the plugins of the sections `network` and
 * `network-policy` together, in the order that they are promised.
 * Threads and contract: pintle/network.h. */
#ifndef PINTLE_KUBELET_NETWORKS_H
#define PINTLE_KUBELET_NETWORKS_H

#include "core/kubelet/kubelet_int.h"

int	networks_start(struct kubelet *, struct pin_err *);
int	networks_setup(struct kubelet *, const struct pin_pod_net *,
	    struct pin_pod_net_result *, struct pin_err *);
int	networks_teardown(struct kubelet *, const struct pin_pod_net *,
	    struct pin_err *);
void	networks_known(struct kubelet *, const char *const *uids, uint32_t n);
int	networks_enforce_policies(const struct kubelet *);

#endif
