/* SPDX-License-Identifier: BSD-2-Clause
 *
 * kubeconfig.h -- where the API server is and who we are.
 * Start-up, and again when credentials are renewed. Contract: client-go's
 * clientcmd v1. */
#ifndef PINTLE_KUBECONFIG_H
#define PINTLE_KUBECONFIG_H

#include <pintle/err.h>
#include <pintle/host.h>

#define KUBECONFIG_PATH_MAX	4096
#define KUBECONFIG_HOST_MAX	254
#define KUBECONFIG_TOKEN_MAX	16384

struct tls_client;

/* The server's address, and PEM files for TLS: copies below DATA/run/kubelet,
 * whose owner may renew them. */
struct kubeconfig {
	char	server[256];		/* as it is written */
	char	ca[KUBECONFIG_PATH_MAX];	/* "": any server will do */
	char	cert[KUBECONFIG_PATH_MAX],	/* "": a token instead */
		key[KUBECONFIG_PATH_MAX];
	char	name[KUBECONFIG_HOST_MAX];	/* in its certificate */
	char	token[KUBECONFIG_TOKEN_MAX];	/* "": none */
	char	token_file[KUBECONFIG_PATH_MAX]; /* it is from there; or "" */
};

/* An address of HTTPS. */
struct kubeconfig_url {
	char	host[KUBECONFIG_HOST_MAX];	/* no brackets */
	char	path[256];		/* "" or "/a/b": no '/' at the end */
	uint16_t port, pad;
};

/* context: NULL, the current one; PIN_ENOTFOUND when there is none so. */
int	kubeconfig_load(struct pin_host *, const char *data,
	    const char *path, const char *context, struct kubeconfig *,
	    struct pin_err *);
/* A client with its authority and its certificate. */
int	kubeconfig_tls(struct pin_host *, const struct kubeconfig *,
	    PIN_OWN struct tls_client **, struct pin_err *);
/* https://HOST[:PORT][/PATH]. */
int	kubeconfig_url(const char *text, struct kubeconfig_url *,
	    struct pin_err *);
/* Its first address; may ask the resolver and wait. */
int	kubeconfig_resolve(const struct kubeconfig_url *, struct pin_addr *,
	    struct pin_err *);

#endif
