/* SPDX-License-Identifier: BSD-2-Clause
 *
 * grants.c -- which container holds which device.
 * Threads: all with k->lock held. Contract: devices.h, devices_int.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/devices/devices_int.h"

struct grant *
grant_new(struct plugin *p, const char *pod, const char *container)
{
	struct grant *g = pin_xcalloc(1, sizeof(*g));

	g->plugin = p;
	snprintf(g->pod, sizeof(g->pod), "%s", pod);
	snprintf(g->container, sizeof(g->container), "%s", container);
	g->next = p->all->grants;
	p->all->grants = g;
	return (g);
}

void
grant_free(struct grant *g)
{
	struct grant **link = &g->plugin->all->grants;

	while (*link != g)
		link = &(*link)->next;
	*link = g->next;
	pin_buf_put(&g->request);
	pin_buf_put(&g->reply);
	pin_buf_put(&g->allocation);
	free(g->id);
	free(g);
}

struct grant *
grant_of(const struct plugin *p, const char *pod, struct pin_str container)
{
	for (struct grant *g = p->all->grants; g != NULL; g = g->next)
		if (g->plugin == p && strcmp(g->pod, pod) == 0 &&
		    pin_str_is(container, g->container))
			return (g);
	return (NULL);
}

void
grant_add(struct grant *g, struct pin_str id)
{
	g->id = pin_xrealloc(g->id, (g->n + 1) * sizeof(*g->id));
	str_copy(g->id[g->n++], sizeof(*g->id), id);
}

int
grant_has(const struct grant *g, const char *id)
{
	for (uint32_t i = 0; i < g->n; i++)
		if (strcmp(g->id[i], id) == 0)
			return (1);
	return (0);
}

/* A grant other than `except` that has the device, or NULL. */
static const struct grant *
holder_of(const struct plugin *p, const char *id, const struct grant *except)
{
	for (const struct grant *g = p->all->grants; g != NULL; g = g->next)
		if (g != except && g->plugin == p && grant_has(g, id))
			return (g);
	return (NULL);
}

int
grant_shares(const struct grant *g, const char *id)
{
	return (holder_of(g->plugin, id, g) != NULL);
}

static uint32_t
mask_of(const struct numa_machine *machine, const struct device *device)
{
	uint32_t mask = 0;

	for (uint32_t n = 0; machine != NULL && n < machine->nnodes; n++)
		for (uint32_t i = 0; i < device->nnodes; i++)
			if (device->node[i] == machine->node[n].id)
				mask |= UINT32_C(1) << n;
	return (mask);
}

int
grant_may_take(const struct grant *g, const struct device *device)
{
	uint32_t nodes = mask_of(g->machine, device);

	if (grant_has(g, device->id))
		return (1);
	if (!device->is_healthy || grant_shares(g, device->id))
		return (0);
	if (g->affinity == 0 || device->nnodes == 0)
		return (1);
	return ((nodes & g->affinity) != 0);
}

/* ---- admission --------------------------------------------------------- */

/* Containers that kept their devices from an earlier agent want no more. */
static int
count_wants(const struct kpod *pod, const struct plugin *p,
    struct numa_pool *pool)
{
	int any = 0;

	for (uint32_t i = 0; i < pod->n; i++) {
		const struct kcontainer *c = &pod->c[i];

		if (grant_of(p, pod->uid, pin_str(c->name)) != NULL)
			continue;
		pool->wants[i] = container_limit(pod, c, p->resource, 0);
		any |= pool->wants[i] > 0;
	}
	return (any);
}

static void
list_devices(const struct kpod *pod, const struct plugin *p,
    const struct numa_machine *machine, struct numa_pool *pool)
{
	pool->n = p->n;
	pool->device = pin_xcalloc(p->n + 1, sizeof(*pool->device));
	for (uint32_t i = 0; i < p->n; i++) {
		const struct device *device = &p->device[i];
		const struct grant *g = holder_of(p, device->id, NULL);
		int is_own = g != NULL && strcmp(g->pod, pod->uid) == 0;

		pool->device[i].nodes = mask_of(machine, device);
		pool->device[i].is_available =
		    device->is_healthy && (g == NULL || is_own);
		for (uint32_t c = 0; is_own && c < pod->n; c++) {
			g = grant_of(p, pod->uid, pin_str(pod->c[c].name));
			if (g != NULL && grant_has(g, device->id))
				pool->device[i].holders |= UINT64_C(1) << c;
		}
	}
}

void
devices_offer(const struct kpod *pod, const struct numa_machine *machine,
    struct numa_pod *plan)
{
	const struct plugin *p;

	for (p = pod->k->devices->plugins; p != NULL; p = p->next) {
		struct numa_pool pool = { .resource = p->resource };

		if (!count_wants(pod, p, &pool))
			continue;
		list_devices(pod, p, machine, &pool);
		plan->pool = pin_xrealloc(plan->pool,
		    (plan->npools + 1) * sizeof(pool));
		plan->pool[plan->npools++] = pool;
	}
}

static void
reserve_pool(const struct kpod *pod, const struct numa_machine *machine,
    const struct numa_pod *plan, const struct numa_pool *pool)
{
	struct plugin *p =
	    plugin_named(pod->k->devices, pin_str(pool->resource));
	struct grant *g;

	for (uint32_t c = 0; c < pod->n; c++) {
		if (pool->wants[c] == 0)
			continue;
		g = grant_new(p, pod->uid, pod->c[c].name);
		g->machine = machine;
		g->affinity = plan->container[c].affinity;
		for (uint32_t i = 0; i < pool->n; i++)
			if ((pool->device[i].holders >> c & 1) != 0)
				grant_add(g, pin_str(p->device[i].id));
	}
}

void
devices_reserve(const struct kpod *pod, const struct numa_machine *machine,
    const struct numa_pod *plan)
{
	for (uint32_t i = 0; i < plan->npools; i++)
		reserve_pool(pod, machine, plan, &plan->pool[i]);
}

void
devices_withdraw(struct numa_pod *plan)
{
	while (plan->npools > 0)
		free(plan->pool[--plan->npools].device);
	free(plan->pool);
	plan->pool = NULL;
}

/* A grant with a pending call is only disowned; the call's end frees it. */
void
devices_release(struct kubelet *k, const char *pod_uid)
{
	struct grant *g, *next;

	for (g = k->devices->grants; g != NULL; g = next) {
		next = g->next;
		if (strcmp(g->pod, pod_uid) != 0)
			continue;
		if (g->call_state == CALL_PENDING)
			g->pod[0] = '\0';
		else
			grant_free(g);
	}
}

void
devices_each_held(const struct kubelet *k, const char *pod_uid,
    struct pin_str container, device_fn *fn, void *arg)
{
	const struct plugin *p;

	for (p = k->devices->plugins; p != NULL; p = p->next) {
		const struct grant *g = grant_of(p, pod_uid, container);

		for (uint32_t i = 0; g != NULL && i < g->n; i++) {
			const struct device *known = plugin_device(p, g->id[i]);
			struct device unlisted = { .nnodes = 0 };

			memcpy(unlisted.id, g->id[i], sizeof(unlisted.id));
			fn(arg, p->resource, known != NULL ? known : &unlisted);
		}
	}
}
