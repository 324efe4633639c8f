/* SPDX-License-Identifier: BSD-2-Clause
 *
 * resize.c -- other cpu and memory for a pod that runs. What it was given
 * stands in pod->obj, and all that is made of a pod is made of that; what is
 * asked for since waits in `want` until there is room for all of it. Then each
 * container gets its part from the runtime, or runs anew where its resizePolicy
 * says so.
 * Work pool, one at a time a pod; no file: an agent that comes later finds in
 * the status what containers have. Contract: Kubernetes' "Resize CPU and Memory
 * Resources assigned to Containers"; docs/resources.md, "Resizing". */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/resources/resources.h"
#include "lib/quantity/quantity.h"
#include "lib/timefmt/timefmt.h"

#define NS		INT64_C(1000000000)
#define RETRY_MS	3000		/* room may have come, or memory gone */
#define PENDING		"PodResizePending"
#define IN_PROGRESS	"PodResizeInProgress"

static const char *const lists[] = { "containers", "initContainers" };
static const char *const parts[] = { "requests", "limits" };
static const char *const resizable[] = { "cpu", "memory" };

struct kresize {
	struct pin_obj	*want;		/* the newest; NULL: it was given */
	struct kcond	 pending, progress;	/* status 1: they are there */
	uint64_t	 retry_at;
};

/* ---- comparing ----- */

static int
is_same_quantity(struct pin_str a, struct pin_str b)
{
	struct pin_quantity x, y;

	if (a.len == 0 || b.len == 0)
		return (a.len == b.len);
	return (pin_quantity_parse(a, &x, NULL) == PIN_OK &&
	    pin_quantity_parse(b, &y, NULL) == PIN_OK &&
	    pin_quantity_cmp(&x, &y) == 0);
}

/* Is this resource, by request or limit, the same in two `resources`? */
static int
is_same(const struct pin_obj *a, pin_node in_a, const struct pin_obj *b,
    pin_node in_b, const char *resource)
{
	for (size_t i = 0; i < PIN_LEN(parts); i++)
		if (!is_same_quantity(pin_obj_str(a, pin_obj_at(a, in_a,
		    parts[i], resource, NULL)), pin_obj_str(b, pin_obj_at(b,
		    in_b, parts[i], resource, NULL))))
			return (0);
	return (1);
}

static int
are_same(const struct pin_obj *a, pin_node in_a, const struct pin_obj *b,
    pin_node in_b)
{
	return (is_same(a, in_a, b, in_b, "cpu") &&
	    is_same(a, in_a, b, in_b, "memory"));
}

static pin_node
named(const struct pin_obj *o, pin_node list, struct pin_str name)
{
	pin_node n = pin_obj_first(o, list);

	while (n != 0 && !pin_str_eq(pin_obj_str(o, pin_obj_get(o, n,
	    "name")), name))
		n = pin_obj_next(o, n);
	return (n);
}

/* ---- taking news ----- */

static struct kresize *
resize_of(struct kpod *pod)
{
	if (pod->resize == NULL)
		pod->resize = pin_xcalloc(1, sizeof(*pod->resize));
	return (pod->resize);
}

void
resize_free(struct kpod *pod)
{
	for (uint32_t i = 0; pod->c != NULL && i < pod->nall; i++)
		free(pod->c[i].holds);
	if (pod->resize != NULL)
		pin_obj_free(&pod->resize->want);
	free(pod->resize);
	pod->resize = NULL;
}

/* What the container has: as this agent gave it, or, in the first object that
 * it sees, as the status tells. 0: nobody gave it anything yet. */
static pin_node
given(const struct pin_obj *o, int is_first, const char *list,
    struct pin_str name)
{
	pin_node root = pin_obj_root(o), c;

	if (!is_first)
		return (pin_obj_get(o, named(o, pin_obj_at(o, root, "spec",
		    list, NULL), name), "resources"));
	c = named(o, pin_obj_at(o, root, "status", list[0] == 'i' ?
	    "initContainerStatuses" : "containerStatuses", NULL), name);
	return (pin_obj_at(o, c, "state", "running", NULL) == 0 ? 0 :
	    pin_obj_get(o, c, "resources"));
}

/* 1: a condition of a resize was left by the agent before this one. */
static int
is_marked(const struct pin_obj *o)
{
	pin_node n = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o), "status",
	    "conditions", NULL));

	while (n != 0 && !pin_str_prefix(pin_obj_str(o, pin_obj_get(o, n,
	    "type")), "PodResize"))
		n = pin_obj_next(o, n);
	return (n != 0);
}

void
resize_take(struct kpod *pod, struct pin_obj *newest)
{
	const struct pin_obj *was = pod->obj != NULL ? pod->obj : newest;
	struct pin_obj *want = NULL;
	pin_node c, has;

	for (size_t i = 0; i < PIN_LEN(lists); i++)
		for (c = pin_obj_first(newest, pin_obj_at(newest, pin_obj_root(
		    newest), "spec", lists[i], NULL)); c != 0;
		    c = pin_obj_next(newest, c)) {
			has = given(was, pod->obj == NULL, lists[i],
			    pin_obj_str(newest, pin_obj_get(newest, c,
			    "name")));
			if (has == 0 || are_same(was, has, newest,
			    pin_obj_get(newest, c, "resources")))
				continue;
			if (want == NULL)
				want = pin_obj_copy(NULL, newest);
			pin_obj_set_node(newest, c, PIN_STR("resources"), was,
			    has);
		}
	if (want == NULL && pod->resize == NULL && !is_marked(newest))
		return;
	pin_obj_free(&resize_of(pod)->want);
	pod->resize->want = want;
	pod->resize->retry_at = 0;
	if (want == NULL)
		pod->resize->pending.status = 0;
}

/* ---- is there room? ----- */

static void
mark(struct kpod *pod, struct kcond *c, const char *reason, const char *text)
{
	if (c->status != 1)
		c->since_s = pin_host_wall(pod->k->host) / NS;
	c->status = 1;
	snprintf(c->reason, sizeof(c->reason), "%s", reason);
	snprintf(c->message, sizeof(c->message), "%s", text);
}

static void
hold_off(struct kpod *pod, const struct pin_err *err, int rc)
{
	struct kresize *r = pod->resize;
	const char *reason = rc == PIN_EAGAIN ? "Deferred" : "Infeasible";

	if (r->pending.status != 1 || strcmp(r->pending.reason, reason) != 0)
		event_pod(pod, NULL, 1, rc == PIN_EAGAIN ? "ResizeDeferred" :
		    "ResizeInfeasible", "Pod resize %s: %s", reason,
		    err->text);
	mark(pod, &r->pending, reason, err->text);
	r->retry_at = rc == PIN_EAGAIN ? pin_host_now(pod->k->host) +
	    RETRY_MS * MS_NS : UINT64_MAX;
}

static void
hold(const struct kpod *pod, struct kcontainer *c)
{
	struct pin_out o;

	if (c->state != KC_RUNNING || c->holds != NULL)
		return;
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_obj_write(pod->obj, pin_obj_get(pod->obj, c->spec, "resources"),
	    &o);
	pin_out_char(&o, '\0');
	c->holds = pin_xstrdup(o.failed == PIN_OK ? o.p : "{}");
	c->holds_of = c->attempt;
	pin_out_fini(&o);
}

/* All containers are given what they ask for, or none is. */
static void
give(struct kpod *pod)
{
	struct kresize *r = pod->resize;
	const struct pin_obj *w = r->want;
	struct pin_err err = PIN_ERR_INIT;
	pin_node wanted;
	int rc = PIN_OK;

	if (!PIN_HAS(pod->rt, update) && pod_running(pod) > 0)
		rc = pin_err_set(&err, PIN_ELIMIT, "the runtime %s cannot "
		    "change what runs", pod->rt_name);
	if (rc == PIN_OK)
		rc = resources_check_resize(pod, &err);
	if (rc == PIN_OK)
		rc = pod_admit_resize(pod, w, &err);
	if (rc != PIN_OK) {
		hold_off(pod, &err, rc);
		return;
	}
	for (uint32_t i = 0; i < pod->n; i++) {
		struct kcontainer *c = &pod->c[i];

		wanted = pin_obj_get(w, named(w, pin_obj_at(w, pin_obj_root(w),
		    "spec", lists[c->init], NULL), pin_str(c->name)),
		    "resources");
		if (wanted == 0 || are_same(w, wanted, pod->obj, pin_obj_get(
		    pod->obj, c->spec, "resources")))
			continue;
		hold(pod, c);
		pin_obj_set_node(pod->obj, c->spec, PIN_STR("resources"), w,
		    wanted);
	}
	pin_obj_free(&r->want);
	r->pending.status = 0;
	mark(pod, &r->progress, "", "");
	event_pod(pod, NULL, 0, "ResizeStarted", "Pod resize started");
	/* Files of the downward API may show it. */
	atomic_store(&pod->is_stale, 1);
}

/* ---- what runs gets it ----- */

static int
wants_restart(const struct kpod *pod, const struct kcontainer *c,
    const struct pin_obj *holds)
{
	const struct pin_obj *o = pod->obj;
	pin_node rule = pin_obj_first(o, pin_obj_get(o, c->spec,
	    "resizePolicy"));

	for (; rule != 0; rule = pin_obj_next(o, rule))
		for (size_t i = 0; i < PIN_LEN(resizable); i++)
			if (pin_str_is(pin_obj_str(o, pin_obj_get(o, rule,
			    "restartPolicy")), "RestartContainer") &&
			    pin_str_is(pin_obj_str(o, pin_obj_get(o, rule,
			    "resourceName")), resizable[i]) && !is_same(o,
			    pin_obj_get(o, c->spec, "resources"), holds,
			    pin_obj_root(holds), resizable[i]))
				return (1);
	return (0);
}

/* It is started again with what it was given. */
static void
restart(struct kpod *pod, struct kcontainer *c)
{
	char text[160];

	c->unhealthy = 1;
	c->backoff_ms = 0;
	snprintf(text, sizeof(text), "Container %s resize requires restart",
	    c->name);
	container_end(pod, c, pod_grace_s(pod), text);
}

static int
change(struct kpod *pod, struct kcontainer *c, struct pin_err *err)
{
	struct pin_container_limits l;
	struct pin_obj *holds = NULL;
	int rc = PIN_OK, restarts;

	if (c->end_at != 0)		/* it ends already */
		return (PIN_EAGAIN);
	if (pin_obj_parse(NULL, c->holds, strlen(c->holds), &holds, err) !=
	    PIN_OK)
		return (err->code);
	restarts = wants_restart(pod, c, holds);
	pin_obj_free(&holds);
	resources_of_container(pod, c, &l);
	if (restarts)
		restart(pod, c);
	else
		rc = pod->rt->update(pod->rt_self, c->id, &l, err);
	return (restarts ? PIN_EAGAIN : rc);
}

/* 1: none of them holds anything else than its spec says. */
static int
change_all(struct kpod *pod, struct pin_err *err)
{
	int done = 1;

	(void)resources_resize_pod(pod, NULL);	/* the second call reports */
	for (uint32_t i = 0; i < pod->n; i++) {
		struct kcontainer *c = &pod->c[i];

		if (c->holds == NULL)
			continue;
		if (c->state == KC_RUNNING && c->attempt == c->holds_of &&
		    change(pod, c, err) != PIN_OK) {
			done = 0;
			continue;
		}
		free(c->holds);
		c->holds = NULL;
	}
	return (done && resources_resize_pod(pod, err) == PIN_OK);
}

void
pod_resize(struct kpod *pod)
{
	struct kresize *r = pod->resize;
	struct pin_err err = PIN_ERR_INIT;

	if (r == NULL || (r->want == NULL && r->progress.status != 1))
		return;
	if (r->want != NULL && pin_host_now(pod->k->host) >= r->retry_at)
		give(pod);
	if (r->progress.status == 1 && change_all(pod, &err)) {
		r->progress.status = 0;
		event_pod(pod, NULL, 0, "ResizeCompleted", "Pod resize "
		    "completed");
	} else if (r->progress.status == 1) {
		if (err.text[0] != '\0' && strcmp(err.text,
		    r->progress.message) != 0)
			event_pod(pod, NULL, 1, "ResizeError", "Pod resize "
			    "error: %s", err.text);
		mark(pod, &r->progress, err.text[0] != '\0' ? "Error" : "",
		    err.text);
		pod_wake_in(pod, RETRY_MS);
	}
	if (r->want != NULL && r->retry_at != UINT64_MAX)
		pod_wake_in(pod, RETRY_MS);
}

/* ---- as the status shows it ----- */

static void
condition(const struct kcond *c, const char *type, struct pin_out *o,
    int64_t generation)
{
	char since[PIN_TIME_TEXT_MAX];

	if (c->status != 1) {
		pin_out_printf(o, ",{\"type\":\"%s\",\"$patch\":\"delete\"}",
		    type);
		return;
	}
	pin_time_format(c->since_s, since);
	pin_out_printf(o, ",{\"type\":\"%s\",\"status\":\"True\","
	    "\"lastProbeTime\":null,\"lastTransitionTime\":\"%s\","
	    "\"observedGeneration\":%lld,\"reason\":", type, since,
	    (long long)generation);
	pin_json_quote(o, pin_str(c->reason));
	pin_out_cstr(o, ",\"message\":");
	pin_json_quote(o, pin_str(c->message));
	pin_out_char(o, '}');
}

void
resize_conditions(const struct kpod *pod, struct pin_out *o,
    int64_t generation)
{
	if (pod->resize == NULL)
		return;
	condition(&pod->resize->pending, PENDING, o, generation);
	condition(&pod->resize->progress, IN_PROGRESS, o, generation);
}

void
resize_status(const struct kpod *pod, const struct kcontainer *c,
    struct pin_out *o)
{
	pin_node has = pin_obj_get(pod->obj, c->spec, "resources");
	pin_node requests = pin_obj_get(pod->obj, has, "requests");

	if (requests != 0) {
		pin_out_cstr(o, ",\"allocatedResources\":");
		pin_obj_write(pod->obj, requests, o);
	}
	pin_out_cstr(o, ",\"resources\":");
	if (c->holds != NULL)
		pin_out_cstr(o, c->holds);
	else if (has != 0)
		pin_obj_write(pod->obj, has, o);
	else
		pin_out_cstr(o, "{}");
}
