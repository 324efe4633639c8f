/* SPDX-License-Identifier: BSD-2-Clause
 *
 * limits.c -- the limits of a container and of its pod's cgroup, as runtimes
 * are given them.
 * Work pool. Contract: docs/resources.md, "Cgroups" and "Swap". */
#include <stdlib.h>

#include "core/kubelet/pressure.h"
#include "core/kubelet/resources/pinning.h"
#include "core/kubelet/usage.h"
#include "lib/resources/peak.h"

static pin_node
spec_member(const struct kpod *pod, const char *key)
{
	const struct pin_obj *o = pod->obj;

	return (pin_obj_at(o, pin_obj_root(o), "spec", key, NULL));
}

/* An entry of a ResourceList, cpu in thousandths; 0 if it is absent. */
static int64_t
amount_in(const struct pin_obj *o, pin_node list, const char *resource)
{
	struct pin_str text = pin_obj_str(o, pin_obj_get(o, list, resource));
	struct pin_quantity q;

	if (text.len == 0 || pin_quantity_parse(text, &q, NULL) != PIN_OK)
		return (0);
	if (strcmp(resource, "cpu") == 0)
		return (pin_quantity_milli(&q));
	return (pin_quantity_value(&q));
}

static int64_t
limit_in(const struct pin_obj *o, pin_node resources, const char *resource)
{
	return (amount_in(o, pin_obj_get(o, resources, "limits"), resource));
}

int
has_pod_level_resources(const struct kpod *pod)
{
	return (pin_obj_count(pod->obj, spec_member(pod, "resources")) > 0);
}

int64_t
resources_pod_level_limit(const struct kpod *pod, const char *resource)
{
	return (limit_in(pod->obj, spec_member(pod, "resources"), resource));
}

/* ---- the pod ----------------------------------------------------------- */

/* During a resize, the wider of the container's old and new limit. */
static int64_t
widest_limit(const struct kpod *pod, const struct kcontainer *c,
    const char *resource)
{
	pin_node resources = pin_obj_get(pod->obj, c->spec, "resources");
	int64_t limit = limit_in(pod->obj, resources, resource), before;
	struct pin_obj *old;

	if (limit == 0 || c->holds == NULL)
		return (limit);
	if (pin_obj_parse(NULL, c->holds, strlen(c->holds), &old, NULL) !=
	    PIN_OK)
		return (0);
	before = limit_in(old, pin_obj_root(old), resource);
	pin_obj_free(&old);
	return (before == 0 || before > limit ? before : limit);
}

int64_t
resources_pod_limit(const struct kpod *pod, const char *resource)
{
	int64_t own = resources_pod_level_limit(pod, resource);
	pin_node overhead = spec_member(pod, "overhead");
	struct peak peak = { 0, 0 };

	peak_add(&peak, amount_in(pod->obj, overhead, resource), 0);
	peak_add(&peak, own, 0);
	for (uint32_t i = 0; i < pod->n && own == 0; i++) {
		const struct kcontainer *c = &pod->c[i];
		int64_t limit = widest_limit(pod, c, resource);

		if (limit == 0)
			return (0);
		peak_add(&peak, limit, c->init && !c->sidecar);
	}
	return (peak.most);
}

static void
limits_of_pod(const struct kpod *pod, struct pin_pod_limits *out)
{
	const struct resources *r = pod->k->resources;

	*out = (struct pin_pod_limits){
		.size = sizeof(*out),
		.qos = pod_qos(pod),
		.cpu_milli = resources_pod_limit(pod, "cpu"),
		.memory = resources_pod_limit(pod, "memory"),
		.pids = r->config.pod_pids,
		.cpu_request = pod->uses[KRES_CPU],
	};
	/* The node's limit counts only pods that have one themselves. */
	if (out->pids == 0)
		out->pids = r->node_limits.pids;
	for (uint32_t i = 0; i < pod->n; i++)
		if (pinning_is_exclusive(pod, &pod->c[i]))
			out->cpu_milli = 0;
	hugepages_limits(pod, NULL, &out->hugepages);
}

int
resources_check_resize(const struct kpod *pod, struct pin_err *err)
{
	const struct manager_policy *policy = &pod->k->resources->config.policy;
	const char *manager = "CPU Manager policy \"static\"";

	if (pod_qos(pod) != PIN_QOS_GUARANTEED ||
	    (!policy->static_cpus && !policy->static_memory))
		return (PIN_OK);
	if (!policy->static_cpus)
		manager = "Memory Manager policy \"Static\"";
	return (pin_err_set(err, PIN_ELIMIT,
	    "Resize is infeasible for Guaranteed Pods alongside %s", manager));
}

int
resources_resize_pod(struct kpod *pod, struct pin_err *err)
{
	struct resources *r = pod->k->resources;
	struct pin_pod_limits limits;

	pthread_mutex_lock(&r->k->lock);
	tenant_add(r, pod->uid)->demand.amounts.cpu = pod->uses[KRES_CPU];
	pthread_mutex_unlock(&r->k->lock);
	node_limits_apply(r);
	if (!PIN_HAS(pod->rt, update_pod))
		return (PIN_OK);
	limits_of_pod(pod, &limits);
	return (pod->rt->update_pod(pod->rt_self, pod->uid, &limits, err));
}

/* ---- a container ------------------------------------------------------- */

/* The same share of the swap as it requests of the machine's memory. */
static int64_t
swap_of(const struct kpod *pod, const struct kcontainer *c)
{
	int64_t request = container_request(pod, c, "memory", 0), priority = 0;
	struct usage node;
	double share;

	if (!pod->k->resources->config.limited_swap ||
	    pod_qos(pod) != PIN_QOS_BURSTABLE ||
	    request == container_limit(pod, c, "memory", 0))
		return (0);
	(void)pin_obj_i64(pod->obj, spec_member(pod, "priority"), &priority);
	if (pod->is_static || priority >= PRESSURE_CRITICAL)
		return (0);
	usage_os_read(&node);
	if (node.swap_total <= 0 || node.total < request)
		return (0);
	share = (double)request / (double)node.total;
	return ((int64_t)(share * (double)node.swap_total));
}

void
resources_of_container(const struct kpod *pod, const struct kcontainer *c,
    struct pin_container_limits *out)
{
	*out = (struct pin_container_limits){
		.size = sizeof(*out),
		.cpu_milli = container_limit(pod, c, "cpu", 1),
		.memory = container_limit(pod, c, "memory", 0),
		.cpu_request = container_request(pod, c, "cpu", 1),
		.swap = swap_of(pod, c),
	};
	if (out->memory == 0)
		out->memory = resources_pod_level_limit(pod, "memory");
	if (out->cpu_milli == 0) {
		out->cpu_milli = resources_pod_level_limit(pod, "cpu");
		if (out->cpu_request == 0)
			out->cpu_request = out->cpu_milli;
	}
	/* Its CPUs are its limit; a quota would only add throttling. */
	if (pinning_is_exclusive(pod, c))
		out->cpu_milli = 0;
}

int
resources_start(struct kpod *pod, const struct kcontainer *c,
    const struct pin_container *unlimited, struct pin_err *err)
{
	char *cpus = pinning_cpus(pod, c);
	char *memory_nodes = pinning_memory_nodes(pod, c);
	struct pin_container pc = *unlimited;
	struct pin_container_limits limits;
	struct pin_pod_limits pod_limits;
	struct pin_hugepages hugepages;
	int rc;

	resources_of_container(pod, c, &limits);
	limits_of_pod(pod, &pod_limits);
	hugepages_limits(pod, c, &hugepages);
	pc.cpu_milli = limits.cpu_milli;
	pc.memory = limits.memory;
	pc.cpu_request = limits.cpu_request;
	pc.swap = limits.swap;
	pc.pod_limits = &pod_limits;
	pc.hugepages = &hugepages;
	pc.cpus = cpus;
	pc.memory_nodes = memory_nodes;
	rc = pod->rt->start(pod->rt_self, &pc, err);
	if (rc == PIN_OK) {
		pinning_started(pod, c);
		node_limits_apply(pod->k->resources);
	}
	free(cpus);
	free(memory_nodes);
	return (rc);
}
