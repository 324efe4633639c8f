/* SPDX-License-Identifier: BSD-2-Clause
 *
 * netns_linux.c -- the network namespace that CNI plugins are given.
 * Work pool. Contract: cni.h. */
#include "cni.h"

#include <unistd.h>

#include "core/net/links_linux.h"
#include "core/net/netns.h"

#define LOOPBACK_INDEX	1	/* in every network namespace */

int
pod_netns_supported(struct pin_err *err)
{
	if (geteuid() != 0)
		return (pin_err_set(err, PIN_EFORBIDDEN, "the network plugin "
		    "cni needs root; use network = { plugin = \"host\"; }"));
	return (PIN_OK);
}

int
pod_netns_make(const char *netns, const char *userns, struct pin_err *err)
{
	struct nl *inside = NULL;
	int fd = -1, rc = netns_make(netns, userns, err);

	if (rc == PIN_OK)
		rc = netns_open(netns, &fd, err);
	if (rc != PIN_OK)
		return (rc);
	rc = nl_open(NETLINK_ROUTE, fd, &inside, err);
	if (rc == PIN_OK) {
		link_up(inside, LOOPBACK_INDEX);
		rc = nl_run(inside, NULL, NULL, err);
	}
	nl_close(&inside);
	(void)close(fd);
	return (rc);
}

int
pod_netns_exists(const char *netns)
{
	int fd, rc = netns_open(netns, &fd, NULL);

	if (rc == PIN_OK)
		(void)close(fd);
	return (rc != PIN_ENOTFOUND);
}
