/* SPDX-License-Identifier: BSD-2-Clause
 *
 * request.c -- collects what a driver is told about a mount from the pod, the
 * PersistentVolume, the CSIDriver, Secrets and service account tokens.
 * The pod's worker. Contract: storage/v1 CSIDriverSpec; PIN_EAGAIN for an
 * object that has not arrived yet (needs.h). */
#include <pintle/crypto.h>

#include <stdlib.h>

#include "core/kubelet/claim.h"
#include "core/kubelet/csi/csi_int.h"
#include "core/kubelet/needs.h"
#include "core/kubelet/tokens.h"
#include "lib/timefmt/timefmt.h"

#define KEY(name)	PIN_STR("csi.storage.k8s.io/" name)
#define TOKEN_DEFAULT_S	3600

struct builder {
	const struct csi_use *use;
	struct csi_request *request;
	const struct pin_obj *owner;	/* the PersistentVolume or the pod */
	pin_node	 source;	/* its member `csi` */
	struct pin_obj	*csidriver;	/* empty if there is none */
	struct pin_err	*err;
};

static pin_node
source_node(const struct csi_use *use, const struct pin_obj **owner)
{
	*owner = use->pv != NULL ? use->pv : use->pod->obj;
	if (use->pv != NULL)
		return (csi_member(*owner, "spec", "csi"));
	return (pin_obj_get(*owner, use->volume, "csi"));
}

struct pin_str
csi_source(const struct csi_use *use, const char *member)
{
	const struct pin_obj *owner;
	pin_node source = source_node(use, &owner);

	return (pin_obj_str(owner, pin_obj_get(owner, source, member)));
}

/* Replaces an earlier value, so that volumeAttributes cannot forge the pod's
 * identity. A full arena is noticed once, by csi_request_new. */
static void
set_pair(struct builder *b, struct csi_pair **at, struct pin_str key,
    struct pin_str value)
{
	struct pin_arena *arena = b->request->arena;

	while (*at != NULL && !pin_str_eq((*at)->key, key))
		at = &(*at)->next;
	if (*at == NULL)
		*at = pin_arena_zalloc(arena, sizeof(**at));
	if (*at == NULL)
		return;
	(*at)->key = pin_arena_str(arena, key);
	(*at)->value = pin_arena_str(arena, value);
}

static int
read_object(struct builder *b, int kind, const char *ns, struct pin_str name,
    struct pin_obj **out)
{
	struct pin_err why = PIN_ERR_INIT;
	struct pin_buf *bytes = NULL;
	int rc = need_get_in(b->use->pod, kind, ns, name, &bytes, &why);

	if (rc == PIN_OK)
		rc = pin_obj_parse(NULL, csi_bytes(bytes).p, bytes->len, out,
		    &why);
	else if (rc == PIN_ENOTFOUND && kind == NEED_CSIDRIVER)
		rc = pin_obj_parse(NULL, "{}", 2, out, &why);
	pin_buf_put(&bytes);
	if (rc != PIN_OK)
		*b->err = why;
	return (rc);
}

/* ---- the CSIDriver ---------------------------------------------------- */

static int
driver_wants(const struct builder *b, const char *option)
{
	const struct pin_obj *o = b->csidriver;

	return (pin_obj_true(o, csi_member(o, "spec", option)));
}

static int
check_lifecycle_mode(const struct builder *b)
{
	const struct pin_obj *o = b->csidriver;
	const char *wanted = b->use->pv != NULL ? "Persistent" : "Ephemeral";
	struct pin_str driver = csi_source(b->use, "driver");
	pin_node modes = csi_member(o, "spec", "volumeLifecycleModes");
	pin_node mode = pin_obj_first(o, modes);

	if (mode == 0 && b->use->pv != NULL)
		return (PIN_OK);
	for (; mode != 0; mode = pin_obj_next(o, mode))
		if (pin_str_is(pin_obj_str(o, mode), wanted))
			return (PIN_OK);
	return (pin_err_set(b->err, PIN_ENOTFOUND, "volume mode \"%s\" not "
	    "supported by driver " PIN_SFMT ": no CSIDriver lists it in "
	    "volumeLifecycleModes", wanted, PIN_SARG(driver)));
}

/* ---- secrets and tokens ----------------------------------------------- */

static int
add_secret(struct builder *b, const char *reference, struct csi_pair **map)
{
	const struct pin_obj *o = b->owner;
	pin_node ref = pin_obj_get(o, b->source, reference), item;
	struct pin_str name = pin_obj_str(o, pin_obj_get(o, ref, "name"));
	struct pin_str ns = pin_obj_str(o, pin_obj_get(o, ref, "namespace"));
	char ns_text[sizeof(b->use->pod->ns)];
	struct pin_obj *secret = NULL;

	if (ref == 0)
		return (PIN_OK);
	if (b->use->pv == NULL)
		ns = pin_str(b->use->pod->ns);
	str_copy(ns_text, sizeof(ns_text), ns);
	if (read_object(b, NEED_SECRET, ns_text, name, &secret) != PIN_OK)
		return (pin_err_wrap(b->err, "%s", reference));
	item = pin_obj_first(secret,
	    pin_obj_get(secret, pin_obj_root(secret), "data"));
	for (; item != 0; item = pin_obj_next(secret, item)) {
		size_t len = 0;
		char *text = pin_base64_decode(pin_obj_str(secret, item), &len);

		if (text != NULL)
			set_pair(b, map, pin_obj_key(secret, item),
			    (struct pin_str){ text, len });
		free(text);
	}
	pin_obj_free(&secret);
	return (PIN_OK);
}

static int
add_secrets(struct builder *b)
{
	struct csi_request *r = b->request;
	int rc = add_secret(b, "nodeStageSecretRef", &r->stage_secrets);

	if (rc == PIN_OK)
		rc = add_secret(b, "nodePublishSecretRef", &r->publish_secrets);
	if (rc != PIN_OK || b->use->claim == NULL)
		return (rc);
	rc = add_secret(b, "nodeExpandSecretRef", &r->expand_secrets);
	if (rc == PIN_ENOTFOUND && !csi_expansion_is_pending(b->use->claim))
		return (PIN_OK);
	return (rc);
}

static int
put_token(struct builder *b, pin_node request, struct pin_out *json)
{
	const struct pin_obj *o = b->csidriver;
	pin_node lifetime = pin_obj_get(o, request, "expirationSeconds");
	struct pin_str audience;
	int64_t seconds = TOKEN_DEFAULT_S;
	char expiry[PIN_TIME_TEXT_MAX], *token;
	int rc;

	audience = pin_obj_str(o, pin_obj_get(o, request, "audience"));
	(void)pin_obj_i64(o, lifetime, &seconds);
	rc = token_get_for(b->use->pod, audience, seconds, NULL, &token,
	    b->err);
	if (rc != PIN_OK)
		return (rc);
	(void)pin_time_format(token_expiry_s(token), expiry);
	pin_json_quote(json, audience);
	pin_out_cstr(json, ":{\"token\":");
	pin_json_quote(json, pin_str(token));
	pin_out_printf(json, ",\"expirationTimestamp\":\"%s\"}", expiry);
	free(token);
	return (PIN_OK);
}

static int
add_tokens(struct builder *b)
{
	const struct pin_obj *o = b->csidriver;
	pin_node item = pin_obj_first(o,
	    csi_member(o, "spec", "tokenRequests"));
	struct csi_pair **map = &b->request->publish_attributes;
	struct pin_out json;
	int rc = PIN_OK;

	if (item == 0)
		return (PIN_OK);
	pin_out_init(&json, b->request->arena, CSI_REQUEST_MAX);
	for (; item != 0 && rc == PIN_OK; item = pin_obj_next(o, item)) {
		pin_out_char(&json, json.len == 0 ? '{' : ',');
		rc = put_token(b, item, &json);
	}
	pin_out_char(&json, '}');
	if (driver_wants(b, "serviceAccountTokenInSecrets"))
		map = &b->request->publish_secrets;
	set_pair(b, map, KEY("serviceAccount.tokens"),
	    (struct pin_str){ json.p, json.len });
	return (rc);
}

/* ---- the volume and the pod ------------------------------------------- */

static void
add_attributes(struct builder *b, struct csi_pair **map)
{
	const struct pin_obj *o = b->owner;
	pin_node attributes = pin_obj_get(o, b->source, "volumeAttributes");
	pin_node item = pin_obj_first(o, attributes);

	for (; item != 0; item = pin_obj_next(o, item))
		set_pair(b, map, pin_obj_key(o, item), pin_obj_str(o, item));
}

static void
add_pod_info(struct builder *b, struct csi_pair **map)
{
	const struct kpod *pod = b->use->pod;

	set_pair(b, map, KEY("pod.name"), pin_str(pod->name));
	set_pair(b, map, KEY("pod.namespace"), pin_str(pod->ns));
	set_pair(b, map, KEY("pod.uid"), pin_str(pod->uid));
	set_pair(b, map, KEY("serviceAccount.name"),
	    csi_text(pod->obj, "spec", "serviceAccountName"));
	set_pair(b, map, KEY("ephemeral"),
	    pin_str(b->use->pv == NULL ? "true" : "false"));
}

static struct pin_str
claim_name(const struct pin_obj *pod, pin_node volume)
{
	return (pin_obj_str(pod, pin_obj_at(pod, volume,
	    "persistentVolumeClaim", "claimName", NULL)));
}

/* Volumes of a pod that name the same claim share one mount. */
static int
is_read_only(const struct builder *b)
{
	const struct pin_obj *pod = b->use->pod->obj;
	struct pin_str claim = claim_name(pod, b->use->volume);
	pin_node flag = pin_obj_get(b->owner, b->source, "readOnly");
	pin_node v = pin_obj_first(pod, csi_member(pod, "spec", "volumes"));

	if (pin_obj_true(b->owner, flag))
		return (1);
	for (; v != 0; v = pin_obj_next(pod, v))
		if (pin_str_eq(claim_name(pod, v), claim) &&
		    !claim_read_only(pod, v))
			return (0);
	return (1);
}

static int
policy_allows_chown(const struct builder *b)
{
	struct pin_str policy = csi_text(b->csidriver, "spec", "fsGroupPolicy");
	const struct pin_obj *pv = b->use->pv;

	if (pin_str_is(policy, "File"))
		return (1);
	if (pin_str_is(policy, "None") || b->request->fs_type.len == 0)
		return (0);
	return (pv == NULL || pin_has_access_mode(pv, "ReadWriteOnce") ||
	    pin_has_access_mode(pv, "ReadWriteOncePod"));
}

static void
add_fs_group(struct builder *b)
{
	struct csi_request *r = b->request;
	const struct pin_obj *o = b->use->pod->obj;
	pin_node context = csi_member(o, "spec", "securityContext");
	pin_node policy = pin_obj_get(o, context, "fsGroupChangePolicy");

	r->fs_group = -1;
	(void)pin_obj_i64(o, pin_obj_get(o, context, "fsGroup"), &r->fs_group);
	r->may_chown = r->fs_group >= 0 && !r->is_read_only &&
	    policy_allows_chown(b);
	/* Under a running pod, only files that the driver rewrites need it. */
	if (pod_running(b->use->pod) > 0 && !r->requires_republish)
		r->may_chown = 0;
	r->chown_on_mismatch_only =
	    pin_str_is(pin_obj_str(o, policy), "OnRootMismatch");
}

static int
build_request(struct builder *b)
{
	const struct csi_use *use = b->use;
	struct csi_request *r = b->request;
	int rc = read_object(b, NEED_CSIDRIVER, "", csi_source(use, "driver"),
	    &b->csidriver);

	if (rc == PIN_OK)
		rc = check_lifecycle_mode(b);
	if (rc != PIN_OK)
		return (rc);
	if (use->pv != NULL) {
		r->pv = pin_obj_copy(r->arena, use->pv);
		r->claim = pin_obj_copy(r->arena, use->claim);
		r->requires_attach = pin_csi_requires_attach(b->csidriver);
	}
	r->requires_republish = driver_wants(b, "requiresRepublish");
	r->fs_type = pin_arena_str(r->arena, csi_source(use, "fsType"));
	r->is_read_only = is_read_only(b);
	add_fs_group(b);
	add_attributes(b, &r->stage_attributes);
	add_attributes(b, &r->publish_attributes);
	if (driver_wants(b, "podInfoOnMount"))
		add_pod_info(b, &r->publish_attributes);
	rc = add_secrets(b);
	return (rc == PIN_OK ? add_tokens(b) : rc);
}

int
csi_request_new(const struct csi_use *use, struct csi_request **out,
    struct pin_err *err)
{
	struct builder b = { .use = use, .err = err };
	int rc;

	b.request = pin_xcalloc(1, sizeof(*b.request));
	b.request->arena = pin_arena_new(CSI_REQUEST_MAX);
	b.source = source_node(use, &b.owner);
	if (b.request->arena == NULL)
		rc = pin_err_set(err, PIN_ENOMEM, "out of memory");
	else
		rc = build_request(&b);
	if (rc == PIN_OK && pin_arena_full(b.request->arena))
		rc = pin_err_set(err, PIN_ELIMIT, "attributes and secrets take "
		    "more than %zu bytes", CSI_REQUEST_MAX);
	pin_obj_free(&b.csidriver);
	if (rc != PIN_OK)
		csi_request_free(&b.request);
	*out = b.request;
	return (rc);
}

void
csi_request_free(struct csi_request **request)
{
	if (*request != NULL && (*request)->arena != NULL)
		pin_arena_free(&(*request)->arena);
	free(*request);
	*request = NULL;
}
