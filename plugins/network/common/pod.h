/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pod.h -- what the network plugins know of a pod: its addresses and host
 * ports, and the record that keeps them across restarts of the agent.
 * Any thread; the functions for records block. Contract: below. */
#ifndef PIN_NETWORK_POD_H
#define PIN_NETWORK_POD_H

#include <pintle/network.h>
#include <pintle/object.h>

#define NET_FAMILIES	2
#define NET_PORTS_MAX	256		/* host ports of one pod */
#define NET_UID_MAX	64		/* with NUL */
#define NET_RECORDS	"network"	/* folder in the data directory */

#define NET_INGRESS_BANDWIDTH	"kubernetes.io/ingress-bandwidth"
#define NET_EGRESS_BANDWIDTH	"kubernetes.io/egress-bandwidth"

/* The elements of an array, which may be absent. */
#define FOR_EACH(node, obj, array)					\
	for (pin_node node = pin_obj_first(obj, array); (node) != 0;	\
	    (node) = pin_obj_next(obj, node))

struct host_port {
	char		 protocol[8];	/* "tcp" */
	struct pin_ip	 at;		/* family 0: every address */
	uint16_t	 outer, inner;
};

struct net_pod {
	struct net_pod	*next;
	char		 uid[NET_UID_MAX];
	uint32_t	 nips, nports;
	struct pin_ip	 ips[NET_FAMILIES];
	struct host_port *ports;
	uint32_t	 is_older;	/* of an earlier agent, and nobody has
					 * asked for it since */
	uint32_t	 pad;
};

/* ---- pod.c ------------------------------------------------------------ */

/* The text of an object's member; none if it is absent. */
struct pin_str member_str(const struct pin_obj *, pin_node, const char *key);
/* "tcp", "udp" or "sctp": the member `protocol` of a port. */
const char *port_protocol(const struct pin_obj *, pin_node port);
/* The pod may be NULL. */
struct pin_str pod_annotation(const struct pin_obj *pod, const char *key);
/* An Event for each bandwidth annotation, which `why` explains. */
void	pod_warn_bandwidth(struct pin_env *, const struct pin_obj *pod,
	    const char *why);
/* The result of a setup for a pod in the node's own network. */
void	pod_use_node_network(const struct pin_pod_net *,
	    struct pin_pod_net_result *);
int	uid_is_listed(const char *uid, const char *const *uids, uint32_t n);

/* ---- ports.c ---------------------------------------------------------- */

/* The host ports that a Pod asks for, into p. If p has its addresses already,
 * a hostIP of another family is an error. */
int	ports_read(const struct pin_obj *pod, struct net_pod *p,
	    struct pin_err *);

/* ---- records.c: written by bridge, also read by policy ---------------- */

int	record_write(struct pin_env *, const struct net_pod *,
	    struct pin_err *);
void	record_remove(struct pin_env *, const char *uid);
/* Adds all recorded pods to the list, marked is_older. */
int	records_read(struct pin_env *, struct net_pod **list,
	    struct pin_err *);
void	net_pod_free(struct net_pod *);

#endif
