/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cni.h -- between the files of the network plugin `cni`.
 * Threads: the work pool, several pods at once, but one call at a time a pod.
 * Contract: pintle/network.h; docs/cni.md; the CNI specification 1.0. */
#ifndef PIN_NETWORK_CNI_H
#define PIN_NETWORK_CNI_H

#include <pintle/view.h>

#include <pthread.h>

#include "plugins/network/common/names.h"
#include "plugins/network/common/pod.h"

#define CNI_INTERFACE	"eth0"
#define CNI_FOLDER	"cni"			/* in the data directory */
#define CNI_TEXT_MAX	((size_t)1 << 20)	/* a configuration, a result */
#define CNI_CACHE_MAX	(4 * CNI_TEXT_MAX)	/* both, and the arguments */

struct cni {
	struct pin_env	*env;
	const struct pin_conf *conf;
	struct names	 names;
	char		*node;
	pthread_mutex_t	 lock;
	/* With lock. */
	struct pin_view	*nodes;		/* opened when ipRanges are needed */
	struct net_pod	*inherited;	/* cached by an earlier agent, and not
					 * asked for since; only their uids */
};

/* A pod in a network. DEL must get what ADD got, even if the configuration has
 * changed or the Pod is gone, so all of it is cached in DATA/cni/UID:
 *
 *	namespace, name		of the pod
 *	network			the configuration, always in the form of a list
 *	capabilityArgs		portMappings, bandwidth, ...
 *	result			of the last plugin; only after a complete ADD */
struct attachment {
	const char	*uid;
	char		 netns[256];
	struct pin_obj	*obj;
};

/* ---- cache.c ---------------------------------------------------------- */

/* Fills in a->obj. PIN_ENOTFOUND: the pod is not in the cache. */
int	cache_read(const struct cni *, struct attachment *a, struct pin_err *);
int	cache_write(const struct cni *, const struct attachment *,
	    struct pin_err *);
void	cache_drop(const struct cni *, const struct attachment *);
/* Fills in cni->inherited. */
int	cache_scan(struct cni *cni, struct pin_err *);
pin_node attachment_get(const struct attachment *, const char *key);
pin_node attachment_plugins(const struct attachment *);

/* ---- config.c --------------------------------------------------------- */

/* Sets `network` from the configuration folder as it is now. */
int	config_load(const struct cni *, struct attachment *, struct pin_err *);
/* The path of the program for one plugin of the list. */
int	config_find_program(const struct cni *, struct pin_str type,
	    PIN_OWN char **path, struct pin_err *);

/* ---- capabilities.c --------------------------------------------------- */

/* Sets `capabilityArgs` to what the plugins of `network` ask for. */
int	capabilities_collect(struct cni *, const struct pin_obj *pod,
	    struct attachment *, struct pin_err *);

/* ---- chain.c ---------------------------------------------------------- */

/* Runs the plugins in order, and sets `result`. */
int	chain_add(const struct cni *, struct attachment *, struct pin_err *);
/* Runs all of them in reverse order, and returns the first error. */
int	chain_del(const struct cni *, const struct attachment *,
	    struct pin_err *);

/* ---- result.c --------------------------------------------------------- */

/* The pod's addresses, from a `result` of any version. */
int	result_read(const struct attachment *, struct pin_pod_net_result *,
	    struct pin_err *);

/* ---- netns_linux.c; netns_bsd.c refuses ------------------------------- */

int	pod_netns_supported(struct pin_err *);
/* A network namespace whose loopback device is up. */
int	pod_netns_make(const char *netns, const char *userns, struct pin_err *);
int	pod_netns_exists(const char *netns);

#endif
