/* SPDX-License-Identifier: BSD-2-Clause
 *
 * tokens.c -- see tokens.h. What a token says of its life is read from itself;
 * whether it is genuine is nothing to its bearer.
 * Contract: tokens.h; TokenRequest as kubelet 1.35 makes it. */
#include "core/kubelet/tokens.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/base64.h"

#define TOKEN_S		3607
#define TOKEN_OLD_S	86400
#define TOKEN_MAX	((size_t)65536)
#define REFUSED_S	10		/* until it is asked for again */
#define AUDIENCE_MAX	512

/* One kind of token of one pod. */
struct token {
	struct token	*next;
	struct kpod	*pod;
	int64_t		 seconds;
	uint32_t	 is_missed;	/* to be asked for */
	uint32_t	 pad;
	/* With the lock. */
	char		*text;		/* NULL: none came */
	char		*refusal;	/* NULL: it was not refused last */
	int64_t		 refused_s;	/* in host time */
	struct api_call	 call;		/* loop */
	char		 account[256], audience[AUDIENCE_MAX];
};

/* asked_s: the end that was asked for. The server lets some live longer, for
 * programs that never read them again. */
struct life {
	int64_t		 from_s, to_s, asked_s;
};

/* ---- how long it lives ------------------------------------------- */

/* 0: this is no token. */
static int
token_life(const char *text, struct life *l)
{
	const char *dot = strchr(text, '.'), *end = dot != NULL ?
	    strchr(dot + 1, '.') : NULL;
	struct pin_obj *o = NULL;
	char *claims;
	size_t n = 0;
	int good;

	if (end == NULL)
		return (0);
	claims = pin_base64_decode((struct pin_str){ dot + 1, (size_t)(end -
	    dot - 1) }, &n);
	good = claims != NULL && pin_obj_parse(NULL, claims, n, &o, NULL) ==
	    PIN_OK && pin_obj_i64(o, pin_obj_get(o, pin_obj_root(o), "iat"),
	    &l->from_s) && pin_obj_i64(o, pin_obj_get(o, pin_obj_root(o),
	    "exp"), &l->to_s);
	l->asked_s = l->to_s;
	(void)pin_obj_i64(o, pin_obj_at(o, pin_obj_root(o), "kubernetes.io",
	    "warnafter", NULL), &l->asked_s);
	pin_obj_free(&o);
	free(claims);
	return (good);
}

int64_t
token_expiry_s(const char *token)
{
	struct life l = { 0, 0, 0 };

	return (token_life(token, &l) ? l.asked_s : 0);
}

/* As upstream: a fifth of its life is left, or it is a day old. */
static int64_t
renewal_s(const struct life *l)
{
	int64_t s = (l->asked_s - l->from_s) / 5 * 4;

	return (l->from_s + (s < TOKEN_OLD_S ? s : TOKEN_OLD_S));
}

static char *
read_file(const char *file)
{
	FILE *f = fopen(file, "r");
	char *text;
	size_t n;

	if (f == NULL)
		return (NULL);
	text = pin_xmalloc(TOKEN_MAX);
	n = fread(text, 1, TOKEN_MAX - 1, f);
	fclose(f);
	text[n] = '\0';
	return (text);
}

/* ---- the worker -------------------------------------------------- */

static struct token *
token_of(struct kpod *pod, struct pin_str audience, int64_t seconds)
{
	const struct pin_obj *o = pod->obj;
	struct pin_str account = pin_obj_str(o,
	    pin_obj_at(o, pin_obj_root(o), "spec", "serviceAccountName", NULL));
	struct token *t = pod->tokens;

	while (t != NULL && (t->seconds != seconds || !pin_str_is(audience,
	    t->audience)))
		t = t->next;
	if (t != NULL || audience.len >= AUDIENCE_MAX)
		return (t);
	t = pin_xcalloc(1, sizeof(*t));
	t->pod = pod;
	t->seconds = seconds;
	(void)str_copy(t->audience, sizeof(t->audience), audience);
	(void)str_copy(t->account, sizeof(t->account), account.len > 0 ?
	    account : PIN_STR("default"));
	t->next = pod->tokens;
	pod->tokens = t;
	return (t);
}

/* What came last, or what an agent before this one has written. */
static char *
newest(struct token *t, const char *file)
{
	char *text = NULL;

	pthread_mutex_lock(&t->pod->k->lock);
	if (t->text != NULL)
		text = pin_xstrdup(t->text);
	pthread_mutex_unlock(&t->pod->k->lock);
	return (text != NULL || file == NULL ? text : read_file(file));
}

/* Seconds until it may be asked for again, and why it was refused. */
static int64_t
refused_for(struct token *t, struct pin_err *err)
{
	int64_t now_s = (int64_t)(pin_host_now(t->pod->k->host) / 1000000000);
	int64_t s = 0;

	pthread_mutex_lock(&t->pod->k->lock);
	if (t->refusal != NULL)
		s = t->refused_s + REFUSED_S - now_s;
	if (s > 0)
		(void)pin_err_set(err, PIN_EFORBIDDEN, "failed to fetch token: "
		    "%s", t->refusal);
	pthread_mutex_unlock(&t->pod->k->lock);
	return (s > 0 ? s : 0);
}

int
token_get(struct kpod *pod, pin_node at, const char *file, char **out,
    struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node audience = pin_obj_get(o, at, "audience");
	int64_t seconds = TOKEN_S;

	(void)pin_obj_i64(o, pin_obj_get(o, at, "expirationSeconds"), &seconds);
	return (token_get_for(pod, pin_obj_str(o, audience), seconds, file, out,
	    err));
}

int
token_get_for(struct kpod *pod, struct pin_str audience, int64_t seconds,
    const char *file, char **out, struct pin_err *err)
{
	int64_t now_s = pin_host_wall(pod->k->host) / 1000000000, wait_s;
	struct token *t = token_of(pod, audience, seconds);
	struct pin_err refusal = PIN_ERR_INIT;
	struct life l = { 0, 0, 0 };

	*out = NULL;
	if (t == NULL)
		return (pin_err_set(err, PIN_EINVALID, "an audience of more "
		    "than %d bytes", AUDIENCE_MAX - 1));
	*out = newest(t, file);
	if (*out != NULL && (!token_life(*out, &l) || now_s < l.from_s ||
	    now_s >= l.to_s)) {
		free(*out);
		*out = NULL;
	}
	wait_s = *out != NULL ? renewal_s(&l) - now_s : 0;
	if (wait_s <= 0)
		wait_s = refused_for(t, &refusal);
	t->is_missed = wait_s == 0;
	if (wait_s > 0)
		pod_refresh_in(pod, (uint64_t)wait_s * 1000);
	if (*out != NULL)
		return (PIN_OK);
	if (wait_s > 0)
		return (pin_err_set(err, refusal.code, "%s", refusal.text));
	return (pin_err_set(err, PIN_EAGAIN, "the API server has not given a "
	    "token for %s yet", t->account));
}

/* ---- the loop ---------------------------------------------------- */

static void
on_token(struct api_call *call, const struct api_answer *a)
{
	struct token *t = call->arg;
	struct kpod *pod = t->pod;
	struct pin_obj *o = NULL;
	char *text = NULL, *refusal = NULL;
	struct pin_str s;

	if (a->rc == PIN_OK && pin_obj_parse(NULL, a->body.p, a->body.len, &o,
	    NULL) == PIN_OK) {
		s = pin_obj_str(o, pin_obj_at(o, pin_obj_root(o), "status",
		    "token", NULL));
		text = s.len > 0 ? pin_xstrndup(s.p, s.len) : NULL;
	}
	pin_obj_free(&o);
	if (text == NULL)
		refusal = pin_xstrdup(a->rc != PIN_OK ? a->why :
		    "the answer holds none");
	pthread_mutex_lock(&pod->k->lock);
	free(t->refusal);
	t->refusal = refusal;
	t->refused_s = (int64_t)(pin_host_now(pod->k->host) / 1000000000);
	if (text != NULL) {
		free(t->text);
		t->text = text;
	}
	pthread_mutex_unlock(&pod->k->lock);
	atomic_store(&pod->is_stale, 1);
	pods_kick(pod);
}

static void
ask(struct token *t)
{
	struct kpod *pod = t->pod;
	struct pin_out body;
	char target[512];

	(void)snprintf(target, sizeof(target), "/api/v1/namespaces/%s/"
	    "serviceaccounts/%s/token", pod->ns, t->account);
	pin_out_init(&body, NULL, KUBELET_TEXT_MAX);
	pin_out_printf(&body, "{\"apiVersion\":\"authentication.k8s.io/v1\","
	    "\"kind\":\"TokenRequest\",\"spec\":{\"audiences\":[");
	if (t->audience[0] != '\0')
		pin_json_quote(&body, pin_str(t->audience));
	pin_out_printf(&body, "],\"expirationSeconds\":%lld,"
	    "\"boundObjectRef\":{\"apiVersion\":\"v1\",\"kind\":\"Pod\","
	    "\"name\":\"%s\",\"uid\":\"%s\"}}}", (long long)t->seconds,
	    pod->name, pod->uid);
	t->call.done = on_token;
	t->call.arg = t;
	t->call.flags = API_ANY;
	api_send(&pod->k->api, &t->call, &(struct api_request){
	    .method = "POST", .target = target, .type = API_JSON,
	    .body = { body.p, body.len } });
	pin_out_fini(&body);
}

void
tokens_follow(struct kpod *pod)
{
	struct token *t;

	for (t = pod->tokens; t != NULL; t = t->next)
		if (t->is_missed && !api_active(&t->call))
			ask(t);
}

void
tokens_leave(struct kpod *pod)
{
	struct token *t;

	while ((t = pod->tokens) != NULL) {
		pod->tokens = t->next;
		api_stop(&t->call);
		free(t->text);
		free(t->refusal);
		free(t);
	}
}
