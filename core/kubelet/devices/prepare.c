/* SPDX-License-Identifier: BSD-2-Clause
 *
 * prepare.c -- the calls to a device plugin before a container starts:
 * GetPreferredAllocation and Allocate once, PreStartContainer for each start.
 * Threads: the pod's worker writes requests and reads replies; the loop makes
 * the calls, so that no worker waits for a plugin. Contract: devices.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/devices/devices_int.h"

static const char *const method_of[STEP_READY] = {
	[STEP_PREFER] = "GetPreferredAllocation",
	[STEP_ALLOCATE] = "Allocate",
	[STEP_PRE_START] = "PreStartContainer",
};

static struct pin_str
bytes_of(const struct pin_buf *buf)
{
	return ((struct pin_str){ (const char *)buf->data, buf->len });
}

/* ---- on the loop ------------------------------------------------------- */

static void
on_reply(void *arg, struct grpc_call *call, struct pin_str message)
{
	struct grant *g = arg;

	(void)call;
	pin_buf_put(&g->reply);
	g->reply = pin_buf_copy(message.p, message.len);
}

static void
on_over(void *arg, struct grpc_call *call, int code, const char *text)
{
	struct grant *g = arg;
	struct kubelet *k = g->plugin->all->k;
	int is_answered = code == GRPC_OK && g->reply != NULL;
	struct kpod *pod;

	(void)call;
	snprintf(g->failure, sizeof(g->failure), "%s",
	    code == GRPC_OK ? "it sent no reply" : text);
	grpc_close(&g->call);
	pthread_mutex_lock(&k->lock);
	g->call_state = is_answered ? CALL_ANSWERED : CALL_FAILED;
	pod = pods_find(k, g->pod, strlen(g->pod));
	if (pod == NULL)
		grant_free(g);
	pthread_mutex_unlock(&k->lock);
	if (pod != NULL)
		pods_kick(pod);
}

static void
send_request(struct pin_msg *msg)
{
	static const struct grpc_hear hear = { on_reply, on_over, NULL };
	struct grant *g = (struct grant *)(void *)msg;
	const struct devices *d = g->plugin->all;
	char method[64];
	const struct grpc_request request = { .to = &g->plugin->place,
	    .method = method, .first = bytes_of(g->request), .is_last = 1,
	    .timeout_ms = DEVICE_CALL_MS, .hear = &hear, .arg = g };

	snprintf(method, sizeof(method), DEVICE_METHOD("%s"),
	    method_of[g->step]);
	if (!d->k->stopping)
		g->call = grpc_ask(d->pool, &request);
}

/* ---- requests and replies, with k->lock held --------------------------- */

/* ContainerPreferredAllocationRequest { repeated available = 1;
 * repeated must_include = 2; size = 3; } */
static void
write_choices(const struct grant *g, struct pin_out *o)
{
	const struct plugin *p = g->plugin;

	for (uint32_t i = 0; i < p->n; i++)
		if (grant_may_take(g, &p->device[i]))
			wire_put_text(o, 1, pin_str(p->device[i].id));
	for (uint32_t i = 0; i < g->n; i++)
		if (grant_shares(g, g->id[i]))
			wire_put_text(o, 2, pin_str(g->id[i]));
	wire_put_number(o, 3, g->n);
}

/* PreStartContainerRequest is { repeated ids = 1; }. The other two requests
 * have a message for each container in field 1, Allocate's of the same form. */
static struct pin_buf *
make_request(const struct grant *g)
{
	int is_nested = g->step != STEP_PRE_START;
	struct pin_buf *request = NULL;
	struct pin_out o;
	size_t container;

	pin_out_init(&o, NULL, GRPC_MESSAGE_MAX);
	container = is_nested ? wire_begin(&o, 1) : 0;
	if (g->step == STEP_PREFER)
		write_choices(g, &o);
	else
		for (uint32_t i = 0; i < g->n; i++)
			wire_put_text(&o, 1, pin_str(g->id[i]));
	if (is_nested)
		wire_end(&o, container);
	if (o.failed == PIN_OK)
		request = pin_buf_copy(o.p, o.len);
	pin_out_fini(&o);
	return (request);
}

/* A preference is only advice. Devices that the container may not have, or that
 * were taken meanwhile, are skipped, and reserved ones make up for them. */
static void
follow_preference(struct grant *g)
{
	struct wire w = wire_of(wire_get_text(bytes_of(g->reply), 1));
	struct grant chosen = { .n = 0 };
	const struct device *device;
	char id[DEVICE_ID_MAX];

	for (uint32_t i = 0; i < g->n; i++)
		if (grant_shares(g, g->id[i]))
			grant_add(&chosen, pin_str(g->id[i]));
	while (chosen.n < g->n && wire_seek(&w, 1)) {
		if (!str_copy(id, sizeof(id), w.text))
			continue;
		device = plugin_device(g->plugin, id);
		if (device != NULL && grant_may_take(g, device) &&
		    !grant_has(&chosen, id))
			grant_add(&chosen, pin_str(id));
	}
	for (uint32_t i = 0; i < g->n && chosen.n < g->n; i++)
		if (!grant_has(&chosen, g->id[i]))
			grant_add(&chosen, pin_str(g->id[i]));
	free(g->id);
	g->id = chosen.id;
}

/* Takes in the result of the last call and skips calls that are not needed. */
static void
advance(struct grant *g, uint32_t attempt, uint64_t now)
{
	if (g->call_state == CALL_FAILED)
		g->retry_at = now + KUBELET_RETRY_MS * MS_NS;
	if (g->call_state == CALL_ANSWERED) {
		if (g->step == STEP_PREFER)
			follow_preference(g);
		else if (g->step == STEP_ALLOCATE)
			g->allocation = pin_buf_get(g->reply);
		g->step++;
	}
	g->call_state = CALL_NONE;
	pin_buf_put(&g->request);
	pin_buf_put(&g->reply);
	if (g->step == STEP_READY && g->attempt != attempt)
		g->step = STEP_PRE_START;
	g->attempt = attempt;
	if (g->step == STEP_PREFER && !g->plugin->has_preference)
		g->step++;
	if (g->step == STEP_PRE_START && !g->plugin->needs_pre_start)
		g->step++;
}

static int
being_asked(const struct grant *g, struct pin_err *err)
{
	return (pin_err_set(err, PIN_EAGAIN, "the device plugin for %s is "
	    "being asked", g->plugin->resource));
}

/* PIN_OK: the devices are ready, or g->request is the next call to make. */
static int
plan_call(struct grant *g, uint32_t attempt, struct pin_err *err)
{
	const struct plugin *p = g->plugin;
	uint64_t now = pin_host_now(p->all->k->host);

	if (g->call_state == CALL_PENDING)
		return (being_asked(g, err));
	advance(g, attempt, now);
	if (g->step == STEP_READY)
		return (PIN_OK);
	if (now < g->retry_at)
		return (pin_err_set(err, PIN_ENOTFOUND,
		    "%s of the device plugin for %s failed: %s",
		    method_of[g->step], p->resource, g->failure));
	if (!p->is_running)
		return (pin_err_set(err, PIN_ENOTFOUND, "the device plugin for "
		    "%s is not running", p->resource));
	g->request = make_request(g);
	if (g->request == NULL)
		return (pin_err_set(err, PIN_ENOMEM, "out of memory"));
	return (PIN_OK);
}

/* ---- on the pod's worker ----------------------------------------------- */

static int
give_resource(struct kpod *pod, const struct kcontainer *c,
    struct pin_str resource, struct gifts *gifts, struct pin_err *err)
{
	struct kubelet *k = pod->k;
	const struct plugin *p;
	struct grant *g = NULL;
	int rc = PIN_OK;

	pthread_mutex_lock(&k->lock);
	p = plugin_named(k->devices, resource);
	if (p != NULL)
		g = grant_of(p, pod->uid, pin_str(c->name));
	if (g != NULL)
		rc = plan_call(g, c->attempt, err);
	pthread_mutex_unlock(&k->lock);
	if (g == NULL || rc != PIN_OK)
		return (rc);
	if (g->step == STEP_READY)
		return (gifts_read(gifts, bytes_of(g->allocation), err));
	if (g->step == STEP_ALLOCATE)
		rc = notes_save_container(g, err);
	if (rc != PIN_OK)
		return (rc);
	pthread_mutex_lock(&k->lock);
	g->call_state = CALL_PENDING;
	pthread_mutex_unlock(&k->lock);
	g->msg.fn = send_request;
	pin_loop_post(k->loop, &g->msg);
	return (being_asked(g, err));
}

static int
give_cdi_device(const struct devices *d, const char *name, struct gifts *gifts,
    struct pin_err *err)
{
	uint32_t i = pin_conf_count(d->conf, "cdi-specs");
	int rc = PIN_ENOTFOUND;

	while (i > 0 && rc == PIN_ENOTFOUND) {
		const char *dir = pin_conf_item(d->conf, "cdi-specs", --i);

		rc = cdi_resolve(d->k->host, dir, name, gifts, err);
	}
	if (rc != PIN_ENOTFOUND)
		return (rc);
	return (pin_err_set(err, rc, "CDI device %s is not described in any "
	    "folder of cdi-specs", name));
}

int
devices_give(struct kpod *pod, const struct kcontainer *c, struct gifts *gifts,
    struct pin_err *err)
{
	const struct devices *d = pod->k->devices;
	const struct pin_obj *o = pod->obj;
	pin_node limits = pin_obj_at(o, c->spec, "resources", "limits", NULL);
	pin_node n = pin_obj_first(o, limits);
	int rc = PIN_OK;

	for (; n != 0 && rc == PIN_OK; n = pin_obj_next(o, n))
		rc = give_resource(pod, c, pin_obj_key(o, n), gifts, err);
	for (uint32_t i = 0; i < gifts->ncdi && rc == PIN_OK; i++)
		rc = give_cdi_device(d, gifts->cdi[i], gifts, err);
	return (rc);
}
