/* SPDX-License-Identifier: BSD-2-Clause
 *
 * login.c -- finds the API server, its authority and our credentials.
 * Contract: login.h. */
#include "core/roles/login.h"

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/net/tls/tls.h"

#define ACCOUNT		"/var/run/secrets/kubernetes.io/serviceaccount"
#define COPIES_DEPTH	4	/* of the folders kubeconfig_load makes */

static int
open_in_pod(struct pin_host *host, struct login *l, struct pin_err *err)
{
	const char *ip = getenv("KUBERNETES_SERVICE_HOST");
	const char *port = getenv("KUBERNETES_SERVICE_PORT");
	struct kubeconfig *c = &l->config;
	char *token = NULL;
	int rc;

	if (ip == NULL || port == NULL)
		return (pin_err_set(err, PIN_ECONFIG,
		    "--kubeconfig FILE is needed outside a pod "
		    "(KUBERNETES_SERVICE_HOST and _PORT are not set)"));
	(void)snprintf(c->server, sizeof(c->server),
	    strchr(ip, ':') != NULL ? "https://[%s]:%s" : "https://%s:%s",
	    ip, port);
	(void)snprintf(c->name, sizeof(c->name), "kubernetes.default.svc");
	(void)snprintf(c->ca, sizeof(c->ca), ACCOUNT "/ca.crt");
	(void)snprintf(c->token_file, sizeof(c->token_file), ACCOUNT "/token");
	rc = pin_path_text(host, c->token_file, sizeof(c->token) - 1, &token,
	    err);
	if (rc != PIN_OK)
		return (pin_err_wrap(err, "the pod's service account"));
	token[strcspn(token, "\n")] = '\0';
	(void)snprintf(c->token, sizeof(c->token), "%s", token);
	free(token);
	return (kubeconfig_tls(host, c, &l->remote.tls, err));
}

static int
remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	return (remove(path));
}

/* TLS reads files, so the keys lie in a private folder for a moment. */
static int
open_kubeconfig(struct pin_host *host, const char *path, struct login *l,
    struct pin_err *err)
{
	const char *tmp = getenv("TMPDIR");
	char copies[PATH_MAX];
	int rc;

	(void)snprintf(copies, sizeof(copies), "%s/pintle.XXXXXX",
	    tmp != NULL && tmp[0] != '\0' ? tmp : "/tmp");
	if (mkdtemp(copies) == NULL)
		return (pin_err_os(err, PIN_EIO, errno, "%s", copies));
	rc = kubeconfig_load(host, copies, path, NULL, &l->config, err);
	if (rc == PIN_OK)
		rc = kubeconfig_tls(host, &l->config, &l->remote.tls, err);
	(void)nftw(copies, remove_entry, COPIES_DEPTH, FTW_DEPTH | FTW_PHYS);
	return (rc);
}

int
login_open(struct pin_host *host, const char *kubeconfig, const char *agent,
    struct login *l, struct pin_err *err)
{
	const struct kubeconfig *c = &l->config;
	int rc;

	if (kubeconfig != NULL)
		rc = open_kubeconfig(host, kubeconfig, l, err);
	else
		rc = open_in_pod(host, l, err);
	if (rc == PIN_OK)
		rc = kubeconfig_url(c->server, &l->url, err);
	if (rc == PIN_OK)
		rc = kubeconfig_resolve(&l->url, &l->remote.addr, err);
	l->remote.agent = agent;
	l->remote.name = c->name;
	l->remote.path = l->url.path;
	if (c->token[0] != '\0')
		l->remote.bearer = c->token;
	if (c->token_file[0] != '\0')
		l->remote.bearer_file = c->token_file;
	return (rc);
}

void
login_close(struct login *l)
{
	if (l->remote.tls != NULL)
		tls_client_close(&l->remote.tls);
}

struct transport *
login_transport(void *login, struct pin_loop *loop)
{
	const struct login *l = login;
	struct transport_remote_opts opts = l->remote;

	opts.loop = loop;
	return (transport_remote(&opts));
}
