/* SPDX-License-Identifier: BSD-2-Clause
 *
 * identity.c -- see identity.h. Each credential is a certificate and its key in
 * DATA/run/kubelet, from where TLS reads them; those that the agent got for
 * itself are kept in DATA/pki as well, for the next start.
 * Contract: identity.h. */
#include "core/kubelet/identity.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/renewal.h"
#include "core/net/tls/tls.h"
#include "core/pki/pki.h"

#define PEM_MAX		((size_t)1 << 20)
#define LOOK_MAX_S	3600		/* until the next look at the clock */
#define SELF_S		INT64_C(86400)	/* what we vouch for ourselves */

/* A context of the kubeconfig, in use. */
struct place {
	struct place	*next;
	struct kubeconfig kc;
	struct kubeconfig_url url;
};

struct identity {
	struct kubelet	*k;
	const struct kubelet_opts *o;
	struct place	*places;
	struct tls_server *server;
	struct renewal	*renewal;	/* a request under way, or NULL */
	int		 has_proxy;	/* a context of its own */
	int		 has_told;	/* that the kubeconfig cannot be read */
	struct pin_timer timer;
};

static struct identity *
identity_of(struct kubelet *k)
{
	if (k->identity == NULL) {
		k->identity = pin_xcalloc(1, sizeof(*k->identity));
		k->identity->k = k;
	}
	return (k->identity);
}

/* ---- credentials ------------------------------------------------------ */

enum { CLIENT, PROXY, SERVING };

/* `kept`: where its successor is, that the agent asked for. */
static const struct {
	const char	*file, *kept;
} credentials[] = {
	[CLIENT] = { "client", "kubelet-client" },
	[PROXY] = { PKI_PROXY_CONTEXT, NULL },
	[SERVING] = { "serving", "kubelet-serving" },
};

static void
path_of(const struct kubelet *k, int which, int kept, const char *ending,
    char out[KUBELET_PATH_MAX])
{
	snprintf(out, KUBELET_PATH_MAX, "%s/%s/%s.%s", k->data, kept ? "pki" :
	    "run/kubelet", kept ? credentials[which].kept :
	    credentials[which].file, ending);
}

/* Heap; NULL: not there. */
static char *
text_of(const struct kubelet *k, int which, int kept, const char *ending)
{
	char path[KUBELET_PATH_MAX], *text = NULL;
	size_t len;

	path_of(k, which, kept, ending, path);
	(void)pin_path_slurp(k->host, path, PEM_MAX, &text, &len, NULL);
	return (text);
}

static void
drop(char *secret)
{
	if (secret != NULL)
		tls_wipe(secret, strlen(secret));
	free(secret);
}

static int
save(struct kubelet *k, int which, int kept, const char *cert,
    const char *key, struct pin_err *err)
{
	char path[KUBELET_PATH_MAX];
	int rc;

	path_of(k, which, kept, "key", path);
	rc = pin_path_replace(k->host, path, key, strlen(key),
	    PIN_FILE_PRIVATE, err);
	path_of(k, which, kept, "crt", path);
	if (rc == PIN_OK)
		rc = pin_path_replace(k->host, path, cert, strlen(cert),
		    PIN_FILE_PRIVATE, err);
	return (rc);
}

/* When it must be followed by another; INT64_MAX: there is none. */
static int64_t
due(const struct kubelet *k, int which)
{
	char *cert = text_of(k, which, 0, "crt");
	int64_t at = cert != NULL ? tls_cert_due(cert) : INT64_MAX;

	free(cert);
	return (at);
}

/* What the agent got itself, where that lives longer than the kubeconfig's and
 * is of the same authority. */
static int
prefer_kept(struct kubelet *k, int which, const char *ca_path)
{
	char *kept = text_of(k, which, 1, "crt"), *key, *now, *ca = NULL;
	struct pin_err err = PIN_ERR_INIT;
	size_t len;
	int used = 0;

	if (kept == NULL)
		return (0);
	key = text_of(k, which, 1, "key");
	now = text_of(k, which, 0, "crt");
	(void)pin_path_slurp(k->host, ca_path, PEM_MAX, &ca, &len, NULL);
	if (key != NULL && ca != NULL && tls_cert_signed_by(kept, ca) &&
	    (now == NULL || tls_cert_end(kept) > tls_cert_end(now)))
		used = save(k, which, 0, kept, key, &err) == PIN_OK;
	free(kept);
	free(now);
	free(ca);
	drop(key);
	return (used);
}

/* ---- to the API server ------------------------------------------------ */

int
kubelet_remote(struct kubelet *k, const struct kubelet_opts *o,
    const char *context, struct tls_client **tls,
    struct transport_remote_opts *t, struct pin_err *err)
{
	struct identity *id = identity_of(k);
	struct place *p = pin_xcalloc(1, sizeof(*p));
	int rc;

	p->next = id->places;
	id->places = p;
	rc = kubeconfig_load(k->host, k->data, o->kubeconfig, context, &p->kc,
	    err);
	if (rc == PIN_OK)
		rc = kubeconfig_url(o->server != NULL ? o->server :
		    p->kc.server, &p->url, err);
	if (rc == PIN_OK)
		rc = kubeconfig_resolve(&p->url, &t->addr, err);
	if (rc != PIN_OK)
		return (rc);
	id->has_proxy |= context != NULL;
	if (context == NULL && p->kc.cert[0] != '\0' && o->remote)
		(void)prefer_kept(k, CLIENT, p->kc.ca);
	rc = kubeconfig_tls(k->host, &p->kc, tls, err);
	t->tls = *tls;
	t->name = p->kc.name;
	t->path = p->url.path;
	t->bearer = p->kc.token[0] != '\0' ? p->kc.token : NULL;
	t->bearer_file = p->kc.token_file[0] != '\0' ? p->kc.token_file :
	    NULL;
	return (rc);
}

/* ---- to those who ask the agent --------------------------------------- */

/* One of the API server's authority, that the agent kept; the client's where it
 * is one for servers too (`pintle node config`); else one that only says so
 * itself, until the API server has given another. */
static int
serving_first(struct kubelet *k, const char *ca, struct pin_err *err)
{
	const char *names[] = { k->node, NULL };
	struct tls_cert_spec spec = { .flags = TLS_CERT_SERVER, .seconds =
	    SELF_S, .cn = k->node, .dns = names };
	char *cert, *key;
	int rc;

	cert = text_of(k, CLIENT, 0, "crt");
	key = text_of(k, CLIENT, 0, "key");
	/* At the dawn of time nothing is due: only names and usage count. */
	if (cert == NULL || key == NULL || !tls_cert_covers(cert, &spec, 0)) {
		free(cert);
		drop(key);
		rc = tls_cert_make(k->host, &spec, NULL, NULL, &cert, &key,
		    err);
		if (rc != PIN_OK)
			return (rc);
	}
	rc = save(k, SERVING, 0, cert, key, err);
	free(cert);
	drop(key);
	if (rc == PIN_OK)
		(void)prefer_kept(k, SERVING, ca);
	return (rc);
}

static int
knows_authority(const struct identity *id, const char *ca)
{
	const struct place *p;

	for (p = id->places; p != NULL; p = p->next)
		if (strcmp(p->kc.ca, ca) == 0)
			return (1);
	return (0);
}

int
identity_server(struct kubelet *k, const struct kubelet_opts *o,
    struct tls_server **out, struct pin_err *err)
{
	struct identity *id = identity_of(k);
	char cert[KUBELET_PATH_MAX], key[KUBELET_PATH_MAX],
	    ca[KUBELET_PATH_MAX];
	int rc;

	(void)o;
	*out = NULL;
	snprintf(ca, sizeof(ca), "%s/run/kubelet/ca.crt", k->data);
	/* The agent answers whom the cluster's authority vouches for; without
	 * one that could be anybody. */
	if (!knows_authority(id, ca)) {
		pin_log(k->host, PIN_LOG_WARN, "the kubeconfig has no "
		    "certificate-authority: nobody can ask this node for "
		    "logs");
		return (PIN_OK);
	}
	path_of(k, SERVING, 0, "crt", cert);
	path_of(k, SERVING, 0, "key", key);
	rc = serving_first(k, ca, err);
	if (rc == PIN_OK)
		rc = tls_server_open(k->host, cert, key, ca, &id->server,
		    err);
	*out = id->server;
	return (rc);
}

/* ---- while it runs ---------------------------------------------------- */

static int64_t
now_s(const struct kubelet *k)
{
	return (pin_host_wall(k->host) / 1000000000);
}

static void
tell(struct kubelet *k, int rc, const char *what, const struct pin_err *err)
{
	if (rc == PIN_OK)
		pin_log(k->host, PIN_LOG_INFO, "%s renewed", what);
	else
		pin_log(k->host, PIN_LOG_WARN, "%s not renewed: %s", what,
		    err->text);
}

/* A proxy without a context of its own has the node's certificate. */
static int
take_over(struct kubelet *k, struct pin_err *err)
{
	int rc = tls_client_reload(k->tls, err);

	if (rc == PIN_OK && k->proxy_tls != NULL)
		rc = tls_client_reload(k->proxy_tls, err);
	return (rc);
}

/* The file may have been replaced: on the API server's own data directory that
 * server does it. */
static void
read_again(struct identity *id)
{
	struct kubeconfig *kc = pin_xcalloc(1, sizeof(*kc));
	struct pin_err err = PIN_ERR_INIT;
	struct kubelet *k = id->k;
	int64_t now = now_s(k);
	int was_due = due(k, CLIENT) <= now, rc;

	rc = kubeconfig_load(k->host, k->data, id->o->kubeconfig, NULL, kc,
	    &err);
	if (rc == PIN_OK && id->o->remote)
		(void)prefer_kept(k, CLIENT, kc->ca);
	if (rc == PIN_OK && id->has_proxy)
		rc = kubeconfig_load(k->host, k->data, id->o->kubeconfig,
		    PKI_PROXY_CONTEXT, kc, &err);
	if (rc == PIN_OK && due(k, CLIENT) > now)
		rc = take_over(k, &err);
	/* What fails is tried each second, and told once. */
	if (rc != PIN_OK ? !id->has_told : was_due && due(k, CLIENT) > now)
		tell(k, rc, "the node's certificate", &err);
	id->has_told = rc != PIN_OK;
	tls_wipe(kc, sizeof(*kc));
	free(kc);
}

/* Nobody gives the proxy's certificate anew to an agent elsewhere: from then on
 * it asks as the node, which may read as much. */
static void
proxy_as_node(struct identity *id)
{
	struct kubelet *k = id->k;
	char *cert = text_of(k, CLIENT, 0, "crt"),
	    *key = text_of(k, CLIENT, 0, "key");
	struct pin_err err = PIN_ERR_INIT;
	int rc = PIN_OK;

	if (cert != NULL && key != NULL) {
		rc = save(k, PROXY, 0, cert, key, &err);
		if (rc == PIN_OK)
			rc = tls_client_reload(k->proxy_tls, &err);
		tell(k, rc, "the proxy's certificate", &err);
	}
	free(cert);
	drop(key);
}

/* On the API server's own data directory the node's certificate is one for
 * servers too, and comes anew by itself. */
static void
serve_as_client(struct identity *id)
{
	struct kubelet *k = id->k;
	char ca[KUBELET_PATH_MAX];
	struct pin_err err = PIN_ERR_INIT;
	int rc;

	snprintf(ca, sizeof(ca), "%s/run/kubelet/ca.crt", k->data);
	rc = serving_first(k, ca, &err);
	if (rc == PIN_OK)
		rc = tls_server_reload(id->server, &err);
	tell(k, rc, "the node's serving certificate", &err);
}

static void
renewed(void *arg, int which, const char *cert, const char *key)
{
	struct identity *id = arg;
	struct pin_err err = PIN_ERR_INIT;
	struct kubelet *k = id->k;
	char dir[KUBELET_PATH_MAX];
	int rc;

	if (cert != NULL) {
		snprintf(dir, sizeof(dir), "%s/pki", k->data);
		rc = pin_path_mkdir(k->host, dir, &err);
		if (rc == PIN_OK)
			rc = save(k, which, 1, cert, key, &err);
		if (rc == PIN_OK)
			rc = save(k, which, 0, cert, key, &err);
		if (rc == PIN_OK)
			rc = which == CLIENT ? take_over(k, &err) :
			    tls_server_reload(id->server, &err);
		tell(k, rc, which == CLIENT ? "the node's certificate" :
		    "the node's serving certificate", &err);
	}
	renewal_free(&id->renewal);
	pin_timer_start(&id->timer, cert != NULL ? 1 : RENEWAL_AGAIN_MS);
}

int64_t
identity_ends(const struct kubelet *k, int serving)
{
	char *cert = text_of(k, serving ? SERVING : CLIENT, 0, "crt");
	int64_t at = cert != NULL ? tls_cert_end(cert) : 0;

	free(cert);
	return (at);
}

/* Is it ours alone? Then somebody must still vouch for it. */
static int
is_self_made(const struct kubelet *k)
{
	char path[KUBELET_PATH_MAX], *ca = NULL, *cert = text_of(k, SERVING,
	    0, "crt");
	size_t len;
	int self;

	snprintf(path, sizeof(path), "%s/run/kubelet/ca.crt", k->data);
	(void)pin_path_slurp(k->host, path, PEM_MAX, &ca, &len, NULL);
	self = cert != NULL && ca != NULL && !tls_cert_signed_by(cert, ca);
	free(cert);
	free(ca);
	return (self);
}

static int64_t
proxy_due(const struct identity *id)
{
	return (id->has_proxy && id->k->proxy_tls != NULL ?
	    due(id->k, PROXY) : INT64_MAX);
}

static void
on_time(struct pin_timer *t)
{
	struct identity *id = (struct identity *)(void *)((char *)t -
	    offsetof(struct identity, timer));
	struct kubelet *k = id->k;
	int64_t now = now_s(k), next;
	int which;

	if (atomic_load(&k->stopping))
		return;
	if (due(k, CLIENT) <= now || proxy_due(id) <= now)
		read_again(id);
	if (id->o->remote && proxy_due(id) <= now && due(k, CLIENT) > now)
		proxy_as_node(id);
	which = id->o->remote && due(k, CLIENT) <= now ? CLIENT : SERVING;
	if (!id->o->remote && id->server != NULL && due(k, SERVING) <= now &&
	    due(k, CLIENT) > now)
		serve_as_client(id);
	if (which == CLIENT || (id->server != NULL && (is_self_made(k) ||
	    (id->o->remote && due(k, SERVING) <= now)))) {
		id->renewal = renewal_new(k, which, which == SERVING, renewed,
		    id);
		return;			/* until it has an answer */
	}
	next = due(k, CLIENT);
	if (proxy_due(id) < next)
		next = proxy_due(id);
	if (id->server != NULL && due(k, SERVING) < next)
		next = due(k, SERVING);
	next = next - now < LOOK_MAX_S ? next - now : LOOK_MAX_S;
	pin_timer_start(t, next > 0 ? (uint64_t)next * 1000 : 1000);
}

void
identity_start(struct kubelet *k, const struct kubelet_opts *o)
{
	struct identity *id = identity_of(k);

	id->o = o;
	pin_timer_init(&id->timer, k->loop, on_time);
	pin_timer_start(&id->timer, 1);
}

void
identity_stop(struct kubelet *k)
{
	struct identity *id = identity_of(k);

	if (id->o == NULL)
		return;
	pin_timer_stop(&id->timer);
	renewal_free(&id->renewal);
}

void
identity_free(struct kubelet *k)
{
	struct identity *id = k->identity;
	struct place *p;

	k->identity = NULL;
	if (id == NULL)
		return;
	while ((p = id->places) != NULL) {
		id->places = p->next;
		tls_wipe(p, sizeof(*p));
		free(p);
	}
	if (id->server != NULL)
		tls_server_close(&id->server);
	free(id);
}
