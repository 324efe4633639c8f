/* SPDX-License-Identifier: BSD-2-Clause
 *
 * registry.h -- images from registries into the node's store.
 * Threads: registry_pull blocks for as long as it takes; several at once.
 * Contract: docs/images.md. The network is spoken to by a child process without
 * rights; what it hands over is verified here. */
#ifndef PINTLE_REGISTRY_H
#define PINTLE_REGISTRY_H

#include "core/image/image.h"

#define REGISTRY_HOST_MAX	256	/* host:port, with NUL */

/* Whoever has an identity token or a registry's token needs no password. Any
 * may be NULL. */
struct registry_login {
	const char	*user, *password;
	const char	*identity;	/* exchanged for tokens */
	const char	*token;		/* sent as it is */
};

/* ---- what is configured ---------------------------------------------- */

struct registry_conf;

/* A file of docs/images.md, Registries; must_be: it is an error when it is not
 * there, else NULL is all that is configured. */
PIN_API int	 registry_conf_read(const char *path, int must_be,
	    PIN_OWN struct registry_conf **, struct pin_err *);
PIN_API void	 registry_conf_free(PIN_OWN struct registry_conf **);

/* ---- credentials as docker keeps them (keyring.c) -------------------- */

struct registry_keys;

PIN_API struct registry_keys *registry_keys_new(void);
PIN_API void	 registry_keys_free(PIN_OWN struct registry_keys **);
/* Text: of a config.json (`auths`), or of the older .dockercfg, which has no
 * level above the registries. What was added first is tried first. */
PIN_API int	 registry_keys_add(struct registry_keys *, const char *text,
	    size_t len, struct pin_err *);
/* One more for a pattern as in there: "host", "*.host:port/path". */
void	registry_keys_put(struct registry_keys *, const char *pattern,
	    const struct registry_login *);
/* Does such a pattern fit an image (written out)? */
int	registry_pattern_fits(const char *pattern, const char *image);
/* Those whose pattern fits the image (written out), the longest first. They
 * live as long as the keys. */
#define REGISTRY_LOGINS_MAX	16	/* tried for one pull */
PIN_API uint32_t registry_keys_find(const struct registry_keys *,
	    const char *image, struct registry_login out[REGISTRY_LOGINS_MAX]);

/* ---- pulling --------------------------------------------------------- */

struct registry_pull {
	const char	*name;		/* as a pod has it */
	const char	*exe;		/* the program pintle */
	const struct registry_conf *conf;	/* NULL: nothing is said */
	const struct registry_keys *keys;	/* NULL: none */
	/* How much has come, also while nothing does; total grows as more is
	 * known. Not 0: give up. May be NULL. */
	int		(*progress)(void *arg, uint64_t done, uint64_t total);
	void		*arg;
	/* Filled in. */
	char		 resolved[IMAGE_NAME_MAX + IMAGE_ID_MAX];
	uint64_t	 size;		/* of its layers */
};

/* PIN_EINVALID: the name can be none. PIN_EUNAUTH: not with these credentials.
 * PIN_ENOTFOUND, PIN_ENOSPACE, PIN_ETIMEOUT, ...: err says what and where. */
PIN_API int	 registry_pull(struct pin_host *, const char *data,
	    struct registry_pull *, struct pin_err *);

/* The child's side: speaks with its parent over descriptor 3. */
int	registry_fetcher(struct pin_host *);

#endif
