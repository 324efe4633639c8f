/* SPDX-License-Identifier: BSD-2-Clause
 *
 * inventory.c -- the policies, and the pods and namespaces that they select.
 * Until the cluster has a policy, nothing else is watched.
 * The addresses of this node's pods come from the network plugin and not from
 * their status, which is written only after their containers have started.
 * Threads: policy.h. Contract: policy.h. */
#include "policy.h"

#include <pintle/view.h>

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/net/ip.h"

#define WATCHES		LOCAL_PODS	/* the tables before it have views */

struct watch {
	struct inventory *inventory;
	int		 table;
	struct pin_view	*view;
};

struct inventory {
	struct pin_env	*env;
	char		*node;
	struct worker	*worker;
	struct watch	 watches[WATCHES];
	pthread_mutex_t	 lock;
	/* With lock. */
	struct table	 tables[TABLES];
	int		 is_incomplete;	/* no memory for an object */
};

/* ---- from objects to items -------------------------------------------- */

typedef void reduce_fn(const struct inventory *, const struct pin_obj *,
    struct item *);

static pin_node
field(const struct pin_obj *obj, const char *part, const char *key)
{
	return (pin_obj_at(obj, pin_obj_root(obj), part, key, NULL));
}

static void
add_address(struct item *item, struct pin_str text)
{
	if (item->nips < NET_FAMILIES && ip_parse(text, &item->ips[item->nips]))
		item->nips++;
}

static void
keep_labels(struct item *item, const struct pin_obj *obj)
{
	pin_node labels = field(obj, "metadata", "labels");

	item->labels = item_keep(item, "labels", obj, labels);
}

static void
keep_named_ports(struct item *item, const struct pin_obj *pod,
    pin_node container)
{
	FOR_EACH(port, pod, pin_obj_get(pod, container, "ports"))
		if (member_str(pod, port, "name").len > 0)
			(void)pin_obj_add_node(item->obj, item->ports, pod,
			    port);
}

static void
reduce_policy(const struct inventory *inv, const struct pin_obj *policy,
    struct item *item)
{
	pin_node spec = pin_obj_get(policy, pin_obj_root(policy), "spec");

	(void)inv;
	item->spec = item_keep(item, "spec", policy, spec);
}

static void
reduce_namespace(const struct inventory *inv, const struct pin_obj *namespace,
    struct item *item)
{
	(void)inv;
	keep_labels(item, namespace);
}

/* The address of a pod that has ended may already belong to another one. */
static int
has_remote_addresses(const struct inventory *inv, const struct pin_obj *pod)
{
	struct pin_str node = pin_obj_str(pod, field(pod, "spec", "nodeName"));
	struct pin_str phase = pin_obj_str(pod, field(pod, "status", "phase"));

	return (!pin_str_is(node, inv->node) &&
	    !pin_obj_true(pod, field(pod, "spec", "hostNetwork")) &&
	    !pin_str_is(phase, "Succeeded") && !pin_str_is(phase, "Failed"));
}

static void
reduce_pod(const struct inventory *inv, const struct pin_obj *pod,
    struct item *item)
{
	struct pin_str uid = pin_obj_str(pod, field(pod, "metadata", "uid"));

	(void)snprintf(item->uid, sizeof(item->uid), PIN_SFMT, PIN_SARG(uid));
	keep_labels(item, pod);
	item->ports = pin_obj_set_new(item->obj, pin_obj_root(item->obj),
	    "ports", PIN_ARRAY);
	FOR_EACH(container, pod, field(pod, "spec", "containers"))
		keep_named_ports(item, pod, container);
	FOR_EACH(init, pod, field(pod, "spec", "initContainers")) {
		struct pin_str restart = member_str(pod, init, "restartPolicy");

		if (pin_str_is(restart, "Always"))
			keep_named_ports(item, pod, init);
	}
	if (has_remote_addresses(inv, pod))
		FOR_EACH(address, pod, field(pod, "status", "podIPs"))
			add_address(item, member_str(pod, address, "ip"));
}

/* The built-in DNS server is not a pod, but everybody's policies allow DNS by
 * selecting one. So its Service is treated as the pod that they expect. */
static void
reduce_dns(const struct inventory *inv, const struct pin_obj *service,
    struct item *item)
{
	static const char labels[] = "{\"k8s-app\":\"kube-dns\"}";
	static const char ports[] =
	    "[{\"name\":\"dns\",\"containerPort\":53,\"protocol\":\"UDP\"},"
	    "{\"name\":\"dns-tcp\",\"containerPort\":53,\"protocol\":\"TCP\"}]";
	pin_node root = pin_obj_root(item->obj);

	(void)inv;
	if (pin_obj_count(service, field(service, "spec", "selector")) > 0)
		return;			/* real pods serve it */
	item->labels = pin_obj_set_json(item->obj, root, PIN_STR("labels"),
	    PIN_STR(labels));
	item->ports = pin_obj_set_json(item->obj, root, PIN_STR("ports"),
	    PIN_STR(ports));
	FOR_EACH(address, service, field(service, "spec", "clusterIPs"))
		add_address(item, pin_obj_str(service, address));
}

static const struct {
	const char	*group, *resource;
	reduce_fn	*reduce;
} watched[WATCHES] = {
	[POLICIES] = { "networking.k8s.io", "networkpolicies", reduce_policy },
	[NAMESPACES] = { "", "namespaces", reduce_namespace },
	[PODS] = { "", "pods", reduce_pod },
	[CLUSTER_DNS] = { "", "services", reduce_dns },
};

/* ---- pods of this node; with the lock --------------------------------- */

/* An unknown pod has no namespace, so this cannot be a lookup by key. */
static struct item *
local_by_uid(const struct inventory *inv, const char *uid)
{
	const struct table *locals = &inv->tables[LOCAL_PODS];

	for (size_t i = 0; i < locals->count; i++)
		if (strcmp(locals->items[i]->name, uid) == 0)
			return (locals->items[i]);
	return (NULL);
}

static void
local_remove(struct inventory *inv, const struct item *local)
{
	if (local != NULL)
		(void)table_remove(&inv->tables[LOCAL_PODS],
		    pin_str(local->namespace), pin_str(local->name));
}

/* pod: where namespace, labels and ports come from; NULL: unknown. */
static void
local_set(struct inventory *inv, const char *uid, const struct item *pod,
    const struct pin_ip *ips, uint32_t nips)
{
	const char *namespace = pod != NULL ? pod->namespace : "";
	struct item *local = item_new(pin_str(namespace), pin_str(uid));

	for (uint32_t i = 0; i < nips && i < NET_FAMILIES; i++)
		local->ips[local->nips++] = ips[i];
	local->is_unknown = pod == NULL;
	if (pod != NULL) {
		local->labels = item_keep(local, "labels", pod->obj,
		    pod->labels);
		local->ports = item_keep(local, "ports", pod->obj, pod->ports);
		if (pin_obj_failed(pod->obj) || pin_obj_failed(local->obj))
			inv->is_incomplete = 1;
	}
	local_remove(inv, local_by_uid(inv, uid));
	(void)table_set(&inv->tables[LOCAL_PODS], local);
}

/* ---- changes ---------------------------------------------------------- */

void
inventory_add_local(struct inventory *inv, const struct pin_pod_net *pod,
    const struct pin_pod_net_result *net)
{
	struct pin_str namespace = pin_str(pod->namespace);
	struct item *given = item_new(namespace, pin_str(pod->name));
	const struct item *latest;

	reduce_pod(inv, pod->pod, given);
	(void)pthread_mutex_lock(&inv->lock);
	/* The view may be ahead of the agent, and would not report it again. */
	latest = table_get(&inv->tables[PODS], namespace, pin_str(pod->name));
	if (latest == NULL || strcmp(latest->uid, pod->uid) != 0)
		latest = given;
	local_set(inv, pod->uid, latest, net->ips, net->nips);
	(void)pthread_mutex_unlock(&inv->lock);
	item_release(given);
	worker_wake(inv->worker);
}

void
inventory_remove_local(struct inventory *inv, const char *uid)
{
	(void)pthread_mutex_lock(&inv->lock);
	local_remove(inv, local_by_uid(inv, uid));
	(void)pthread_mutex_unlock(&inv->lock);
	worker_wake(inv->worker);
}

void
inventory_prune(struct inventory *inv, const char *const *uids, uint32_t n)
{
	const struct table *locals = &inv->tables[LOCAL_PODS];

	(void)pthread_mutex_lock(&inv->lock);
	for (size_t i = locals->count; i > 0; i--) {
		const struct item *local = locals->items[i - 1];

		if (local->is_unknown && !uid_is_listed(local->name, uids, n))
			local_remove(inv, local);
	}
	(void)pthread_mutex_unlock(&inv->lock);
	worker_wake(inv->worker);
}

/* With the lock. Returns whether anything has changed. */
static int
store_object(struct inventory *inv, int table, const struct pin_view_event *ev)
{
	const char *json = (const char *)ev->object->data;
	const struct item *local;
	struct pin_obj *obj;
	struct item *item;

	if (pin_obj_parse(NULL, json, ev->object->len, &obj, NULL) != PIN_OK) {
		inv->is_incomplete = 1;
		return (1);
	}
	item = item_new(ev->namespace, ev->name);
	watched[table].reduce(inv, obj, item);
	pin_obj_free(&obj);
	if (pin_obj_failed(item->obj))
		inv->is_incomplete = 1;
	local = table == PODS ? local_by_uid(inv, item->uid) : NULL;
	if (local != NULL)
		local_set(inv, item->uid, item, local->ips, local->nips);
	return (table_set(&inv->tables[table], item));
}

static int
is_dns_service(const struct pin_view_event *ev)
{
	return (pin_str_is(ev->namespace, "kube-system") &&
	    pin_str_is(ev->name, "kube-dns"));
}

static void
on_change(void *arg, const struct pin_view_event *ev)
{
	const struct watch *watch = arg;
	struct inventory *inv = watch->inventory;
	int has_changed;

	if (watch->table == CLUSTER_DNS && !is_dns_service(ev))
		return;
	(void)pthread_mutex_lock(&inv->lock);
	if (ev->object != NULL)
		has_changed = store_object(inv, watch->table, ev);
	else
		has_changed = table_remove(&inv->tables[watch->table],
		    ev->namespace, ev->name);
	(void)pthread_mutex_unlock(&inv->lock);
	if (has_changed)
		worker_wake(inv->worker);
}

/* ---- snapshots -------------------------------------------------------- */

/* Opens the first `count` views, and tells whether all of them have synced. */
static int
require_views(struct inventory *inv, int count, struct pin_err *err)
{
	int rc = PIN_OK;

	for (int i = 0; i < count && rc == PIN_OK; i++)
		if (inv->watches[i].view == NULL)
			rc = pin_view_open(inv->env, watched[i].group,
			    watched[i].resource, on_change, &inv->watches[i],
			    &inv->watches[i].view, err);
	for (int i = 0; i < count && rc == PIN_OK; i++)
		if (!pin_view_synced(inv->watches[i].view))
			rc = pin_err_set(err, PIN_EAGAIN, "cannot list %s: the "
			    "API server is unreachable, or this node is not "
			    "bound to the ClusterRole pintle:network-policy",
			    watched[i].resource);
	return (rc);
}

int
snapshot_take(struct inventory *inv, struct snapshot *s, struct pin_err *err)
{
	int is_needed, rc = require_views(inv, POLICIES + 1, err);

	memset(s, 0, sizeof(*s));
	(void)pthread_mutex_lock(&inv->lock);
	is_needed = inv->tables[POLICIES].count > 0 || inv->is_incomplete;
	(void)pthread_mutex_unlock(&inv->lock);
	if (rc != PIN_OK || !is_needed)
		return (rc);
	rc = require_views(inv, WATCHES, err);
	(void)pthread_mutex_lock(&inv->lock);
	if (inv->is_incomplete)
		rc = pin_err_set(err, PIN_ENOMEM, "a change was lost for lack "
		    "of memory; restart the node agent");
	for (int i = 0; i < TABLES && rc == PIN_OK; i++)
		table_copy(&s->tables[i], &inv->tables[i]);
	(void)pthread_mutex_unlock(&inv->lock);
	return (rc);
}

void
snapshot_release(struct snapshot *s)
{
	for (int i = 0; i < TABLES; i++)
		table_clear(&s->tables[i]);
}

/* ---- life ------------------------------------------------------------- */

int
inventory_open(struct pin_env *env, const char *node, struct worker *worker,
    struct inventory **out, struct pin_err *err)
{
	struct inventory *inv = pin_xcalloc(1, sizeof(*inv));
	struct net_pod *pod = NULL, *next;
	int rc;

	*out = inv;
	inv->env = env;
	inv->node = pin_xstrdup(node);
	inv->worker = worker;
	(void)pthread_mutex_init(&inv->lock, NULL);
	for (int i = 0; i < WATCHES; i++) {
		inv->watches[i].inventory = inv;
		inv->watches[i].table = i;
	}
	/* The first rules must cover the pods that are running already, even
	 * if the agent has not adopted them yet. */
	rc = records_read(env, &pod, err);
	for (; pod != NULL; pod = next) {
		next = pod->next;
		local_set(inv, pod->uid, NULL, pod->ips, pod->nips);
		net_pod_free(pod);
	}
	return (rc);
}

void
inventory_close(struct inventory **invp)
{
	struct inventory *inv = *invp;

	*invp = NULL;
	for (int i = 0; i < WATCHES; i++)
		if (inv->watches[i].view != NULL)
			pin_view_close(&inv->watches[i].view);
	for (int i = 0; i < TABLES; i++)
		table_clear(&inv->tables[i]);
	(void)pthread_mutex_destroy(&inv->lock);
	free(inv->node);
	free(inv);
}
