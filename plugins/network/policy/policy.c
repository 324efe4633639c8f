/* SPDX-License-Identifier: BSD-2-Clause
 *
 * policy -- network-policy plugin: enforces NetworkPolicies for the pods of the
 * network plugin bridge. The rules stay in the kernel when the agent ends, and
 * are only ever replaced by complete ones.
 * Work pool and a worker thread; blocks while nft runs.
 * Contract: pintle/network.h; docs/network-policy.md. */
#include "policy.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "plugins/network/common/nft.h"

/* Unchanged rules are loaded again after this time, because reloading a
 * firewall usually begins with `flush ruleset`. */
#define RELOAD_MS	30000
#define NS_PER_MS	1000000

struct policy {
	struct pin_env	*env;
	struct names	 names;
	struct worker	*worker;	/* NULL: not started */
	struct inventory *inventory;
	pthread_mutex_t	 loading;	/* from a snapshot until nft is done */
	/* With loading. */
	struct pin_out	 loaded;	/* in the kernel; empty: unknown */
	uint64_t	 loaded_ms;
};

static pin_open_fn policy_open;
static pin_close_fn policy_close;
static pin_network_start_fn policy_start;
static pin_network_enforce_fn policy_enforce;
static pin_network_teardown_fn policy_teardown;
static pin_network_known_fn policy_known;

static const struct pin_network_ops policy_ops = {
	.size = sizeof(policy_ops),
	.start = policy_start, .enforce = policy_enforce,
	.teardown = policy_teardown, .known = policy_known,
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(NETWORK),
	.name = "policy", .version = "1.0",
	.summary = "enforces NetworkPolicies for the pods of bridge",
	.ops = &policy_ops,
	.open = policy_open, .close = policy_close,
};

/* ---- rules ------------------------------------------------------------ */

static int
is_loaded(const struct policy *p, const struct pin_out *rules)
{
	return (rules->failed == PIN_OK && rules->len == p->loaded.len &&
	    memcmp(rules->p, p->loaded.p, rules->len) == 0);
}

/* With p->loading. */
static int
load_rules(struct policy *p, const struct snapshot *snapshot,
    uint32_t *repeat_ms, struct pin_err *err)
{
	uint64_t now_ms = pin_host_now(pin_env_host(p->env)) / NS_PER_MS;
	struct pin_out rules;
	int isolates, is_due, rc = PIN_OK;

	pin_out_init(&rules, NULL, NFT_TEXT_MAX);
	isolates = rules_compile(snapshot, &p->names, &rules);
	is_due = isolates && now_ms - p->loaded_ms >= RELOAD_MS;
	if (is_due || !is_loaded(p, &rules)) {
		rc = nft_run(&rules, err);
		p->loaded_ms = now_ms;
	}
	pin_out_fini(&p->loaded);
	p->loaded = rules;
	if (rc != PIN_OK)
		p->loaded.len = 0;
	if (isolates)
		*repeat_ms = (uint32_t)(p->loaded_ms + RELOAD_MS - now_ms);
	return (rc);
}

/* After PIN_OK the kernel enforces all that was known before the call. */
static int
sync_rules(void *self, uint32_t *repeat_ms, struct pin_err *err)
{
	struct policy *p = self;
	struct snapshot snapshot;
	int rc;

	(void)pthread_mutex_lock(&p->loading);
	rc = snapshot_take(p->inventory, &snapshot, err);
	if (rc == PIN_OK)
		rc = load_rules(p, &snapshot, repeat_ms, err);
	(void)pthread_mutex_unlock(&p->loading);
	snapshot_release(&snapshot);
	if (rc != PIN_OK)
		return (pin_err_wrap(err, "NetworkPolicies cannot be applied"));
	return (PIN_OK);
}

/* ---- pods ------------------------------------------------------------- */

static int
policy_enforce(void *self, const struct pin_pod_net *pod,
    const struct pin_pod_net_result *net, struct pin_err *err)
{
	struct policy *p = self;
	uint32_t repeat_ms;

	inventory_add_local(p->inventory, pod, net);
	/* Holding back a pod that runs already would protect nothing. */
	if (pod->is_running)
		return (PIN_OK);
	return (sync_rules(p, &repeat_ms, err));
}

static int
policy_teardown(void *self, const struct pin_pod_net *pod, struct pin_err *err)
{
	struct policy *p = self;

	(void)err;
	inventory_remove_local(p->inventory, pod->uid);
	return (PIN_OK);
}

static void
policy_known(void *self, const char *const *uids, uint32_t n)
{
	struct policy *p = self;

	inventory_prune(p->inventory, uids, n);
}

/* ---- life ------------------------------------------------------------- */

/* Traffic to a Service must be forwarded like any other. A proxy that receives
 * it and sends it on from the node would be a way around every policy. */
static int
proxy_forwards(const char *proxy)
{
	return (strcmp(proxy, "nftables") == 0 ||
	    strcmp(proxy, "iptables") == 0 || strcmp(proxy, "ipvs") == 0);
}

static int
policy_start(void *self, const struct pin_network_node *node,
    struct pin_err *err)
{
	struct policy *p = self;
	int rc;

	if (strcmp(node->network, "bridge") != 0)
		return (pin_err_set(err, PIN_ECONFIG, "policies cannot be "
		    "enforced with the network %s; use the network bridge, or "
		    "remove network-policy", node->network));
	if (node->proxy != NULL && !proxy_forwards(node->proxy))
		return (pin_err_set(err, PIN_ECONFIG, "with the proxy %s, "
		    "traffic through a Service would bypass all policies; use "
		    "the proxy nftables, iptables or ipvs, or remove "
		    "network-policy", node->proxy));
	names_make(&p->names, p->env, node->name);
	p->worker = worker_new(p->env, "NetworkPolicyFailed", sync_rules, p);
	rc = inventory_open(p->env, node->name, p->worker, &p->inventory, err);
	return (rc == PIN_OK ? worker_start(p->worker, err) : rc);
}

static int
policy_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct policy *p = pin_xcalloc(1, sizeof(*p));

	(void)conf;
	(void)err;
	p->env = env;
	pin_out_init(&p->loaded, NULL, NFT_TEXT_MAX);
	(void)pthread_mutex_init(&p->loading, NULL);
	*self = p;
	return (PIN_OK);
}

static void
policy_close(void *self)
{
	struct policy *p = self;

	if (p->worker != NULL) {
		worker_stop(p->worker);
		inventory_close(&p->inventory);
		worker_free(&p->worker);
	}
	pin_out_fini(&p->loaded);
	(void)pthread_mutex_destroy(&p->loading);
	free(p);
}
