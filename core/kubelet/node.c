/* SPDX-License-Identifier: BSD-2-Clause
 *
 * node.c -- this machine as a Node: made by POST, told of every five minutes,
 * alive by a Lease every ten seconds. Who has been silent tells everything
 * again. While nobody answers, the Lease is tried twice a second: the first
 * answer sets everything else going (api.c). The controller node-lifecycle
 * takes the taints off that say the node is not ready; where there is none, the
 * agent does it after a while.
 * Loop; the work pool reads what there is to tell. Contract: docs/node.md
 * "Node". */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/folders.h"
#include "core/kubelet/kubelet_int.h"
#include "core/kubelet/networks.h"
#include "core/kubelet/sandbox.h"
#include "core/kubelet/resources/resources.h"
#include "lib/timefmt/timefmt.h"

#define NS	INT64_C(1000000000)
#define LEASES	"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
#define FIRST_LEASE_MS	100

struct knode {
	struct kubelet	*k;
	struct pin_timer status_timer, taint_timer, lease_timer;
	struct pin_work	 look;		/* at the machine */
	struct api_call	 register_call, status_call, taint_call, lease_call;
	struct pin_out	 labels, status;	/* what the look has found */
	uint32_t	 is_looking;
	uint32_t	 is_registered;
	uint32_t	 was_greeted;	/* said so once */
	uint32_t	 was_silent;	/* until all is told */
	uint32_t	 may_untaint;	/* since the last status */
	uint32_t	 has_news;	/* since the last look */
	int64_t		 ready_since_s;
	int64_t		 renewed_s;	/* the Lease, last */
	char		 uid[64];	/* "": not known yet */
	struct pin_buf	*object;	/* as the API server has it */
	char		 pod_cidrs[POD_CIDRS_MAX];	/* under k->lock */
};

/* ---- pod ranges -------------------------------------------------- */

static void
note_pod_cidrs(struct knode *n, const struct pin_obj *o)
{
	pin_node all = pin_obj_at(o, pin_obj_root(o), "spec", "podCIDRs", NULL);
	pin_node head = pin_obj_first(o, all);
	/* There is at most one for each address family. */
	struct pin_str first = pin_obj_str(o, head);
	struct pin_str second = pin_obj_str(o, pin_obj_next(o, head));

	pthread_mutex_lock(&n->k->lock);
	snprintf(n->pod_cidrs, sizeof(n->pod_cidrs), PIN_SFMT "%s" PIN_SFMT,
	    PIN_SARG(first), second.len > 0 ? "," : "", PIN_SARG(second));
	pthread_mutex_unlock(&n->k->lock);
}

void
node_pod_cidrs(struct kubelet *k, char out[POD_CIDRS_MAX])
{
	pthread_mutex_lock(&k->lock);
	memcpy(out, k->self->pod_cidrs, POD_CIDRS_MAX);
	pthread_mutex_unlock(&k->lock);
}

/* ---- registration, status ---------------------------------------- */

static void
look_later(struct knode *n, uint64_t ms)
{
	if (!atomic_load(&n->k->stopping))
		pin_timer_start(&n->status_timer, ms);
}

static void
send(struct knode *n, struct api_call *call, api_done_fn *done,
    const struct api_request *r)
{
	call->done = done;
	call->arg = n;
	api_send(&n->k->api, call, r);
}

static void
complain(struct knode *n, const char *what, const struct api_answer *a)
{
	pin_log(n->k->host, PIN_LOG_WARN, "node %s: %s: %s", n->k->node, what,
	    a->why);
}

static void
greet(struct knode *n)
{
	struct kubelet *k = n->k;

	if (n->was_greeted)
		return;
	n->was_greeted = 1;
	pin_log(k->host, PIN_LOG_INFO, "node %s is registered and Ready",
	    k->node);
	event_node(k, 0, "Starting", "Starting kubelet.");
	event_node(k, 0, "NodeReady", "Node %s status is now: NodeReady",
	    k->node);
}

static void	look_at_taints(struct knode *);

/* The second says where folders for claims are made (folders.h), the third
 * whether the API server has to warn the author of a NetworkPolicy. */
static void
put_annotations(const struct kubelet *k, struct pin_out *o)
{
	char dir[KUBELET_PATH_MAX];

	folders_dir(k, dir);
	pin_out_cstr(o, "\"annotations\":{\"volumes.kubernetes.io/"
	    "controller-managed-attach-detach\":\"true\","
	    "\"pintle.dev/volumes\":");
	pin_json_quote(o, pin_str(dir));
	pin_out_printf(o, ",\"pintle.dev/network-policy\":\"%s\"",
	    networks_enforce_policies(k) ? "true" : "false");
	pin_out_cstr(o, "},");
}

static void
on_status(struct api_call *call, const struct api_answer *a)
{
	struct knode *n = call->arg;

	if (a->rc == PIN_ENOTFOUND) {	/* somebody deleted it */
		n->is_registered = 0;
		n->ready_since_s = 0;
		look_later(n, KUBELET_AWAY_MS);
		return;
	}
	look_later(n, n->has_news ? 0 : KUBELET_STATUS_MS);
	if (a->rc != PIN_OK) {
		complain(n, "status", a);
		return;
	}
	greet(n);
	if (n->was_silent) {
		n->was_silent = 0;
		pods_tell_again(n->k);	/* after the node is Ready again */
	}
	n->may_untaint = 1;
	look_at_taints(n);
}

static void
send_status(struct knode *n)
{
	char target[320];
	struct pin_out o;

	(void)snprintf(target, sizeof(target), "/api/v1/nodes/%s/status",
	    n->k->node);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_cstr(&o, "{\"status\":{");
	pin_out_put(&o, n->status.p, n->status.len);
	pin_out_cstr(&o, "}}");
	send(n, &n->status_call, on_status, &(struct api_request){
	    .method = "PATCH", .target = target, .type = API_STRATEGIC,
	    .body = { o.p, o.len } });
	pin_out_fini(&o);
}

static void
on_labelled(struct api_call *call, const struct api_answer *a)
{
	struct knode *n = call->arg;

	if (a->rc != PIN_OK)
		complain(n, "labels", a);
	n->is_registered = 1;
	send_status(n);
}

/* One that was there already has the labels of its own time. */
static void
send_labels(struct knode *n)
{
	char target[320];
	struct pin_out o;

	(void)snprintf(target, sizeof(target), "/api/v1/nodes/%s", n->k->node);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_cstr(&o, "{\"metadata\":{");
	put_annotations(n->k, &o);
	pin_out_put(&o, n->labels.p, n->labels.len);
	pin_out_cstr(&o, "}}");
	send(n, &n->register_call, on_labelled, &(struct api_request){
	    .method = "PATCH", .target = target, .type = API_MERGE,
	    .body = { o.p, o.len } });
	pin_out_fini(&o);
}

static void
on_registered(struct api_call *call, const struct api_answer *a)
{
	struct knode *n = call->arg;

	if (a->rc == PIN_ECONFLICT) {
		send_labels(n);
	} else if (a->rc != PIN_OK) {
		complain(n, "registration", a);
		look_later(n, KUBELET_RETRY_MS);
	} else {
		n->is_registered = 1;
		send_status(n);
	}
}

static void
send_node(struct knode *n)
{
	struct pin_out o;

	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_printf(&o, "{\"apiVersion\":\"v1\",\"kind\":\"Node\","
	    "\"metadata\":{\"name\":\"%s\",", n->k->node);
	put_annotations(n->k, &o);
	pin_out_put(&o, n->labels.p, n->labels.len);
	pin_out_cstr(&o, "},\"spec\":{},\"status\":{");
	pin_out_put(&o, n->status.p, n->status.len);
	pin_out_cstr(&o, "}}");
	send(n, &n->register_call, on_registered, &(struct api_request){
	    .method = "POST", .target = "/api/v1/nodes", .type = API_JSON,
	    .body = { o.p, o.len } });
	pin_out_fini(&o);
}

static void
look_run(struct pin_work *w)
{
	struct knode *n = (struct knode *)(void *)((char *)w -
	    offsetof(struct knode, look));

	n->labels.len = n->status.len = 0;
	machine_labels(n->k, &n->labels);
	machine_status(n->k, n->ready_since_s, &n->status);
}

static void
look_done(struct pin_work *w)
{
	struct knode *n = (struct knode *)(void *)((char *)w -
	    offsetof(struct knode, look));

	n->is_looking = 0;
	if (atomic_load(&n->k->stopping))
		return;
	if (n->is_registered)
		send_status(n);
	else
		send_node(n);
}

static void
look_due(struct pin_timer *t)
{
	struct knode *n = (struct knode *)(void *)((char *)t - offsetof(struct
	    knode, status_timer));

	if (n->is_looking)
		return;
	n->is_looking = 1;
	n->has_news = 0;
	if (n->ready_since_s == 0)
		n->ready_since_s = pin_host_wall(n->k->host) / NS;
	n->look.loop = n->k->loop;
	n->look.fn = look_run;
	n->look.done = look_done;
	pin_work_start(&n->look);
}

/* ---- taints ------------------------------------------------------ */

static int
says_not_ready(const struct pin_obj *node, pin_node taint)
{
	struct pin_str key = pin_obj_str(node, pin_obj_get(node, taint,
	    "key"));

	return (pin_str_is(key, "node.kubernetes.io/not-ready") ||
	    pin_str_is(key, "node.kubernetes.io/unreachable"));
}

/* The list without those taints, held to the version it was read at. 0: there
 * is none of them. */
static int
without_taints(const struct pin_obj *o, struct pin_out *out)
{
	pin_node root = pin_obj_root(o), t;
	int found = 0, first = 1;

	pin_out_printf(out, "{\"metadata\":{\"resourceVersion\":\"" PIN_SFMT
	    "\"},\"spec\":{\"taints\":[", PIN_SARG(pin_obj_str(o, pin_obj_at(o,
	    root, "metadata", "resourceVersion", NULL))));
	for (t = pin_obj_first(o, pin_obj_at(o, root, "spec", "taints",
	    NULL)); t != 0; t = pin_obj_next(o, t)) {
		if (says_not_ready(o, t)) {
			found = 1;
			continue;
		}
		if (!first)
			pin_out_char(out, ',');
		first = 0;
		pin_obj_write(o, t, out);
	}
	pin_out_cstr(out, "]}}");
	return (found);
}

static void
on_untainted(struct api_call *call, const struct api_answer *a)
{
	struct knode *n = call->arg;

	if (a->rc == PIN_ECONFLICT) {	/* it has changed: the news decide */
		n->may_untaint = 1;
		look_at_taints(n);
	} else if (a->rc != PIN_OK)
		complain(n, "taints", a);
}

/* 0: there is nothing to take off. */
static int
untaint(struct knode *n, int now)
{
	struct pin_obj *o = NULL;
	char target[320];
	struct pin_out out;
	int found;

	if (n->object == NULL || pin_obj_parse(NULL, (const char *)
	    n->object->data, n->object->len, &o, NULL) != PIN_OK)
		return (0);
	pin_out_init(&out, NULL, KUBELET_TEXT_MAX);
	found = without_taints(o, &out);
	pin_obj_free(&o);
	(void)snprintf(target, sizeof(target), "/api/v1/nodes/%s", n->k->node);
	if (found && now) {
		n->may_untaint = 0;
		n->taint_call.flags = API_ANY;
		send(n, &n->taint_call, on_untainted, &(struct api_request){
		    .method = "PATCH", .target = target, .type = API_MERGE,
		    .body = { out.p, out.len } });
	}
	pin_out_fini(&out);
	return (found);
}

static void
taint_due(struct pin_timer *t)
{
	(void)untaint((struct knode *)(void *)((char *)t - offsetof(struct
	    knode, taint_timer)), 1);
}

/* A controller has a moment to do it. */
static void
look_at_taints(struct knode *n)
{
	if (n->may_untaint && n->taint_timer.due_ns == 0 && untaint(n, 0))
		pin_timer_start(&n->taint_timer, KUBELET_TAINT_MS);
}

/* ---- the Node as it is ------------------------------------------- */

static void
on_event(struct informer_user *u, const struct informer_event *ev)
{
	struct knode *n = u->arg;
	struct cache_entry *e = cache_get(informer_cache(u->informer),
	    ev->name);

	pin_buf_put(&n->object);
	if (ev->type == INFORMER_DELETED || e == NULL) {
		resources_node_changed(n->k, NULL);
		n->uid[0] = '\0';
		n->ready_since_s = 0;
		if (n->is_registered)
			look_later(n, 0);
		n->is_registered = 0;
		return;
	}
	n->object = pin_buf_get(e->buf);
	note_pod_cidrs(n, ev->object);
	resources_node_changed(n->k, ev->object);
	(void)str_copy(n->uid, sizeof(n->uid), pin_obj_str(ev->object,
	    pin_obj_at(ev->object, pin_obj_root(ev->object), "metadata",
	    "uid", NULL)));
	look_at_taints(n);
}

/* ---- lease ------------------------------------------------------- */

/* By the clock on the wall: a machine that slept was silent, too. A clock that
 * was set, in either direction, is handled in the same way. */
static void
renewed(struct knode *n)
{
	int64_t now_s = pin_host_wall(n->k->host) / NS;
	int64_t passed_s = now_s - n->renewed_s;

	if (n->renewed_s > 0 && (passed_s < 0 || passed_s > KUBELET_SILENT_S)) {
		n->was_silent = 1;
		look_later(n, 0);
	}
	n->renewed_s = now_s;
}

static void
lease_spec(struct knode *n, struct pin_out *o)
{
	char now[PIN_TIME_TEXT_MAX];

	pin_microtime_format(pin_host_wall(n->k->host) / 1000, now);
	pin_out_printf(o, "\"spec\":{\"renewTime\":\"%s\",\"holderIdentity\":"
	    "\"%s\",\"leaseDurationSeconds\":%d}}", now, n->k->node,
	    KUBELET_LEASE_S);
}

static void
lease_later(struct knode *n, uint64_t ms)
{
	if (!atomic_load(&n->k->stopping))
		pin_timer_start(&n->lease_timer, ms);
}

static void
on_lease(struct api_call *call, const struct api_answer *a)
{
	struct knode *n = call->arg;

	if (a->rc == PIN_OK)
		renewed(n);
	else if (a->status != 0 && n->uid[0] != '\0')
		complain(n, "lease", a);
	lease_later(n, a->rc == PIN_OK ? KUBELET_LEASE_MS : KUBELET_AWAY_MS);
}

static void
on_renewal(struct api_call *call, const struct api_answer *a)
{
	struct knode *n = call->arg;
	struct pin_out o;

	if (a->rc != PIN_ENOTFOUND || n->uid[0] == '\0') {
		on_lease(call, a);
		return;
	}
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_printf(&o, "{\"apiVersion\":\"coordination.k8s.io/v1\","
	    "\"kind\":\"Lease\",\"metadata\":{\"name\":\"%s\",\"namespace\":"
	    "\"kube-node-lease\",\"ownerReferences\":[{\"apiVersion\":\"v1\","
	    "\"kind\":\"Node\",\"name\":\"%s\",\"uid\":\"%s\"}]},",
	    n->k->node, n->k->node, n->uid);
	lease_spec(n, &o);
	send(n, call, on_lease, &(struct api_request){ .method = "POST",
	    .target = LEASES, .type = API_JSON, .body = { o.p, o.len } });
	pin_out_fini(&o);
}

static void
lease_due(struct pin_timer *t)
{
	struct knode *n = (struct knode *)(void *)((char *)t - offsetof(struct
	    knode, lease_timer));
	char target[400];
	struct pin_out o;

	if (api_active(&n->lease_call))
		return;
	(void)snprintf(target, sizeof(target), LEASES "/%s", n->k->node);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pin_out_char(&o, '{');
	lease_spec(n, &o);
	n->lease_call.flags = API_SCOUT;
	send(n, &n->lease_call, on_renewal, &(struct api_request){
	    .method = "PATCH", .target = target, .type = API_MERGE,
	    .body = { o.p, o.len } });
	pin_out_fini(&o);
}

void
node_scout(void *arg)
{
	struct kubelet *k = arg;

	if (!api_active(&k->self->lease_call))
		lease_later(k->self, KUBELET_AWAY_MS);
}

void
node_tell(struct kubelet *k)
{
	if (k->self == NULL)
		return;
	k->self->has_news = 1;		/* also for a status under way */
	if (k->self->is_registered)
		look_later(k->self, 0);
}

/* ---- life -------------------------------------------------------- */

void
node_start(struct kubelet *k)
{
	struct knode *n = pin_xcalloc(1, sizeof(*n));
	char what[320];

	k->self = n;
	n->k = k;
	pin_out_init(&n->labels, NULL, KUBELET_TEXT_MAX);
	pin_out_init(&n->status, NULL, KUBELET_TEXT_MAX);
	pin_timer_init(&n->status_timer, k->loop, look_due);
	pin_timer_init(&n->taint_timer, k->loop, taint_due);
	pin_timer_init(&n->lease_timer, k->loop, lease_due);
	(void)snprintf(what, sizeof(what), "nodes?fieldSelector="
	    "metadata.name%%3D%s", k->node);
	k->node_user = (struct informer_user){ .event = on_event, .arg = n };
	informer_open(k->informers, "", "v1", what, &k->node_user);
	pin_timer_start(&n->status_timer, 0);
	pin_timer_start(&n->lease_timer, FIRST_LEASE_MS);
}

void
node_stop(struct kubelet *k)
{
	struct knode *n = k->self;

	informer_close(&k->node_user);
	pin_timer_stop(&n->status_timer);
	pin_timer_stop(&n->taint_timer);
	pin_timer_stop(&n->lease_timer);
	api_stop(&n->register_call);
	api_stop(&n->status_call);
	api_stop(&n->taint_call);
	api_stop(&n->lease_call);
}

void
node_free(struct kubelet *k)
{
	struct knode *n = k->self;

	k->self = NULL;
	if (n == NULL)
		return;
	pin_out_fini(&n->labels);
	pin_out_fini(&n->status);
	pin_buf_put(&n->object);
	free(n);
}

const char *
node_uid(const struct kubelet *k)
{
	return (k->self != NULL ? k->self->uid : "");
}
