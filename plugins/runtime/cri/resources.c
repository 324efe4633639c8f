/* SPDX-License-Identifier: BSD-2-Clause
 *
 * resources.c -- what a container may use, and what it does use.
 * Any thread but the loop. Contract: pintle/runtime.h. */
#include "cri.h"

/* To CRI, 0 means "leave it as it is". */
#define NO_LIMIT	((uint64_t)-1)

/* ---- usage ------------------------------------------------------------ */

static int64_t
optional_number(struct pin_str message, uint32_t number)
{
	struct pin_str wrapper = wire_get_text(message, number);

	if (wrapper.p == NULL)
		return (-1);
	return ((int64_t)wire_get_number(wrapper, CRI_FIRST));
}

static void
read_stats(struct pin_str stats, struct pin_container_stats *out)
{
	struct pin_str cpu = wire_get_text(stats, STATS_CPU);
	struct pin_str memory = wire_get_text(stats, STATS_MEMORY);
	struct pin_str layer = wire_get_text(stats, STATS_LAYER);
	uint32_t size = out->size;

	memset(out, 0xff, sizeof(*out));	/* -1: not known */
	out->size = size;
	out->layer[0] = '\0';
	out->cpu_ns = optional_number(cpu, USAGE_CPU_NS);
	out->memory = optional_number(memory, USAGE_MEMORY);
	out->working_set = optional_number(memory, USAGE_WORKING_SET);
	out->rss = optional_number(memory, USAGE_RSS);
	out->faults = optional_number(memory, USAGE_FAULTS);
	out->major_faults = optional_number(memory, USAGE_MAJOR_FAULTS);
	out->layer_bytes = optional_number(layer, FILESYSTEM_BYTES);
	out->layer_inodes = optional_number(layer, FILESYSTEM_INODES);
}

int
cri_stats(void *self, const char *id, struct pin_container_stats *out,
    struct pin_err *err)
{
	struct cri_record container;
	struct cri_call call;
	int rc = cri_find_running(self, id, &container, err);

	if (rc != PIN_OK)
		return (rc);
	cri_call_init(&call, self, RUNTIME_SERVICE "ContainerStats",
	    container.cri_id);
	rc = cri_call_run(&call, err);
	read_stats(wire_get_text(call.reply, CRI_FIRST), out);
	if (container.pid > 0)
		out->pid = container.pid;
	cri_call_fini(&call);
	return (rc);
}

/* ---- limits ----------------------------------------------------------- */

static void
put_limits(const struct pin_container_limits *l, uint64_t none,
    struct pin_out *out)
{
	uint64_t quota = none, memory = none;
	uint64_t shares = (uint64_t)cgroups_shares(l->cpu_request);

	if (l->cpu_milli > 0)
		quota = (uint64_t)cgroups_quota(l->cpu_milli);
	if (l->memory > 0)
		memory = (uint64_t)l->memory;
	wire_put_number(out, RESOURCE_PERIOD, CGROUP_PERIOD);
	wire_put_number(out, RESOURCE_QUOTA, quota);
	wire_put_number(out, RESOURCE_SHARES, shares);
	wire_put_number(out, RESOURCE_MEMORY, memory);
	/* Left out, the sum equals the memory limit: no swap. */
	if (l->memory > 0 && l->swap > 0)
		wire_put_number(out, RESOURCE_MEMORY_AND_SWAP,
		    memory + (uint64_t)l->swap);
}

void
cri_put_resources(const struct cri_start *s, struct pin_out *out)
{
	const struct pin_container *c = s->container;
	struct pin_container_limits limits = {
		.cpu_milli = c->cpu_milli,
		.memory = c->memory,
		.cpu_request = c->cpu_request,
		.swap = c->swap,
	};

	put_limits(&limits, 0, out);
	wire_put_number(out, RESOURCE_OOM_SCORE, (uint64_t)c->oom_score);
	wire_put_text(out, RESOURCE_CPUS, pin_str(c->cpus));
	wire_put_text(out, RESOURCE_MEMORY_NODES, pin_str(c->memory_nodes));
	if (s->cri->cgroups.kind == CGROUP_V2)
		wire_put_entry(out, RESOURCE_UNIFIED,
		    PIN_STR("memory.oom.group"), PIN_STR("1"));
}

/* Frees `resources`, the fields of a LinuxContainerResources. */
static int
send_update(struct cri *cri, const char *id, struct pin_out *resources,
    struct pin_err *err)
{
	struct cri_record container;
	struct cri_call call;
	int rc = cri_find_running(cri, id, &container, err);

	if (rc == PIN_OK) {
		cri_call_init(&call, cri,
		    RUNTIME_SERVICE "UpdateContainerResources",
		    container.cri_id);
		wire_put_text(&call.request, UPDATE_RESOURCES,
		    (struct pin_str){ resources->p, resources->len });
		rc = cri_call_run(&call, err);
		cri_call_fini(&call);
	}
	pin_out_fini(resources);
	return (rc);
}

int
cri_update(void *self, const char *id, const struct pin_container_limits *l,
    struct pin_err *err)
{
	struct pin_container_stats now = { .size = sizeof(now) };
	struct pin_out resources;
	int rc = cri_stats(self, id, &now, err);

	if (rc != PIN_OK)
		return (rc);
	/* With cgroup v2 the kernel would take the limit and kill for it. */
	if (l->memory > 0 && now.working_set > l->memory)
		return (pin_err_set(err, PIN_EAGAIN, "the container uses %lld "
		    "bytes of memory, more than the new limit of %lld",
		    (long long)now.working_set, (long long)l->memory));
	pin_out_init(&resources, NULL, CRI_MESSAGE_MAX);
	put_limits(l, NO_LIMIT, &resources);
	return (send_update(self, id, &resources, err));
}

int
cri_set_cpus(void *self, const char *id, const char *cpus, struct pin_err *err)
{
	struct pin_out resources;

	pin_out_init(&resources, NULL, CRI_MESSAGE_MAX);
	wire_put_text(&resources, RESOURCE_CPUS, pin_str(cpus));
	return (send_update(self, id, &resources, err));
}
