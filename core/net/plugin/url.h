/* SPDX-License-Identifier: BSD-2-Clause
 *
 * url.h -- where something is, as people write it: an http URL, an address.
 * Pure; any thread. Contract: RFC 3986, without user names. */
#ifndef PINTLE_NET_URL_H
#define PINTLE_NET_URL_H

#include <pintle/host.h>

#define URL_HOST_MAX	256		/* with its NUL, as in DNS */

struct url {
	uint32_t	 is_tls;	/* https */
	uint16_t	 port;
	uint16_t	 has_port;	/* it was written */
	char		 host[URL_HOST_MAX];	/* no brackets */
	struct pin_str	 target;	/* path and query; in the URL */
};

PIN_API int url_parse(const char *text, struct url *, struct pin_err *);
/* "host:port" or "[address]:port". */
int	url_place(const char *text, char host[URL_HOST_MAX], uint16_t *port,
	    struct pin_err *);
/* 1: an address that needs no look-up; else the family is 0. */
PIN_API int url_address(const char *host, uint16_t port, struct pin_addr *);

#endif
