/* SPDX-License-Identifier: BSD-2-Clause
 *
 * net.c -- a pod's network: made before its first container, given back after
 * its last one, whether or not the pod is deleted then.
 * Work pool, one at a time a pod. Contract: pintle/network.h. */
#include <string.h>

#include "core/kubelet/kubelet_int.h"
#include "core/kubelet/networks.h"
#include "core/kubelet/sandbox.h"
#include "core/kubelet/userns.h"

#define ASK_MS	200		/* what the plugin waits for may be there */

uint32_t
node_ips(const struct kubelet *k, struct pin_ip out[KUBELET_IPS_MAX])
{
	uint32_t i;

	for (i = 0; i < k->nips; i++) {
		out[i] = (struct pin_ip){ .family = k->ips[i].family };
		memcpy(out[i].ip, k->ips[i].ip, sizeof(out[i].ip));
	}
	return (k->nips);
}

/* That it is not known yet what the pod needs is no mistake for a while. */
static void
wait_for_net(struct kpod *pod, const struct pin_err *err)
{
	uint64_t t = pin_host_now(pod->k->host);

	if (err->code == PIN_EAGAIN) {
		if (pod->net_awaits_at == 0)
			pod->net_awaits_at = t + KUBELET_TOLD_MS * MS_NS;
		if (t < pod->net_awaits_at) {
			pod_wake_in(pod, ASK_MS);
			return;
		}
	}
	event_pod(pod, NULL, 1, "FailedCreatePodSandBox", "%s", err->text);
	pod_wake_in(pod, KUBELET_RETRY_MS);
}

static int
make_by_runtime(struct kpod *pod)
{
	struct pin_err err = PIN_ERR_INIT;
	int rc = sandbox_make(pod, &err);

	if (rc == PIN_OK)
		pod->net_awaits_at = 0;
	else if (rc == PIN_EINVALID)
		event_pod(pod, NULL, 1, KUBELET_REFUSED, "%s", err.text);
	else
		wait_for_net(pod, &err);
	return (rc == PIN_OK);
}

int
pod_net_make(struct kpod *pod)
{
	struct pin_ip ips[KUBELET_IPS_MAX];
	struct pin_pod_net n = { .size = sizeof(n), .uid = pod->uid,
	    .namespace = pod->ns, .name = pod->name, .node_ips = ips,
	    .nnode_ips = node_ips(pod->k, ips), .pod = pod->obj,
	    .is_running = pod_running(pod) > 0 };
	struct pin_err err = PIN_ERR_INIT;

	if (pod_has_sandbox(pod))
		return (make_by_runtime(pod));
	if (pod->networked)
		return (1);
	if (userns_make(pod, &err) != PIN_OK) {
		wait_for_net(pod, &err);
		return (0);
	}
	n.userns = pod->userns != NULL ? pod->userns->path : NULL;
	n.host_network = (uint32_t)pin_obj_true(pod->obj, pin_obj_at(
	    pod->obj, pin_obj_root(pod->obj), "spec", "hostNetwork", NULL));
	if (networks_setup(pod->k, &n, &pod->net, &err) != PIN_OK) {
		wait_for_net(pod, &err);
		return (0);
	}
	pod->net_awaits_at = 0;
	pod->networked = 1;
	return (1);
}

int
pod_net_end(struct kpod *pod, struct pin_err *err)
{
	struct pin_pod_net n = { .size = sizeof(n), .uid = pod->uid,
	    .namespace = pod->ns, .name = pod->name };
	int rc;

	if (pod_has_sandbox(pod))
		return (pod->rt->sandbox_end(pod->rt_self, pod->uid, err));
	rc = networks_teardown(pod->k, &n, err);
	if (rc != PIN_OK)
		event_pod(pod, NULL, 1, "FailedKillPod", "%s", err->text);
	return (rc);
}

/* One that cannot be taken down now is when the pod is deleted. */
void
pod_net_leave(struct kpod *pod)
{
	struct pin_err err = PIN_ERR_INIT;

	if (pod_net_end(pod, &err) != PIN_OK)
		pin_log(pod->k->host, PIN_LOG_WARN, "pod %s/%s: %s", pod->ns,
		    pod->name, err.text);
}
