/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pods.c -- the pods bound to this node: an informer, a table by uid, and one
 * worker a pod at a time on the work pool.
 * Loop, but for pods_exited (any thread). Contract: kubelet_int.h. */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/care.h"
#include "core/kubelet/csi/csi.h"
#include "core/kubelet/image_volume.h"
#include "core/kubelet/links.h"
#include "core/kubelet/manifests.h"
#include "core/kubelet/needs.h"
#include "core/kubelet/networks.h"
#include "core/kubelet/resources/resources.h"
#include "core/kubelet/tokens.h"

/* ---- workers ----------------------------------------------------- */

static void
pod_work(struct pin_work *w)
{
	struct kpod *pod = (struct kpod *)(void *)((char *)w -
	    offsetof(struct kpod, work));
	uint64_t begun = pin_host_now(pod->k->host);

	pod_sync(pod);
	pod->worked_ns = pin_host_now(pod->k->host) - begun;
}

void
pod_free(struct kpod *pod)
{
	tell_leave(pod);
	needs_leave(pod);
	tokens_leave(pod);
	pod_fini(pod);
	free(pod);
}

static void
pod_drop(struct kpod *pod)
{
	struct kpod **at;

	pthread_mutex_lock(&pod->k->lock);
	for (at = &pod->k->pods; *at != pod; at = &(*at)->next)
		;
	*at = pod->next;
	pthread_mutex_unlock(&pod->k->lock);
	pin_timer_stop(&pod->timer);
	pod_free(pod);
}

/* The worker has looked: what it wants of others is under way from now on. */
static void
pod_follow(struct kpod *pod)
{
	care_follow(pod);
	tell_follow(pod);
	if (pod->finished) {
		needs_leave(pod);
		tokens_leave(pod);
	} else {
		needs_follow(pod);
		tokens_follow(pod);
		links_follow(pod->k);
	}
}

static void
pod_worked(struct pin_work *w)
{
	struct kpod *pod = (struct kpod *)(void *)((char *)w -
	    offsetof(struct kpod, work));

	/* What this finds out may want the worker back: not before it is
	 * done with the pod. */
	if (!atomic_load(&pod->k->stopping))
		pod_follow(pod);
	counts_worked(pod);
	pod->busy = 0;
	pod->k->nbusy--;
	if (atomic_load(&pod->k->stopping))
		return;
	if (pod->gone && pod->removed)
		pod_drop(pod);
	else if (pod->dirty)
		pods_kick(pod);
	else if (pod->next_ms > 0)
		pin_timer_start(&pod->timer, pod->next_ms);
}

void
pods_kick(struct kpod *pod)
{
	pod->dirty = 1;
	if (pod->busy || atomic_load(&pod->k->stopping))
		return;
	pin_timer_stop(&pod->timer);
	pod->dirty = 0;
	pod->busy = 1;
	pod->k->nbusy++;
	pod->work.loop = pod->k->loop;
	pod->work.fn = pod_work;
	pod->work.done = pod_worked;
	pin_work_start(&pod->work);
}

static void
pod_timer(struct pin_timer *t)
{
	pods_kick((struct kpod *)(void *)((char *)t - offsetof(struct kpod,
	    timer)));
}

struct kpod *
pods_find(struct kubelet *k, const char *uid, size_t len)
{
	struct kpod *pod = k->pods;

	while (pod != NULL && (strlen(pod->uid) != len || memcmp(pod->uid, uid,
	    len) != 0))
		pod = pod->next;
	return (pod);
}

/* ---- ends of containers ------------------------------------------ */

struct ended {
	struct pin_msg	 msg;
	struct kubelet	*k;
	char		 id[128];
};

static void
ended_on_loop(struct pin_msg *msg)
{
	struct ended *e = (struct ended *)(void *)msg;
	struct kpod *pod;

	/* An id begins with the uid of its pod. */
	pod = strlen(e->id) >= 36 ? pods_find(e->k, e->id, 36) : NULL;
	if (pod != NULL)
		pods_kick(pod);
	free(e);
}

void
pods_exited(void *arg, const struct pin_container_state *s)
{
	struct ended *e = pin_xcalloc(1, sizeof(*e));
	struct kubelet *k = arg;

	e->k = k;
	e->msg.fn = ended_on_loop;
	snprintf(e->id, sizeof(e->id), "%s", s->id);
	/* The runtimes' threads outlive the loop. */
	pthread_mutex_lock(&k->lock);
	if (atomic_load(&k->stopping))
		free(e);
	else
		pin_loop_post(k->loop, &e->msg);
	pthread_mutex_unlock(&k->lock);
}

/* The worker of that pod waits for `start`. */
void
pods_warned(void *arg, const char *id, const char *text)
{
	struct kubelet *k = arg;
	struct kpod *pod;

	pthread_mutex_lock(&k->lock);
	pod = strlen(id) > 36 ? pods_find(k, id, 36) : NULL;
	pthread_mutex_unlock(&k->lock);
	if (pod == NULL || pod->warned)
		return;
	pod->warned = 1;
	event_pod(pod, NULL, 1, "NotEnforced", "%s", text);
}

/* ---- what runs and belongs to nobody ----------------------------- */

struct found {
	struct kubelet	*k;
	uint32_t	 n;
	char		(*id)[128];
};

static int
found_one(void *arg, const struct pin_container_state *s)
{
	struct found *f = arg;

	f->id = pin_xrealloc(f->id, (f->n + 1) * sizeof(*f->id));
	snprintf(f->id[f->n++], sizeof(*f->id), "%s", s->id);
	return (PIN_OK);
}

static int
is_pod(struct kubelet *k, const char *uid, size_t len)
{
	int rc;

	pthread_mutex_lock(&k->lock);
	rc = len >= 36 && pods_find(k, uid, 36) != NULL;
	pthread_mutex_unlock(&k->lock);
	return (rc);
}

static int
orphan_dir(void *arg, const char *name)
{
	struct kubelet *k = arg;
	char path[KUBELET_PATH_MAX];

	if (is_pod(k, name, strlen(name)))
		return (0);
	resources_release(k, name);
	snprintf(path, sizeof(path), "%s/pods/%s", k->data, name);
	if (tree_remove(path, NULL) == PIN_OK)
		image_volumes_release(k, name);
	return (0);
}

/* Networks and sandboxes of pods that went while no agent was there. */
static void
orphan_networks(struct kubelet *k)
{
	const char **uids = NULL;
	const struct kpod *pod;
	char (*held)[64] = NULL;
	uint32_t n = 0, i;

	pthread_mutex_lock(&k->lock);
	for (pod = k->pods; pod != NULL; pod = pod->next) {
		held = pin_xrealloc(held, (n + 1) * sizeof(*held));
		memcpy(held[n++], pod->uid, sizeof(*held));
	}
	pthread_mutex_unlock(&k->lock);
	uids = pin_xcalloc(n + 1, sizeof(*uids));
	for (i = 0; i < n; i++)
		uids[i] = held[i];
	if (!k->orphans_remain)
		networks_known(k, uids, n);
	k->orphans_remain = 0;
	for (i = 0; i < k->nrt; i++) {
		const struct pin_runtime_ops *rt = k->rt[i].ops;
		struct pin_err err = PIN_ERR_INIT;

		if (!PIN_HAS(rt, known) ||
		    rt->known(k->rt[i].self, uids, n, &err) == PIN_OK)
			continue;
		k->orphans_remain = 1;
		if (err.code != PIN_EUNAVAIL)
			pin_log(k->host, PIN_LOG_WARN, "%s", err.text);
	}
	free(uids);
	free(held);
}

static void
orphans_run(struct pin_work *w)
{
	struct kubelet *k = (struct kubelet *)(void *)((char *)w -
	    offsetof(struct kubelet, orphan_work));
	struct pin_err err = PIN_ERR_INIT;
	char dir[KUBELET_PATH_MAX];
	struct found f = { .k = k };
	uint32_t r, i;

	for (r = 0; r < k->nrt; r++) {
		f.n = 0;
		(void)k->rt[r].ops->list(k->rt[r].self, found_one, &f, &err);
		for (i = 0; i < f.n; i++) {
			if (is_pod(k, f.id[i], strlen(f.id[i])))
				continue;
			pin_log(k->host, PIN_LOG_INFO, "container %s: its pod "
			    "is gone, removed", f.id[i]);
			if (k->rt[r].ops->remove(k->rt[r].self, f.id[i],
			    &err) != PIN_OK)
				pin_log(k->host, PIN_LOG_WARN, "%s",
				    err.text);
		}
	}
	free(f.id);
	orphan_networks(k);
	if (k->orphans_remain)		/* they may still use their volumes */
		return;
	snprintf(dir, sizeof(dir), "%s/pods", k->data);
	(void)pin_path_list(k->host, dir, orphan_dir, k, NULL);
}

static void
orphans_retry(struct pin_timer *t)
{
	struct kubelet *k = (struct kubelet *)(void *)((char *)t -
	    offsetof(struct kubelet, orphan_timer));

	pin_work_start(&k->orphan_work);
}

static void
orphans_done(struct pin_work *w)
{
	struct kubelet *k = (struct kubelet *)(void *)((char *)w -
	    offsetof(struct kubelet, orphan_work));

	if (k->orphans_remain) {
		if (!atomic_load(&k->stopping))
			pin_timer_start(&k->orphan_timer, KUBELET_RETRY_MS);
		return;
	}
	csi_release_orphans(k);
}

/* While the node was silent a controller may have said that its pods are not
 * ready, and their tokens may no longer be valid. */
void
pods_tell_again(struct kubelet *k)
{
	struct kpod *pod;

	for (pod = k->pods; pod != NULL; pod = pod->next) {
		atomic_store(&pod->is_stale, 1);
		atomic_store(&pod->tell_again, 1);
		pods_kick(pod);
	}
}

/* ---- news -------------------------------------------------------- */

static struct kpod *
pod_new(struct kubelet *k, struct pin_str uid, struct pin_str ns,
    struct pin_str name)
{
	struct kpod *pod = pin_xcalloc(1, sizeof(*pod));
	int i;

	pod->k = k;
	pod->seen_ns = pin_host_now(k->host);
	str_copy(pod->uid, sizeof(pod->uid), uid);
	str_copy(pod->ns, sizeof(pod->ns), ns);
	str_copy(pod->name, sizeof(pod->name), name);
	for (i = 0; i < KCOND__COUNT; i++)
		pod->cond[i].status = -1;
	pin_timer_init(&pod->timer, k->loop, pod_timer);
	pthread_mutex_lock(&k->lock);
	pod->next = k->pods;
	k->pods = pod;
	pthread_mutex_unlock(&k->lock);
	return (pod);
}

static void
pod_gone(struct kpod *pod, struct pin_buf *last)
{
	pthread_mutex_lock(&pod->k->lock);
	pod->gone = 1;
	if (last != NULL) {
		pin_buf_put(&pod->pending);
		pod->pending = pin_buf_get(last);
	}
	pthread_mutex_unlock(&pod->k->lock);
	pods_kick(pod);
}

/* One of this name that the API server has no more: a deletion and a creation
 * may be told as one change. */
static void
others_gone(struct kubelet *k, const struct informer_event *ev,
    struct pin_str uid)
{
	struct kpod *pod;

	for (pod = k->pods; pod != NULL; pod = pod->next)
		if (!pod->gone && !pod->is_static &&
		    pin_str_is(ev->name, pod->name) &&
		    pin_str_is(ev->namespace, pod->ns) &&
		    !pin_str_is(uid, pod->uid))
			pod_gone(pod, NULL);
}

static void
pod_deleted(struct kpod *pod, const struct informer_event *ev)
{
	struct pin_buf *last = NULL;
	struct pin_out o;

	/* It says how long the end may take. */
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_obj_write(ev->object, pin_obj_root(ev->object), &o);
	if (o.failed == PIN_OK)
		last = pin_buf_copy(o.p, o.len);
	pin_out_fini(&o);
	pod_gone(pod, last);
	pin_buf_put(&last);
}

void
pods_static_begin(struct kubelet *k, const char *uid, const char *ns,
    const char *name, struct pin_buf *bytes)
{
	struct kpod *pod = pod_new(k, pin_str(uid), pin_str(ns),
	    pin_str(name));

	pod->is_static = 1;
	pthread_mutex_lock(&k->lock);
	pod->pending = pin_buf_get(bytes);
	pod->newest = pin_buf_get(bytes);
	pthread_mutex_unlock(&k->lock);
	pods_kick(pod);
}

void
pods_static_end(struct kpod *pod)
{
	pod_gone(pod, NULL);
}

static void
on_event(struct informer_user *u, const struct informer_event *ev)
{
	struct kubelet *k = u->arg;
	struct pin_str uid = pin_obj_str(ev->object, pin_obj_at(ev->object,
	    pin_obj_root(ev->object), "metadata", "uid", NULL));
	struct kpod *pod = pods_find(k, uid.p, uid.len);
	char text[CACHE_KEY_MAX];
	struct pin_str key = { text, cache_key(text, ev->namespace,
	    ev->name) };
	struct cache_entry *e = cache_get(informer_cache(u->informer), key);

	if (mirrors_event(k, ev))
		return;
	if (ev->type == INFORMER_DELETED) {
		if (pod != NULL)
			pod_deleted(pod, ev);
		return;
	}
	others_gone(k, ev, uid);
	if (uid.len == 0 || e == NULL)
		return;
	if (pod == NULL)
		pod = pod_new(k, uid, ev->namespace, ev->name);
	pthread_mutex_lock(&k->lock);
	pin_buf_put(&pod->pending);
	pin_buf_put(&pod->newest);
	pod->pending = pin_buf_get(e->buf);
	pod->newest = pin_buf_get(e->buf);
	pthread_mutex_unlock(&k->lock);
	pods_kick(pod);
}

void
pods_write(struct kubelet *k, struct pin_out *o)
{
	const struct kpod *pod;
	int first = 1;

	pin_out_cstr(o, "{\"kind\":\"PodList\",\"apiVersion\":\"v1\","
	    "\"metadata\":{},\"items\":[");
	pthread_mutex_lock(&k->lock);
	for (pod = k->pods; pod != NULL; pod = pod->next) {
		if (pod->gone || pod->newest == NULL)
			continue;
		if (!first)
			pin_out_char(o, ',');
		first = 0;
		pin_out_put(o, (const char *)pod->newest->data,
		    pod->newest->len);
	}
	pthread_mutex_unlock(&k->lock);
	pin_out_cstr(o, "]}");
}

/* All that belongs here is known: what else there is goes. */
static void
on_synced(struct informer_user *u)
{
	struct kubelet *k = u->arg;

	mirrors_synced(k);
	k->orphan_work.loop = k->loop;
	k->orphan_work.fn = orphans_run;
	k->orphan_work.done = orphans_done;
	pin_work_start(&k->orphan_work);
}

void
pods_start(struct kubelet *k)
{
	char what[320];

	(void)snprintf(what, sizeof(what), "pods?fieldSelector="
	    "spec.nodeName%%3D%s", k->node);
	pin_timer_init(&k->orphan_timer, k->loop, orphans_retry);
	k->pods_user = (struct informer_user){ .event = on_event,
	    .synced = on_synced, .arg = k };
	informer_open(k->informers, "", "v1", what, &k->pods_user);
}

void
pods_stop(struct kubelet *k)
{
	struct kpod *pod;

	informer_close(&k->pods_user);
	pin_timer_stop(&k->orphan_timer);
	care_stop_all(k);
	for (pod = k->pods; pod != NULL; pod = pod->next) {
		pin_timer_stop(&pod->timer);
		tell_leave(pod);
		needs_leave(pod);
	}
}
