/* SPDX-License-Identifier: BSD-2-Clause
 *
 * host.h -- what the plugins that write rules ask of the host they run on:
 * a name for what is theirs, options that are ranges, kernel settings, and
 * flows that have to be forgotten.
 * Thread: the proxy loop, or the one that opens the plugin. */
#ifndef PIN_PROXY_HOST_H
#define PIN_PROXY_HOST_H

#include "services.h"

#define HOST_NAME_SIZE		32
#define HOST_RANGES_MAX		64	/* of one option */

/* `pintle-` and a number made of the data directory, by which two agents on
 * one host differ. */
void	host_own_name(struct pin_env *, char name[HOST_NAME_SIZE]);
/* The same for chains of iptables, whose names are short: PIN-... */
void	host_own_chains(struct pin_env *, char name[HOST_NAME_SIZE]);

/* What all of them can be told. */
#define HOST_OPTIONS							\
	{ "node-port-addresses", PIN_OPT_STRINGS, 0, "0.0.0.0/0, ::/0",	\
	    "node ports are served at this node's addresses in these ranges", \
	    0, 0 },							\
	{ "localhost-node-ports", PIN_OPT_BOOL, 0, "true",		\
	    "serve node ports at 127.0.0.1 too; sets "			\
	    "net.ipv4.conf.all.route_localnet", 0, 0 },			\
	{ "pod-cidrs", PIN_OPT_STRINGS, 0, "",				\
	    "addresses of the cluster's pods: others that ask a cluster IP " \
	    "are masqueraded, and externalTrafficPolicy does not hold for " \
	    "pods", 0, 0 },						\
	{ "masquerade-bit", PIN_OPT_INT, 0, "14", "of the packet mark, for " \
	    "what has to leave with this node's address", 0, 31 }

/* PIN_EFORBIDDEN: this process may not change the packet filter. */
int	host_may_filter(struct pin_err *);

/* Would this node send a packet for that address anywhere? Without a route it
 * never comes to the rules. */
int	host_has_route(const struct pin_ip *, uint16_t port);

/* The state as a table. Two Services that want one address and port are logged,
 * when `said` is not the same already. */
PIN_OWN struct services *host_services(struct pin_env *,
	    const struct pin_proxy_state *, char said[PIN_ERR_TEXT_MAX]);

/* Addresses and ranges. */
int	host_ranges(const struct pin_conf *, const char *option,
	    struct pin_cidr of[HOST_RANGES_MAX], uint32_t *n,
	    struct pin_err *);

/* Sets a kernel setting below /proc/sys to 1, if it is 0. Linux only. */
int	host_switch_on(const char *path, struct pin_err *);

/* Says what would keep packets from being forwarded; lets 127.0.0.0/8 be
 * translated when asked to. */
void	host_prepare(struct pin_env *, int loopback);

/* A client of UDP goes on sending from one port, so the kernel would lead it
 * to an endpoint that is gone, or past the Service: such flows end. was: NULL:
 * the first time. */
void	host_forget_flows(struct pin_env *, const struct services *was,
	    const struct services *is);

#endif
