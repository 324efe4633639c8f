/* SPDX-License-Identifier: BSD-2-Clause
 *
 * plugins.c -- registration of device plugins, and their lists of devices.
 * A plugin registers at DIR/kubelet.sock and is then called at DIR/ENDPOINT.
 * Threads, contract: devices.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/devices/devices_int.h"

/* Ids and resource names are saved as words of a line. */
static int
is_word(struct pin_str text, size_t size)
{
	for (size_t i = 0; i < text.len; i++)
		if ((unsigned char)text.p[i] <= ' ')
			return (0);
	return (text.len > 0 && text.len < size);
}

static int
is_resource_name(struct pin_str name)
{
	return (is_word(name, DEVICE_RESOURCE_MAX) &&
	    memchr(name.p, '/', name.len) != NULL);
}

struct plugin *
plugin_named(const struct devices *d, struct pin_str resource)
{
	struct plugin *p = d->plugins;

	while (p != NULL && !pin_str_is(resource, p->resource))
		p = p->next;
	return (p);
}

struct plugin *
plugin_add(struct devices *d, struct pin_str resource)
{
	struct plugin *p;
	uint32_t n = 0;

	for (p = d->plugins; p != NULL; p = p->next, n++)
		if (pin_str_is(resource, p->resource))
			return (p);
	if (n == DEVICE_PLUGINS_MAX || !is_resource_name(resource))
		return (NULL);
	p = pin_xcalloc(1, sizeof(*p));
	p->all = d;
	str_copy(p->resource, sizeof(p->resource), resource);
	p->next = d->plugins;
	d->plugins = p;
	return (p);
}

const struct device *
plugin_device(const struct plugin *p, const char *id)
{
	for (uint32_t i = 0; i < p->n; i++)
		if (strcmp(p->device[i].id, id) == 0)
			return (&p->device[i]);
	return (NULL);
}

/* ---- the devices of a plugin ------------------------------------------- */

/* Device { ID = 1; health = 2; topology = 3 { repeated nodes = 1 { ID = 1; } }
 * }. Returns 0 if its id is unusable. */
static int
read_device(struct pin_str message, struct device *device)
{
	struct pin_str id = wire_get_text(message, 1);
	struct wire nodes = wire_of(wire_get_text(message, 3));

	memset(device, 0, sizeof(*device));
	str_copy(device->id, sizeof(device->id), id);
	device->is_healthy = pin_str_is(wire_get_text(message, 2), "Healthy");
	while (wire_seek(&nodes, 1) && device->nnodes < NUMA_NODES_MAX) {
		uint64_t node = wire_get_number(nodes.text, 1);

		/* Some plugins pass on the kernel's -1 for "unknown". */
		if (node <= INT32_MAX)
			device->node[device->nnodes++] = (uint32_t)node;
	}
	return (is_word(id, DEVICE_ID_MAX));
}

/* ListAndWatchResponse { repeated Device devices = 1; } */
static void
on_devices(void *arg, struct grpc_call *call, struct pin_str message)
{
	struct plugin *p = arg, listed = { .n = 0 };
	struct kubelet *k = p->all->k;
	struct wire w = wire_of(message);
	struct device device;
	uint32_t ignored = 0;

	(void)call;
	while (wire_seek(&w, 1)) {
		if (listed.n == DEVICES_MAX || !read_device(w.text, &device) ||
		    plugin_device(&listed, device.id) != NULL) {
			ignored++;
			continue;
		}
		listed.device = pin_xrealloc(listed.device,
		    (listed.n + 1) * sizeof(device));
		listed.device[listed.n++] = device;
	}
	if (ignored > 0)
		pin_log(k->host, PIN_LOG_WARN, "device plugin of %s: %u "
		    "devices ignored: at most %d are taken, and ids must be "
		    "unique words of less than %d bytes", p->resource, ignored,
		    DEVICES_MAX, DEVICE_ID_MAX);
	pthread_mutex_lock(&k->lock);
	free(p->device);
	p->device = listed.device;
	p->n = listed.n;
	p->is_running = 1;
	pthread_mutex_unlock(&k->lock);
	node_tell(k);
}

/* Its devices stay in the node's capacity, but are no longer allocatable. */
static void
on_gone(void *arg, struct grpc_call *call, int code, const char *text)
{
	struct plugin *p = arg;
	struct kubelet *k = p->all->k;

	(void)call;
	pin_log(k->host, PIN_LOG_WARN, "device plugin of %s: %s %s",
	    p->resource, grpc_code_name(code), text);
	pthread_mutex_lock(&k->lock);
	p->is_running = 0;
	for (uint32_t i = 0; i < p->n; i++)
		p->device[i].is_healthy = 0;
	pthread_mutex_unlock(&k->lock);
	grpc_close(&p->call);
	node_tell(k);
}

static void
plugin_call(struct plugin *p, const char *method, uint64_t timeout_ms,
    const struct grpc_hear *hear)
{
	const struct grpc_request request = { .to = &p->place, .method = method,
	    .first = { "", 0 }, .is_last = 1, .timeout_ms = timeout_ms,
	    .hear = hear, .arg = p };

	grpc_close(&p->call);
	p->call = grpc_ask(p->all->pool, &request);
}

/* DevicePluginOptions { pre_start_required = 1;
 * get_preferred_allocation_available = 2; } */
static void
on_options(void *arg, struct grpc_call *call, struct pin_str message)
{
	struct plugin *p = arg;

	(void)call;
	pthread_mutex_lock(&p->all->k->lock);
	p->needs_pre_start = wire_get_number(message, 1) != 0;
	p->has_preference = wire_get_number(message, 2) != 0;
	pthread_mutex_unlock(&p->all->k->lock);
}

/* A plugin without that method keeps the options it has registered with. */
static void
on_options_over(void *arg, struct grpc_call *call, int code, const char *text)
{
	static const struct grpc_hear hear = { on_devices, on_gone, NULL };

	if (code == GRPC_OK || code == GRPC_UNIMPLEMENTED)
		plugin_call(arg, DEVICE_METHOD("ListAndWatch"), 0, &hear);
	else
		on_gone(arg, call, code, text);
}

/* ---- registration ------------------------------------------------------ */

/* RegisterRequest { version = 1; endpoint = 2; resource_name = 3;
 * options = 4; }. Returns why it is refused, or NULL. */
static const char *
plugin_register(struct devices *d, struct pin_str message)
{
	static const struct grpc_hear hear = { on_options, on_options_over,
	    NULL };
	struct http_place place = { .host = "localhost", .is_h2 = 1 };
	struct pin_str endpoint = wire_get_text(message, 2);
	struct pin_str resource = wire_get_text(message, 3);
	char address[KUBELET_PATH_MAX];
	struct plugin *p;

	if (!pin_str_is(wire_get_text(message, 1), DEVICE_API))
		return ("this node speaks " DEVICE_API " with device plugins");
	if (endpoint.len == 0 || memchr(endpoint.p, '/', endpoint.len) != NULL)
		return ("endpoint must be a file beside this socket");
	if (!is_resource_name(resource))
		return ("resource_name must be DOMAIN/NAME");
	snprintf(address, sizeof(address), "unix:%s/" PIN_SFMT,
	    pin_conf_string(d->conf, "device-plugins"), PIN_SARG(endpoint));
	if (pin_addr_parse(address, &place.addr, NULL) != PIN_OK)
		return ("the path of endpoint is too long for a socket");
	pthread_mutex_lock(&d->k->lock);
	p = plugin_add(d, resource);
	pthread_mutex_unlock(&d->k->lock);
	if (p == NULL)
		return ("too many resources are registered on this node");
	notes_save_resources(d);
	p->place = place;
	on_options(p, NULL, wire_get_text(message, 4));
	plugin_call(p, DEVICE_METHOD("GetDevicePluginOptions"), DEVICE_CALL_MS,
	    &hear);
	return (NULL);
}

static void
on_register(void *arg, struct grpc_call *call, struct pin_str message)
{
	const char *why = plugin_register(arg, message);

	if (why == NULL)
		(void)grpc_send(call, PIN_STR(""));
	else
		grpc_answer(&call, GRPC_INVALID_ARGUMENT, why);
}

static void
register_begin(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear = { on_register, grpc_socket_finish,
	    NULL };

	grpc_listen(call, &hear, arg);
}

/* ---- the node ---------------------------------------------------------- */

int
devices_know(const struct kubelet *k, struct pin_str resource)
{
	return (plugin_named(k->devices, resource) != NULL);
}

void
devices_write(const struct kubelet *k, int is_allocatable, struct pin_out *o)
{
	for (const struct plugin *p = k->devices->plugins; p != NULL;
	    p = p->next) {
		uint32_t n = 0;

		for (uint32_t i = 0; i < p->n; i++)
			n += !is_allocatable || p->device[i].is_healthy;
		pin_out_char(o, ',');
		pin_json_quote(o, pin_str(p->resource));
		pin_out_printf(o, ":\"%u\"", n);
	}
}

void
devices_each_healthy(const struct kubelet *k, device_fn *fn, void *arg)
{
	const struct plugin *p;

	for (p = k->devices->plugins; p != NULL; p = p->next)
		for (uint32_t i = 0; i < p->n; i++)
			if (p->device[i].is_healthy)
				fn(arg, p->resource, &p->device[i]);
}

/* ---- open, close ------------------------------------------------------- */

void
devices_open(struct kubelet *k)
{
	static const struct grpc_method methods[] = {
		{ "/" DEVICE_API ".Registration/Register", register_begin },
		{ NULL, NULL }
	};
	struct devices *d = pin_xcalloc(1, sizeof(*d));
	struct pin_err err = PIN_ERR_INIT;
	const char *dir;

	k->devices = d;
	d->k = k;
	d->conf = pin_config_block(pin_plugins_config(k->plugins),
	    PIN_SECTION_KUBELET);
	notes_load(d);
	dir = pin_conf_string(d->conf, "device-plugins");
	if (dir == NULL)
		return;
	d->pool = http_pool_new(k->loop);
	d->socket.service.methods = methods;
	d->socket.service.arg = d;
	if (grpc_socket_open(&d->socket, k, dir, &err) != PIN_OK)
		pin_log(k->host, PIN_LOG_ERROR, "device-plugins: %s", err.text);
}

void
devices_hush(struct kubelet *k)
{
	if (k->devices != NULL)
		grpc_socket_close(&k->devices->socket);
}

void
devices_stop(struct kubelet *k)
{
	struct devices *d = k->devices;

	pthread_mutex_lock(&k->lock);
	for (struct grant *g = d->grants; g != NULL; g = g->next)
		grpc_close(&g->call);
	pthread_mutex_unlock(&k->lock);
	for (struct plugin *p = d->plugins; p != NULL; p = p->next)
		grpc_close(&p->call);
	http_pool_free(&d->pool);
}

void
devices_close(struct kubelet *k)
{
	struct devices *d = k->devices;
	struct plugin *p;

	if (d == NULL)
		return;
	while (d->grants != NULL)
		grant_free(d->grants);
	while ((p = d->plugins) != NULL) {
		d->plugins = p->next;
		free(p->device);
		free(p);
	}
	free(d);
	k->devices = NULL;
}
