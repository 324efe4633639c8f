/* SPDX-License-Identifier: BSD-2-Clause
 *
 * policy.h -- between the files of the plugin `policy`.
 *
 *	views, enforce --> inventory --> snapshot --> rules --> nft
 *
 * Threads: views change the inventory on the agent's loop, so its lock is held
 * only briefly. Rules are compiled from a snapshot, without that lock.
 * Contract: pintle/network.h; docs/network-policy.md. */
#ifndef PIN_NETWORK_POLICY_H
#define PIN_NETWORK_POLICY_H

#include <stdatomic.h>

#include "plugins/network/common/names.h"
#include "plugins/network/common/pod.h"
#include "plugins/network/common/worker.h"

/* ---- item.c ----------------------------------------------------------- */

/* An API object, reduced to what the rules depend on. Immutable once it is in
 * a table, and shared with snapshots. */
struct item {
	atomic_uint	 refs;
	char		*namespace, *name;	/* the key; "": no namespace */
	struct pin_obj	*obj;		/* holds the nodes below */
	pin_node	 spec;		/* of a policy */
	pin_node	 labels;	/* of a pod or a namespace */
	pin_node	 ports;		/* of a pod: those that have names */
	char		 uid[NET_UID_MAX];	/* of a pod, as what follows */
	uint32_t	 nips;
	struct pin_ip	 ips[NET_FAMILIES];
	int		 is_unknown;	/* only its addresses are known */
};

/* Sorted by namespace and name. */
struct table {
	struct item	**items;
	size_t		 count, capacity;
};

PIN_OWN struct item *item_new(struct pin_str namespace, struct pin_str name);
void	item_release(PIN_OWN struct item *);
/* Copies a node of another object into the item; 0 if it is absent. */
pin_node item_keep(struct item *, const char *key, const struct pin_obj *,
	    pin_node);

struct item *table_get(const struct table *, struct pin_str namespace,
	    struct pin_str name);
/* These two return whether the table has changed. */
int	table_set(struct table *, PIN_OWN struct item *);
int	table_remove(struct table *, struct pin_str namespace,
	    struct pin_str name);
/* The items of one namespace; borrows from the table. */
struct table table_slice(const struct table *, const char *namespace);
void	table_copy(struct table *to, const struct table *from);
void	table_clear(struct table *);

/* ---- inventory.c ------------------------------------------------------ */

enum {
	POLICIES,
	NAMESPACES,
	PODS,		/* of the cluster; this node's have no addresses here */
	CLUSTER_DNS,	/* at most one item, which stands in for a pod */
	LOCAL_PODS,	/* with a network on this node; named by their uids */
	TABLES
};

struct snapshot {
	struct table	 tables[TABLES];
};

struct inventory;

/* Wakes the worker after every change. *out is set even after an error. */
int	inventory_open(struct pin_env *, const char *node, struct worker *,
	    PIN_OWN struct inventory **out, struct pin_err *);
void	inventory_close(PIN_OWN struct inventory **);
void	inventory_add_local(struct inventory *, const struct pin_pod_net *,
	    const struct pin_pod_net_result *);
void	inventory_remove_local(struct inventory *, const char *uid);
/* Forgets the pods of an earlier agent that are not among these. */
void	inventory_prune(struct inventory *, const char *const *uids,
	    uint32_t n);
/* One caller at a time. PIN_EAGAIN: a view has not synced yet. */
int	snapshot_take(struct inventory *, struct snapshot *,
	    struct pin_err *);
void	snapshot_release(struct snapshot *);

/* ---- select.c --------------------------------------------------------- */

/* Pods, borrowed from a snapshot. One may be listed more than once. */
struct pod_list {
	const struct item **pods;
	size_t		 count, capacity;
};

void	pod_list_add(struct pod_list *, const struct item *pod);
void	pod_list_free(struct pod_list *);
/* Adds the local pods that a policy applies to. */
void	select_subjects(const struct snapshot *, const struct item *policy,
	    struct pod_list *);
/* Adds the pods of one table that the selectors in a rule's `from` or `to`
 * choose; all of them if that list is empty. */
void	select_peers(const struct snapshot *, int table,
	    const struct item *policy, pin_node peers, struct pod_list *);

/* ---- rules.c ---------------------------------------------------------- */

/* The nft commands that replace the plugin's chains. Returns whether any pod of
 * this node is isolated; if none is, they only empty the chains. */
int	rules_compile(const struct snapshot *, const struct names *,
	    struct pin_out *);

#endif
