/* SPDX-License-Identifier: BSD-2-Clause
 *
 * dns.h -- the role dns: looks at Services, EndpointSlices and Namespaces and
 * answers for their names; what is none of the cluster's it asks others.
 * Threads: open and close on a control thread; the rest on a loop of its own.
 * Contract: docs/dns.md. */
#ifndef PINTLE_DNS_ROLE_H
#define PINTLE_DNS_ROLE_H

#include "core/client/client.h"
#include "core/config/config.h"

struct dns;

struct dns_opts {
	struct pin_host	*host;
	const struct pin_dns_config *config;	/* domain and forward */
	struct pin_addr	 listen;	/* UDP and TCP; port 0: any */
	/* "/etc/resolv.conf": who is asked for names that forward leaves. */
	const char	*resolv;
	/* As in proxy.h. */
	struct transport *(*transport)(void *arg, struct pin_loop *);
	void		*arg;
};

/* bound: where it listens. */
int	dns_open(const struct dns_opts *, struct pin_addr *bound,
	    PIN_OWN struct dns **, struct pin_err *);
/* Are all names known? Any thread. */
int	dns_is_ready(const struct dns *);
void	dns_close(PIN_OWN struct dns **);	/* NULL ok */

#endif
