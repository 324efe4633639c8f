/* SPDX-License-Identifier: BSD-2-Clause
 *
 * end.c -- how containers end: preStop, SIGTERM, SIGKILL, all within a grace
 * period; and how a pod does, until nothing of it is left.
 * Work pool, one at a time a pod; each call is one step and says when to come
 * back. Contract: Kubernetes' termination of pods (docs/node.md, "Pods"). */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "core/kubelet/care.h"
#include "core/kubelet/csi/csi.h"
#include "core/kubelet/image_volume.h"

#define S_NS	(1000 * MS_NS)
#define GRACE_DEFAULT_S	30

static uint64_t
now(const struct kpod *pod)
{
	return (pin_host_now(pod->k->host));
}

uint32_t
pod_running(const struct kpod *pod)
{
	uint32_t i, n = 0;

	for (i = 0; i < pod->nall; i++)
		n += pod->c[i].state == KC_RUNNING;
	return (n);
}

uint64_t
pod_grace_s(const struct kpod *pod)
{
	int64_t s = GRACE_DEFAULT_S;

	(void)pin_obj_i64(pod->obj, pin_obj_at(pod->obj, pin_obj_root(
	    pod->obj), "spec", "terminationGracePeriodSeconds", NULL), &s);
	return (s > KUBELET_GRACE_MIN_S ? (uint64_t)s : KUBELET_GRACE_MIN_S);
}

/* ---- one container --------------------------------------------------- */

static void
end_by(struct kpod *pod, struct kcontainer *c, uint64_t at,
    const char *message)
{
	if (c->end_at != 0) {
		if (at < c->end_at)
			c->end_at = at;	/* a shorter grace counts */
		return;
	}
	c->end_at = at;
	event_pod(pod, c->name, 0, "Killing", "%s", message);
	hook_leave(c, HOOK_START);
	hook_ask(c, HOOK_STOP, at);
}

void
container_end(struct kpod *pod, struct kcontainer *c, uint64_t grace_s,
    const char *message)
{
	end_by(pod, c, now(pod) + grace_s * S_NS, message);
	container_ending(pod, c);
}

static void
signal_send(struct kpod *pod, struct kcontainer *c, int signal)
{
	struct pin_err err = PIN_ERR_INIT;

	(void)pod->rt->kill(pod->rt_self, c->id, signal, &err);
}

/* SIGTERM, when its preStop is done and `turn` says that nobody needs it any
 * more, or when its time is over. Whatever the hook took, the program has a
 * moment to see the signal. */
static void
ending_step(struct kpod *pod, struct kcontainer *c, int turn)
{
	uint32_t hook = hook_state(c, HOOK_STOP);
	uint64_t t = now(pod), kill_at;

	if (c->termed_at == 0) {
		if (t < c->end_at && (hook == HOOK_ASKED || !turn)) {
			pod_wake_at(pod, c->end_at);
			return;
		}
		if (hook == HOOK_ASKED || hook == HOOK_FAILED)
			event_pod(pod, c->name, 1, "FailedPreStopHook",
			    "PreStopHook failed");
		hook_leave(c, HOOK_STOP);
		c->termed_at = t;
		signal_send(pod, c, SIGTERM);
	}
	kill_at = c->termed_at + KUBELET_GRACE_MIN_S * S_NS;
	if (kill_at < c->end_at)
		kill_at = c->end_at;
	if (t < kill_at) {
		pod_wake_at(pod, kill_at);
		return;
	}
	pod->killed = (uint32_t)pod->killing;
	signal_send(pod, c, SIGKILL);
	pod_wake_in(pod, KUBELET_RETRY_MS);
}

void
container_ending(struct kpod *pod, struct kcontainer *c)
{
	ending_step(pod, c, 1);
}

/* ---- a pod ----------------------------------------------------------- */

/* Everything that runs, by kill_at; sidecars have their turn, the last one
 * first, when those that they serve have ended. */
void
pod_end(struct kpod *pod)
{
	uint32_t i, others = 0;
	struct kcontainer *c;
	char text[128];
	int turn;

	pod->killing = 1;
	for (i = 0; i < pod->nall; i++) {
		c = &pod->c[i];
		if (c->state != KC_RUNNING)
			continue;
		snprintf(text, sizeof(text), "Stopping container %s",
		    c->name);
		end_by(pod, c, pod->kill_at, text);
		others += !c->sidecar;
	}
	turn = others == 0;
	for (i = pod->nall; i-- > 0;) {
		c = &pod->c[i];
		if (c->state != KC_RUNNING)
			continue;
		ending_step(pod, c, !c->sidecar || turn);
		turn = 0;
	}
}

void
pod_sweep(struct kpod *pod)
{
	struct pin_err err = PIN_ERR_INIT;
	char path[KUBELET_PATH_MAX], id[128];
	uint32_t i;
	int rc = PIN_OK;

	for (i = 0; i < pod->nall && rc == PIN_OK; i++) {
		struct kcontainer *c = &pod->c[i];

		if (!c->tried)
			continue;
		if (c->attempt > 0) {
			container_id(pod, c, c->attempt - 1, id);
			(void)pod->rt->remove(pod->rt_self, id, &err);
		}
		container_id(pod, c, c->attempt, id);
		rc = pod->rt->remove(pod->rt_self, id, &err);
	}
	if (rc == PIN_OK)
		rc = pod_net_end(pod, &err);
	if (rc == PIN_OK && !csi_release(pod))
		return;
	pod_path(pod, path, "");
	if (rc == PIN_OK)
		rc = tree_remove(path, &err);
	if (rc == PIN_OK)
		image_volumes_leave(pod);
	if (rc != PIN_OK) {
		pin_log(pod->k->host, PIN_LOG_WARN, "pod %s/%s: %s", pod->ns,
		    pod->name, err.text);
		pod_wake_in(pod, KUBELET_RETRY_MS);
		return;
	}
	pod->networked = pod->mounted = 0;
	pod->removed = 1;
}

/* What was asked for when it was deleted; else its own. */
static uint64_t
deletion_grace_s(const struct kpod *pod, int gone)
{
	int64_t s = GRACE_DEFAULT_S;

	if (!pin_obj_i64(pod->obj, pin_obj_at(pod->obj, pin_obj_root(
	    pod->obj), "metadata", "deletionGracePeriodSeconds", NULL), &s) &&
	    gone)
		return (pod_grace_s(pod));
	return (s > KUBELET_GRACE_MIN_S ? (uint64_t)s : KUBELET_GRACE_MIN_S);
}

void
pod_terminate(struct kpod *pod, int gone)
{
	uint64_t at = now(pod) + deletion_grace_s(pod, gone) * S_NS;

	pod_leave(pod);
	if (pod->kill_at == 0 || at < pod->kill_at)
		pod->kill_at = at;	/* a shorter grace counts */
	if (pod_running(pod) > 0) {
		pod_end(pod);
		return;
	}
	pod->finished = 1;
	if (!gone)
		status_write(pod);
	if (!pod->removed)
		pod_sweep(pod);
	pod->is_over = (uint32_t)(pod->removed && !gone);
}
