/* SPDX-License-Identifier: BSD-2-Clause
 *
 * ports.c -- ports of the node that lead to a pod, as its containers ask for
 * them: hostPort, hostIP, protocol.
 * Work pool. Contract: pod.h. */
#include "pod.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/net/ip.h"

static int
has_family(const struct net_pod *p, uint16_t family)
{
	for (uint32_t i = 0; i < p->nips; i++)
		if (p->ips[i].family == family)
			return (1);
	return (0);
}

static int
is_any(const struct pin_ip *ip)
{
	static const uint8_t none[16];

	return (memcmp(ip->ip, none, ip_len(ip)) == 0);
}

static int
address_read(struct pin_str text, const struct net_pod *p,
    struct pin_ip *at, struct pin_err *err)
{
	memset(at, 0, sizeof(*at));
	if (text.len == 0)
		return (PIN_OK);
	if (!ip_parse(text, at))
		return (pin_err_set(err, PIN_EINVALID, "hostIP " PIN_SFMT
		    " is no address", PIN_SARG(text)));
	if (is_any(at))
		memset(at, 0, sizeof(*at));
	else if (p->nips > 0 && !has_family(p, at->family))
		return (pin_err_set(err, PIN_EINVALID, "hostIP " PIN_SFMT
		    ": the pod has no address of IPv%d", PIN_SARG(text),
		    at->family));
	return (PIN_OK);
}

static int
port_read(const struct pin_obj *o, pin_node n, struct net_pod *p,
    struct pin_err *err)
{
	int64_t outer = 0, inner = 0;
	struct host_port *port;

	(void)pin_obj_i64(o, pin_obj_get(o, n, "hostPort"), &outer);
	(void)pin_obj_i64(o, pin_obj_get(o, n, "containerPort"), &inner);
	if (outer <= 0 || outer > UINT16_MAX || inner <= 0 || inner >
	    UINT16_MAX)
		return (PIN_OK);
	if (p->nports == NET_PORTS_MAX)
		return (pin_err_set(err, PIN_EINVALID, "more than %d host "
		    "ports", NET_PORTS_MAX));
	p->ports = pin_xrealloc(p->ports, (p->nports + 1) *
	    sizeof(*p->ports));
	port = &p->ports[p->nports++];
	memset(port, 0, sizeof(*port));
	port->outer = (uint16_t)outer;
	port->inner = (uint16_t)inner;
	(void)snprintf(port->protocol, sizeof(port->protocol), "%s",
	    port_protocol(o, n));
	return (address_read(pin_obj_str(o, pin_obj_get(o, n, "hostIP")), p,
	    &port->at, err));
}

int
ports_read(const struct pin_obj *o, struct net_pod *p, struct pin_err *err)
{
	static const char *const lists[] = { "initContainers", "containers" };
	pin_node c, n;
	size_t i;
	int rc = PIN_OK;

	free(p->ports);
	p->ports = NULL;
	p->nports = 0;
	for (i = 0; o != NULL && i < PIN_LEN(lists); i++)
		for (c = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o),
		    "spec", lists[i], NULL)); c != 0; c = pin_obj_next(o, c)) {
			/* Of those that end before the others start, ports
			 * say nothing. */
			if (i == 0 && !pin_str_is(pin_obj_str(o, pin_obj_get(o,
			    c, "restartPolicy")), "Always"))
				continue;
			for (n = pin_obj_first(o, pin_obj_get(o, c, "ports"));
			    n != 0 && rc == PIN_OK; n = pin_obj_next(o, n))
				rc = port_read(o, n, p, err);
		}
	return (rc);
}
