/* SPDX-License-Identifier: BSD-2-Clause
 *
 * resources.c -- the list of pods that hold resources, and the limits on all of
 * them together.
 * Threads, contract: resources.h, resources_int.h. */
#include <stdio.h>
#include <stdlib.h>

#include "core/kubelet/resources/pinning.h"
#include "core/kubelet/usage.h"
#include "lib/resources/qos.h"

void
demand_read(struct demand *demand, const struct pin_obj *pod)
{
	struct amount room[SCHED_POD_RESOURCES_MAX];
	struct amounts amounts = { .ext = room };

	memset(demand, 0, sizeof(*demand));
	request_of(&demand->names, pod, &amounts);
	amounts_copy(&demand->amounts, &amounts);
}

struct pin_str
demand_name(const struct demand *demand, uint32_t index)
{
	return (demand->names.name[demand->amounts.ext[index].id]);
}

int64_t
demand_for(const struct demand *demand, struct pin_str resource)
{
	for (uint32_t i = 0; i < demand->amounts.n; i++)
		if (pin_str_eq(demand_name(demand, i), resource))
			return (demand->amounts.ext[i].value);
	return (0);
}

void
demand_fini(struct demand *demand)
{
	names_fini(&demand->names);
	free(demand->amounts.ext);
}

uint32_t
pod_qos(const struct kpod *pod)
{
	const char *class = pin_qos_class(pod->obj);

	if (strcmp(class, "Guaranteed") == 0)
		return (PIN_QOS_GUARANTEED);
	if (strcmp(class, "Burstable") == 0)
		return (PIN_QOS_BURSTABLE);
	return (PIN_QOS_BEST_EFFORT);
}

/* ---- tenants ----------------------------------------------------------- */

struct tenant *
tenant_of(const struct resources *r, const char *uid)
{
	struct tenant *t = r->tenants;

	while (t != NULL && strcmp(t->uid, uid) != 0)
		t = t->next;
	return (t);
}

struct tenant *
tenant_add(struct resources *r, const char *uid)
{
	struct tenant *t = tenant_of(r, uid);

	if (t != NULL)
		return (t);
	t = pin_xcalloc(1, sizeof(*t));
	snprintf(t->uid, sizeof(t->uid), "%s", uid);
	t->next = r->tenants;
	r->tenants = t;
	return (t);
}

int
tenant_is_leaving(const struct resources *r, const struct tenant *t)
{
	const struct kpod *pod = pods_find(r->k, t->uid, strlen(t->uid));

	return (pod == NULL || pod->gone || !pod->counted);
}

static void
tenant_free(struct tenant *t)
{
	demand_fini(&t->demand);
	free(t->placement.container);
	free(t);
}

void
resources_release(struct kubelet *k, const char *uid)
{
	struct resources *r = k->resources;
	struct tenant **link = &r->tenants, *t;

	pthread_mutex_lock(&k->lock);
	devices_release(k, uid);
	while ((t = *link) != NULL && strcmp(t->uid, uid) != 0)
		link = &t->next;
	if (t != NULL)
		*link = t->next;
	pthread_mutex_unlock(&k->lock);
	if (t == NULL)
		return;
	if (t->placement.n > 0) {
		checkpoint_remove(r, uid);
		pinning_update_pool(r);
	}
	if (t->qos == PIN_QOS_BURSTABLE)
		node_limits_apply(r);
	tenant_free(t);
}

/* ---- all pods together ------------------------------------------------- */

void
node_limits_apply(struct resources *r)
{
	struct pin_node_limits limits = r->node_limits;
	struct pin_err err = PIN_ERR_INIT;
	struct kubelet *k = r->k;

	pthread_mutex_lock(&r->applying);
	pthread_mutex_lock(&k->lock);
	for (const struct tenant *t = r->tenants; t != NULL; t = t->next)
		if (t->is_admitted && t->qos == PIN_QOS_BURSTABLE)
			limits.burstable_cpu_request += t->demand.amounts.cpu;
	pthread_mutex_unlock(&k->lock);
	for (uint32_t i = 0; i < k->nrt; i++) {
		const struct pin_runtime_ops *ops = k->rt[i].ops;

		if (PIN_HAS(ops, update_node) &&
		    ops->update_node(k->rt[i].self, &limits, &err) != PIN_OK)
			event_node(k, 1, "FailedNodeAllocatableEnforcement",
			    "%s", err.text);
	}
	pthread_mutex_unlock(&r->applying);
}

/* Eviction thresholds are not subtracted here, so that a pod is evicted before
 * the kernel has to kill. */
static int
compute_node_limits(struct resources *r, struct pin_err *err)
{
	static const char *const units[RESERVED__COUNT] = {
		"thousandths of cpu", "bytes of memory",
		"bytes of ephemeral-storage", "pids"
	};
	const int64_t *reserved = r->config.reserved;
	struct pin_node_limits *limits = &r->node_limits;
	int64_t has[RESERVED__COUNT] = { 0 };
	struct usage usage;

	machine_has(r->k, has);
	if (reserved[RESERVED_PIDS] > 0) {
		usage_os_read(&usage);
		has[RESERVED_PIDS] = usage.threads_max;
	}
	for (int i = 0; i < RESERVED__COUNT; i++)
		if (reserved[i] > 0 && reserved[i] >= has[i])
			return (pin_err_set(err, PIN_ECONFIG, "%lld %s are "
			    "reserved, but the machine has only %lld",
			    (long long)reserved[i], units[i],
			    (long long)has[i]));
	limits->size = sizeof(*limits);
	limits->cpu_request = has[RESERVED_CPU] - reserved[RESERVED_CPU];
	limits->pids = has[RESERVED_PIDS] - reserved[RESERVED_PIDS];
	if (reserved[RESERVED_MEMORY] > 0)
		limits->memory = has[KRES_MEMORY] - reserved[RESERVED_MEMORY];
	return (PIN_OK);
}

int
resources_open(struct kubelet *k, struct pin_err *err)
{
	struct resources *r = pin_xcalloc(1, sizeof(*r));
	struct pin_report checked_before = { 0 };

	k->resources = r;
	r->k = k;
	pthread_mutex_init(&r->applying, NULL);
	r->conf = pin_config_block(pin_plugins_config(k->plugins),
	    PIN_SECTION_KUBELET);
	resources_config_read(r->conf, &r->config, &checked_before);
	pin_report_fini(&checked_before);
	if (compute_node_limits(r, err) != PIN_OK ||
	    pinning_open(r, err) != PIN_OK)
		return (pin_err_wrap(err, "section kubelet"));
	return (PIN_OK);
}

void
resources_close(struct kubelet *k)
{
	struct resources *r = k->resources;
	struct tenant *t;

	if (r == NULL)
		return;
	while ((t = r->tenants) != NULL) {
		r->tenants = t->next;
		tenant_free(t);
	}
	pin_obj_free(&r->node_lists);
	pthread_mutex_destroy(&r->applying);
	free(r->machine);
	free(r);
	k->resources = NULL;
}
