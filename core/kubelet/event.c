/* SPDX-License-Identifier: BSD-2-Clause
 *
 * event.c -- Events of pods and of the node, told one after the other. What was
 * told before is counted up, not told again.
 * Threads: said on any, told on the loop. Contract: core/v1 Event; best effort:
 * past KUBELET_EVENTS_MAX waiting they are dropped. */
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/kubelet_int.h"
#include "lib/timefmt/timefmt.h"

#define TOLD_MAX	256		/* remembered, to be counted up */
#define TOLD_S		600		/* as upstream: ten minutes on, anew */
/* What is told again and again is written so often at once, then once in a
 * while with all that was counted meanwhile. */
#define TOLD_OFTEN	25
#define TOLD_REST_S	60

/* ---- what was told before ---------------------------------------- */

struct ktold {
	uint64_t	 key;		/* of all that makes it the same */
	uint32_t	 count, pad;
	int64_t		 at_s;		/* counted last */
	int64_t		 said_s;	/* written last */
	char		 name[280];
};

static uint64_t
mix(uint64_t h, const char *s)
{
	do
		h = (h ^ (unsigned char)*s) * UINT64_C(1099511628211);
	while (*s++ != '\0');
	return (h);
}

static uint64_t
key_of(const struct kevent *e)
{
	uint64_t h = UINT64_C(14695981039346656037);

	h = mix(mix(mix(h, e->ns), e->name), e->uid);
	h = mix(mix(h, e->kind), e->component);
	return (mix(mix(mix(h, e->path), e->reason), e->text));
}

/* A place for it: the one it has, else a free one or the oldest; count 0. */
static struct ktold *
told(struct kubelet *k, const struct kevent *e)
{
	uint64_t key = key_of(e);
	struct ktold *t, *old = NULL;
	uint32_t i;

	if (k->told == NULL)
		k->told = pin_xcalloc(TOLD_MAX, sizeof(*k->told));
	for (i = 0; i < TOLD_MAX; i++) {
		t = &k->told[i];
		if (t->key == key && t->count > 0 && e->at_s - t->at_s <
		    TOLD_S)
			return (t);
		if (old == NULL || t->at_s < old->at_s)
			old = t;
	}
	*old = (struct ktold){ .key = key };
	return (old);
}

static void
member(struct pin_out *o, const char *name, const char *value)
{
	if (value[0] == '\0')
		return;
	pin_out_printf(o, ",\"%s\":", name);
	pin_json_quote(o, pin_str(value));
}

static void
compose(struct kubelet *k, const struct kevent *e, const char *name,
    struct pin_out *o)
{
	char when[PIN_TIME_TEXT_MAX];

	pin_time_format(e->at_s, when);
	pin_out_printf(o, "{\"apiVersion\":\"v1\",\"kind\":\"Event\","
	    "\"metadata\":{\"name\":\"%s\",\"namespace\":\"%s\"},"
	    "\"involvedObject\":{\"name\":\"%s\"", name, e->ns, e->name);
	member(o, "apiVersion", e->version);
	member(o, "kind", e->kind);
	member(o, "uid", e->uid);
	if (strcmp(e->kind, "Node") != 0)
		member(o, "namespace", e->ns);
	member(o, "fieldPath", e->path);
	pin_out_char(o, '}');
	member(o, "reason", e->reason);
	member(o, "message", e->text);
	pin_out_cstr(o, ",\"source\":{\"host\":");
	pin_json_quote(o, pin_str(k->node));
	member(o, "component", e->component);
	pin_out_char(o, '}');
	member(o, "firstTimestamp", when);
	member(o, "lastTimestamp", when);
	member(o, "type", e->warning ? "Warning" : "Normal");
	member(o, "reportingComponent", e->component);
	member(o, "reportingInstance", k->node);
	pin_out_cstr(o, ",\"count\":1}");
}

/* ---- telling ----------------------------------------------------- */

static void	tell_next(struct kubelet *);

static void
send(struct kubelet *k, const char *method, const char *target,
    const char *type, const struct pin_out *o, api_done_fn *done)
{
	k->event_call.done = done;
	k->event_call.arg = k;
	k->event_call.flags = API_ANY;
	api_send(&k->api, &k->event_call, &(struct api_request){
	    .method = method, .target = target, .type = type,
	    .body = { o->p, o->len } });
}

static void
done_with(struct kubelet *k, const struct api_answer *a)
{
	if (a->rc != PIN_OK)
		pin_log(k->host, PIN_LOG_DEBUG, "event: %s", a->why);
	free(k->event);
	k->event = NULL;
	tell_next(k);
}

static void
on_created(struct api_call *call, const struct api_answer *a)
{
	struct kubelet *k = call->arg;

	told(k, k->event)->count = a->rc == PIN_OK;
	done_with(k, a);
}

static void
create(struct kubelet *k, const struct kevent *e, struct ktold *t)
{
	char target[512];
	struct pin_out o;
	uint64_t rnd;

	pin_host_random(k->host, &rnd, sizeof(rnd));
	snprintf(t->name, sizeof(t->name), "%s.%016llx", e->name,
	    (unsigned long long)rnd);
	snprintf(target, sizeof(target), "/api/v1/namespaces/%s/events",
	    e->ns);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	compose(k, e, t->name, &o);
	t->count = 1;			/* until the server refuses it */
	t->at_s = e->at_s;
	send(k, "POST", target, API_JSON, &o, on_created);
	pin_out_fini(&o);
}

static void
on_counted(struct api_call *call, const struct api_answer *a)
{
	struct kubelet *k = call->arg;
	struct ktold *t = told(k, k->event);

	if (a->rc == PIN_ENOTFOUND) {	/* Events live for an hour */
		create(k, k->event, t);
		return;
	}
	done_with(k, a);
}

static void
count_up(struct kubelet *k, const struct kevent *e, struct ktold *t)
{
	char target[640], when[PIN_TIME_TEXT_MAX];
	struct pin_out o;

	t->said_s = e->at_s;
	pin_time_format(e->at_s, when);
	snprintf(target, sizeof(target), "/api/v1/namespaces/%s/events/%s",
	    e->ns, t->name);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_printf(&o, "{\"count\":%u,\"lastTimestamp\":\"%s\"}",
	    t->count, when);
	send(k, "PATCH", target, API_STRATEGIC, &o, on_counted);
	pin_out_fini(&o);
}

/* 0: nothing has to be written. */
static int
tell(struct kubelet *k, const struct kevent *e)
{
	struct ktold *t = told(k, e);

	if (t->count == 0) {
		create(k, e, t);
		return (1);
	}
	t->at_s = e->at_s;
	if (t->count++ >= TOLD_OFTEN && e->at_s - t->said_s < TOLD_REST_S)
		return (0);
	count_up(k, e, t);
	return (1);
}

static struct kevent *
pop(struct kubelet *k)
{
	struct kevent *e;

	pthread_mutex_lock(&k->lock);
	e = k->events;
	if (e != NULL) {
		k->events = e->next;
		k->nevents--;
		if (k->events == NULL)
			k->events_tail = &k->events;
	} else
		k->events_busy = 0;
	pthread_mutex_unlock(&k->lock);
	return (e);
}

static void
tell_next(struct kubelet *k)
{
	while (k->event == NULL && (k->event = pop(k)) != NULL)
		if (!tell(k, k->event)) {
			free(k->event);
			k->event = NULL;
		}
}

static void
tell_first(struct pin_msg *msg)
{
	struct kubelet *k = (struct kubelet *)(void *)((char *)msg -
	    offsetof(struct kubelet, event_msg));

	if (!atomic_load(&k->stopping))
		tell_next(k);
}

/* ---- saying ------------------------------------------------------ */

static void
push(struct kubelet *k, struct kevent *e)
{
	e->at_s = pin_host_wall(k->host) / 1000000000;
	pthread_mutex_lock(&k->lock);
	/* A plugin's thread may outlive the loop. */
	if (k->nevents >= KUBELET_EVENTS_MAX || k->views_over) {
		pthread_mutex_unlock(&k->lock);
		free(e);
		return;
	}
	*k->events_tail = e;
	k->events_tail = &e->next;
	k->nevents++;
	if (!k->events_busy) {
		k->events_busy = 1;
		k->event_msg.fn = tell_first;
		pin_loop_post(k->loop, &k->event_msg);
	}
	pthread_mutex_unlock(&k->lock);
}

void
event_pod(struct kpod *pod, const char *container, int warning,
    const char *reason, const char *fmt, ...)
{
	struct kevent *e = pin_xcalloc(1, sizeof(*e));
	const char *list = "containers";
	va_list ap;
	uint32_t i;

	snprintf(e->ns, sizeof(e->ns), "%s", pod->ns);
	snprintf(e->name, sizeof(e->name), "%s", pod->name);
	snprintf(e->uid, sizeof(e->uid), "%s", pod->uid);
	snprintf(e->version, sizeof(e->version), "v1");
	snprintf(e->kind, sizeof(e->kind), "Pod");
	snprintf(e->component, sizeof(e->component), "kubelet");
	for (i = 0; container != NULL && i < pod->nall; i++)
		if (strcmp(pod->c[i].name, container) == 0)
			list = pod->c[i].init ? "initContainers" :
			    pod->c[i].guest ? "ephemeralContainers" : list;
	if (container != NULL)
		snprintf(e->path, sizeof(e->path), "spec.%s{%s}", list,
		    container);
	e->warning = warning;
	snprintf(e->reason, sizeof(e->reason), "%s", reason);
	va_start(ap, fmt);
	vsnprintf(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	push(pod->k, e);
}

static struct kevent *
about_node(struct kubelet *k)
{
	struct kevent *e = pin_xcalloc(1, sizeof(*e));

	snprintf(e->ns, sizeof(e->ns), "default");
	snprintf(e->name, sizeof(e->name), "%s", k->node);
	snprintf(e->uid, sizeof(e->uid), "%s", k->node);
	snprintf(e->version, sizeof(e->version), "v1");
	snprintf(e->kind, sizeof(e->kind), "Node");
	return (e);
}

void
event_node(struct kubelet *k, int warning, const char *reason,
    const char *fmt, ...)
{
	struct kevent *e = about_node(k);
	va_list ap;

	snprintf(e->component, sizeof(e->component), "kubelet");
	e->warning = warning;
	snprintf(e->reason, sizeof(e->reason), "%s", reason);
	va_start(ap, fmt);
	vsnprintf(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	push(k, e);
}

static struct kevent *
about_object(const struct pin_obj *o)
{
	struct kevent *e = pin_xcalloc(1, sizeof(*e));
	pin_node root = pin_obj_root(o), meta = pin_obj_get(o, root,
	    "metadata");

	str_copy(e->version, sizeof(e->version), pin_obj_str(o, pin_obj_get(o,
	    root, "apiVersion")));
	str_copy(e->kind, sizeof(e->kind), pin_obj_str(o, pin_obj_get(o, root,
	    "kind")));
	str_copy(e->ns, sizeof(e->ns), pin_obj_str(o, pin_obj_get(o, meta,
	    "namespace")));
	str_copy(e->name, sizeof(e->name), pin_obj_str(o, pin_obj_get(o, meta,
	    "name")));
	str_copy(e->uid, sizeof(e->uid), pin_obj_str(o, pin_obj_get(o, meta,
	    "uid")));
	if (e->ns[0] == '\0')
		snprintf(e->ns, sizeof(e->ns), "default");
	return (e);
}

void
event_plugin(struct kubelet *k, const char *who, const struct pin_obj *about,
    int warning, const char *reason, const char *text)
{
	struct kevent *e = about != NULL ? about_object(about) :
	    about_node(k);

	snprintf(e->component, sizeof(e->component), "%s", who);
	snprintf(e->reason, sizeof(e->reason), "%s", reason);
	snprintf(e->text, sizeof(e->text), "%s", text);
	e->warning = warning;
	push(k, e);
}

void
event_stop(struct kubelet *k)
{
	api_stop(&k->event_call);
}

void
event_drain(struct kubelet *k)
{
	struct kevent *e;

	free(k->event);
	k->event = NULL;

	while ((e = pop(k)) != NULL)
		free(e);
	free(k->told);
	k->told = NULL;
}
