/* SPDX-License-Identifier: BSD-2-Clause
 *
 * network.h -- how a pod gets its address (the section `network`), and which
 * traffic it may send and receive (the section `network-policy`).
 * Threads: the work pool, several pods at once; may block.
 * Contract: setup is idempotent for a pod uid, also after a restart of the
 * agent; teardown leaves nothing and may be called for a pod that was never
 * set up. */
#ifndef PINTLE_NETWORK_H
#define PINTLE_NETWORK_H

#include <pintle/plugin.h>

#define PIN_NETWORK_ABI		PIN_ABI(1, 2) /* history: docs/abi/network.md */

#define PIN_POD_IPS_MAX		4

struct pin_obj;

struct pin_ip {
	uint16_t	family;		/* 4 or 6 */
	uint16_t	pad;
	uint8_t		ip[16];		/* network byte order, v4 in 0..3 */
};

struct pin_pod_net {
	uint32_t	 size;
	uint32_t	 host_network;	/* the pod asks for the node's own */
	const char	*uid, *namespace, *name;
	const struct pin_ip *node_ips;
	uint32_t	 nnode_ips;
	uint32_t	 pad;
	/* Since 1.1. */
	const struct pin_obj *pod;	/* the Pod; NULL in a teardown */
	uint32_t	 is_running;	/* it has containers already */
	uint32_t	 pad1;
	/* Since 1.2: the path of the pod's user namespace, which should own its
	 * network namespace; NULL: the pod has the node's users. */
	const char	*userns;
};

struct pin_pod_net_result {
	uint32_t	 size;
	uint32_t	 nips;
	struct pin_ip	 ips[PIN_POD_IPS_MAX];
	char		 netns[256];	/* path; "": the node's */
};

/* PIN_EAGAIN: what it needs has not been told yet; asked again soon. Any other
 * error is an Event, and the pod waits. */
typedef int pin_network_setup_fn(void *self, const struct pin_pod_net *,
    struct pin_pod_net_result *, struct pin_err *);
typedef int pin_network_teardown_fn(void *self, const struct pin_pod_net *,
    struct pin_err *);

/* ---- since 1.1 ---------------------------------------------------------- */

struct pin_network_node {
	uint32_t	 size;
	uint32_t	 nips;
	const char	*name;
	const struct pin_ip *ips;
	/* Since 1.2: the plugins in the sections network, network-policy and
	 * proxy, by the names they give themselves. NULL: there is none. */
	const char	*network, *policy, *proxy;
};

/* Once, before anything else, on the control thread. */
typedef int pin_network_start_fn(void *self, const struct pin_network_node *,
    struct pin_err *);
/* These are all the pods there are: what belongs to another one, and was set
 * up before this agent started, goes. */
typedef void pin_network_known_fn(void *self, const char *const *uids,
    uint32_t n);

/* ---- since 1.2 ---------------------------------------------------------- */

/* What a plugin in `network-policy` has instead of setup. It follows every
 * setup that gave a pod a network of its own; no container starts before it has
 * succeeded. Errors as for setup. The plugin's start comes after the network
 * plugin's, its teardown and known before. */
typedef int pin_network_enforce_fn(void *self, const struct pin_pod_net *,
    const struct pin_pod_net_result *, struct pin_err *);

struct pin_network_ops {
	uint32_t		 size;
	uint32_t		 pad;
	pin_network_setup_fn	*setup;
	pin_network_teardown_fn	*teardown;
	/* Since 1.1; either may be NULL. */
	pin_network_start_fn	*start;
	pin_network_known_fn	*known;
	/* Since 1.2. */
	pin_network_enforce_fn	*enforce;
};

#endif
