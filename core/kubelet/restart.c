/* SPDX-License-Identifier: BSD-2-Clause
 *
 * restart.c -- whether a container that ended runs again, and when.
 * Work pool. Contract: Kubernetes' restart policies, a container's own before
 * the pod's, and its rules before both. */
#include <stdio.h>
#include <string.h>

#include "core/kubelet/kubelet_int.h"

/* Does a rule {"action": "Restart", "exitCodes": {"operator": In | NotIn,
 * "values": [...]}} speak of this exit code? */
static int
rule_matches(const struct pin_obj *o, pin_node rule, int32_t exit_code)
{
	pin_node codes = pin_obj_get(o, rule, "exitCodes"), v;
	int is_listed = 0;
	int64_t value;

	if (codes == 0)
		return (0);
	for (v = pin_obj_first(o, pin_obj_get(o, codes, "values")); v != 0;
	    v = pin_obj_next(o, v))
		if (pin_obj_i64(o, v, &value) && value == exit_code)
			is_listed = 1;
	return (is_listed != pin_str_is(pin_obj_str(o, pin_obj_get(o, codes,
	    "operator")), "NotIn"));
}

static int
rules_restart(const struct kpod *pod, const struct kcontainer *c)
{
	const struct pin_obj *o = pod->obj;
	pin_node rule = pin_obj_first(o, pin_obj_get(o, c->spec,
	    "restartPolicyRules"));

	while (rule != 0 && !rule_matches(o, rule, c->now.exit_code))
		rule = pin_obj_next(o, rule);
	return (rule != 0 && pin_str_is(pin_obj_str(o, pin_obj_get(o, rule,
	    "action")), "Restart"));
}

int
container_restarts(const struct kpod *pod, const struct kcontainer *c)
{
	const struct pin_obj *o = pod->obj;
	struct pin_str policy = pin_obj_str(o, pin_obj_get(o, c->spec,
	    "restartPolicy"));
	int is_step = c->init && !c->sidecar;

	if (pod->failed[0] != '\0' || c->guest)
		return (0);
	if (is_step && c->now.exit_code == 0)
		return (0);
	if (policy.len > 0 && rules_restart(pod, c))
		return (1);
	if (policy.len == 0)
		policy = pin_obj_str(o, pin_obj_at(o, pin_obj_root(o), "spec",
		    "restartPolicy", NULL));
	if (pin_str_is(policy, "Never"))
		return (0);
	return (c->now.exit_code != 0 || c->unhealthy ||
	    (!is_step && !pin_str_is(policy, "OnFailure")));
}

int
container_final(const struct kpod *pod, const struct kcontainer *c)
{
	return (c->state == KC_EXITED && !container_restarts(pod, c));
}

void
container_wait(struct kcontainer *c, const char *reason, const char *text)
{
	snprintf(c->waiting, sizeof(c->waiting), "%s", reason);
	snprintf(c->message, sizeof(c->message), "%s", text);
}

uint64_t
backoff_next(uint64_t ms)
{
	if (ms == 0)
		return (KUBELET_BACKOFF_MS);
	return (ms < KUBELET_BACKOFF_MAX_MS / 2 ? ms * 2 :
	    KUBELET_BACKOFF_MAX_MS);
}

/* The first restart comes at once, the next after 10 s, doubled up to 5 min,
 * counted from the end; ten minutes of quiet forget it all. */
int
container_backed_off(struct kpod *pod, struct kcontainer *c)
{
	int64_t now = (int64_t)pin_host_now(pod->k->host);
	uint64_t s = c->backoff_ms / 1000, ms;
	char text[512], wait[32];

	if (c->ended_at == 0)
		c->ended_at = now;
	ms = (uint64_t)(now - c->ended_at) / MS_NS;
	if (c->started_at != 0 && c->ended_at - c->started_at >
	    (int64_t)(2 * KUBELET_BACKOFF_MAX_MS * MS_NS))
		c->backoff_ms = 0;
	if (ms >= c->backoff_ms)
		return (1);
	if (s < 60)
		snprintf(wait, sizeof(wait), "%llus", (unsigned long long)s);
	else
		snprintf(wait, sizeof(wait), "%llum%llus", (unsigned long
		    long)s / 60, (unsigned long long)s % 60);
	snprintf(text, sizeof(text), "back-off %s restarting failed "
	    "container=%s pod=%s_%s(%s)", wait, c->name, pod->name, pod->ns,
	    pod->uid);
	if (strcmp(c->waiting, "CrashLoopBackOff") != 0)
		event_pod(pod, c->name, 1, "BackOff", "Back-off restarting "
		    "failed container %s in pod %s_%s(%s)", c->name,
		    pod->name, pod->ns, pod->uid);
	container_wait(c, "CrashLoopBackOff", text);
	pod_wake_in(pod, c->backoff_ms - ms + 1);
	return (0);
}
