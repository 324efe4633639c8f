/* SPDX-License-Identifier: BSD-2-Clause
 *
 * needs.c -- see needs.h. A worker notes what its pod needs; the loop opens an
 * informer for each, when the worker is done, and closes it after the last pod
 * has left. What the informer tells lies under the agent's lock.
 * Contract: needs.h. */
#include "core/kubelet/needs.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct need_kind {
	const char	*group, *version, *plural;
	const char	*word;		/* in errors, as upstream's */
	uint32_t	 is_cluster, pad;
} kinds[NEED__COUNT] = {
	[NEED_CONFIGMAP] = { "", "v1", "configmaps", "configmap", 0, 0 },
	[NEED_SECRET] = { "", "v1", "secrets", "secret", 0, 0 },
	[NEED_RUNTIMECLASS] = { "node.k8s.io", "v1", "runtimeclasses",
	    "runtimeclasses.node.k8s.io", 1, 0 },
	[NEED_CLAIM] = { "", "v1", "persistentvolumeclaims",
	    "persistentvolumeclaim", 0, 0 },
	[NEED_VOLUME] = { "", "v1", "persistentvolumes", "persistentvolume",
	    1, 0 },
	[NEED_CSIDRIVER] = { "storage.k8s.io", "v1", "csidrivers", "csidriver",
	    1, 0 },
};

struct need {
	struct need	*next;
	struct kubelet	*k;
	uint32_t	 kind;
	uint32_t	 users;		/* pods */
	uint32_t	 is_told;	/* there or not, we know */
	uint32_t	 is_open;	/* loop */
	struct pin_buf	*buf;		/* NULL: there is none */
	const struct kpod *holder;	/* need_hold */
	struct informer_user user;	/* loop */
	char		 ns[64], name[256];
};

struct need_ref {
	struct need_ref	*next;
	struct need	*need;
};

/* What can be an object's name; nothing else gets into a URL. */
static int
is_name(struct pin_str s)
{
	size_t i;

	for (i = 0; i < s.len; i++)
		if ((s.p[i] < 'a' || s.p[i] > 'z') && (s.p[i] < '0' ||
		    s.p[i] > '9') && s.p[i] != '-' && s.p[i] != '.')
			return (0);
	return (s.len > 0 && s.len <= 253);
}

/* ---- the worker; all with the lock ------------------------------- */

static struct need *
need_of(struct kubelet *k, uint32_t kind, const char *ns, struct pin_str name)
{
	struct need *n = k->needs;

	while (n != NULL && (n->kind != kind || strcmp(n->ns, ns) != 0 ||
	    !pin_str_is(name, n->name)))
		n = n->next;
	if (n != NULL || k->nneeds == NEEDS_MAX)
		return (n);
	n = pin_xcalloc(1, sizeof(*n));
	n->k = k;
	n->kind = kind;
	(void)snprintf(n->ns, sizeof(n->ns), "%s", ns);
	(void)str_copy(n->name, sizeof(n->name), name);
	n->next = k->needs;
	k->needs = n;
	k->nneeds++;
	return (n);
}

/* NULL: too many. */
static struct need *
refer(struct kpod *pod, int kind, const char *within, struct pin_str name)
{
	const char *ns = kinds[kind].is_cluster ? "" : within;
	struct need *n = need_of(pod->k, (uint32_t)kind, ns, name);
	struct need_ref *r = pod->needs;

	if (n == NULL)
		return (NULL);
	while (r != NULL && r->need != n)
		r = r->next;
	if (r != NULL)
		return (n);
	r = pin_xcalloc(1, sizeof(*r));
	r->need = n;
	r->next = pod->needs;
	pod->needs = r;
	n->users++;
	return (n);
}

int
need_get(struct kpod *pod, int kind, struct pin_str name,
    struct pin_buf **out, struct pin_err *err)
{
	return (need_get_in(pod, kind, pod->ns, name, out, err));
}

int
need_get_in(struct kpod *pod, int kind, const char *ns, struct pin_str name,
    struct pin_buf **out, struct pin_err *err)
{
	const char *word = kinds[kind].word;
	int is_told = 0, is_full;
	struct need *n;

	*out = NULL;
	if (!is_name(name))
		return (pin_err_set(err, PIN_ENOTFOUND, "%s \"" PIN_SFMT
		    "\" not found", word, PIN_SARG(name)));
	pthread_mutex_lock(&pod->k->lock);
	n = refer(pod, kind, ns, name);
	is_full = n == NULL;
	if (n != NULL) {
		is_told = (int)n->is_told;
		if (n->buf != NULL)
			*out = pin_buf_get(n->buf);
	}
	pthread_mutex_unlock(&pod->k->lock);
	if (*out != NULL)
		return (PIN_OK);
	if (is_full)
		return (pin_err_set(err, PIN_ELIMIT, "%s \"" PIN_SFMT "\": "
		    "pods of this node refer to more than %d objects", word,
		    PIN_SARG(name), NEEDS_MAX));
	if (is_told)
		return (pin_err_set(err, PIN_ENOTFOUND, "%s \"" PIN_SFMT
		    "\" not found", word, PIN_SARG(name)));
	return (pin_err_set(err, PIN_EAGAIN, "%s \"" PIN_SFMT "\": the API "
	    "server has not told it yet", word, PIN_SARG(name)));
}

int
need_hold(struct kpod *pod, int kind, struct pin_str name)
{
	struct need *n;
	int is_held;

	pthread_mutex_lock(&pod->k->lock);
	n = refer(pod, kind, pod->ns, name);
	if (n != NULL && n->holder == NULL)
		n->holder = pod;
	is_held = n != NULL && n->holder == pod;
	pthread_mutex_unlock(&pod->k->lock);
	return (is_held);
}

static void
collect_one(struct kpod *pod, int kind, pin_node at, const char *key)
{
	struct pin_str name = pin_obj_str(pod->obj, pin_obj_get(pod->obj, at,
	    key));

	if (is_name(name))
		(void)refer(pod, kind, pod->ns, name);
}

static void
collect_volumes(struct kpod *pod, pin_node spec)
{
	const struct pin_obj *o = pod->obj;
	pin_node v = pin_obj_first(o, pin_obj_get(o, spec, "volumes")), s;

	for (; v != 0; v = pin_obj_next(o, v)) {
		collect_one(pod, NEED_CONFIGMAP, pin_obj_get(o, v,
		    "configMap"), "name");
		collect_one(pod, NEED_SECRET, pin_obj_get(o, v, "secret"),
		    "secretName");
		collect_one(pod, NEED_CLAIM, pin_obj_get(o, v,
		    "persistentVolumeClaim"), "claimName");
		for (s = pin_obj_first(o, pin_obj_at(o, v, "projected",
		    "sources", NULL)); s != 0; s = pin_obj_next(o, s)) {
			collect_one(pod, NEED_CONFIGMAP, pin_obj_get(o, s,
			    "configMap"), "name");
			collect_one(pod, NEED_SECRET, pin_obj_get(o, s,
			    "secret"), "name");
		}
	}
}

static void
collect_env(struct kpod *pod, pin_node container)
{
	const struct pin_obj *o = pod->obj;
	pin_node e = pin_obj_first(o, pin_obj_get(o, container, "envFrom"));

	for (; e != 0; e = pin_obj_next(o, e)) {
		collect_one(pod, NEED_CONFIGMAP, pin_obj_get(o, e,
		    "configMapRef"), "name");
		collect_one(pod, NEED_SECRET, pin_obj_get(o, e, "secretRef"),
		    "name");
	}
	for (e = pin_obj_first(o, pin_obj_get(o, container, "env")); e != 0;
	    e = pin_obj_next(o, e)) {
		collect_one(pod, NEED_CONFIGMAP, pin_obj_at(o, e, "valueFrom",
		    "configMapKeyRef", NULL), "name");
		collect_one(pod, NEED_SECRET, pin_obj_at(o, e, "valueFrom",
		    "secretKeyRef", NULL), "name");
	}
}

void
needs_collect(struct kpod *pod)
{
	static const char *const lists[] = { "initContainers", "containers",
	    "ephemeralContainers" };
	const struct pin_obj *o = pod->obj;
	pin_node spec = pin_obj_get(o, pin_obj_root(o), "spec"), c;
	size_t i;

	pthread_mutex_lock(&pod->k->lock);
	collect_volumes(pod, spec);
	for (c = pin_obj_first(o, pin_obj_get(o, spec, "imagePullSecrets"));
	    c != 0; c = pin_obj_next(o, c))
		collect_one(pod, NEED_SECRET, c, "name");
	for (i = 0; i < PIN_LEN(lists); i++)
		for (c = pin_obj_first(o, pin_obj_get(o, spec, lists[i]));
		    c != 0; c = pin_obj_next(o, c))
			collect_env(pod, c);
	pthread_mutex_unlock(&pod->k->lock);
}

/* ---- the loop ---------------------------------------------------- */

static int
refers(struct kpod *pod, const struct need *n)
{
	struct need_ref *r;

	pthread_mutex_lock(&pod->k->lock);
	for (r = pod->needs; r != NULL && r->need != n; r = r->next)
		;
	pthread_mutex_unlock(&pod->k->lock);
	return (r != NULL);
}

static void
kick_users(struct need *n)
{
	struct kpod *pod;

	for (pod = n->k->pods; pod != NULL; pod = pod->next)
		if (refers(pod, n)) {
			atomic_store(&pod->is_stale, 1);
			pods_kick(pod);
		}
}

static void
say(struct need *n, struct pin_buf *buf)
{
	struct pin_buf *was;

	pthread_mutex_lock(&n->k->lock);
	was = n->buf;
	n->buf = buf != NULL ? pin_buf_get(buf) : NULL;
	n->is_told = 1;
	pthread_mutex_unlock(&n->k->lock);
	pin_buf_put(&was);
	kick_users(n);
}

static void
on_event(struct informer_user *u, const struct informer_event *ev)
{
	char text[CACHE_KEY_MAX];
	struct pin_str key = { text, cache_key(text, ev->namespace,
	    ev->name) };
	struct cache_entry *e = cache_get(informer_cache(u->informer), key);

	say(u->arg, e != NULL ? e->buf : NULL);
}

static void
on_synced(struct informer_user *u)
{
	struct need *n = u->arg;

	if (!n->is_told)
		say(n, NULL);
}

static void
need_open(struct need *n)
{
	const struct need_kind *kind = &kinds[n->kind];
	char what[512];

	n->is_open = 1;
	n->user.event = on_event;
	n->user.synced = on_synced;
	n->user.arg = n;
	/* One object of one namespace: what a node is allowed to watch. */
	(void)snprintf(what, sizeof(what), "%s%s%s%s?fieldSelector="
	    "metadata.name%%3D%s", kind->is_cluster ? "" : "namespaces/",
	    n->ns, kind->is_cluster ? "" : "/", kind->plural, n->name);
	informer_open(n->k->informers, kind->group, kind->version, what,
	    &n->user);
}

void
needs_follow(struct kpod *pod)
{
	struct need_ref *r;

	for (r = pod->needs; r != NULL; r = r->next)
		if (!r->need->is_open)
			need_open(r->need);
}

static void
need_free(struct need *n)
{
	struct kubelet *k = n->k;
	struct need **at = &k->needs;

	pthread_mutex_lock(&k->lock);
	while (*at != n)
		at = &(*at)->next;
	*at = n->next;
	k->nneeds--;
	pthread_mutex_unlock(&k->lock);
	if (n->is_open)
		informer_close(&n->user);
	pin_buf_put(&n->buf);
	free(n);
}

/* What the last pod has left. */
static struct need *
leave_one(struct kpod *pod, int *is_last)
{
	struct need_ref *r;
	struct need *n = NULL;

	pthread_mutex_lock(&pod->k->lock);
	r = pod->needs;
	if (r != NULL) {
		n = r->need;
		pod->needs = r->next;
		*is_last = --n->users == 0;
		if (n->holder == pod)
			n->holder = NULL;
	}
	pthread_mutex_unlock(&pod->k->lock);
	free(r);
	return (n);
}

void
needs_leave(struct kpod *pod)
{
	struct need *n;
	int is_last = 0;

	while ((n = leave_one(pod, &is_last)) != NULL)
		if (is_last)
			need_free(n);
}
