/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pinning.c -- places pods on CPUs, NUMA nodes and devices, and keeps all other
 * containers on the CPUs that remain: the shared pool.
 * Threads, contract: pinning.h. */
#include "core/kubelet/resources/pinning.h"

#include <stdio.h>
#include <stdlib.h>

_Static_assert(KUBELET_CONTAINERS_MAX <= NUMA_CONTAINERS_MAX,
    "every container needs a bit");

const struct numa_container *
pinning_of(const struct tenant *t, struct pin_str container)
{
	for (uint32_t i = 0; t != NULL && i < t->placement.n; i++)
		if (pin_str_is(container, t->placement.container[i].name))
			return (&t->placement.container[i]);
	return (NULL);
}

/* ---- admission --------------------------------------------------------- */

static void
describe_wants(const struct kpod *pod, const struct kcontainer *c,
    struct numa_container *out)
{
	const struct resources *r = pod->k->resources;
	int64_t milli = container_request(pod, c, "cpu", 1);
	char name[HUGEPAGES_NAME_MAX];

	if (r->config.policy.static_cpus && milli % 1000 == 0)
		out->wants_cpus = milli / 1000;
	if (!r->config.policy.static_memory)
		return;
	out->wants_memory[0] = container_request(pod, c, "memory", 0);
	for (uint32_t kind = 1; kind < r->machine->nkinds; kind++) {
		hugepages_name(r->machine->page_size[kind], name);
		out->wants_memory[kind] = container_request(pod, c, name, 0);
	}
}

static void
describe_pod(const struct kpod *pod, const struct tenant *t,
    struct numa_pod *plan)
{
	int may_pin = pod_qos(pod) == PIN_QOS_GUARANTEED &&
	    !has_pod_level_resources(pod);
	const struct numa_container *saved;

	*plan = (struct numa_pod){ .n = pod->n };
	plan->container = pin_xcalloc(pod->n, sizeof(*plan->container));
	for (uint32_t i = 0; i < pod->n; i++) {
		const struct kcontainer *c = &pod->c[i];
		struct numa_container *out = &plan->container[i];

		memcpy(out->name, c->name, sizeof(out->name));
		out->is_transient = c->init && !c->sidecar;
		saved = pinning_of(t, pin_str(c->name));
		if (saved != NULL)
			out->affinity = saved->affinity;
		if (may_pin)
			describe_wants(pod, c, out);
	}
}

static int
pins_anything(const struct numa_pod *plan)
{
	for (uint32_t i = 0; i < plan->n; i++) {
		const struct numa_container *c = &plan->container[i];

		if (c->wants_cpus > 0 || (c->affinity | c->memory_nodes) != 0)
			return (1);
	}
	return (0);
}

/* A pod is rejected only if it would not fit either once the pods that are
 * leaving have gone: the scheduler may count their share as free already. */
static int
place_new(const struct resources *r, struct numa_pod *plan, const char **reason,
    struct pin_err *err)
{
	char cause[PIN_ERR_TEXT_MAX];
	struct numa_free supply;
	int more_will_be_free = 0;

	numa_free_init(&supply, r->machine);
	for (const struct tenant *t = r->tenants; t != NULL; t = t->next) {
		if (t->placement.n == 0)
			continue;
		numa_free_deduct(&supply, &t->placement);
		more_will_be_free |= tenant_is_leaving(r, t);
	}
	*reason = numa_place(r->machine, &r->config.policy, &supply, plan, err);
	if (*reason == NULL)
		return (PIN_OK);
	if (more_will_be_free)
		return (PIN_EAGAIN);
	if (strcmp(*reason, NUMA_EXHAUSTED) != 0)
		return (PIN_EINVALID);
	memcpy(cause, err->text, sizeof(cause));
	return (pin_err_set(err, PIN_EINVALID,
	    "Allocate failed due to %s, which is unexpected", cause));
}

int
pinning_place(const struct kpod *pod, struct tenant *t, int is_new,
    const char **reason, struct pin_err *err)
{
	const struct resources *r = pod->k->resources;
	int is_unplaced = is_new && r->machine != NULL && t->placement.n == 0;
	struct numa_pod plan;
	int rc = PIN_OK;

	describe_pod(pod, t, &plan);
	/* Too few devices are no reason to reject: plugins come and go. */
	devices_offer(pod, r->machine, &plan);
	if (numa_place_devices(&plan, err) != NULL)
		rc = PIN_EAGAIN;
	if (rc == PIN_OK && is_unplaced) {
		devices_withdraw(&plan);
		devices_offer(pod, r->machine, &plan);
		rc = place_new(r, &plan, reason, err);
	}
	if (rc == PIN_OK)
		devices_reserve(pod, r->machine, &plan);
	devices_withdraw(&plan);
	if (rc == PIN_OK && is_unplaced && pins_anything(&plan)) {
		t->placement = plan;
		t->is_unsaved = 1;
	} else {
		free(plan.container);
	}
	return (rc);
}

/* ---- where a container runs -------------------------------------------- */

static struct cpulist
shared_pool(const struct resources *r)
{
	struct cpulist pool = r->machine->online;
	const struct tenant *t;

	pthread_mutex_lock(&r->k->lock);
	for (t = r->tenants; t != NULL; t = t->next) {
		const struct numa_pod *placed = &t->placement;

		for (uint32_t i = 0; i < placed->n; i++)
			cpulist_subtract(&pool, &placed->container[i].cpus);
	}
	pthread_mutex_unlock(&r->k->lock);
	if (r->config.policy.strict_reservation)
		cpulist_subtract(&pool, &r->machine->reserved);
	/* BestEffort pods have to run somewhere even on a full node. */
	return (cpulist_count(&pool) > 0 ? pool : r->machine->reserved);
}

static const struct numa_container *
own_placement(const struct kpod *pod, const struct kcontainer *c)
{
	const struct tenant *t;

	pthread_mutex_lock(&pod->k->lock);
	t = tenant_of(pod->k->resources, pod->uid);
	pthread_mutex_unlock(&pod->k->lock);
	return (pinning_of(t, pin_str(c->name)));
}

static int
has_cpus(const struct numa_container *placed)
{
	return (placed != NULL && cpulist_count(&placed->cpus) > 0);
}

int
pinning_is_exclusive(const struct kpod *pod, const struct kcontainer *c)
{
	return (has_cpus(own_placement(pod, c)));
}

char *
pinning_cpus(const struct kpod *pod, const struct kcontainer *c)
{
	const struct numa_container *placed = own_placement(pod, c);
	const struct resources *r = pod->k->resources;
	struct cpulist cpus;

	if (!r->config.policy.static_cpus)
		return (NULL);
	cpus = has_cpus(placed) ? placed->cpus : shared_pool(r);
	return (cpulist_format(&cpus));
}

char *
pinning_memory_nodes(const struct kpod *pod, const struct kcontainer *c)
{
	const struct numa_container *placed = own_placement(pod, c);
	struct cpulist ids;

	if (placed == NULL || placed->memory_nodes == 0)
		return (NULL);
	ids = layout_node_ids(pod->k->resources->machine, placed->memory_nodes);
	return (cpulist_format(&ids));
}

/* ---- moving the shared pool -------------------------------------------- */

struct running {
	uint32_t	 n;
	struct pin_container_state *state;
};

static int
collect_running(void *arg, const struct pin_container_state *state)
{
	struct running *all = arg;

	if (!state->running)
		return (PIN_OK);
	all->state = pin_xrealloc(all->state, (all->n + 1) * sizeof(*state));
	all->state[all->n++] = *state;
	return (PIN_OK);
}

/* An id is "UID-NAME-ATTEMPT". */
static int
is_in_pool(const struct resources *r, const char *id)
{
	const char *end = strrchr(id, '-');
	int is_exclusive = 0;
	struct pin_str name;

	pthread_mutex_lock(&r->k->lock);
	for (const struct tenant *t = r->tenants; t != NULL; t = t->next) {
		size_t len = strlen(t->uid);

		if (strncmp(id, t->uid, len) != 0 || end <= id + len)
			continue;
		name.p = id + len + 1;
		name.len = (size_t)(end - name.p);
		is_exclusive = has_cpus(pinning_of(t, name));
	}
	pthread_mutex_unlock(&r->k->lock);
	return (!is_exclusive);
}

/* With r->applying held. */
static void
move_to_pool(const struct resources *r, const struct pin_runtime_ops *ops,
    void *self, const char *id)
{
	struct pin_err err = PIN_ERR_INIT;
	char *cpus;
	int rc;

	if (!PIN_HAS(ops, set_cpus) || !is_in_pool(r, id))
		return;
	cpus = cpulist_format(&r->applied_pool);
	rc = ops->set_cpus(self, id, cpus, &err);
	if (rc != PIN_OK && rc != PIN_ENOTFOUND)
		event_node(r->k, 1, "FailedCPUPinning", "%s", err.text);
	free(cpus);
}

/* The runtime is asked for the containers, not the list of pods: after a
 * restart of the agent some run whose pods are not known yet. */
static void
move_all(const struct resources *r, const struct pin_runtime_ops *ops,
    void *self)
{
	struct pin_err err = PIN_ERR_INIT;
	struct running all = { 0, NULL };

	if (ops->list(self, collect_running, &all, &err) != PIN_OK)
		event_node(r->k, 1, "FailedCPUPinning", "%s", err.text);
	for (uint32_t i = 0; i < all.n; i++)
		move_to_pool(r, ops, self, all.state[i].id);
	free(all.state);
}

void
pinning_update_pool(struct resources *r)
{
	struct cpulist pool;

	if (!r->config.policy.static_cpus)
		return;
	pthread_mutex_lock(&r->applying);
	pool = shared_pool(r);
	if (memcmp(&pool, &r->applied_pool, sizeof(pool)) != 0) {
		r->applied_pool = pool;
		for (uint32_t i = 0; i < r->k->nrt; i++)
			move_all(r, r->k->rt[i].ops, r->k->rt[i].self);
	}
	pthread_mutex_unlock(&r->applying);
}

void
pinning_started(const struct kpod *pod, const struct kcontainer *c)
{
	struct resources *r = pod->k->resources;

	if (!r->config.policy.static_cpus)
		return;
	pthread_mutex_lock(&r->applying);
	move_to_pool(r, pod->rt, pod->rt_self, c->id);
	pthread_mutex_unlock(&r->applying);
}
