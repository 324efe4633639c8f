/* SPDX-License-Identifier: BSD-2-Clause
 *
 * allocatable.c -- the Node's capacity, and the part of it that pods may have.
 * Threads: resources.h. Contract: docs/resources.md, "Allocatable". */
#include "core/kubelet/resources/resources_int.h"

#define KIB	1024

_Static_assert((int)RESERVED_CPU == KRES_CPU &&
    (int)RESERVED_MEMORY == KRES_MEMORY &&
    (int)RESERVED_STORAGE == KRES_STORAGE, "the two share their indexes");

static int64_t
hard_threshold(const struct kubelet *k, uint32_t signal, int64_t capacity)
{
	for (uint32_t i = 0; i < k->conf.nthresholds; i++) {
		const struct pin_threshold *t = &k->conf.thresholds[i];
		double share = t->below.percent / 100;

		if (t->signal != signal || t->is_soft)
			continue;
		if (share > 0)
			return ((int64_t)(share * (double)capacity));
		return (t->below.value < capacity ? t->below.value : capacity);
	}
	return (0);
}

int64_t
withheld(const struct resources *r, int resource, int64_t capacity)
{
	int64_t amount = r->config.reserved[resource];

	if (resource == KRES_MEMORY)
		amount += hard_threshold(r->k, PIN_SIGNAL_MEMORY, capacity);
	else if (resource == KRES_STORAGE)
		amount += hard_threshold(r->k, PIN_SIGNAL_NODEFS, capacity);
	return (amount);
}

void
resources_allocatable(const struct kubelet *k, int64_t out[KRES__COUNT])
{
	struct pin_hugepages pools;

	machine_has(k, out);
	for (int i = 0; i < KRES__COUNT; i++)
		out[i] -= withheld(k->resources, i, out[i]);
	hardware_hugepages(k->host, HARDWARE_SYS, &pools);
	for (uint32_t i = 0; i < pools.n; i++)
		out[KRES_MEMORY] -= pools.of[i].limit;
	for (int i = KRES_MEMORY; i <= KRES_STORAGE; i++)
		out[i] = out[i] > 0 ? out[i] / KIB * KIB : 0;
}

uint32_t
resources_max_pods(const struct kubelet *k)
{
	return (k->resources->config.max_pods);
}

/* The API server turns the quantities into their canonical form. */
static void
write_list(struct kubelet *k, const int64_t has[KRES__COUNT],
    int is_allocatable, struct pin_out *o)
{
	char name[HUGEPAGES_NAME_MAX];
	struct pin_hugepages pools;

	pin_out_printf(o, "{\"cpu\":\"%lldm\",\"memory\":\"%lldKi\","
	    "\"ephemeral-storage\":\"%lldKi\",\"pods\":\"%u\"",
	    (long long)has[KRES_CPU], (long long)has[KRES_MEMORY] / KIB,
	    (long long)has[KRES_STORAGE] / KIB, resources_max_pods(k));
	hardware_hugepages(k->host, HARDWARE_SYS, &pools);
	for (uint32_t i = 0; i < pools.n; i++) {
		hugepages_name(pools.of[i].page_size, name);
		pin_out_printf(o, ",\"%s\":\"%lldKi\"", name,
		    (long long)pools.of[i].limit / KIB);
	}
	pthread_mutex_lock(&k->lock);
	devices_write(k, is_allocatable, o);
	if (is_allocatable)
		extended_write(k->resources, o);
	pthread_mutex_unlock(&k->lock);
	pin_out_char(o, '}');
}

void
resources_write(const struct kubelet *k, struct pin_out *o)
{
	int64_t has[KRES__COUNT];

	machine_has(k, has);
	pin_out_cstr(o, "\"capacity\":");
	write_list(k->resources->k, has, 0, o);
	resources_allocatable(k, has);
	pin_out_cstr(o, ",\"allocatable\":");
	write_list(k->resources->k, has, 1, o);
}

void
resources_write_config(const struct kubelet *k, struct pin_out *o)
{
	static const char *const names[][2] = {
		{ "cpuManagerPolicy", "cpu-manager-policy" },
		{ "memoryManagerPolicy", "memory-manager-policy" },
		{ "topologyManagerPolicy", "topology-manager-policy" },
		{ "topologyManagerScope", "topology-manager-scope" },
	};
	const struct resources *r = k->resources;
	long long pids = r->config.pod_pids;

	for (size_t i = 0; i < PIN_LEN(names); i++)
		pin_out_printf(o, "\"%s\":\"%s\",", names[i][0],
		    pin_conf_string(r->conf, names[i][1]));
	pin_out_printf(o, "\"maxPods\":%u,", r->config.max_pods);
	pin_out_printf(o, "\"podPidsLimit\":%lld,", pids > 0 ? pids : -1);
	pin_out_printf(o, "\"memorySwap\":{\"swapBehavior\":\"%s\"},",
	    pin_conf_string(r->conf, "swap-behavior"));
}
