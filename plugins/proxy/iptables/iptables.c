/* SPDX-License-Identifier: BSD-2-Clause
 *
 * iptables -- proxy plugin that writes rules with iptables-restore, a few
 * chains for each port of a Service as kube-proxy does, for hosts without nft.
 * What it wrote stays when it is closed.
 * Thread: the proxy loop; `serves` any. Contract: pintle/proxy.h. */
#include "iptables.h"

#include <stdlib.h>
#include <unistd.h>

#include "../common/modes.h"
#include "../common/virtual.h"
#include "core/program.h"

#define IPT_MAGIC	0x69707470u

static pin_open_fn ipt_open;
static pin_close_fn ipt_close;
static pin_proxy_apply_fn ipt_apply;
static pin_proxy_serves_fn ipt_does_serve;
static pin_proxy_drain_fn ipt_drain;

static const struct pin_option options[] = {
	HOST_OPTIONS,
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

static const struct pin_proxy_ops ops = {
	.size = sizeof(ops),
	.apply = ipt_apply,
	.serves = ipt_does_serve,
	.wants = PIN_PROXY_SCTP,
	.drain = ipt_drain,
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(PROXY),
	.name = "iptables", .version = "1.0",
	.summary = "all kinds of Services by iptables, chains for each",
	.options = options, .ops = &ops,
	.open = ipt_open, .close = ipt_close,
};

static int
ipt_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct iptables *t = pin_xcalloc(1, sizeof(*t));
	int rc;

	t->magic = IPT_MAGIC;
	t->env = env;
	t->mark = UINT32_C(1) << pin_conf_int(conf, "masquerade-bit");
	t->loopback_ports = (uint32_t)pin_conf_bool(conf,
	    "localhost-node-ports");
	host_own_chains(env, t->agent);
	PIN_ASSERT(pthread_mutex_init(&t->lock, NULL) == 0);
	t->restore[0] = program_find("iptables-restore");
	t->restore[1] = program_find("ip6tables-restore");
	t->save[0] = program_find("iptables-save");
	t->save[1] = program_find("ip6tables-save");
	rc = host_ranges(conf, "node-port-addresses", t->nodes, &t->nnodes,
	    err);
	if (rc == PIN_OK)
		rc = host_ranges(conf, "pod-cidrs", t->pods, &t->npods, err);
	if (rc == PIN_OK && (t->restore[0] == NULL || t->save[0] == NULL))
		rc = pin_err_set(err, PIN_ECONFIG, "there is no program "
		    "iptables-restore: install iptables");
	if (rc == PIN_OK)
		rc = host_may_filter(err);
	if (rc == PIN_OK)
		*self = t;
	else
		ipt_close(t);
	return (rc);
}

static int
ipt_apply(void *self, const struct pin_proxy_state *st, struct pin_err *err)
{
	struct iptables *t = self;
	struct services *is, *was;
	int is_first = t->now == NULL, rc;

	PIN_VALID(t, IPT_MAGIC);
	is = host_services(t->env, st, t->said);
	if (is_first)
		host_prepare(t->env, t->loopback_ports != 0);
	rc = ipt_sync(t, is, st, err);
	if (rc != PIN_OK) {
		services_free(&is);
		return (rc);
	}
	(void)pthread_mutex_lock(&t->lock);
	was = t->now;
	t->now = is;
	(void)pthread_mutex_unlock(&t->lock);
	if (is_first)
		modes_retire(t->env, MODE_IPTABLES);
	host_forget_flows(t->env, was, is);
	services_free(&was);
	return (PIN_OK);
}

static int
ipt_does_serve(void *self, const struct pin_ip *ip, uint16_t port,
    uint32_t protocol)
{
	struct iptables *t = self;
	int yes;

	PIN_VALID(t, IPT_MAGIC);
	(void)pthread_mutex_lock(&t->lock);
	yes = services_serve(t->now, ip, port, protocol);
	(void)pthread_mutex_unlock(&t->lock);
	return (yes && host_has_route(ip, port));
}

static int
ipt_drain(void *self)
{
	struct iptables *t = self;

	PIN_VALID(t, IPT_MAGIC);
	return (virtuals_retire(t->env));
}

static void
ipt_close(void *self)
{
	struct iptables *t = self;

	PIN_VALID(t, IPT_MAGIC);
	for (int i = 0; i < 2; i++) {
		free(t->restore[i]);
		free(t->save[i]);
	}
	services_free(&t->now);
	(void)pthread_mutex_destroy(&t->lock);
	t->magic = 0;
	free(t);
}
