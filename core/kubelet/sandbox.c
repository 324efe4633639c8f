/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sandbox.c -- see sandbox.h. */
#include "core/kubelet/sandbox.h"

int
pod_has_sandbox(const struct kpod *pod)
{
	return (pod->rt != NULL && PIN_HAS(pod->rt, sandbox));
}

static int
ignore_container(void *arg, const struct pin_container_state *state)
{
	(void)arg;
	(void)state;
	return (PIN_OK);
}

int
sandbox_check_runtime(struct kpod *pod)
{
	struct pin_err err = PIN_ERR_INIT;

	if (!pod_has_sandbox(pod) ||
	    pod->rt->list(pod->rt_self, ignore_container, NULL, &err) == PIN_OK)
		return (PIN_OK);
	event_pod(pod, NULL, 1, "FailedSync", "%s", err.text);
	return (PIN_EUNAVAIL);
}

static void
adopt_network(struct kpod *pod, struct pin_pod_net_result *net)
{
	const struct pin_obj *o = pod->obj;
	pin_node spec = pin_obj_get(o, pin_obj_root(o), "spec");

	if (pin_obj_true(o, pin_obj_get(o, spec, "hostNetwork"))) {
		net->nips = node_ips(pod->k, net->ips);
		net->netns[0] = '\0';
	}
	if (pod->networked && strcmp(pod->net.netns, net->netns) == 0)
		return;
	if (pod->net.nips > 0)
		event_pod(pod, NULL, 0, "SandboxChanged",
		    "The pod's sandbox died and has been replaced");
	pod->net = *net;
}

int
sandbox_make(struct kpod *pod, struct pin_err *err)
{
	char hostname[KUBELET_NAME_MAX], dir[KUBELET_PATH_MAX];
	char cidrs[POD_CIDRS_MAX];
	struct pin_pod_net_result net = { .size = sizeof(net) };
	struct pin_sandbox sandbox = {
		.size = sizeof(sandbox),
		.uid = pod->uid,
		.namespace = pod->ns,
		.name = pod->name,
		.hostname = hostname,
		.dir = dir,
		.pod_cidrs = cidrs,
		.pod = pod->obj,
	};
	int rc = etc_hostname(pod, hostname, err);

	pod_path(pod, dir, "");
	node_pod_cidrs(pod->k, cidrs);
	if (rc == PIN_OK)
		rc = pod->rt->sandbox(pod->rt_self, &sandbox, &net, err);
	if (rc == PIN_OK)
		adopt_network(pod, &net);
	else if (rc == PIN_EINVALID)
		str_copy(pod->refused, sizeof(pod->refused),
		    pin_str(err->text));
	pod->networked = rc == PIN_OK;
	return (rc);
}
