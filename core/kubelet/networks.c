/* SPDX-License-Identifier: BSD-2-Clause
 *
 * networks.c -- the network plugin, and the optional policy plugin on top of
 * it.
 * Contract: networks.h. */
#include "core/kubelet/networks.h"

/* NULL: none is configured. */
static const struct pin_network_ops *
policy_plugin(const struct kubelet *k, void **self)
{
	const struct pin_stage *stage;

	stage = pin_plugins_fixed(k->plugins, PIN_SECTION_NETWORK_POLICY);
	*self = stage != NULL ? stage->self : NULL;
	return (stage != NULL ? stage->ops : NULL);
}

static const char *
plugin_name(const struct kubelet *k, uint32_t section)
{
	const struct pin_stage *stage = pin_plugins_fixed(k->plugins, section);

	return (stage != NULL ? stage->plugin->name : NULL);
}

int
networks_enforce_policies(const struct kubelet *k)
{
	return (plugin_name(k, PIN_SECTION_NETWORK_POLICY) != NULL);
}

int
networks_start(struct kubelet *k, struct pin_err *err)
{
	struct pin_ip ips[KUBELET_IPS_MAX];
	struct pin_network_node node = {
		.size = sizeof(node),
		.name = k->node,
		.ips = ips,
		.nips = node_ips(k, ips),
		.network = plugin_name(k, PIN_SECTION_NETWORK),
		.policy = plugin_name(k, PIN_SECTION_NETWORK_POLICY),
		.proxy = plugin_name(k, PIN_SECTION_PROXY),
	};
	void *self;
	const struct pin_network_ops *policy = policy_plugin(k, &self);

	for (uint32_t i = 0; i < k->nrt && policy != NULL; i++)
		if (PIN_HAS(k->rt[i].ops, sandbox))
			return (pin_err_set(err, PIN_ECONFIG, "network-policy: "
			    "the runtime %s sets up networks itself, so its "
			    "pods would bypass all policies; remove one of the "
			    "two", k->rt[i].name));
	if (PIN_HAS(k->net, start) &&
	    k->net->start(k->net_self, &node, err) != PIN_OK)
		return (pin_err_wrap(err, "network"));
	if (policy != NULL && PIN_HAS(policy, start) &&
	    policy->start(self, &node, err) != PIN_OK)
		return (pin_err_wrap(err, "network-policy"));
	return (PIN_OK);
}

int
networks_setup(struct kubelet *k, const struct pin_pod_net *pod,
    struct pin_pod_net_result *res, struct pin_err *err)
{
	void *self;
	const struct pin_network_ops *policy = policy_plugin(k, &self);
	int rc = k->net->setup(k->net_self, pod, res, err);

	if (rc != PIN_OK || policy == NULL || res->netns[0] == '\0')
		return (rc);
	return (policy->enforce(self, pod, res, err));
}

int
networks_teardown(struct kubelet *k, const struct pin_pod_net *pod,
    struct pin_err *err)
{
	void *self;
	const struct pin_network_ops *policy = policy_plugin(k, &self);
	int rc = policy != NULL ? policy->teardown(self, pod, err) : PIN_OK;

	return (rc == PIN_OK ? k->net->teardown(k->net_self, pod, err) : rc);
}

void
networks_known(struct kubelet *k, const char *const *uids, uint32_t n)
{
	void *self;
	const struct pin_network_ops *policy = policy_plugin(k, &self);

	if (policy != NULL && PIN_HAS(policy, known))
		policy->known(self, uids, n);
	if (PIN_HAS(k->net, known))
		k->net->known(k->net_self, uids, n);
}
