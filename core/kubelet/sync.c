/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sync.c -- one look at one pod: what the API wants, what runs, and the next
 * step from one to the other. Called until nothing is left to do; between
 * two looks it waits for news, an end or a time.
 * Work pool, one at a time a pod. Contract: Kubernetes' pod life cycle
 * (docs/node.md, "Pods"). */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <stdatomic.h>

#include "core/kubelet/care.h"
#include "core/kubelet/csi/csi.h"
#include "core/kubelet/needs.h"
#include "core/kubelet/pull.h"
#include "core/kubelet/resources/resources.h"
#include "core/kubelet/shutdown.h"
#include "core/kubelet/pressure.h"
#include "core/kubelet/sandbox.h"
#include "lib/timefmt/timefmt.h"

#define NS	INT64_C(1000000000)

static uint64_t
now(const struct kpod *pod)
{
	return (pin_host_now(pod->k->host));
}

void
pod_wake_in(struct kpod *pod, uint64_t ms)
{
	if (ms == 0)
		ms = 1;
	if (pod->next_ms == 0 || ms < pod->next_ms)
		pod->next_ms = ms;
}

void
pod_wake_at(struct kpod *pod, uint64_t at_ns)
{
	uint64_t t = now(pod);

	pod_wake_in(pod, at_ns > t ? (at_ns - t) / MS_NS + 1 : 1);
}

void
pod_refresh_in(struct kpod *pod, uint64_t ms)
{
	if (ms < pod->refresh_ms)
		pod->refresh_ms = ms;
}

void
pod_path(const struct kpod *pod, char out[KUBELET_PATH_MAX],
    const char *rest)
{
	snprintf(out, KUBELET_PATH_MAX, "%s/pods/%s%s%s", pod->k->data,
	    pod->uid, rest[0] != '\0' ? "/" : "", rest);
}

void
pod_fini(struct kpod *pod)
{
	uint32_t i;

	pin_buf_put(&pod->pending);
	pin_buf_put(&pod->newest);
	resize_free(pod);
	pin_obj_free(&pod->obj);
	free(pod->status);
	free(pod->say);
	free(pod->evicted);
	free(pod->wrote);
	free(pod->ports);
	free(pod->runs);
	free(pod->userns);
	for (i = 0; i < pod->n; i++)
		care_free(&pod->c[i].care);
	for (i = 0; i < pod->nall; i++)
		pull_leave(pod, &pod->c[i]);
	pull_volumes_leave(pod);
	free(pod->c);
}

static pin_node
member(const struct kpod *pod, const char *a, const char *b)
{
	return (pin_obj_at(pod->obj, pin_obj_root(pod->obj), a, b, NULL));
}

/* ---- taking news ----------------------------------------------------- */

/* Do volumes of the downward API show something else now? */
static int
is_relabelled(const struct pin_obj *was, const struct pin_obj *o)
{
	static const char *const members[] = { "labels", "annotations" };
	size_t i;

	for (i = 0; i < PIN_LEN(members); i++)
		if (!pin_obj_equal(was, pin_obj_at(was, pin_obj_root(was),
		    "metadata", members[i], NULL), o, pin_obj_at(o,
		    pin_obj_root(o), "metadata", members[i], NULL)))
			return (1);
	return (0);
}

static int
take(struct kpod *pod)
{
	struct pin_obj *o = NULL;
	struct pin_buf *buf;
	int gone;

	pthread_mutex_lock(&pod->k->lock);
	buf = pod->pending;
	pod->pending = NULL;
	gone = (int)pod->gone;
	pthread_mutex_unlock(&pod->k->lock);
	if (buf != NULL && pin_obj_parse(NULL, (const char *)buf->data,
	    buf->len, &o, NULL) == PIN_OK) {
		if (pod->obj != NULL && is_relabelled(pod->obj, o))
			atomic_store(&pod->is_stale, 1);
		resize_take(pod, o);
		pin_obj_free(&pod->obj);
		pod->obj = o;
	}
	pin_buf_put(&buf);
	return (gone);
}

static void
fill(struct kpod *pod, const char *list, int init, uint32_t *n)
{
	pin_node c = pin_obj_first(pod->obj, member(pod, "spec", list));
	struct kcontainer *kc;

	for (; c != 0 && *n < KUBELET_CONTAINERS_MAX;
	    c = pin_obj_next(pod->obj, c)) {
		kc = &pod->c[(*n)++];
		kc->spec = c;
		if (kc->name[0] != '\0')	/* the rest never changes */
			continue;
		kc->init = (uint32_t)init;
		kc->sidecar = (uint32_t)(init && pin_str_is(pin_obj_str(
		    pod->obj, pin_obj_get(pod->obj, c, "restartPolicy")),
		    "Always"));
		str_copy(kc->name, sizeof(kc->name), pin_obj_str(pod->obj,
		    pin_obj_get(pod->obj, c, "name")));
	}
}

/* The nodes are those of the newest object. Of those that came to look around
 * there may be more each time, and never fewer. */
static void
fill_all(struct kpod *pod)
{
	uint32_t n = 0;

	fill(pod, "initContainers", 1, &n);
	fill(pod, "containers", 0, &n);
	pod->n = n;
	fill(pod, "ephemeralContainers", 0, &n);
	pod->nall = n;
	while (n-- > pod->n)
		pod->c[n].guest = 1;
}

/* ---- what runs ------------------------------------------------------- */

static int
choose_runtime(struct kpod *pod, struct pin_err *err)
{
	struct pin_str class = pin_obj_str(pod->obj, member(pod, "spec",
	    "runtimeClassName")), handler;
	struct kubelet *k = pod->k;
	struct pin_buf *buf;
	struct pin_obj *o;
	uint32_t i = 0;
	int rc = PIN_OK;

	if (pod->rt == NULL) {		/* until a better one is found */
		pod->rt = k->rt[0].ops;
		pod->rt_self = k->rt[0].self;
		pod->rt_name = k->rt[0].name;
	}
	if (class.len > 0) {
		rc = need_get(pod, NEED_RUNTIMECLASS, class, &buf, err);
		if (rc != PIN_OK)
			return (rc);
		rc = pin_obj_parse(NULL, (const char *)buf->data, buf->len,
		    &o, err);
		pin_buf_put(&buf);
		if (rc != PIN_OK)
			return (rc);
		handler = pin_obj_str(o, pin_obj_get(o, pin_obj_root(o),
		    "handler"));
		while (i < k->nrt && !pin_str_is(handler, k->rt[i].name))
			i++;
		if (i == k->nrt)
			rc = pin_err_set(err, PIN_EINVALID, "spec."
			    "runtimeClassName " PIN_SFMT ": no runtime \""
			    PIN_SFMT "\" on this node", PIN_SARG(class),
			    PIN_SARG(handler));
		pin_obj_free(&o);
		if (rc != PIN_OK)
			return (rc);
	}
	pod->rt_known = 1;
	pod->rt = k->rt[i].ops;
	pod->rt_self = k->rt[i].self;
	pod->rt_name = k->rt[i].name;
	return (rc);
}

void
pod_fail(struct kpod *pod, const char *reason, const char *message)
{
	snprintf(pod->failed, sizeof(pod->failed), "%s", reason);
	snprintf(pod->failed_message, sizeof(pod->failed_message), "%s",
	    message);
}

static int
meet(struct kpod *pod)
{
	struct pin_err err = PIN_ERR_INIT;
	uint32_t n;
	int rc;

	if (!pod->known) {
		pod->c = pin_xcalloc(KUBELET_CONTAINERS_MAX,
		    sizeof(*pod->c));
		rc = choose_runtime(pod, &err);
		if (rc == PIN_OK)
			rc = sandbox_check_runtime(pod);
		if (rc != PIN_OK && rc != PIN_EINVALID && rc !=
		    PIN_ENOTFOUND) {
			free(pod->c);
			pod->c = NULL;
			return (rc);
		}
		fill_all(pod);
		needs_collect(pod);
		pod->known = 1;
		for (n = 0; n < pod->n; n++)
			pod->c[n].care = care_new(pod, &pod->c[n]);
		pod_look(pod);
		pod_remember(pod);
		pod->net.size = sizeof(pod->net);
		if (pod->start_s == 0)
			pod->start_s = pin_host_wall(pod->k->host) / NS;
		pod->start_at = host_time_of(pod->k->host, pod->start_s * NS);
		return (PIN_OK);
	}
	fill_all(pod);
	pod_look(pod);
	return (PIN_OK);
}

/* ---- running --------------------------------------------------------- */

/* Volumes are not there. That the API server has not told yet what is in them
 * is no mistake for a while. */
static void
not_mounted(struct kpod *pod, int rc, const struct pin_err *err)
{
	uint64_t t = now(pod);

	if (rc == PIN_EAGAIN) {
		if (pod->awaits_at == 0)
			pod->awaits_at = t + KUBELET_TOLD_MS * MS_NS;
		if (t < pod->awaits_at) {
			pod->refresh_at = pod->awaits_at;
			return;
		}
	}
	event_pod(pod, NULL, 1, "FailedMount", "%s", err->text);
	if (rc == PIN_EINVALID)
		snprintf(pod->refused, sizeof(pod->refused), "%s", err->text);
	pod->mount_ms = pod->mount_ms == 0 ? KUBELET_MOUNT_MS :
	    pod->mount_ms < KUBELET_MOUNT_MAX_MS / 2 ? pod->mount_ms * 2 :
	    KUBELET_MOUNT_MAX_MS;
	pod->refresh_at = t + pod->mount_ms * MS_NS;
}

static void
make_volumes(struct kpod *pod)
{
	struct pin_err err = PIN_ERR_INIT;
	char dir[KUBELET_PATH_MAX];
	int rc;

	pod->refresh_ms = KUBELET_REFRESH_MS;
	pod_path(pod, dir, "");
	rc = dirs_make(dir, 0755, &err);
	if (rc == PIN_OK)
		rc = volumes_make(pod, &err);
	if (rc != PIN_OK) {
		not_mounted(pod, rc, &err);
		return;
	}
	pod->mounted = 1;
	pod->mount_ms = pod->awaits_at = 0;
	pod->refused[0] = '\0';
	pod->refresh_at = now(pod) + pod->refresh_ms * MS_NS;
}

/* Ready to start its first container? */
static int
prepare(struct kpod *pod)
{
	if (!pod_net_make(pod))
		return (0);
	/* Else it is in order, or was refused a moment ago. */
	if (atomic_exchange(&pod->is_stale, 0) || now(pod) >= pod->refresh_at)
		make_volumes(pod);
	pod_wake_at(pod, pod->refresh_at);
	return ((int)pod->mounted);
}

static void
set_last(struct kcontainer *c)
{
	if (c->state != KC_EXITED)
		return;
	c->has_last = 1;
	c->last = c->now;
	snprintf(c->last_reason, sizeof(c->last_reason), "%s", c->reason);
}

static void
started(struct kpod *pod, struct kcontainer *c)
{
	event_pod(pod, c->name, 0, "Created", "Container created");
	event_pod(pod, c->name, 0, "Started", "Container started");
	c->state = KC_RUNNING;
	c->started_at = (int64_t)now(pod);
	c->ended_at = 0;
	c->end_at = c->termed_at = 0;
	c->unhealthy = c->ready = c->started = 0;
	c->refused_ms = 0;
	hook_ask(c, HOOK_START, 0);
	c->waiting[0] = c->message[0] = c->reason[0] = '\0';
	pod_look(pod);
}

/* It could not be run at all: as if it had ended at once. */
static void
not_started(struct kpod *pod, struct kcontainer *c, const struct pin_err *e)
{
	event_pod(pod, c->name, 1, "Failed", "Error: %s", e->text);
	c->state = KC_EXITED;
	c->started_at = c->ended_at = (int64_t)now(pod);
	c->now = (struct pin_container_state){ .size = sizeof(c->now),
	    .exit_code = 128 };
	c->now.started_ns = c->now.finished_ns = pin_host_wall(pod->k->host);
	snprintf(c->reason, sizeof(c->reason), "StartError");
	snprintf(c->message, sizeof(c->message), "%s", e->text);
	snprintf(c->now.id, sizeof(c->now.id), "%s", c->id);
}

/* What an instance before the last one left. */
static void
remove_older(struct kpod *pod, struct kcontainer *c)
{
	char id[128], path[KUBELET_PATH_MAX], set_aside[KUBELET_PATH_MAX + 2];

	if (c->attempt == 0)
		return;
	container_id(pod, c, c->attempt - 1, id);
	(void)pod->rt->remove(pod->rt_self, id, NULL);
	container_log(pod, c->name, c->attempt - 1, path);
	(void)pin_path_unlink(pod->k->host, path, NULL);
	(void)snprintf(set_aside, sizeof(set_aside), "%s.1", path);
	(void)pin_path_unlink(pod->k->host, set_aside, NULL);
	message_path(pod, c, c->attempt - 1, path);
	(void)pin_path_unlink(pod->k->host, path, NULL);
}

/* It is not started, and why may be put right: it waits with that reason. */
static void
hold_container(struct kpod *pod, struct kcontainer *c, const char *reason,
    const struct pin_err *err)
{
	int is_refused = err->code == PIN_EINVALID;

	if (err->code == PIN_EAGAIN) {	/* it is on its way */
		pod_wake_in(pod, KUBELET_RETRY_MS);
		return;
	}
	if (is_refused) {
		c->refused_ms = backoff_next(c->refused_ms);
		c->refused_at = now(pod) + c->refused_ms * MS_NS;
		pod_wake_at(pod, c->refused_at);
	} else
		pod_wake_in(pod, KUBELET_RETRY_MS);
	if (is_refused || strcmp(c->message, err->text) != 0)
		event_pod(pod, c->name, 1, "Failed", "Error: %s", err->text);
	container_wait(c, reason, err->text);
}

static void
start(struct kpod *pod, struct kcontainer *c)
{
	struct pin_err err = PIN_ERR_INIT;
	uint64_t backoff_ms = c->backoff_ms;
	int rc;

	if (now(pod) < c->refused_at) {
		pod_wake_at(pod, c->refused_at);
		return;
	}
	if (c->state == KC_EXITED && !container_backed_off(pod, c))
		return;
	if (!pull_image(pod, c))
		return;
	set_last(c);
	if (c->tried) {
		remove_older(pod, c);
		c->attempt++;
		c->backoff_ms = backoff_next(c->backoff_ms);
	}
	rc = container_start(pod, c, &err);
	if (rc == PIN_OK) {
		c->tried = 1;
		pull_used(c);
		started(pod, c);
	} else if (rc == PIN_EINVALID || rc == PIN_ENOTFOUND || rc ==
	    PIN_EAGAIN || rc == PIN_ELIMIT) {
		if (c->tried) {
			c->attempt--;
			c->backoff_ms = backoff_ms;
		}
		hold_container(pod, c, rc == PIN_EINVALID ? KUBELET_REFUSED :
		    "CreateContainerConfigError", &err);
	} else {
		c->tried = 1;
		pull_used(c);
		not_started(pod, c, &err);
		if (container_restarts(pod, c))
			pod_wake_in(pod, 1);
	}
}

/* ---- what runs is to be well ----------------------------------------- */

static void
end_unhealthy(struct kpod *pod, struct kcontainer *c, int probe)
{
	int64_t grace_s = probe_grace_s(c, probe);
	char text[160];

	c->unhealthy = 1;
	snprintf(text, sizeof(text), "%s %s failed %s probe%s", c->init ?
	    "Init container" : "Container", c->name, probe == PROBE_STARTUP ?
	    "startup" : "liveness", !c->init && container_restarts(pod, c) ?
	    ", will be restarted" : "");
	container_end(pod, c, grace_s > 0 ? (uint64_t)grace_s :
	    pod_grace_s(pod), text);
}

static void
look_after(struct kpod *pod, struct kcontainer *c)
{
	int probe;

	if (c->end_at != 0) {
		container_ending(pod, c);
	} else if (hook_state(c, HOOK_START) == HOOK_FAILED) {
		event_pod(pod, c->name, 1, "FailedPostStartHook",
		    "PostStartHook failed");
		container_end(pod, c, pod_grace_s(pod), "FailedPostStartHook");
	} else if (probe_failed(c, &probe))
		end_unhealthy(pod, c, probe);
}

static void
run_one(struct kpod *pod, struct kcontainer *c)
{
	if (c->state == KC_RUNNING)
		look_after(pod, c);
	else if (!container_final(pod, c))
		start(pod, c);
}

int
container_started(const struct kcontainer *c)
{
	return (c->state == KC_RUNNING && hook_state(c, HOOK_START) !=
	    HOOK_ASKED && probe_started(c));
}

int
pod_initialized(const struct kpod *pod)
{
	uint32_t i;

	for (i = 0; i < pod->n; i++)
		if (!pod->c[i].init && pod->c[i].tried)
			return (1);
	return (0);
}

/* 1: all init containers have done their part. */
static int
run_inits(struct kpod *pod)
{
	int initialized = pod_initialized(pod);
	struct kcontainer *c;
	uint32_t i;

	for (i = 0; i < pod->n && pod->c[i].init; i++) {
		c = &pod->c[i];
		run_one(pod, c);
		if (c->sidecar && (initialized || container_started(c)))
			continue;
		if (c->state != KC_EXITED || c->sidecar ||
		    c->now.exit_code != 0)
			return (0);
	}
	return (1);
}

/* In their order: the next one starts when the first hook of the one before
 * is done. */
static void
run_containers(struct kpod *pod)
{
	struct kcontainer *c;
	int waits = 0;
	uint32_t i;

	for (i = 0; i < pod->n && pod->failed[0] == '\0'; i++) {
		c = &pod->c[i];
		if (c->init || (waits && c->state != KC_RUNNING))
			continue;
		run_one(pod, c);
		if (c->state == KC_RUNNING && hook_state(c, HOOK_START) ==
		    HOOK_ASKED)
			waits = 1;
	}
}

/* They do not wait for the pod's own: these may be why they came. */
static void
run_guests(struct kpod *pod)
{
	for (uint32_t i = pod->n; i < pod->nall; i++)
		run_one(pod, &pod->c[i]);
}

/* Is everything that counts over? Then the rest is ended too. */
static int
check_finished(struct kpod *pod)
{
	uint32_t i, open = 0, init_failed = 0;

	for (i = 0; i < pod->n; i++) {
		struct kcontainer *c = &pod->c[i];

		if (c->init && !c->sidecar && container_final(pod, c) &&
		    c->now.exit_code != 0)
			init_failed = 1;
		if (!c->init && !container_final(pod, c))
			open++;
	}
	if (pod->failed[0] == '\0' && open > 0 && !init_failed)
		return (0);
	if (pod_running(pod) > 0) {
		if (pod->kill_at == 0)
			pod->kill_at = now(pod) + pod_grace_s(pod) * 1000 *
			    MS_NS;
		pod_end(pod);
	} else {
		pod->finished = 1;
		pod_leave(pod);
		pod_net_leave(pod);
	}
	return (1);
}

/* What this node cannot honour keeps the pod where it is, with a reason: one
 * that failed for it would be made again and again by whoever owns it. */
static void
refuse(struct kpod *pod, const char *why)
{
	snprintf(pod->refused, sizeof(pod->refused), "%s", why);
	event_pod(pod, NULL, 1, KUBELET_REFUSED, "%s", why);
	pod->refused_ms = backoff_next(pod->refused_ms);
	pod->refused_at = now(pod) + pod->refused_ms * MS_NS;
	pod_wake_at(pod, pod->refused_at);
}

/* May it be here at all? 0: not now. */
static int
admit(struct kpod *pod)
{
	struct pin_err err = PIN_ERR_INIT;
	char reason[64] = "", text[sizeof(err.text) + 32];

	if (now(pod) < pod->refused_at) {
		pod_wake_at(pod, pod->refused_at);
		return (0);
	}
	if ((!pod->rt_known && choose_runtime(pod, &err) != PIN_OK) ||
	    pod_refuse(pod, &err) != PIN_OK) {
		refuse(pod, err.text);
		return (0);
	}
	pod->refused[0] = '\0';
	pod->admitted = 1;
	if (pod_admit(pod, reason, &err) != PIN_OK) {
		snprintf(text, sizeof(text), "Pod was rejected: %s",
		    err.text);
		pod_fail(pod, reason, text);
		event_pod(pod, NULL, 1, reason, "%s", err.text);
	}
	return (1);
}

/* activeDeadlineSeconds, counted from status.startTime. */
static void
check_deadline(struct kpod *pod)
{
	static const char text[] = "Pod was active on the node longer than "
	    "the specified deadline";
	int64_t s, left;

	if (!pin_obj_i64(pod->obj, member(pod, "spec",
	    "activeDeadlineSeconds"), &s) || pod->failed[0] != '\0')
		return;
	left = s - ((int64_t)now(pod) - pod->start_at) / NS;
	if (left > 0) {
		pod_wake_in(pod, (uint64_t)(left < 86400 ? left : 86400) *
		    1000);
		return;
	}
	pod_fail(pod, "DeadlineExceeded", text);
	event_pod(pod, NULL, 0, "DeadlineExceeded", "%s", text);
}

static void
run(struct kpod *pod)
{
	if (pod->finished)
		return;
	check_deadline(pod);
	shutdown_pod(pod);
	evict_take(pod);
	if (!pod->admitted && pod->failed[0] == '\0' && !admit(pod))
		return;
	if (pod->failed[0] == '\0' && !resources_admit(pod))
		return;
	if (check_finished(pod))
		return;
	pod_resize(pod);
	if (!prepare(pod))
		return;
	run_guests(pod);
	if (run_inits(pod))
		run_containers(pod);
	(void)check_finished(pod);
	if (!pod->finished)
		pod_wake_at(pod, pod->refresh_at);
}

void
pod_sync(struct kpod *pod)
{
	int gone = take(pod), deleted;

	pod->next_ms = 0;
	if (pod->obj == NULL) {
		pod->removed = 1;
		return;
	}
	if (meet(pod) != PIN_OK) {
		pod_wake_in(pod, KUBELET_RETRY_MS);
		return;
	}
	deleted = pin_obj_get(pod->obj, pin_obj_get(pod->obj,
	    pin_obj_root(pod->obj), "metadata"), "deletionTimestamp") != 0;
	if (gone || deleted) {
		pod_terminate(pod, gone);
		if (!gone && !pod->removed)
			status_write(pod);
	} else {
		run(pod);
		status_write(pod);
		if (pod->finished)
			(void)csi_release(pod);
		evict_clear(pod);
	}
	if (pod->finished)
		resources_release(pod->k, pod->uid);
}
