/* SPDX-License-Identifier: BSD-2-Clause
 *
 * netns_bsd.c -- CNI plugins need the network namespaces of Linux.
 * Control thread. Contract: cni.h. */
#include "cni.h"

int
pod_netns_supported(struct pin_err *err)
{
	return (pin_err_set(err, PIN_EUNAVAIL, "the network plugin cni needs "
	    "Linux; use network = { plugin = \"host\"; }"));
}

int
pod_netns_make(const char *netns, const char *userns, struct pin_err *err)
{
	(void)netns;
	(void)userns;
	return (pod_netns_supported(err));
}

int
pod_netns_exists(const char *netns)
{
	(void)netns;
	return (0);
}
