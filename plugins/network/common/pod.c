/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pod.c -- small questions about a Pod that every network plugin asks.
 * Any thread. Contract: pod.h. */
#include "pod.h"

#include <pintle/view.h>

#include <string.h>

struct pin_str
member_str(const struct pin_obj *obj, pin_node node, const char *key)
{
	return (pin_obj_str(obj, pin_obj_get(obj, node, key)));
}

const char *
port_protocol(const struct pin_obj *obj, pin_node port)
{
	struct pin_str protocol = member_str(obj, port, "protocol");

	if (pin_str_is(protocol, "UDP"))
		return ("udp");
	return (pin_str_is(protocol, "SCTP") ? "sctp" : "tcp");
}

struct pin_str
pod_annotation(const struct pin_obj *pod, const char *key)
{
	pin_node metadata;

	if (pod == NULL)
		return (PIN_STR_NONE);
	metadata = pin_obj_get(pod, pin_obj_root(pod), "metadata");
	return (member_str(pod, pin_obj_get(pod, metadata, "annotations"),
	    key));
}

void
pod_warn_bandwidth(struct pin_env *env, const struct pin_obj *pod,
    const char *why)
{
	static const char *const keys[] = {
		NET_INGRESS_BANDWIDTH, NET_EGRESS_BANDWIDTH,
	};

	for (size_t i = 0; i < PIN_LEN(keys); i++)
		if (pod_annotation(pod, keys[i]).len > 0)
			(void)pin_env_event(env, pod, "Warning", "NotEnforced",
			    "annotation %s: %s", keys[i], why);
}

void
pod_use_node_network(const struct pin_pod_net *pod,
    struct pin_pod_net_result *res)
{
	res->nips = 0;
	for (uint32_t i = 0; i < pod->nnode_ips && i < PIN_POD_IPS_MAX; i++)
		res->ips[res->nips++] = pod->node_ips[i];
	res->netns[0] = '\0';
}

int
uid_is_listed(const char *uid, const char *const *uids, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (strcmp(uids[i], uid) == 0)
			return (1);
	return (0);
}
