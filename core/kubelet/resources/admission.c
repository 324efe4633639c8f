/* SPDX-License-Identifier: BSD-2-Clause
 *
 * admission.c -- the second half of admitting a pod, after admit.c has counted
 * its cpu and memory: extended resources, huge pages, devices and pinning.
 * Work pool. Contract: resources.h; reasons and messages are upstream's. */
#include <stdio.h>

#include "core/kubelet/resources/pinning.h"

#define WAITING		"WaitingForResources"
#define REASON_MAX	sizeof(((struct kpod *)NULL)->failed)

/* A pod that an earlier agent has started keeps its place. */
static int
has_started(const struct kpod *pod)
{
	for (uint32_t i = 0; i < pod->n; i++)
		if (pod->c[i].tried)
			return (1);
	return (0);
}

/* With k->lock held. Negative if the node does not have the resource. */
static int64_t
capacity_of(const struct resources *r, const struct pin_hugepages *pools,
    struct pin_str resource)
{
	if (devices_know(r->k, resource))
		return (INT64_MAX);	/* they are counted one by one */
	if (hugepages_size(resource) > 0)
		return (hugepages_capacity(pools, resource));
	return (extended_capacity(r, resource));
}

static int
check_present(const struct resources *r, const struct pin_hugepages *pools,
    const struct demand *demand, struct pin_err *err)
{
	if (demand->amounts.overflow)
		return (pin_err_set(err, PIN_EINVALID, "the pod requests more "
		    "than %d kinds of resources", SCHED_POD_RESOURCES_MAX));
	for (uint32_t i = 0; i < demand->amounts.n; i++) {
		struct pin_str name = demand_name(demand, i);

		if (demand->amounts.ext[i].value > 0 &&
		    capacity_of(r, pools, name) < 0)
			return (pin_err_set(err, PIN_EINVALID,
			    "this node has no " PIN_SFMT, PIN_SARG(name)));
	}
	return (PIN_OK);
}

/* What the pod or the node's configuration needs and its runtime lacks. */
static const char *
beyond_runtime(const struct kpod *pod)
{
	const struct resources_config *config = &pod->k->resources->config;

	if (!PIN_HAS(pod->rt, update_pod)) {
		if (has_pod_level_resources(pod))
			return ("spec.resources");
		if (config->pod_pids > 0)
			return ("the node's pod-max-pids");
	}
	if (!PIN_HAS(pod->rt, set_cpus)) {
		if (config->policy.static_cpus)
			return ("the node's cpu-manager-policy");
		if (config->policy.static_memory)
			return ("the node's memory-manager-policy");
	}
	return (NULL);
}

int
resources_refuse(const struct kpod *pod, struct pin_err *err)
{
	const struct resources *r = pod->k->resources;
	const char *lacking = beyond_runtime(pod);
	struct pin_hugepages pools = { .n = 0 };
	struct demand demand;
	int rc = PIN_OK;

	if (has_started(pod))
		return (PIN_OK);
	if (lacking != NULL)
		return (pin_err_set(err, PIN_EINVALID, "%s: the runtime %s "
		    "cannot honour it", lacking, pod->rt_name));
	demand_read(&demand, pod->obj);
	if (demand.amounts.n > 0)
		hardware_hugepages(r->k->host, HARDWARE_SYS, &pools);
	pthread_mutex_lock(&r->k->lock);
	if (r->node_lists != NULL)	/* else resources_admit waits for it */
		rc = check_present(r, &pools, &demand, err);
	pthread_mutex_unlock(&r->k->lock);
	demand_fini(&demand);
	return (rc);
}

/* With k->lock held. Returns as pinning_place does. */
static int
check_room(const struct resources *r, const struct pin_hugepages *pools,
    const struct demand *demand, char reason[REASON_MAX], struct pin_err *err)
{
	const struct tenant *t;

	if (check_present(r, pools, demand, err) != PIN_OK)
		return (PIN_EAGAIN);
	for (uint32_t i = 0; i < demand->amounts.n; i++) {
		struct pin_str name = demand_name(demand, i);
		long long capacity = capacity_of(r, pools, name), used = 0;
		long long wants = demand->amounts.ext[i].value;

		for (t = r->tenants; t != NULL; t = t->next)
			if (t->is_admitted && !tenant_is_leaving(r, t))
				used += demand_for(&t->demand, name);
		if (wants == 0 || wants <= capacity - used)
			continue;
		snprintf(reason, REASON_MAX, "OutOf" PIN_SFMT, PIN_SARG(name));
		return (pin_err_set(err, PIN_EINVALID, "Node didn't have "
		    "enough resource: " PIN_SFMT ", requested: %lld, used: "
		    "%lld, capacity: %lld", PIN_SARG(name), wants, used,
		    capacity));
	}
	return (PIN_OK);
}

static int
acquire(struct kpod *pod, struct tenant *t, char reason[REASON_MAX],
    struct pin_err *err)
{
	struct resources *r = pod->k->resources;
	struct pin_hugepages pools = { .n = 0 };
	int is_new = !has_started(pod), rc = PIN_OK;
	const char *misplaced = NULL;
	struct demand demand;

	demand_read(&demand, pod->obj);
	if (demand.amounts.n > 0)
		hardware_hugepages(r->k->host, HARDWARE_SYS, &pools);
	pthread_mutex_lock(&r->k->lock);
	if (is_new)
		rc = check_room(r, &pools, &demand, reason, err);
	if (rc == PIN_OK)
		rc = pinning_place(pod, t, is_new, &misplaced, err);
	if (rc == PIN_OK) {
		t->demand = demand;
		t->qos = pod_qos(pod);
		t->is_admitted = 1;
	}
	pthread_mutex_unlock(&r->k->lock);
	if (misplaced != NULL)
		snprintf(reason, REASON_MAX, "%s", misplaced);
	if (rc != PIN_OK) {
		demand_fini(&demand);
		return (rc);
	}
	pinning_update_pool(r);
	if (!is_new)			/* the configuration may have changed */
		node_limits_apply(r);
	return (PIN_OK);
}

int
resources_admit(struct kpod *pod)
{
	char reason[REASON_MAX] = "", text[PIN_ERR_TEXT_MAX + 32];
	struct resources *r = pod->k->resources;
	struct pin_err err = PIN_ERR_INIT;
	struct tenant *t;
	int rc = PIN_OK;

	pthread_mutex_lock(&r->k->lock);
	t = tenant_add(r, pod->uid);
	pthread_mutex_unlock(&r->k->lock);
	if (!t->is_admitted)
		rc = acquire(pod, t, reason, &err);
	if (rc == PIN_EINVALID) {
		snprintf(text, sizeof(text), "Pod was rejected: %s", err.text);
		pod_fail(pod, reason, text);
		event_pod(pod, NULL, 1, reason, "%s", err.text);
		return (1);
	}
	if (rc == PIN_OK && t->is_unsaved)
		rc = checkpoint_save(r, t, &err);
	if (rc == PIN_OK)
		return (1);
	event_pod(pod, NULL, 1, WAITING, "%s", err.text);
	pod_wake_in(pod, KUBELET_RETRY_MS);
	return (0);
}
