/* SPDX-License-Identifier: BSD-2-Clause
 *
 * podresources.c -- the PodResources API, which tells monitoring agents and
 * network plugins what devices, CPUs and memory each container has.
 * Loop; answers are made from memory, under k->lock.
 * Contract: kubelet's v1.PodResourcesLister. */
#include <stdio.h>

#include "core/kubelet/resources/pinning.h"
#include "core/net/grpc/wire.h"

#define SERVICE		"/v1.PodResourcesLister/"
#define REPLY_MAX	((size_t)16 << 20)

/* Field numbers. */
enum { ALLOCATABLE_DEVICES = 1, ALLOCATABLE_CPUS, ALLOCATABLE_MEMORY };
enum { CONTAINER_NAME = 1, CONTAINER_DEVICES, CONTAINER_CPUS,
    CONTAINER_MEMORY };
enum { POD_NAME = 1, POD_NAMESPACE, POD_CONTAINERS };

/* A repeated field that is being written. */
struct field {
	struct pin_out	*message;
	uint32_t	 number;
};

static struct pin_out
new_message(void)
{
	struct pin_out message;

	pin_out_init(&message, NULL, REPLY_MAX);
	return (message);
}

/* topology = 3 { repeated nodes = 1 { ID = 1; } } */
static void
write_topology(struct pin_out *o, const uint32_t *ids, uint32_t n)
{
	size_t topology = wire_begin(o, 3), node;

	for (uint32_t i = 0; i < n; i++) {
		node = wire_begin(o, 1);
		wire_put_number(o, 1, ids[i]);
		wire_end(o, node);
	}
	wire_end(o, topology);
}

/* ContainerDevices { resource_name = 1; device_ids = 2; topology = 3; } */
static void
write_device(void *arg, const char *resource, const struct device *device)
{
	const struct field *field = arg;
	struct pin_out *o = field->message;
	size_t entry = wire_begin(o, field->number);

	wire_put_text(o, 1, pin_str(resource));
	wire_put_text(o, 2, pin_str(device->id));
	if (device->nnodes > 0)
		write_topology(o, device->node, device->nnodes);
	wire_end(o, entry);
}

/* ContainerMemory { memory_type = 1; size = 2; topology = 3; }, one for each
 * kind of memory on the nodes of the mask. */
static void
write_memory(struct field field, const struct numa_machine *m,
    const struct numa_memory *memory, uint32_t mask)
{
	struct pin_out *o = field.message;

	for (uint32_t kind = 0; kind < m->nkinds; kind++) {
		char name[HUGEPAGES_NAME_MAX] = "memory";
		uint32_t ids[NUMA_NODES_MAX], n = 0;
		uint64_t size = 0;
		size_t entry;

		for (uint32_t node = 0; node < m->nnodes; node++) {
			if ((mask >> node & 1) == 0)
				continue;
			size += (uint64_t)memory->bytes[node][kind];
			ids[n++] = m->node[node].id;
		}
		if (size == 0)
			continue;
		if (kind > 0)
			hugepages_name(m->page_size[kind], name);
		entry = wire_begin(o, field.number);
		wire_put_text(o, 1, pin_str(name));
		wire_put_number(o, 2, size);
		write_topology(o, ids, n);
		wire_end(o, entry);
	}
}

static void
write_container(struct pin_out *o, const struct resources *r,
    const struct tenant *t, struct pin_str name)
{
	const struct numa_container *placed = pinning_of(t, name);
	struct field devices = { o, CONTAINER_DEVICES };
	struct field memory = { o, CONTAINER_MEMORY };
	size_t entry = wire_begin(o, POD_CONTAINERS);

	wire_put_text(o, CONTAINER_NAME, name);
	devices_each_held(r->k, t->uid, name, write_device, &devices);
	if (placed != NULL) {
		CPULIST_FOREACH(cpu, &placed->cpus)
			wire_put_number(o, CONTAINER_CPUS, cpu);
		write_memory(memory, r->machine, &placed->memory,
		    placed->memory_nodes);
	}
	wire_end(o, entry);
}

/* Of the init containers only sidecars are listed. */
static void
write_containers(struct pin_out *pod, const struct resources *r,
    const struct tenant *t, const struct pin_obj *o, int is_init)
{
	const char *key = is_init ? "initContainers" : "containers";
	pin_node list = pin_obj_at(o, pin_obj_root(o), "spec", key, NULL), c;

	for (c = pin_obj_first(o, list); c != 0; c = pin_obj_next(o, c)) {
		pin_node policy = pin_obj_get(o, c, "restartPolicy");
		pin_node name = pin_obj_get(o, c, "name");

		if (!is_init || pin_str_is(pin_obj_str(o, policy), "Always"))
			write_container(pod, r, t, pin_obj_str(o, name));
	}
}

/* Writes nothing for a pod that is not admitted or has ended. */
static void
write_pod(struct pin_out *reply, const struct resources *r,
    const struct kpod *pod)
{
	const char *json = (const char *)pod->newest->data;
	const struct tenant *t;
	struct pin_obj *o;

	if (pin_obj_parse(NULL, json, pod->newest->len, &o, NULL) != PIN_OK) {
		reply->failed = PIN_ENOMEM;
		return;
	}
	pthread_mutex_lock(&r->k->lock);
	t = tenant_of(r, pod->uid);
	if (t != NULL && t->is_admitted) {
		size_t entry = wire_begin(reply, 1);

		wire_put_text(reply, POD_NAME, pin_str(pod->name));
		wire_put_text(reply, POD_NAMESPACE, pin_str(pod->ns));
		write_containers(reply, r, t, o, 1);
		write_containers(reply, r, t, o, 0);
		wire_end(reply, entry);
	}
	pthread_mutex_unlock(&r->k->lock);
	pin_obj_free(&o);
}

/* ---- the methods ------------------------------------------------------- */

static void
send_reply(struct grpc_call *call, struct pin_out *reply)
{
	struct pin_str bytes = { reply->len > 0 ? reply->p : "", reply->len };

	if (reply->failed != PIN_OK || grpc_send(call, bytes) != PIN_OK)
		grpc_answer(&call, GRPC_RESOURCE_EXHAUSTED,
		    "the reply could not be sent");
	pin_out_fini(reply);
}

static void
on_list(void *arg, struct grpc_call *call, struct pin_str request)
{
	struct pin_out reply = new_message();
	const struct resources *r = arg;

	(void)request;
	for (const struct kpod *pod = r->k->pods; pod != NULL; pod = pod->next)
		write_pod(&reply, r, pod);
	send_reply(call, &reply);
}

static void
on_get(void *arg, struct grpc_call *call, struct pin_str request)
{
	struct pin_str name = wire_get_text(request, POD_NAME);
	struct pin_str ns = wire_get_text(request, POD_NAMESPACE);
	struct pin_out reply = new_message();
	const struct resources *r = arg;
	const struct kpod *pod;
	char text[512];

	for (pod = r->k->pods; pod != NULL && reply.len == 0; pod = pod->next)
		if (pin_str_is(name, pod->name) && pin_str_is(ns, pod->ns))
			write_pod(&reply, r, pod);
	if (reply.len > 0 || reply.failed != PIN_OK) {
		send_reply(call, &reply);
		return;
	}
	snprintf(text, sizeof(text), "pod " PIN_SFMT " in namespace " PIN_SFMT
	    " not found", PIN_SARG(name), PIN_SARG(ns));
	grpc_answer(&call, GRPC_UNKNOWN, text);	/* the code kubelet sends */
}

static void
on_allocatable(void *arg, struct grpc_call *call, struct pin_str request)
{
	struct pin_out reply = new_message();
	struct field devices = { &reply, ALLOCATABLE_DEVICES };
	struct field memory = { &reply, ALLOCATABLE_MEMORY };
	const struct resources *r = arg;
	const struct numa_machine *m = r->machine;

	(void)request;
	pthread_mutex_lock(&r->k->lock);
	devices_each_healthy(r->k, write_device, &devices);
	pthread_mutex_unlock(&r->k->lock);
	if (r->config.policy.static_cpus)
		CPULIST_FOREACH(cpu, &m->online)
			if (!cpulist_has(&m->reserved, cpu))
				wire_put_number(&reply, ALLOCATABLE_CPUS, cpu);
	if (r->config.policy.static_memory)
		for (uint32_t node = 0; node < m->nnodes; node++)
			write_memory(memory, m, &m->allocatable, 1u << node);
	send_reply(call, &reply);
}

static void
begin_list(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear =
	    { on_list, grpc_socket_finish, NULL };

	grpc_listen(call, &hear, arg);
}

static void
begin_get(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear =
	    { on_get, grpc_socket_finish, NULL };

	grpc_listen(call, &hear, arg);
}

static void
begin_allocatable(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear =
	    { on_allocatable, grpc_socket_finish, NULL };

	grpc_listen(call, &hear, arg);
}

void
podresources_open(struct kubelet *k)
{
	static const struct grpc_method methods[] = {
		{ SERVICE "List", begin_list },
		{ SERVICE "Get", begin_get },
		{ SERVICE "GetAllocatableResources", begin_allocatable },
		{ NULL, NULL }
	};
	struct resources *r = k->resources;
	const char *dir = pin_conf_string(r->conf, "pod-resources");
	struct pin_err err = PIN_ERR_INIT;

	if (dir == NULL)
		return;
	r->podresources.service.methods = methods;
	r->podresources.service.arg = r;
	if (grpc_socket_open(&r->podresources, k, dir, &err) != PIN_OK)
		pin_log(k->host, PIN_LOG_ERROR, "pod-resources: %s", err.text);
}

void
podresources_close(struct kubelet *k)
{
	if (k->resources != NULL)
		grpc_socket_close(&k->resources->podresources);
}
