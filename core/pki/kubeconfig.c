/* SPDX-License-Identifier: BSD-2-Clause
 *
 * kubeconfig.c -- where the API server is and who we are: a context of a
 * kubeconfig. Its certificates and keys are copied below DATA/run/kubelet, mode
 * 0600, whether they stand in it or in files it names.
 * Contract: client-go's clientcmd v1; what would need a program or a password
 * to log in is refused by name. */
#include "core/pki/kubeconfig.h"

#include <sys/socket.h>

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/net/tls/tls.h"
#include "core/pki/context.h"

#define HTTPS		"https://"
#define HTTPS_PORT	443

/* Where systems keep the authorities everybody trusts. */
static const char *const public_cas[] = {
	"/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/cert.pem",
	"/etc/pki/tls/certs/ca-bundle.crt",
};

/* What is read, and for whom. */
struct reading {
	struct pin_host	*host;
	const char	*data, *context;
	struct context	 in;
	struct kubeconfig *kc;
};

/* ---- addresses -------------------------------------------------------- */

static int
port_of(const char *text, uint16_t *port)
{
	char *end;
	long n = strtol(text, &end, 10);

	if (text[0] < '0' || text[0] > '9' || *end != '\0' || n < 1 ||
	    n > UINT16_MAX)
		return (0);
	*port = (uint16_t)n;
	return (1);
}

int
kubeconfig_url(const char *text, struct kubeconfig_url *u,
    struct pin_err *err)
{
	char at[KUBECONFIG_HOST_MAX + 16], *host = at, *colon;
	const char *rest = text + sizeof(HTTPS) - 1;
	size_t n;

	memset(u, 0, sizeof(*u));
	u->port = HTTPS_PORT;
	if (strncmp(text, HTTPS, sizeof(HTTPS) - 1) != 0)
		return (pin_err_set(err, PIN_ECONFIG, "server %s: " HTTPS
		    " is needed", text));
	n = strcspn(rest, "/?#");
	if (n == 0 || n >= sizeof(at) || rest[n] == '?' || rest[n] == '#' ||
	    memchr(rest, '@', n) != NULL || strlen(rest + n) >=
	    sizeof(u->path))
		goto bad;
	snprintf(at, sizeof(at), "%.*s", (int)n, rest);
	snprintf(u->path, sizeof(u->path), "%s", rest + n);
	for (n = strlen(u->path); n > 0 && u->path[n - 1] == '/'; n--)
		u->path[n - 1] = '\0';
	if (at[0] == '[') {			/* an IPv6 address */
		host = at + 1;
		colon = strchr(at, ']');
		if (colon == NULL)
			goto bad;
		*colon++ = '\0';
		if (*colon != '\0' && *colon != ':')
			goto bad;
	} else {
		colon = strchr(at, ':');
	}
	if (colon != NULL && *colon == ':') {
		*colon++ = '\0';
		if (*colon != '\0' && !port_of(colon, &u->port))
			goto bad;
	}
	if (host[0] == '\0' || strlen(host) >= sizeof(u->host))
		goto bad;
	snprintf(u->host, sizeof(u->host), "%s", host);
	return (PIN_OK);
bad:
	return (pin_err_set(err, PIN_ECONFIG, "server %s: not https://HOST"
	    "[:PORT][/PATH]", text));
}

int
kubeconfig_resolve(const struct kubeconfig_url *u, struct pin_addr *to,
    struct pin_err *err)
{
	struct addrinfo want = { .ai_socktype = SOCK_STREAM }, *found = NULL,
	    *a;
	int rc = getaddrinfo(u->host, NULL, &want, &found);

	memset(to, 0, sizeof(*to));
	to->port = u->port;
	for (a = found; a != NULL && to->family == 0; a = a->ai_next) {
		if (a->ai_family == AF_INET) {
			memcpy(to->ip, &((const struct sockaddr_in *)(const
			    void *)a->ai_addr)->sin_addr, 4);
			to->family = 4;
		} else if (a->ai_family == AF_INET6) {
			memcpy(to->ip, &((const struct sockaddr_in6 *)(const
			    void *)a->ai_addr)->sin6_addr, 16);
			to->family = 6;
		}
	}
	if (found != NULL)
		freeaddrinfo(found);
	if (rc != 0 || to->family == 0)
		return (pin_err_set(err, PIN_EUNAVAIL, "%s: %s", u->host,
		    rc != 0 ? gai_strerror(rc) : "no address"));
	return (PIN_OK);
}

/* ---- credentials ------------------------------------------------------ */

/* The text of KEY-data, or of the file that KEY names. *text NULL: neither is
 * there. Heap; secret. */
static int
material(const struct reading *r, pin_node at, const char *key, char **text,
    size_t *len, struct pin_err *err)
{
	struct pin_str file = context_text(&r->in, at, key);
	int rc = context_data(&r->in, at, key, text, len, err);
	char *path;

	if (rc != PIN_OK || *text != NULL || file.len == 0)
		return (rc);
	path = context_path(&r->in, file);
	rc = pin_path_slurp(r->host, path, KUBECONFIG_FILE_MAX, text, len,
	    err);
	free(path);
	return (rc);
}

static void
drop(char *text, size_t len)
{
	if (text != NULL)
		memset(text, 0, len);
	free(text);
}

/* One file of ours. out "": there is none. */
static int
copy(const struct reading *r, pin_node at, const char *key, const char *file,
    char out[KUBECONFIG_PATH_MAX], struct pin_err *err)
{
	size_t len = 0;
	char *text;
	int rc = material(r, at, key, &text, &len, err);

	snprintf(out, KUBECONFIG_PATH_MAX, "%s/run/kubelet/%s", r->data,
	    file);
	if (rc != PIN_OK || text == NULL) {
		/* One of an earlier kubeconfig counts no more. */
		if (rc == PIN_OK)
			(void)pin_path_unlink(r->host, out, NULL);
		out[0] = '\0';
		return (rc);
	}
	rc = pin_path_replace(r->host, out, text, len, PIN_FILE_PRIVATE, err);
	drop(text, len);
	return (rc);
}

static int
read_token(const struct reading *r, struct pin_err *err)
{
	struct pin_str file = context_text(&r->in, r->in.user, "tokenFile"),
	    token = context_text(&r->in, r->in.user, "token");
	char *path, *text = NULL;
	size_t len = 0;
	int rc = PIN_OK;

	r->kc->token_file[0] = '\0';
	if (file.len > 0) {		/* as client-go: it wins */
		path = context_path(&r->in, file);
		snprintf(r->kc->token_file, sizeof(r->kc->token_file), "%s",
		    path);
		free(path);
		rc = pin_path_slurp(r->host, r->kc->token_file,
		    KUBECONFIG_FILE_MAX, &text, &len, err);
		token = (struct pin_str){ text, len };
	}
	while (token.len > 0 && strchr(" \t\r\n", token.p[token.len - 1]) !=
	    NULL)
		token.len--;
	if (rc == PIN_OK && token.len >= sizeof(r->kc->token))
		rc = pin_err_set(err, PIN_ECONFIG, "the token is longer than "
		    "%d bytes", KUBECONFIG_TOKEN_MAX);
	if (rc == PIN_OK)
		snprintf(r->kc->token, sizeof(r->kc->token), PIN_SFMT,
		    PIN_SARG(token));
	drop(text, len);
	return (rc);
}

/* What we cannot do is said, not left out. */
static int
check_ways(const struct reading *r, struct pin_err *err)
{
	static const struct {
		int		 of_cluster;
		const char	*key, *why;
	} others[] = {
		{ 0, "exec", "no program is run to log in" },
		{ 0, "auth-provider", "no provider is asked to log in" },
		{ 0, "username", "no password is sent" },
		{ 0, "as", "nobody else is impersonated" },
		{ 1, "proxy-url", "the server is reached directly" },
	};
	size_t i;

	for (i = 0; i < PIN_LEN(others); i++)
		if (pin_obj_get(r->in.obj, others[i].of_cluster ?
		    r->in.cluster : r->in.user, others[i].key) != 0)
			return (pin_err_set(err, PIN_ECONFIG, "%s of the %s: "
			    "%s%s", others[i].key, others[i].of_cluster ?
			    "cluster" : "user", others[i].why,
			    others[i].of_cluster ? "" : "; use "
			    "client-certificate, token or tokenFile"));
	return (PIN_OK);
}

static int
read_user(const struct reading *r, struct pin_err *err)
{
	const char *base = r->context != NULL ? r->context : "client";
	struct kubeconfig *kc = r->kc;
	char cert[80], key[80];
	int rc;

	snprintf(cert, sizeof(cert), "%.64s.crt", base);
	snprintf(key, sizeof(key), "%.64s.key", base);
	rc = copy(r, r->in.user, "client-certificate", cert, kc->cert, err);
	if (rc == PIN_OK)
		rc = copy(r, r->in.user, "client-key", key, kc->key, err);
	if (rc == PIN_OK)
		rc = read_token(r, err);
	if (rc != PIN_OK)
		return (rc);
	if ((kc->cert[0] == '\0') != (kc->key[0] == '\0'))
		return (pin_err_set(err, PIN_ECONFIG, "client-certificate and "
		    "client-key belong together: one is missing"));
	if (kc->cert[0] == '\0' && kc->token[0] == '\0')
		return (pin_err_set(err, PIN_ECONFIG, "the user has neither "
		    "client-certificate nor token"));
	return (PIN_OK);
}

/* ---- the server ------------------------------------------------------- */

static int
read_ca(const struct reading *r, struct pin_err *err)
{
	struct kubeconfig *kc = r->kc;
	struct pin_file *f = NULL;
	size_t i;
	int rc;

	rc = copy(r, r->in.cluster, "certificate-authority", "ca.crt", kc->ca,
	    err);
	if (rc != PIN_OK || kc->ca[0] != '\0')
		return (rc);
	if (pin_obj_true(r->in.obj, pin_obj_get(r->in.obj, r->in.cluster,
	    "insecure-skip-tls-verify")))
		return (PIN_OK);
	for (i = 0; i < PIN_LEN(public_cas) && f == NULL; i++)
		if (pin_file_open(r->host, public_cas[i], PIN_FILE_READ, &f,
		    NULL) == PIN_OK)
			snprintf(kc->ca, sizeof(kc->ca), "%s", public_cas[i]);
	if (f == NULL)
		return (pin_err_set(err, PIN_ECONFIG, "the cluster has no "
		    "certificate-authority, and this system has none"));
	pin_file_close(&f);
	return (PIN_OK);
}

/* The name that the server must prove. Kubeconfigs of ours once had none, for
 * servers behind addresses that are not theirs. */
static int
read_server(const struct reading *r, struct pin_err *err)
{
	struct pin_str server = context_text(&r->in, r->in.cluster, "server"),
	    name = context_text(&r->in, r->in.cluster, "tls-server-name");
	struct kubeconfig *kc = r->kc;
	struct kubeconfig_url u;
	int rc;

	if (server.len >= sizeof(kc->server))
		return (pin_err_set(err, PIN_ECONFIG, "the server's address "
		    "is too long"));
	snprintf(kc->server, sizeof(kc->server), PIN_SFMT, PIN_SARG(server));
	rc = kubeconfig_url(kc->server, &u, err);
	if (rc != PIN_OK)
		return (rc);
	if (name.len == 0)
		name = pin_str_is(r->in.cluster_name, "pintle") ?
		    PIN_STR("kubernetes") : pin_str(u.host);
	snprintf(kc->name, sizeof(kc->name), PIN_SFMT, PIN_SARG(name));
	return (read_ca(r, err));
}

static int
read_context(struct reading *r, struct pin_err *err)
{
	int rc;

	if (r->in.entry == 0 && r->context != NULL)
		return (pin_err_set(err, PIN_ENOTFOUND, "no context %s",
		    r->context));
	if (r->in.cluster == 0 || r->in.user == 0)
		return (pin_err_set(err, PIN_ECONFIG, "%s names no context "
		    "with a cluster and a user", r->context != NULL ?
		    r->context : "current-context"));
	rc = check_ways(r, err);
	if (rc == PIN_OK)
		rc = read_server(r, err);
	return (rc == PIN_OK ? read_user(r, err) : rc);
}

int
kubeconfig_load(struct pin_host *host, const char *data, const char *path,
    const char *context, struct kubeconfig *kc, struct pin_err *err)
{
	struct reading r = { .host = host, .data = data, .context = context,
	    .kc = kc };
	char dir[KUBECONFIG_PATH_MAX];
	int rc;

	rc = context_open(host, path, context, &r.in, err);
	snprintf(dir, sizeof(dir), "%s/run", data);
	if (rc == PIN_OK)
		rc = pin_path_mkdir(host, dir, err);
	snprintf(dir, sizeof(dir), "%s/run/kubelet", data);
	if (rc == PIN_OK)
		rc = pin_path_mkdir(host, dir, err);
	if (rc == PIN_OK)
		rc = read_context(&r, err);
	if (rc != PIN_OK && err->code != PIN_OK)
		(void)pin_err_wrap(err, "%s", path);
	context_close(&r.in);
	return (rc);
}

int
kubeconfig_tls(struct pin_host *host, const struct kubeconfig *kc,
    struct tls_client **tls, struct pin_err *err)
{
	const char *cert = kc->cert[0] != '\0' ? kc->cert : NULL,
	    *key = cert != NULL ? kc->key : NULL;

	if (kc->ca[0] != '\0')
		return (tls_client_open(host, kc->ca, cert, key, tls, err));
	pin_log(host, PIN_LOG_WARN, "the kubeconfig wants any server to be "
	    "taken for the API server (insecure-skip-tls-verify)");
	return (tls_client_open_unsafe(host, cert, key, tls, err));
}
