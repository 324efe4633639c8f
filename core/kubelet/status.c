/* SPDX-License-Identifier: BSD-2-Clause
 *
 * status.c -- a pod's status as the API shows it, said when it changed.
 * Work pool. Contract: core/v1 PodStatus as kubelet 1.35 fills it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/host/addrs.h"
#include "core/image/image.h"
#include "core/kubelet/care.h"
#include "core/kubelet/pressure.h"
#include "core/kubelet/sandbox.h"
#include "lib/timefmt/timefmt.h"

#define NS	INT64_C(1000000000)

static void
time_at(struct pin_out *o, int64_t s)
{
	char text[PIN_TIME_TEXT_MAX];

	pin_time_format(s, text);
	pin_out_printf(o, "\"%s\"", text);
}

static void
quoted(struct pin_out *o, const char *s)
{
	pin_json_quote(o, (struct pin_str){ s, strlen(s) });
}

/* ---- phase ------------------------------------------------------------ */

/* Its program runs, but it is not there for anybody yet: its first hook does
 * as well. */
static int
is_being_made(const struct kcontainer *c)
{
	return (c->state == KC_RUNNING && hook_state(c, HOOK_START) ==
	    HOOK_ASKED);
}

static const char *
phase(const struct kpod *pod)
{
	uint32_t i, open = 0, failed = 0, waits = 0;
	int initialized = pod_initialized(pod);

	if (pod->failed[0] != '\0')
		return ("Failed");
	for (i = 0; i < pod->n; i++) {
		const struct kcontainer *c = &pod->c[i];

		if (c->init && !c->sidecar) {
			if (c->state == KC_EXITED && c->now.exit_code == 0)
				continue;
			if (container_final(pod, c))
				return ("Failed");
			return (pod->killing && pod->finished ? "Failed" :
			    "Pending");
		}
		if (c->init) {
			waits += !initialized && !container_started(c);
			continue;
		}
		if (c->state == KC_EXITED && (container_final(pod, c) ||
		    (pod->killing && pod->finished)))
			failed += c->now.exit_code != 0;
		else {
			open++;
			waits += c->state == KC_NONE || (c->attempt == 0 &&
			    is_being_made(c));
		}
	}
	if (open == 0)
		return (failed > 0 ? "Failed" : "Succeeded");
	if (pod->killing && pod->finished)
		return ("Failed");
	return (waits > 0 ? "Pending" : "Running");
}

/* It is final when nothing runs any more, no sidecar either. */
const char *
pod_phase(const struct kpod *pod)
{
	const char *p = phase(pod);
	uint32_t i, begun = 0, runs = 0;

	for (i = 0; i < pod->n; i++) {
		begun += !pod->c[i].init && pod->c[i].tried;
		runs += pod->c[i].state == KC_RUNNING;
	}
	if (runs == 0 || p[0] == 'P' || p[0] == 'R')
		return (p);
	return (begun > 0 ? "Running" : "Pending");
}

/* ---- containers --------------------------------------------------------- */

/* message: why it could not even start, or NULL: what it left to say. */
static void
terminated(struct pin_out *o, const struct kpod *pod,
    const struct kcontainer *c, uint32_t attempt,
    const struct pin_container_state *s, const char *reason,
    const char *message)
{
	char left[KUBELET_MESSAGE_MAX];
	struct pin_str m = { left, 0 };

	pin_out_printf(o, "\"terminated\":{\"exitCode\":%d", s->exit_code);
	if (s->signal != 0 && reason[0] == '\0')
		pin_out_printf(o, ",\"signal\":%d", s->signal);
	pin_out_cstr(o, ",\"reason\":");
	quoted(o, reason[0] != '\0' ? reason : s->oom_killed ? "OOMKilled" :
	    s->exit_code == 0 ? "Completed" : "Error");
	if (message != NULL)
		m = pin_str(message);
	else
		m.len = message_read(pod, c, attempt, s->exit_code != 0,
		    left);
	if (m.len > 0) {
		pin_out_cstr(o, ",\"message\":");
		pin_json_quote(o, m);
	}
	pin_out_cstr(o, ",\"startedAt\":");
	time_at(o, s->started_ns / NS);
	pin_out_cstr(o, ",\"finishedAt\":");
	time_at(o, s->finished_ns / NS);
	if (s->id[0] != '\0')
		pin_out_printf(o, ",\"containerID\":\"%s://%s\"",
		    pod->rt_name, s->id);
	pin_out_char(o, '}');
}

static int
inits_done(const struct kpod *pod)
{
	uint32_t i;

	if (pod_initialized(pod))
		return (1);
	for (i = 0; i < pod->n && pod->c[i].init; i++) {
		const struct kcontainer *c = &pod->c[i];

		if (c->sidecar ? !container_started(c) : c->state !=
		    KC_EXITED || c->now.exit_code != 0)
			return (0);
	}
	return (1);
}

static int
backing_off(const struct kcontainer *c)
{
	return (c->state == KC_EXITED && c->waiting[0] != '\0');
}

static void
waiting(struct pin_out *o, const struct kpod *pod, const struct kcontainer *c)
{
	const char *reason = c->waiting, *message = c->message;

	if (reason[0] == '\0' && pod->refused[0] != '\0') {
		reason = KUBELET_REFUSED;
		message = pod->refused;
	} else if (reason[0] == '\0') {
		reason = pod->c[0].init ? "PodInitializing" :
		    "ContainerCreating";
		message = "";
	}
	pin_out_cstr(o, "\"waiting\":{\"reason\":");
	quoted(o, reason);
	if (message[0] != '\0') {
		pin_out_cstr(o, ",\"message\":");
		quoted(o, message);
	}
	pin_out_char(o, '}');
}

static void
state(struct pin_out *o, const struct kpod *pod, const struct kcontainer *c)
{
	pin_out_cstr(o, "\"state\":{");
	if (c->state == KC_RUNNING && !is_being_made(c)) {
		pin_out_cstr(o, "\"running\":{\"startedAt\":");
		time_at(o, c->now.started_ns / NS);
		pin_out_char(o, '}');
	} else if (c->state == KC_EXITED && !backing_off(c)) {
		terminated(o, pod, c, c->attempt, &c->now, c->reason,
		    strcmp(c->reason, "StartError") == 0 ? c->message : NULL);
	} else
		waiting(o, pod, c);
	pin_out_cstr(o, "},\"lastState\":{");
	if (backing_off(c))
		terminated(o, pod, c, c->attempt, &c->now, c->reason, NULL);
	else if (c->has_last && c->attempt > 0)
		terminated(o, pod, c, c->attempt - 1, &c->last,
		    c->last_reason, NULL);
	pin_out_char(o, '}');
}

static int
is_ready(const struct kpod *pod, const struct kcontainer *c)
{
	if (c->init && !c->sidecar)
		return (c->state == KC_EXITED && c->now.exit_code == 0);
	return (!c->guest && container_started(c) && probe_ready(c) &&
	    !pod->killed);
}

/* Of one that was started all of the name, as upstream's runtimes tell it. */
static void
image(struct pin_out *o, const struct kpod *pod, const struct kcontainer *c)
{
	struct pin_str in_pod = pin_obj_str(pod->obj, pin_obj_get(pod->obj,
	    c->spec, "image"));
	char name[IMAGE_NAME_MAX], whole[IMAGE_NAME_MAX];

	str_copy(name, sizeof(name), in_pod);
	if (c->tried && strstr(c->image_id, "sha256:") != NULL &&
	    image_name(name, whole, NULL) == PIN_OK)
		quoted(o, whole);
	else
		pin_json_quote(o, in_pod);
}

/* "IfPossible" became one of the other two: it can be, from Linux 5.12 on. */
static void
mounts(struct pin_out *o, const struct kpod *pod, const struct kcontainer *c)
{
	static const char *const words[] = { "name", "mountPath" };
	const struct pin_obj *p = pod->obj;
	pin_node m = pin_obj_first(p, pin_obj_get(p, c->spec,
	    "volumeMounts"));
	struct pin_str all;
	uint32_t n = 0;

	for (; m != 0; m = pin_obj_next(p, m)) {
		pin_out_cstr(o, n++ == 0 ? ",\"volumeMounts\":[{" : ",{");
		for (size_t i = 0; i < PIN_LEN(words); i++) {
			pin_out_printf(o, "%s\"%s\":", i > 0 ? "," : "",
			    words[i]);
			pin_json_quote(o, pin_obj_str(p, pin_obj_get(p, m,
			    words[i])));
		}
		all = pin_obj_str(p, pin_obj_get(p, m, "recursiveReadOnly"));
		if (pod_has_sandbox(pod))	/* IfPossible: it is not */
			all = PIN_STR_NONE;
		if (pin_obj_true(p, pin_obj_get(p, m, "readOnly")))
			pin_out_printf(o, ",\"readOnly\":true,"
			    "\"recursiveReadOnly\":\"%s\"", all.len == 0 ||
			    pin_str_is(all, "Disabled") ? "Disabled" :
			    "Enabled");
		pin_out_char(o, '}');
	}
	if (n > 0)
		pin_out_char(o, ']');
}

static void
container(struct pin_out *o, const struct kpod *pod,
    const struct kcontainer *c)
{

	pin_out_cstr(o, "{\"name\":");
	quoted(o, c->name);
	pin_out_char(o, ',');
	state(o, pod, c);
	pin_out_printf(o, ",\"ready\":%s,\"restartCount\":%u,\"image\":",
	    is_ready(pod, c) ? "true" : "false", c->attempt);
	image(o, pod, c);
	pin_out_cstr(o, ",\"imageID\":");
	quoted(o, c->tried ? c->image_id : "");
	if (c->tried)
		pin_out_printf(o, ",\"containerID\":\"%s://%s\"",
		    pod->rt_name, c->id);
	if (!c->guest)
		pin_out_printf(o, ",\"started\":%s", container_started(c) ?
		    "true" : "false");
	if (c->tried && !c->guest)
		resize_status(pod, c, o);
	mounts(o, pod, c);
	pin_out_char(o, '}');
}

/* Those from `first` up to `end` that are init containers, or are not. */
static void
containers(struct pin_out *o, const struct kpod *pod, const char *list,
    uint32_t first, uint32_t end, uint32_t init)
{
	uint32_t i, n = 0;

	for (i = first; i < end; i++) {
		if (pod->c[i].init != init)
			continue;
		if (n++ == 0)
			pin_out_printf(o, ",\"%s\":[", list);
		else
			pin_out_char(o, ',');
		container(o, pod, &pod->c[i]);
	}
	if (n > 0)
		pin_out_char(o, ']');
}

/* ---- conditions --------------------------------------------------- */

static void
set(struct kpod *pod, int which, int value, const char *reason,
    const char *message)
{
	struct kcond *c = &pod->cond[which];

	if (c->status != value) {
		c->status = value;
		c->since_s = pin_host_wall(pod->k->host) / NS;
	}
	snprintf(c->reason, sizeof(c->reason), "%s", value ? "" : reason);
	snprintf(c->message, sizeof(c->message), "%s", value ? "" : message);
}

/* The containers that keep the pod from being initialized, or ready. */
static void
unready(const struct kpod *pod, int init, char *out, size_t size)
{
	size_t n = (size_t)snprintf(out, size, "containers with %s status: [",
	    init ? "incomplete" : "unready");
	uint32_t i;
	int first = 1, k;

	for (i = 0; i < pod->n && n < size; i++) {
		const struct kcontainer *c = &pod->c[i];

		if (init ? !c->init || (c->sidecar ? container_started(c) :
		    is_ready(pod, c)) : (c->init && !c->sidecar) ||
		    is_ready(pod, c))
			continue;
		k = snprintf(out + n, size - n, "%s%s", first ? "" : " ",
		    c->name);
		n += k > 0 ? (size_t)k : 0;
		first = 0;
	}
	if (n < size)
		snprintf(out + n, size - n, "]");
}

/* Conditions that others write into the status, and the pod waits for. 0: one
 * is missing, out says which. */
static int
gates_open(const struct kpod *pod, char *out, size_t size)
{
	const struct pin_obj *o = pod->obj;
	pin_node root = pin_obj_root(o), gate, cond;
	struct pin_str type, status;
	size_t n = 0;
	int k;

	out[0] = '\0';
	for (gate = pin_obj_first(o, pin_obj_at(o, root, "spec",
	    "readinessGates", NULL)); gate != 0 && n < size; gate =
	    pin_obj_next(o, gate)) {
		type = pin_obj_str(o, pin_obj_get(o, gate, "conditionType"));
		cond = pin_obj_first(o, pin_obj_at(o, root, "status",
		    "conditions", NULL));
		while (cond != 0 && !pin_str_eq(pin_obj_str(o, pin_obj_get(o,
		    cond, "type")), type))
			cond = pin_obj_next(o, cond);
		status = pin_obj_str(o, pin_obj_get(o, cond, "status"));
		if (pin_str_is(status, "True"))
			continue;
		if (cond == 0)
			k = snprintf(out + n, size - n, "%scorresponding "
			    "condition of pod readiness gate \"" PIN_SFMT
			    "\" does not exist.", n > 0 ? ", " : "",
			    PIN_SARG(type));
		else
			k = snprintf(out + n, size - n, "%sthe status of pod "
			    "readiness gate \"" PIN_SFMT "\" is not \"True\", "
			    "but " PIN_SFMT, n > 0 ? ", " : "", PIN_SARG(type),
			    PIN_SARG(status));
		n += k > 0 ? (size_t)k : 0;
	}
	return (n == 0);
}

/* What the node cannot honour, of the pod or of one of its containers. */
static const char *
refusal(const struct kpod *pod)
{
	uint32_t i;

	if (pod->refused[0] != '\0')
		return (pod->refused);
	for (i = 0; i < pod->n; i++)
		if (strcmp(pod->c[i].waiting, KUBELET_REFUSED) == 0)
			return (pod->c[i].message);
	return (NULL);
}

static void
judge_ready(struct kpod *pod, int final)
{
	const char *why = refusal(pod), *reason = "ContainersNotReady";
	char text[KUBELET_COND_MAX];
	int ready = !final;
	uint32_t i;

	for (i = 0; i < pod->n; i++)
		if ((!pod->c[i].init || pod->c[i].sidecar) &&
		    !is_ready(pod, &pod->c[i]))
			ready = 0;
	unready(pod, 0, text, sizeof(text));
	if (final) {
		reason = "PodFailed";
		text[0] = '\0';
	} else if (why != NULL) {
		reason = KUBELET_REFUSED;
		snprintf(text, sizeof(text), "%s", why);
	}
	set(pod, KCOND_CONTAINERS, ready, reason, text);
	if (ready && !gates_open(pod, text, sizeof(text))) {
		ready = 0;
		reason = "ReadinessGatesNotReady";
	}
	set(pod, KCOND_READY, ready, reason, text);
}

static void
judge(struct kpod *pod)
{
	const char *phase = pod_phase(pod);
	int final = phase[0] == 'S' || phase[0] == 'F', k;
	char text[KUBELET_COND_MAX];

	set(pod, KCOND_SCHEDULED, 1, "", "");
	set(pod, KCOND_SANDBOX, pod->networked && !final, "", "");
	if (final && phase[0] == 'S') {
		set(pod, KCOND_INIT, 1, "PodCompleted", "");
		snprintf(pod->cond[KCOND_INIT].reason, 48, "PodCompleted");
		for (k = KCOND_READY; k <= KCOND_CONTAINERS; k++)
			set(pod, k, 0, "PodCompleted", "");
		return;
	}
	unready(pod, 1, text, sizeof(text));
	set(pod, KCOND_INIT, inits_done(pod), "ContainersNotInitialized",
	    text);
	judge_ready(pod, final);
}

static void
conditions(struct pin_out *o, const struct kpod *pod, int64_t generation)
{
	static const char *const names[KCOND__COUNT] = {
		"PodReadyToStartContainers", "Initialized", "Ready",
		"ContainersReady", "PodScheduled" };
	int i;

	pin_out_cstr(o, ",\"conditions\":[");
	for (i = 0; i < KCOND__COUNT; i++) {
		const struct kcond *c = &pod->cond[i];

		pin_out_printf(o, "%s{\"type\":\"%s\",\"status\":\"%s\","
		    "\"lastProbeTime\":null,\"lastTransitionTime\":", i > 0 ?
		    "," : "", names[i], c->status > 0 ? "True" : "False");
		time_at(o, c->since_s);
		pin_out_cstr(o, ",\"reason\":");
		if (c->reason[0] != '\0')
			quoted(o, c->reason);
		else
			pin_out_cstr(o, "null");
		pin_out_cstr(o, ",\"message\":");
		if (c->message[0] != '\0')
			quoted(o, c->message);
		else
			pin_out_cstr(o, "null");
		if (generation > 0)
			pin_out_printf(o, ",\"observedGeneration\":%lld",
			    (long long)generation);
		pin_out_char(o, '}');
	}
	evict_condition(pod, o);
	resize_conditions(pod, o, generation);
	pin_out_char(o, ']');
}

/* ---- the whole ---------------------------------------------------- */

static void
addresses(struct pin_out *o, const struct kpod *pod)
{
	char text[64];
	uint32_t i;

	if (pod->k->nips > 0) {
		pin_addr_ip(&pod->k->ips[0], text);
		pin_out_printf(o, ",\"hostIP\":\"%s\",\"hostIPs\":[{\"ip\":"
		    "\"%s\"}]", text, text);
	}
	if (!pod->networked)
		return;
	for (i = 0; i < pod->net.nips; i++) {
		pod_ip(pod, i, text);
		if (i == 0)
			pin_out_printf(o, ",\"podIP\":\"%s\",\"podIPs\":[",
			    text);
		pin_out_printf(o, "%s{\"ip\":\"%s\"}", i > 0 ? "," : "",
		    text);
	}
	if (pod->net.nips > 0)
		pin_out_char(o, ']');
}

/* By which the API knows the pod; 0: it does not. */
static int
known_as(struct kpod *pod, char uid[64])
{
	pthread_mutex_lock(&pod->k->lock);
	snprintf(uid, 64, "%s", pod->is_static ? pod->mirror : pod->uid);
	pthread_mutex_unlock(&pod->k->lock);
	return (uid[0] != '\0');
}

static void
compose(struct kpod *pod, const char *uid, struct pin_out *o)
{
	int64_t generation = 0;
	uint32_t i;

	(void)pin_obj_i64(pod->obj, pin_obj_at(pod->obj,
	    pin_obj_root(pod->obj), "metadata", "generation", NULL),
	    &generation);
	judge(pod);
	pin_out_printf(o, "{\"metadata\":{\"uid\":\"%s\"},\"status\":{"
	    "\"phase\":\"%s\"", uid, pod_phase(pod));
	if (generation > 0)
		pin_out_printf(o, ",\"observedGeneration\":%lld",
		    (long long)generation);
	conditions(o, pod, generation);
	if (pod->failed[0] != '\0') {
		pin_out_cstr(o, ",\"reason\":");
		quoted(o, pod->failed);
		pin_out_cstr(o, ",\"message\":");
		quoted(o, pod->failed_message);
	}
	addresses(o, pod);
	pin_out_cstr(o, ",\"startTime\":");
	time_at(o, pod->start_s);
	/* One that was turned away has none: clients show the reason then. */
	for (i = 0; i < pod->n && pod->failed[0] != '\0'; i++)
		if (pod->c[i].tried)
			break;
	if (pod->failed[0] == '\0' || i < pod->n) {
		containers(o, pod, "initContainerStatuses", 0, pod->n, 1);
		containers(o, pod, "containerStatuses", 0, pod->n, 0);
		containers(o, pod, "ephemeralContainerStatuses", pod->n,
		    pod->nall, 0);
	}
	pin_out_cstr(o, "}}");
	pin_out_char(o, '\0');
}

void
status_write(struct kpod *pod)
{
	struct pin_out o;
	char uid[64];
	int again;

	if (!known_as(pod, uid))
		return;
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	compose(pod, uid, &o);
	again = atomic_exchange(&pod->tell_again, 0);
	if (o.failed == PIN_OK && (pod->status == NULL || again ||
	    strcmp(pod->status, o.p) != 0)) {
		free(pod->status);
		free(pod->say);
		pod->status = pin_xstrdup(o.p);
		pod->say = pin_xstrdup(o.p);
	}
	pin_out_fini(&o);
}
