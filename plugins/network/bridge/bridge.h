/* SPDX-License-Identifier: BSD-2-Clause
 *
 * bridge.h -- between the files of the network plugin `bridge`.
 * Threads: setup, teardown and known on the work pool, several at once;
 * `cluster` has a thread of its own. What b->lock guards says so; b->rules is
 * held while nft runs, b->base while the node's own devices are made, and
 * neither is taken with b->lock held.
 * Contract: pintle/network.h; docs/network.md. */
#ifndef PIN_NETWORK_BRIDGE_H
#define PIN_NETWORK_BRIDGE_H

#include <pintle/network.h>
#include <pintle/object.h>
#include <pintle/proxy.h>
#include <pintle/view.h>

#include <pthread.h>
#include <stdatomic.h>

#include "plugins/network/common/names.h"
#include "plugins/network/common/pod.h"
#include "plugins/network/common/worker.h"

#define BRIDGE_NODES_MAX	5000

/* Where the pods of a node are. */
struct net_node {
	struct net_node	*next;
	char		 name[256];
	char		 created[32];	/* RFC 3339 in UTC: sorts as text */
	uint32_t	 ncidrs, nips;
	struct pin_cidr	 cidrs[NET_FAMILIES];
	struct pin_ip	 ips[PIN_POD_IPS_MAX];
};

struct bridge {
	struct pin_env	*env;
	struct names	 names;
	char		 node[256];
	uint32_t	 nnode_ips;
	struct pin_ip	 node_ips[PIN_POD_IPS_MAX];
	uint16_t	 vxlan_port;
	struct pin_view	*view;
	struct worker	*worker;	/* NULL: not started */
	pthread_mutex_t	 lock;
	/* With lock. */
	struct net_pod	*pods;
	struct net_node	*nodes;		/* the others */
	uint32_t	 nnodes;
	struct net_node	 own;
	uint64_t	 last[NET_FAMILIES];	/* given away last */
	/* With base. */
	pthread_mutex_t	 base;
	int		 has_base;
	_Atomic(uint32_t) mtu;		/* the uplink's; read without base */
	/* With rules. */
	pthread_mutex_t	 rules;
	int		 removes_policies; /* left by an earlier agent */
};

/* ---- rules.c: nft ----------------------------------------------------- */

/* All of it as it has to be now, in one step. */
int	rules_apply(struct bridge *, struct pin_err *);
void	rules_remove(struct bridge *);

/* ---- cluster.c: who has which range ----------------------------------- */

int	cluster_start(struct bridge *, struct pin_err *);
void	cluster_stop(struct bridge *);
/* The node's own devices and rules, unless they are there. */
int	base_make(struct bridge *, struct pin_err *);

/* ---- overlap.c -------------------------------------------------------- */

int	ranges_overlap(const struct pin_cidr *, const struct pin_cidr *);
/* PIN_ECONFLICT if a range of the node overlaps one of the other node, or of an
 * older node in the list. */
int	overlap_check(const struct net_node *, const struct net_node *other,
	    struct pin_err *);
int	overlap_check_older(const struct net_node *,
	    const struct net_node *list, struct pin_err *);

/* ---- wire_linux.c, ways_linux.c; wire_bsd.c refuses ------------------- */

/* May devices and network namespaces be made here? */
int	wire_can(struct pin_err *);
/* The bridge, with the first address of each range; *mtu is the uplink's. */
int	wire_base(const struct bridge *, const struct pin_cidr *own,
	    uint32_t nown, uint32_t *mtu, struct pin_err *);
/* gateways: family 0: the pod has its way out already. */
int	wire_make(const struct bridge *, const struct net_pod *,
	    const struct pin_ip *gateways, uint32_t mtu, const char *userns,
	    char netns[256], struct pin_err *);
int	wire_remove(const struct bridge *, const char *uid, struct pin_err *);
/* What has no record. */
void	wire_sweep(const struct bridge *);
void	wire_end(const struct bridge *);
/* Routes to the pods of other nodes, and no others of ours. */
int	ways_set(const struct bridge *, const struct net_node *others,
	    const struct net_node *own, struct pin_err *);

#endif
