/* SPDX-License-Identifier: BSD-2-Clause
 *
 * node -- auth plugin: a node agent may read what the pods on its node refer
 * to, look after its own objects, and what every node needs. What it may make
 * of them is admission's: node-restriction.
 * Threads: node.h. Contract: pintle/auth.h; upstream's node authorizer, its
 * reasons included. */
#include <stdlib.h>
#include <string.h>

#include "lib/resources/node_user.h"
#include "lib/selector/selector.h"
#include "plugins/auth/node/node.h"

#define LEASES		"kube-node-lease"

struct watched {
	const char	*group, *resource;
	refs_fn		*refs;
	const char	*text;		/* without it an object refers to
					 * nothing; NULL: look */
};

static const struct watched watched[] = {
	{ "", "pods", refs_pod, "nodeName" },
	{ "", "persistentvolumes", refs_volume, NULL },
	{ "storage.k8s.io", "volumeattachments", refs_attachment, NULL },
	{ "resource.k8s.io", "resourceslices", refs_slice, NULL },
};

struct node {
	struct pin_env	*env;
	struct graph	 graph;
	struct feed {
		struct node	*node;
		const struct watched *what;
		struct pin_view	*view;
	} feeds[PIN_LEN(watched)];
};

static pin_open_fn node_open;
static pin_close_fn node_close;
static pin_auth_authorize_fn node_authorize;
static pin_auth_rules_fn node_rules;

static const struct pin_auth_ops node_ops = {
	.size = sizeof(node_ops),
	.authorize = node_authorize,
	.rules = node_rules,
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(AUTH),
	.name = "node", .version = "1.0",
	.summary = "a node agent reads what the pods of its node refer to",
	.ops = &node_ops,
	.open = node_open, .close = node_close,
};

/* ---- life ----------------------------------------------------------- */

/* Capitals are rare in an object, so the search jumps from one to the next. */
static int
holds(const struct pin_buf *b, const char *text)
{
	const char *start = (const char *)b->data, *end = start + b->len;
	size_t len = strlen(text);
	size_t anchor = strspn(text, "abcdefghijklmnopqrstuvwxyz") % len;

	while ((size_t)(end - start) >= len) {
		size_t places = (size_t)(end - start) - len + 1;
		const char *hit = memchr(start + anchor, text[anchor], places);

		if (hit == NULL)
			return (0);
		if (memcmp(hit - anchor, text, len) == 0)
			return (1);
		start = hit - anchor + 1;
	}
	return (0);
}

/* NULL also when it says nothing: a pod before it has its node. */
static struct pin_obj *
parse(struct feed *f, const struct pin_view_event *ev, struct pin_buf *b)
{
	struct node *node = f->node;
	struct pin_err err = PIN_ERR_INIT;
	struct pin_obj *o = NULL;

	if (b != NULL && f->what->text != NULL && !holds(b, f->what->text))
		return (NULL);
	if (b != NULL && pin_obj_parse(NULL, (const char *)b->data, b->len, &o,
	    &err) != PIN_OK)
		pin_env_log(node->env, PIN_LOG_ERROR, PIN_SFMT "/" PIN_SFMT
		    ": %s", PIN_SARG(ev->namespace), PIN_SARG(ev->name),
		    err.text);
	return (o);
}

/* First what the new object links, so that nothing is cut for a moment. */
static void
node_changed(void *arg, const struct pin_view_event *ev)
{
	struct feed *f = arg;
	struct graph *g = &f->node->graph;
	struct pin_obj *now = parse(f, ev, ev->object),
	    *before = parse(f, ev, ev->before);

	if (now == NULL && before == NULL)
		return;
	(void)pthread_rwlock_wrlock(&g->lock);
	if (now != NULL)
		f->what->refs(g, now, 1);
	if (before != NULL)
		f->what->refs(g, before, -1);
	(void)pthread_rwlock_unlock(&g->lock);
	if (now != NULL)
		pin_obj_free(&now);
	if (before != NULL)
		pin_obj_free(&before);
}

static int
node_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct node *node = pin_xcalloc(1, sizeof(*node));
	int rc = PIN_OK;
	size_t i;

	(void)conf;
	node->env = env;
	graph_init(&node->graph);
	for (i = 0; i < PIN_LEN(watched) && rc == PIN_OK; i++) {
		node->feeds[i].node = node;
		node->feeds[i].what = &watched[i];
		rc = pin_view_open(env, watched[i].group, watched[i].resource,
		    node_changed, &node->feeds[i], &node->feeds[i].view, err);
	}
	if (rc != PIN_OK) {
		node_close(node);
		return (rc);
	}
	*self = node;
	return (PIN_OK);
}

static void
node_close(void *self)
{
	struct node *node = self;
	size_t i;

	for (i = 0; i < PIN_LEN(watched); i++)
		if (node->feeds[i].view != NULL)
			pin_view_close(&node->feeds[i].view);
	graph_fini(&node->graph);
	free(node);
}

/* ---- words ---------------------------------------------------------- */

/* Is s among the words of the list, one blank between them? */
static int
one_of(struct pin_str s, const char *list)
{
	size_t len;

	for (; *list != '\0'; list += len + (list[len] == ' ')) {
		len = strcspn(list, " ");
		if (len == s.len && memcmp(list, s.p, len) == 0)
			return (1);
	}
	return (0);
}

struct question {
	struct node	*node;
	struct pin_call	*call;
	const struct pin_attributes *a;
	struct pin_str	 name;		/* the node's */
};

static int
no(const struct question *q, const char *why)
{
	if (why[0] != '\0')
		pin_call_note(q->call, "%s", why);
	return (PIN_AUTHZ_ABSTAIN);
}

/* Does the field selector ask for what is on this node only? */
static int
selects_node(const struct question *q, const char *field)
{
	struct pin_field_selector *sel;
	struct pin_str value;

	return (q->a->field_selector.len > 0 && pin_field_selector_parse(
	    pin_call_arena(q->call), q->a->field_selector, &sel, NULL) ==
	    PIN_OK && pin_field_selector_exact(sel, pin_str(field), &value) &&
	    pin_str_eq(value, q->name));
}

/* ---- by what pods refer to ------------------------------------------ */

static int
related(const struct question *q, uint32_t kind)
{
	if (q->a->name.len == 0)
		return (no(q, "No Object name found"));
	if (graph_leads(&q->node->graph, kind, q->a->namespace, q->a->name,
	    q->name))
		return (PIN_AUTHZ_ALLOW);
	pin_call_note(q->call, "no relationship found between node '" PIN_SFMT
	    "' and this object", PIN_SARG(q->name));
	return (PIN_AUTHZ_ABSTAIN);
}

static int
may_get(const struct question *q, uint32_t kind)
{
	if (!pin_str_is(q->a->verb, "get"))
		return (no(q, "can only get individual resources of this "
		    "type"));
	if (q->a->subresource.len > 0)
		return (no(q, "cannot get subresource"));
	return (related(q, kind));
}

static int
may_read(const struct question *q, uint32_t kind)
{
	if (!one_of(q->a->verb, "get list watch"))
		return (no(q, "can only read resources of this type"));
	if (q->a->subresource.len > 0)
		return (no(q, "cannot read subresource"));
	if (q->a->namespace.len == 0)
		return (no(q, "can only read namespaced object of this type"));
	return (related(q, kind));
}

/* Also by a watch that names it. */
static int
may_follow(const struct question *q, uint32_t kind)
{
	if (one_of(q->a->verb, "list watch") && q->a->name.len > 0 &&
	    q->a->subresource.len == 0)
		return (related(q, kind));
	return (may_get(q, kind));
}

static int
may_claim(const struct question *q, uint32_t kind)
{
	if (!pin_str_is(q->a->subresource, "status"))
		return (may_follow(q, kind));
	if (!one_of(q->a->verb, "update patch"))
		return (no(q, "can only get/update/patch this type"));
	return (related(q, kind));
}

/* Folders of its own it looks after: node-restriction says how. */
static int
may_volume(const struct question *q, uint32_t kind)
{
	struct pin_str own = q->a->label_selector;

	if (q->a->subresource.len == 0 && pin_str_prefix(own, FOLDER_LABEL
	    "=") && one_of(q->a->verb, "list watch")) {
		own.p += sizeof(FOLDER_LABEL);
		own.len -= sizeof(FOLDER_LABEL);
		if (pin_str_eq(own, q->name))
			return (PIN_AUTHZ_ALLOW);
	}
	if (q->a->subresource.len == 0 && pin_str_is(q->a->verb, "patch"))
		return (related(q, LINK_FOLDER));
	return (may_follow(q, kind));
}

static int
may_account(const struct question *q, uint32_t kind)
{
	if (pin_str_is(q->a->verb, "get") && q->a->subresource.len == 0)
		return (may_read(q, kind));
	if (!pin_str_is(q->a->verb, "create") || q->a->name.len == 0)
		return (no(q, "can only create tokens for individual service "
		    "accounts"));
	if (!pin_str_is(q->a->subresource, "token"))
		return (no(q, "can only create token subresource of "
		    "serviceaccount"));
	return (related(q, kind));
}

/* ---- its own objects ------------------------------------------------ */

/* On create the name is not known yet: node-restriction looks at it. */
static int
is_own(const struct question *q)
{
	return (pin_str_is(q->a->verb, "create") || pin_str_eq(q->a->name,
	    q->name));
}

static int
may_lease(const struct question *q, uint32_t kind)
{
	(void)kind;
	if (!one_of(q->a->verb, "get create update patch delete"))
		return (no(q, "can only get, create, update, patch, or delete "
		    "a node lease"));
	if (!pin_str_is(q->a->namespace, LEASES))
		return (no(q, "can only access leases in the \"" LEASES "\" "
		    "system namespace"));
	return (is_own(q) ? PIN_AUTHZ_ALLOW : no(q, "can only access node "
	    "lease with the same name as the requesting node"));
}

static int
may_csinode(const struct question *q, uint32_t kind)
{
	(void)kind;
	if (!one_of(q->a->verb, "get create update patch delete"))
		return (no(q, "can only get, create, update, patch, or delete "
		    "a CSINode"));
	if (q->a->subresource.len > 0)
		return (no(q, "cannot authorize CSINode subresources"));
	return (is_own(q) ? PIN_AUTHZ_ALLOW : no(q, "can only access CSINode "
	    "with the same name as the requesting node"));
}

static int
may_slice(const struct question *q, uint32_t kind)
{
	if (q->a->subresource.len > 0)
		return (no(q, "cannot authorize ResourceSlice subresources"));
	if (pin_str_is(q->a->verb, "create"))
		return (PIN_AUTHZ_ALLOW);
	if (one_of(q->a->verb, "get update patch delete"))
		return (related(q, kind));
	if (!one_of(q->a->verb, "watch list deletecollection"))
		return (no(q, "only the following verbs are allowed for a "
		    "ResourceSlice: get, watch, list, create, update, patch, "
		    "delete, deletecollection"));
	return (selects_node(q, "spec.nodeName") ? PIN_AUTHZ_ALLOW : no(q,
	    "can only list/watch/deletecollection resourceslices with "
	    "nodeName field selector"));
}

static int
may_node(const struct question *q, uint32_t kind)
{
	const struct pin_attributes *a = q->a;

	(void)kind;
	if (pin_str_is(a->subresource, "status"))
		return (one_of(a->verb, "update patch") ? PIN_AUTHZ_ALLOW :
		    PIN_AUTHZ_ABSTAIN);
	if (a->subresource.len > 0)
		return (PIN_AUTHZ_ABSTAIN);
	if (one_of(a->verb, "create update patch"))
		return (PIN_AUTHZ_ALLOW);
	if (!one_of(a->verb, "get list watch"))
		return (PIN_AUTHZ_ABSTAIN);
	if (pin_str_eq(a->name, q->name))
		return (PIN_AUTHZ_ALLOW);
	if (a->name.len == 0)
		pin_call_note(q->call, "node '" PIN_SFMT "' cannot read all "
		    "nodes, only its own Node object", PIN_SARG(q->name));
	else
		pin_call_note(q->call, "node '" PIN_SFMT "' cannot read '"
		    PIN_SFMT "', only its own Node object", PIN_SARG(q->name),
		    PIN_SARG(a->name));
	return (PIN_AUTHZ_ABSTAIN);
}

static int
may_pod(const struct question *q, uint32_t kind)
{
	const struct pin_attributes *a = q->a;

	if (pin_str_is(a->subresource, "status"))
		return (one_of(a->verb, "update patch") ? PIN_AUTHZ_ALLOW :
		    PIN_AUTHZ_ABSTAIN);
	if (pin_str_is(a->subresource, "eviction"))
		return (pin_str_is(a->verb, "create") ? PIN_AUTHZ_ALLOW :
		    PIN_AUTHZ_ABSTAIN);
	if (a->subresource.len > 0)
		return (PIN_AUTHZ_ABSTAIN);
	if (pin_str_is(a->verb, "get"))
		return (related(q, kind));
	if (one_of(a->verb, "create delete"))
		return (PIN_AUTHZ_ALLOW);
	if (!one_of(a->verb, "list watch"))
		return (PIN_AUTHZ_ABSTAIN);
	if (selects_node(q, "spec.nodeName"))
		return (PIN_AUTHZ_ALLOW);
	return (a->name.len > 0 ? related(q, kind) : no(q, "can only "
	    "list/watch pods with spec.nodeName field selector"));
}

/* ---- decisions ------------------------------------------------------ */

static const struct {
	const char	*group, *resource;
	int		(*may)(const struct question *, uint32_t kind);
	uint32_t	 kind, pad;
} divided[] = {
	{ "", "secrets", may_read, LINK_SECRET, 0 },
	{ "", "configmaps", may_read, LINK_CONFIGMAP, 0 },
	{ "", "pods", may_pod, LINK_POD, 0 },
	{ "", "nodes", may_node, 0, 0 },
	{ "", "serviceaccounts", may_account, LINK_ACCOUNT, 0 },
	{ "coordination.k8s.io", "leases", may_lease, 0, 0 },
	{ "", "persistentvolumeclaims", may_claim, LINK_CLAIM, 0 },
	{ "", "persistentvolumes", may_volume, LINK_VOLUME, 0 },
	{ "resource.k8s.io", "resourceclaims", may_get, LINK_RESOURCE_CLAIM,
	    0 },
	{ "resource.k8s.io", "resourceslices", may_slice, LINK_SLICE, 0 },
	{ "storage.k8s.io", "volumeattachments", may_get, LINK_ATTACHMENT,
	    0 },
	{ "storage.k8s.io", "csinodes", may_csinode, 0, 0 },
};

/* What every node may, whatever runs there. */
static const struct {
	const char	*group, *resources, *verbs;
} common[] = {
	{ "", "services", "get list watch" },
	{ "", "endpoints", "get" },
	{ "", "events", "create update patch" },
	{ "events.k8s.io", "events", "create update patch" },
	{ "authentication.k8s.io", "tokenreviews", "create" },
	{ "authorization.k8s.io", "subjectaccessreviews "
	    "localsubjectaccessreviews", "create" },
	{ "certificates.k8s.io", "certificatesigningrequests",
	    "create get list watch" },
	{ "node.k8s.io", "runtimeclasses", "get list watch" },
	{ "storage.k8s.io", "csidrivers", "get list watch" },
};

static int
node_authorize(void *self, struct pin_call *call, const struct pin_user *user,
    const struct pin_attributes *a)
{
	struct question q = { .node = self, .call = call, .a = a };
	size_t i;

	if (!pin_user_is_node(user, &q.name))
		return (PIN_AUTHZ_ABSTAIN);
	if (q.name.len == 0) {
		pin_call_note(call, "unknown node for user \"" PIN_SFMT "\"",
		    PIN_SARG(user->name));
		return (PIN_AUTHZ_ABSTAIN);
	}
	if (!a->is_resource)
		return (PIN_AUTHZ_ABSTAIN);
	for (i = 0; i < PIN_LEN(divided); i++)
		if (pin_str_is(a->resource, divided[i].resource) &&
		    pin_str_is(a->group, divided[i].group))
			return (divided[i].may(&q, divided[i].kind));
	for (i = 0; i < PIN_LEN(common); i++)
		if (a->subresource.len == 0 && pin_str_is(a->group,
		    common[i].group) && one_of(a->resource,
		    common[i].resources) && one_of(a->verb, common[i].verbs))
			return (PIN_AUTHZ_ALLOW);
	return (PIN_AUTHZ_ABSTAIN);
}

/* What a node may changes with every pod: there is no list of it. */
static int
node_rules(void *self, struct pin_call *call, const struct pin_user *user,
    struct pin_str namespace, pin_auth_rule_fn *emit, void *arg)
{
	struct pin_str name;

	(void)self;
	(void)namespace;
	(void)emit;
	(void)arg;
	if (!pin_user_is_node(user, &name))
		return (PIN_OK);
	return (pin_err_set(pin_call_err(call), PIN_EUNAVAIL, "node authorizer "
	    "does not support user rule resolution"));
}
