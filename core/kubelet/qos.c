/* SPDX-License-Identifier: BSD-2-Clause
 *
 * qos.c -- which container the kernel kills first when memory runs out: the
 * class of its pod, and among Burstable ones who asked for the smaller part of
 * the node.
 * Work pool. Contract: the numbers of Kubernetes' "Node out of memory
 * behavior". */
#include "core/kubelet/kubelet_int.h"
#include "lib/resources/peak.h"

#define SCORE_GUARANTEED	(-997)
#define SCORE_BEST_EFFORT	1000
#define NODE_CRITICAL		INT64_C(2000001000)	/* a priority */

static int64_t
burstable(int64_t request, int64_t capacity)
{
	return (capacity > 0 ? 1000 - 1000 * request / capacity : 1000);
}

/* What the least of those asks for that a sidecar serves. */
static int64_t
least_request(const struct kpod *pod)
{
	int64_t least = -1, v;

	for (uint32_t i = 0; i < pod->n; i++) {
		if (pod->c[i].init)
			continue;
		v = container_request(pod, &pod->c[i], "memory", 0);
		if (least < 0 || v < least)
			least = v;
	}
	return (least < 0 ? 0 : least);
}

/* Each container's part of what spec.resources requests beyond them all. */
static int64_t
share_of_pod(const struct kpod *pod)
{
	const struct pin_obj *o = pod->obj;
	pin_node request = pin_obj_at(o, pin_obj_root(o), "spec", "resources",
	    "requests", "memory", NULL);
	struct peak peak = { 0, 0 };
	int64_t rest;

	for (uint32_t i = 0; i < pod->n; i++) {
		const struct kcontainer *c = &pod->c[i];

		peak_add(&peak, container_request(pod, c, "memory", 0),
		    c->init && !c->sidecar);
	}
	rest = pod_quantity(pod, request, 0) - peak.most;
	return (rest > 0 && pod->n > 0 ? rest / pod->n : 0);
}

int32_t
container_oom_score(const struct kpod *pod, const struct kcontainer *c)
{
	const struct pin_obj *o = pod->obj;
	pin_node root = pin_obj_root(o);
	struct pin_str class = pin_obj_str(o, pin_obj_at(o, root, "status",
	    "qosClass", NULL));
	int64_t has[KRES__COUNT], priority = 0, score, least;
	int64_t share = share_of_pod(pod);

	(void)pin_obj_i64(o, pin_obj_at(o, root, "spec", "priority", NULL),
	    &priority);
	if (priority >= NODE_CRITICAL || pin_str_is(class, "Guaranteed"))
		return (SCORE_GUARANTEED);
	if (pin_str_is(class, "BestEffort"))
		return (SCORE_BEST_EFFORT);
	machine_has(pod->k, has);
	score = burstable(container_request(pod, c, "memory", 0) + share,
	    has[KRES_MEMORY]);
	if (c->sidecar) {		/* not before those it serves */
		least = burstable(least_request(pod) + share, has[KRES_MEMORY]);
		score = score < least ? score : least;
	}
	if (score < 1000 + SCORE_GUARANTEED)
		return (1000 + SCORE_GUARANTEED);
	return (score < SCORE_BEST_EFFORT ? (int32_t)score :
	    SCORE_BEST_EFFORT - 1);
}
