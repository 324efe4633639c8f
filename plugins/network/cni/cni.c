/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cni -- network plugin: each pod gets a network namespace, which the programs
 * of a standard CNI configuration connect.
 * An attachment is cached before anything is created and dropped after all is
 * gone, so the next agent can undo whatever a killed one has begun.
 * Work pool; blocks while those programs run.
 * Contract: pintle/network.h; docs/cni.md. */
#include "cni.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/net/netns.h"

static pin_open_fn cni_open;
static pin_close_fn cni_close;
static pin_network_start_fn cni_start;
static pin_network_setup_fn cni_setup;
static pin_network_teardown_fn cni_teardown;
static pin_network_known_fn cni_known;

static const struct pin_network_ops cni_ops = {
	.size = sizeof(cni_ops),
	.setup = cni_setup, .teardown = cni_teardown,
	.start = cni_start, .known = cni_known,
};

static const struct pin_option cni_options[] = {
	{ "conf-dir", PIN_OPT_PATH, 0, "/etc/cni/net.d",
	    "folder of network configurations; the first by name is used",
	    0, 0 },
	{ "path", PIN_OPT_STRING, 0,
	    "/opt/cni/bin:/usr/lib/cni:/usr/libexec/cni",
	    "folders of the CNI programs, separated by colons", 0, 0 },
	{ "timeout", PIN_OPT_DURATION, 0, "1m",
	    "after which a CNI program is killed", 100, 600000 },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(NETWORK),
	.name = "cni", .version = "1.0",
	.summary = "connects pods with the plugins of a CNI configuration",
	.options = cni_options, .ops = &cni_ops,
	.open = cni_open, .close = cni_close,
};

/* ---- attachments ------------------------------------------------------ */

/* PIN_ENOTFOUND: it is not cached, and a->obj is NULL. */
static int
attachment_open(const struct cni *cni, const char *uid, struct attachment *a,
    struct pin_err *err)
{
	*a = (struct attachment){ .uid = uid };
	(void)snprintf(a->netns, sizeof(a->netns), "%s/pintle-cni-%s-%s",
	    NETNS_DIR, cni->names.id, uid);
	return (cache_read(cni, a, err));
}

/* A configuration that made ADD fail often makes DEL fail too. Insisting on DEL
 * would then block the pod even after the configuration is repaired. */
static int
detach(const struct cni *cni, const struct attachment *a, int was_complete,
    struct pin_err *err)
{
	int rc = chain_del(cni, a, err);

	if (rc != PIN_OK && was_complete)
		return (rc);
	if (rc != PIN_OK)
		pin_env_log(cni->env, PIN_LOG_WARN, "pod %s: undoing an "
		    "incomplete ADD: %s", a->uid, err->text);
	rc = netns_remove(a->netns, err);
	if (rc == PIN_OK)
		cache_drop(cni, a);
	return (rc);
}

static int
describe_attachment(struct cni *cni, const struct pin_pod_net *pod,
    struct attachment *a, struct pin_err *err)
{
	pin_node root;
	int rc;

	a->obj = pin_obj_new(NULL);
	if (a->obj == NULL)
		return (pin_err_set(err, PIN_ENOMEM, "out of memory"));
	root = pin_obj_root(a->obj);
	(void)pin_obj_set_str(a->obj, root, "namespace",
	    pin_str(pod->namespace));
	(void)pin_obj_set_str(a->obj, root, "name", pin_str(pod->name));
	rc = config_load(cni, a, err);
	if (rc == PIN_OK)
		rc = capabilities_collect(cni, pod->pod, a, err);
	return (rc);
}

static int
attach(struct cni *cni, const struct pin_pod_net *pod, struct attachment *a,
    struct pin_pod_net_result *res, struct pin_err *err)
{
	struct pin_err undo_err = PIN_ERR_INIT;
	int rc = describe_attachment(cni, pod, a, err);

	if (rc == PIN_OK)
		rc = cache_write(cni, a, err);
	if (rc != PIN_OK)
		return (rc);
	rc = pod_netns_make(a->netns, pod->userns, err);
	if (rc == PIN_OK)
		rc = chain_add(cni, a, err);
	if (rc == PIN_OK)
		rc = result_read(a, res, err);
	if (rc == PIN_OK)
		rc = cache_write(cni, a, err);
	if (rc != PIN_OK) {
		res->nips = 0;
		(void)detach(cni, a, 0, &undo_err);
	}
	return (rc);
}

/* For a pod that is in the cache. It starts afresh if the agent was killed
 * during ADD, or if a reboot has taken the namespace. */
static int
reattach(struct cni *cni, const struct pin_pod_net *pod, struct attachment *a,
    struct pin_pod_net_result *res, struct pin_err *err)
{
	int is_complete = attachment_get(a, "result") != 0, rc;

	if (is_complete && (pod->is_running || pod_netns_exists(a->netns)))
		return (result_read(a, res, err));
	rc = detach(cni, a, is_complete, err);
	pin_obj_free(&a->obj);
	return (rc == PIN_OK ? attach(cni, pod, a, res, err) : rc);
}

/* ---- pods ------------------------------------------------------------- */

/* The agent knows this pod, so cni_known has to leave it alone. */
static void
adopt_inherited(struct cni *cni, const char *uid)
{
	(void)pthread_mutex_lock(&cni->lock);
	for (struct net_pod **at = &cni->inherited; *at != NULL;
	    at = &(*at)->next) {
		struct net_pod *pod = *at;

		if (strcmp(pod->uid, uid) == 0) {
			*at = pod->next;
			net_pod_free(pod);
			break;
		}
	}
	(void)pthread_mutex_unlock(&cni->lock);
}

static PIN_OWN struct net_pod *
pop_inherited(struct cni *cni)
{
	struct net_pod *pod;

	(void)pthread_mutex_lock(&cni->lock);
	pod = cni->inherited;
	if (pod != NULL)
		cni->inherited = pod->next;
	(void)pthread_mutex_unlock(&cni->lock);
	return (pod);
}

static int
cni_setup(void *self, const struct pin_pod_net *pod,
    struct pin_pod_net_result *res, struct pin_err *err)
{
	struct cni *cni = self;
	struct attachment a;
	int rc;

	adopt_inherited(cni, pod->uid);
	rc = attachment_open(cni, pod->uid, &a, err);
	/* One that runs without an attachment was started by plugin host. */
	if (rc == PIN_ENOTFOUND && (pod->host_network || pod->is_running)) {
		pod_use_node_network(pod, res);
		return (PIN_OK);
	}
	if (rc == PIN_ENOTFOUND)
		rc = attach(cni, pod, &a, res, err);
	else if (rc == PIN_OK)
		rc = reattach(cni, pod, &a, res, err);
	if (a.obj != NULL)
		pin_obj_free(&a.obj);
	return (rc);
}

static int
detach_by_uid(const struct cni *cni, const char *uid, struct pin_err *err)
{
	struct attachment a;
	int rc = attachment_open(cni, uid, &a, err);

	if (rc != PIN_OK)
		return (rc == PIN_ENOTFOUND ? PIN_OK : rc);
	rc = detach(cni, &a, attachment_get(&a, "result") != 0, err);
	pin_obj_free(&a.obj);
	return (rc);
}

static int
cni_teardown(void *self, const struct pin_pod_net *pod, struct pin_err *err)
{
	adopt_inherited(self, pod->uid);
	return (detach_by_uid(self, pod->uid, err));
}

static void
cni_known(void *self, const char *const *uids, uint32_t n)
{
	struct pin_err err = PIN_ERR_INIT;
	struct cni *cni = self;
	struct net_pod *pod;

	while ((pod = pop_inherited(cni)) != NULL) {
		if (!uid_is_listed(pod->uid, uids, n) &&
		    detach_by_uid(cni, pod->uid, &err) != PIN_OK)
			(void)pin_env_event(cni->env, NULL, "Warning",
			    "PodNetworkFailed", "the network of deleted pod %s "
			    "stays until the agent is restarted: %s", pod->uid,
			    err.text);
		net_pod_free(pod);
	}
}

/* ---- life ------------------------------------------------------------- */

static int
cni_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct cni *cni = pin_xcalloc(1, sizeof(*cni));

	(void)err;
	cni->env = env;
	cni->conf = conf;
	(void)pthread_mutex_init(&cni->lock, NULL);
	*self = cni;
	return (PIN_OK);
}

static int
cni_start(void *self, const struct pin_network_node *node, struct pin_err *err)
{
	struct cni *cni = self;
	int rc = pod_netns_supported(err);

	cni->node = pin_xstrdup(node->name);
	names_make(&cni->names, cni->env, node->name);
	return (rc == PIN_OK ? cache_scan(cni, err) : rc);
}

static void
cni_close(void *self)
{
	struct cni *cni = self;
	struct net_pod *pod;

	if (cni->nodes != NULL)
		pin_view_close(&cni->nodes);
	while ((pod = pop_inherited(cni)) != NULL)
		net_pod_free(pod);
	(void)pthread_mutex_destroy(&cni->lock);
	free(cni->node);
	free(cni);
}
