/* SPDX-License-Identifier: BSD-2-Clause
 *
 * bridge -- network plugin: each pod has a network namespace and addresses of
 * its own, from the ranges of its Node, behind one bridge.
 * Work pool, several pods at once; blocks while the kernel and nft work.
 * Contract: pintle/network.h; docs/network.md. */
#include "bridge.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/net/ip.h"

static pin_open_fn bridge_open;
static pin_close_fn bridge_close;
static pin_network_setup_fn bridge_setup;
static pin_network_teardown_fn bridge_teardown;
static pin_network_start_fn bridge_start;
static pin_network_known_fn bridge_known;

static const struct pin_network_ops bridge_ops = {
	.size = sizeof(bridge_ops),
	.setup = bridge_setup, .teardown = bridge_teardown,
	.start = bridge_start, .known = bridge_known,
};

static const struct pin_option bridge_options[] = {
	{ "vxlan-port", PIN_OPT_INT, 0, "8472", "UDP port for packets to "
	    "nodes that are on no common link; the same on all of them", 1,
	    65535 },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(NETWORK),
	.name = "bridge", .version = "1.0",
	.summary = "each pod has a network and addresses of its own",
	.options = bridge_options, .ops = &bridge_ops,
	.open = bridge_open, .close = bridge_close,
};

/* ---- life ------------------------------------------------------------- */

static int
bridge_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct bridge *b = pin_xcalloc(1, sizeof(*b));

	(void)err;
	b->env = env;
	b->vxlan_port = (uint16_t)pin_conf_int(conf, "vxlan-port");
	(void)pthread_mutex_init(&b->lock, NULL);
	(void)pthread_mutex_init(&b->base, NULL);
	(void)pthread_mutex_init(&b->rules, NULL);
	*self = b;
	return (PIN_OK);
}

/* Pods outlive the agent, and then so does what they need. */
static void
bridge_close(void *self)
{
	struct bridge *b = self;
	struct net_node *node;
	struct net_pod *p;
	int was_started = b->worker != NULL;

	if (was_started)
		cluster_stop(b);
	if (was_started && b->pods == NULL) {
		rules_remove(b);
		(void)ways_set(b, NULL, &b->own, NULL);
		wire_end(b);
	}
	while ((p = b->pods) != NULL) {
		b->pods = p->next;
		net_pod_free(p);
	}
	while ((node = b->nodes) != NULL) {
		b->nodes = node->next;
		free(node);
	}
	(void)pthread_mutex_destroy(&b->rules);
	(void)pthread_mutex_destroy(&b->base);
	(void)pthread_mutex_destroy(&b->lock);
	free(b);
}

/* For scripts/down.sh, which removes what has this number. */
static int
write_id(const struct bridge *b, struct pin_err *err)
{
	char *path = data_path(b->env, NET_RECORDS, ".id");
	int rc = pin_path_replace(pin_env_host(b->env), path, b->names.id,
	    strlen(b->names.id), 0, err);

	free(path);
	return (rc);
}

static int
bridge_start(void *self, const struct pin_network_node *node,
    struct pin_err *err)
{
	struct bridge *b = self;
	uint32_t i;
	int rc;

	(void)snprintf(b->node, sizeof(b->node), "%s", node->name);
	names_make(&b->names, b->env, node->name);
	for (i = 0; i < node->nips && i < PIN_POD_IPS_MAX; i++)
		b->node_ips[b->nnode_ips++] = node->ips[i];
	rc = wire_can(err);
	if (rc == PIN_OK)
		rc = records_read(b->env, &b->pods, err);
	if (rc == PIN_OK)
		rc = write_id(b, err);
	if (rc == PIN_OK) {
		b->removes_policies = node->policy == NULL;
		wire_sweep(b);
		rc = cluster_start(b, err);
	}
	return (rc);
}

/* ---- who has which address -------------------------------------------- */

/* With b->lock, as what follows. */
static struct net_pod *
find(const struct bridge *b, const char *uid)
{
	struct net_pod *p = b->pods;

	while (p != NULL && strcmp(p->uid, uid) != 0)
		p = p->next;
	return (p);
}

static int
is_used(const struct bridge *b, const struct pin_ip *ip)
{
	const struct net_pod *p;
	uint32_t i;

	for (p = b->pods; p != NULL; p = p->next)
		for (i = 0; i < p->nips; i++)
			if (ip_eq(&p->ips[i], ip))
				return (1);
	return (0);
}

/* The next one after that given away last, so that who still talks with a pod
 * that went does not find another in its place. The first is the bridge's, the
 * last of IPv4 a broadcast. */
static int
give(struct bridge *b, uint32_t i, struct pin_ip *out, struct pin_err *err)
{
	const struct pin_cidr *c = &b->own.cidrs[i];
	uint32_t host_bits = (uint32_t)(8 * ip_len(&c->ip)) - c->bits;
	uint64_t count = host_bits < 32 ? (uint64_t)1 << host_bits :
	    UINT32_MAX, tried;
	char text[IP_TEXT_MAX];

	for (tried = 2; tried < count; tried++) {
		b->last[i] = b->last[i] + 1 < 2 || b->last[i] + 1 >= count -
		    (c->ip.family == 4) ? 2 : b->last[i] + 1;
		*out = cidr_nth(c, b->last[i]);
		if (!is_used(b, out))
			return (PIN_OK);
	}
	return (pin_err_set(err, PIN_ELIMIT, "all addresses of %s, the "
	    "podCIDR of node %s, are in use", cidr_print(c, text), b->node));
}

static int
pod_new(struct bridge *b, const char *uid, struct net_pod **out,
    struct pin_err *err)
{
	struct net_pod *p;
	uint32_t i;
	int rc;

	if (b->own.ncidrs == 0 || !pin_view_synced(b->view))
		return (pin_err_set(err, PIN_EAGAIN, "node %s has no range of "
		    "addresses for pods yet (spec.podCIDR, which the "
		    "controller node-ipam gives)", b->node));
	rc = overlap_check_older(&b->own, b->nodes, err);
	p = pin_xcalloc(1, sizeof(*p));
	(void)snprintf(p->uid, sizeof(p->uid), "%s", uid);
	for (i = 0; i < b->own.ncidrs && rc == PIN_OK; i++)
		rc = give(b, i, &p->ips[i], err);
	if (rc != PIN_OK) {
		net_pod_free(p);
		return (rc);
	}
	p->nips = b->own.ncidrs;
	p->next = b->pods;
	b->pods = p;
	*out = p;
	return (PIN_OK);
}

static void
forget(struct bridge *b, const char *uid)
{
	struct net_pod **at, *p;

	(void)pthread_mutex_lock(&b->lock);
	for (at = &b->pods; *at != NULL && strcmp((*at)->uid, uid) != 0;
	    at = &(*at)->next)
		;
	p = *at;
	if (p != NULL)
		*at = p->next;
	(void)pthread_mutex_unlock(&b->lock);
	if (p != NULL)
		net_pod_free(p);
}

/* ---- setup ------------------------------------------------------------ */

/* Where each address leaves by: the bridge's, unless the node's range has
 * changed since, and then the pod keeps what it has. With b->lock. */
static void
gateways_of(const struct bridge *b, const struct net_pod *p,
    struct pin_ip *out)
{
	uint32_t i, k;

	memset(out, 0, NET_FAMILIES * sizeof(*out));
	for (i = 0; i < p->nips; i++)
		for (k = 0; k < b->own.ncidrs; k++)
			if (cidr_has(&b->own.cidrs[k], &p->ips[i]))
				out[i] = cidr_nth(&b->own.cidrs[k], 1);
}

/* A copy of what is known of the pod, which is made known if need be; copy.uid
 * stays empty for one that runs in the node's network since before. */
static int
know(struct bridge *b, const struct pin_pod_net *pod, struct net_pod *copy,
    struct pin_ip *gateways, struct pin_err *err)
{
	struct net_pod *p;
	int rc = PIN_OK, is_new = 0;

	(void)pthread_mutex_lock(&b->lock);
	p = find(b, pod->uid);
	if (p == NULL && !pod->is_running) {
		rc = pod_new(b, pod->uid, &p, err);
		is_new = rc == PIN_OK;
	}
	if (p != NULL) {
		p->is_older = 0;
		rc = ports_read(pod->pod, p, err);
		if (rc == PIN_OK)
			rc = record_write(b->env, p, err);
		*copy = *p;
		copy->ports = NULL;
		gateways_of(b, p, gateways);
	}
	(void)pthread_mutex_unlock(&b->lock);
	if (is_new)
		pod_warn_bandwidth(b->env, pod->pod,
		    "the network plugin bridge limits no bandwidth");
	return (rc);
}

static int
bridge_setup(void *self, const struct pin_pod_net *pod,
    struct pin_pod_net_result *res, struct pin_err *err)
{
	struct pin_ip gateways[NET_FAMILIES];
	struct net_pod p = { .nips = 0 };
	struct bridge *b = self;
	int rc;

	if (pod->host_network) {
		pod_use_node_network(pod, res);
		return (PIN_OK);
	}
	rc = know(b, pod, &p, gateways, err);
	if (rc != PIN_OK)
		return (rc);
	if (p.uid[0] == '\0') {
		pod_use_node_network(pod, res);
		return (PIN_OK);
	}
	/* A pod that runs has its rules already, and is adopted even while nft
	 * fails; the worker reports that. */
	if (!pod->is_running)
		rc = base_make(b, err);
	if (rc == PIN_OK)
		rc = wire_make(b, &p, gateways, atomic_load(&b->mtu),
		    pod->userns, res->netns, err);
	if (rc == PIN_OK && p.nports > 0 && !pod->is_running)
		rc = rules_apply(b, err);
	if (rc != PIN_OK)
		return (rc);
	memcpy(res->ips, p.ips, sizeof(p.ips));
	res->nips = p.nips;
	return (PIN_OK);
}

/* ---- teardown --------------------------------------------------------- */

/* The address is another's only when nothing of this pod is left. */
static int
take_down(struct bridge *b, const char *uid, struct pin_err *err)
{
	struct net_pod *p;
	int had_ports = 0, is_there, rc;

	(void)pthread_mutex_lock(&b->lock);
	p = find(b, uid);
	is_there = p != NULL;
	if (is_there) {
		had_ports = p->nports > 0;
		p->nports = 0;
	}
	(void)pthread_mutex_unlock(&b->lock);
	if (!is_there)
		return (PIN_OK);
	/* If nft fails, the worker retries until the host ports are gone. */
	if (had_ports && rules_apply(b, NULL) != PIN_OK)
		worker_wake(b->worker);
	rc = wire_remove(b, uid, err);
	if (rc != PIN_OK)
		return (rc);
	record_remove(b->env, uid);
	forget(b, uid);
	return (PIN_OK);
}

static int
bridge_teardown(void *self, const struct pin_pod_net *pod,
    struct pin_err *err)
{
	return (take_down(self, pod->uid, err));
}

static void
bridge_known(void *self, const char *const *uids, uint32_t n)
{
	struct pin_err err = PIN_ERR_INIT;
	struct bridge *b = self;
	struct net_pod *p;
	char uid[sizeof(p->uid)];

	for (;;) {
		(void)pthread_mutex_lock(&b->lock);
		for (p = b->pods; p != NULL && (!p->is_older ||
		    uid_is_listed(p->uid, uids, n)); p = p->next)
			;
		if (p != NULL) {
			p->is_older = 0;
			memcpy(uid, p->uid, sizeof(uid));
		}
		(void)pthread_mutex_unlock(&b->lock);
		if (p == NULL)
			return;
		if (take_down(b, uid, &err) != PIN_OK)
			pin_env_log(b->env, PIN_LOG_WARN, "what is left of "
			    "pod %s: %s", uid, err.text);
	}
}
