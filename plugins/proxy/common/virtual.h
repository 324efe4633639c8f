/* SPDX-License-Identifier: BSD-2-Clause
 *
 * virtual.h -- this agent's virtual servers in the kernel's IPVS. proxy/ipvs
 * keeps them equal to the Services; the other modes drain and remove them.
 *
 * IPVS only sees packets that are delivered locally. Instead of making the
 * addresses of Services the node's own, we mark the connections that are meant
 * for IPVS, and a routing table that only marked packets use has the addresses
 * as local routes. So the node's daemons do not answer at a cluster IP, the
 * node sends no ARP replies for a load balancer's address, and connections of
 * two modes can exist side by side.
 *
 * Thread: the proxy loop. Linux only, except for virtuals_retire.
 * Contract: virtual servers at other addresses and ports are left alone. */
#ifndef PIN_PROXY_VIRTUAL_H
#define PIN_PROXY_VIRTUAL_H

#include <pintle/plugin.h>

#include "services.h"

/* After the agent's name: the nftables table that marks the packets. */
#define VIRTUAL_TABLE_SUFFIX	"-ipvs"
#define VIRTUAL_SCHEDULER_SIZE	16

struct virtuals;

struct virtuals_config {
	char		 scheduler[VIRTUAL_SCHEDULER_SIZE];
	uint32_t	 mark;
	uint32_t	 tcp_timeout_s;	/* 0: as the kernel has it */
};

/* Changes nothing yet. PIN_EUNAVAIL: the kernel has no IPVS. */
int	virtuals_open(struct pin_env *, const struct virtuals_config *,
	    PIN_OWN struct virtuals **, struct pin_err *);
/* The kernel keeps what it has. */
void	virtuals_close(PIN_OWN struct virtuals **);	/* NULL ok */

/* Node ports get a virtual server at each of node_ips. A TCP or SCTP endpoint
 * that has gone stays with weight 0. After an error, the next call begins by
 * reading the kernel's state. */
int	virtuals_sync(struct virtuals *, const struct services *,
	    const struct pin_ip *node_ips, uint32_t nnode_ips,
	    struct pin_err *);
/* Removes those that have no connections left. Nonzero: some remain. */
int	virtuals_drain(struct virtuals *);

/* For the other modes: drains what proxy/ipvs has left, if anything. Nonzero:
 * some of it remains. */
int	virtuals_retire(struct pin_env *);

#endif
