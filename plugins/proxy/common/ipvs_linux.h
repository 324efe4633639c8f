/* SPDX-License-Identifier: BSD-2-Clause
 *
 * ipvs_linux.h -- requests to IPVS by generic netlink, and the routes that lead
 * marked packets to it. Functions without a result queue a request; the others
 * send the queue and wait for the kernel.
 * Thread: one at a time. Contract: linux/ip_vs.h. */
#ifndef PIN_PROXY_IPVS_LINUX_H
#define PIN_PROXY_IPVS_LINUX_H

#include "virtual.h"

#define IPVS_ROUTE_TABLE	219
#define IPVS_RULE_PRIORITY	219

struct ipvs {
	struct nl	*generic, *routing;
	uint16_t	 family;	/* of generic netlink */
};

/* Without padding: compared with memcmp, and stored in a file. */
struct ipvs_address {
	struct pin_ip	 ip;
	uint16_t	 port;
	uint16_t	 protocol;	/* 0 for a real server */
};

enum real_role {
	REAL_SERVING,
	REAL_DRAINING,		/* weight 0 */
	REAL_BYPASS,		/* passes packets on unchanged */
};

struct real_server {
	struct ipvs_address address;	/* first, for sorting */
	enum real_role	 role;
	uint32_t	 connections;	/* when it was read */
};

struct virtual_server {
	struct ipvs_address address;	/* first, for sorting */
	char		 scheduler[VIRTUAL_SCHEDULER_SIZE];
	uint32_t	 affinity_s;
	uint32_t	 nreals, capacity;
	struct real_server *reals;
};

enum ipvs_change { IPVS_ADD, IPVS_EDIT, IPVS_REMOVE };

typedef void ipvs_virtual_fn(void *arg, const struct virtual_server *);
typedef void ipvs_real_fn(void *arg, const struct real_server *);

int	ipvs_open(struct ipvs *, struct pin_err *);
void	ipvs_close(struct ipvs *);	/* also after a failed open */

/* Kernel settings and the routing rule. */
int	ipvs_prepare(struct ipvs *, const struct virtuals_config *,
	    struct pin_err *);
void	ipvs_remove_rules(struct ipvs *);

void	ipvs_change_virtual(struct ipvs *, enum ipvs_change,
	    const struct virtual_server *);
void	ipvs_change_real(struct ipvs *, enum ipvs_change,
	    const struct virtual_server *, const struct real_server *);
void	ipvs_change_route(struct ipvs *, enum ipvs_change,
	    const struct pin_ip *);
int	ipvs_commit(struct ipvs *, struct pin_err *);

/* Virtual servers come without their real servers. */
int	ipvs_each_virtual(struct ipvs *, ipvs_virtual_fn *, void *arg,
	    struct pin_err *);
int	ipvs_each_real(struct ipvs *, const struct virtual_server *,
	    ipvs_real_fn *, void *arg, struct pin_err *);

#endif
