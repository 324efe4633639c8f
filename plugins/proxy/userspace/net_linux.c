/* SPDX-License-Identifier: BSD-2-Clause
 *
 * net_linux.c -- a network namespace for the addresses of Services, a pair of
 * devices between it and the node's own, and routes through the pair:
 *
 *	node: 10.96.0.0/16 dev pinXXXXXXXX <--> svc0: local 10.96.0.0/16
 *
 * The namespace has no name and no process: it lives as long as our
 * descriptors do, and the pair and the node's route die with it, also when
 * this process is killed. Its own port numbers are why it is there: a pod
 * that listens on every address of the node takes nothing from a Service.
 * A relay that carries on connections runs inside it and so keeps it alive. A
 * range can be routed to one namespace only, so the next agent joins that one.
 * First worker; leads under us->lock. Contract: userspace.h. */
#define _GNU_SOURCE

#include "net.h"

#include <sys/stat.h>

#include <net/if.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/net/handover.h"
#include "core/net/links_linux.h"
#include "core/net/netns.h"

#define INNER		"svc0"

struct us_net {
	int		 outer_ns, inner_ns;	/* descriptors */
	struct nl	*outer, *inner;		/* netlink */
	uint32_t	 outer_index, inner_index, lo_index;
	uint32_t	 metric;	/* ours: two agents have two routes */
	uint32_t	 nranges;
	struct pin_cidr	 ranges[US_RANGES_MAX];
	char		 name[IFNAMSIZ];
	char		 relay_lock[PATH_MAX];	/* held by the relays inside */
};

/* ---- routes ---------------------------------------------------------- */

/* A range is local inside, and led there outside. */
static void
range_routes(const struct us_net *net, const struct pin_cidr *c,
    struct route *inside, struct route *outside)
{
	*inside = (struct route){ .to = *c, .index = net->lo_index,
	    .is_local = 1 };
	*outside = (struct route){ .to = *c, .index = net->outer_index,
	    .metric = net->metric };
}

static void
range_add(struct us_net *net, const struct pin_cidr *c)
{
	struct route inside, outside;

	range_routes(net, c, &inside, &outside);
	route_set(net->inner, &inside);
	route_set(net->outer, &outside);
}

static void
range_remove(struct us_net *net, const struct pin_cidr *c)
{
	struct route inside, outside;

	range_routes(net, c, &inside, &outside);
	route_remove(net->outer, &outside);
	route_remove(net->inner, &inside);
}

static int
has_range(const struct pin_cidr *c, uint32_t n, const struct pin_cidr *one)
{
	uint32_t i;

	for (i = 0; i < n; i++)
		if (memcmp(&c[i], one, sizeof(*one)) == 0)
			return (1);
	return (0);
}

int
us_net_ranges(struct us_net *net, const struct pin_cidr *c, uint32_t n,
    struct pin_err *err)
{
	struct pin_cidr now[US_RANGES_MAX];
	uint32_t i, k = 0;
	int rc;

	for (i = 0; i < n && k < US_RANGES_MAX; i++)
		if (c[i].ip.family == 4)
			now[k++] = c[i];
	for (i = 0; i < net->nranges; i++)
		if (!has_range(now, k, &net->ranges[i]))
			range_remove(net, &net->ranges[i]);
	net->nranges = k;
	for (i = 0; i < k; i++) {
		net->ranges[i] = now[i];
		range_add(net, &now[i]);
	}
	rc = nl_run(net->inner, NULL, NULL, err);
	if (rc == PIN_OK)
		rc = nl_run(net->outer, NULL, NULL, err);
	return (rc == PIN_OK ? PIN_OK : pin_err_wrap(err, "routes to the "
	    "addresses of Services"));
}

int
us_net_leads(struct us_net *net, const struct pin_ip *ip)
{
	struct route way;

	return (ip->family == 4 && route_get(net->outer, ip, &way, NULL) ==
	    PIN_OK && way.index == net->outer_index);
}

/* ---- life ------------------------------------------------------------ */

int
us_net_enter(struct us_net *net, struct pin_err *err)
{
	if (setns(net->inner_ns, CLONE_NEWNET) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "network namespace"));
	return (PIN_OK);
}

void
us_net_leave(struct us_net *net)
{
	PIN_ASSERT(setns(net->outer_ns, CLONE_NEWNET) == 0);
}

/* From inside: our end here, the other one out there. */
static int
pair_make(struct us_net *net, struct pin_err *err)
{
	link_make_pair(net->inner, INNER, net->name, net->outer_ns, 0);
	return (nl_run(net->inner, NULL, NULL, err));
}

/* Inside. */
static int
furnish(struct us_net *net, struct pin_err *err)
{
	struct route all = { .to.ip.family = 4 };
	int rc = netns_open(NULL, &net->inner_ns, err);

	if (rc == PIN_OK)
		rc = nl_open(NETLINK_ROUTE, -1, &net->inner, err);
	if (rc != PIN_OK)
		return (rc);
	rc = pair_make(net, err);
	if (rc == PIN_EEXISTS) {	/* of an agent that was killed */
		link_remove(net->outer, net->name);
		rc = nl_run(net->outer, NULL, NULL, err);
		if (rc == PIN_OK)
			rc = pair_make(net, err);
	}
	if (rc != PIN_OK)
		return (rc);
	net->inner_index = if_nametoindex(INNER);
	net->lo_index = if_nametoindex("lo");
	all.index = net->inner_index;
	link_up(net->inner, net->lo_index);
	link_up(net->inner, net->inner_index);
	route_set(net->inner, &all);
	return (nl_run(net->inner, NULL, NULL, err));
}

/* Outside. Whatever address a client has, its answers find the way: the
 * namespace asks for it here. */
static int
connect_outer(struct us_net *net, struct pin_err *err)
{
	char path[96];
	int fd;

	snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/proxy_arp",
	    net->name);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd >= 0) {
		(void)!write(fd, "1", 1);
		(void)close(fd);
	}
	net->outer_index = if_nametoindex(net->name);
	link_up(net->outer, net->outer_index);
	return (nl_run(net->outer, NULL, NULL, err));
}

static int
create(struct us_net *net, struct pin_err *err)
{
	int rc;

	if (unshare(CLONE_NEWNET) != 0)
		return (pin_err_os(err, errno == EPERM ? PIN_EFORBIDDEN :
		    PIN_EUNAVAIL, errno, "a network namespace"));
	rc = furnish(net, err);
	us_net_leave(net);
	return (rc == PIN_OK ? connect_outer(net, err) : rc);
}

int
us_net_start_relay(struct us_net *net, struct handover *h, const char *program,
    struct pin_err *err)
{
	int rc = us_net_enter(net, err);

	if (rc != PIN_OK)
		return (rc);
	rc = handover_start(h, program, net->relay_lock, err);
	us_net_leave(net);
	return (rc);
}

static void
adopt_range(void *arg, const struct route *r)
{
	struct us_net *net = arg;
	int is_ours = r->index == net->outer_index && r->metric == net->metric;

	if (is_ours && net->nranges < US_RANGES_MAX)
		net->ranges[net->nranges++] = r->to;
}

/* Joins the namespace of an earlier agent's relay; 0: there is none. */
static int
adopt(struct us_net *net)
{
	pid_t relay = handover_holder(net->relay_lock);
	struct link outer, inner, loopback;
	char path[64];

	if (relay == 0)
		return (0);
	(void)snprintf(path, sizeof(path), "/proc/%ld/ns/net", (long)relay);
	net->inner_ns = open(path, O_RDONLY | O_CLOEXEC);
	if (net->inner_ns < 0)
		return (0);
	if (nl_open(NETLINK_ROUTE, net->inner_ns, &net->inner, NULL) ==
	    PIN_OK &&
	    link_get(net->outer, net->name, &outer, NULL) == PIN_OK &&
	    link_get(net->inner, INNER, &inner, NULL) == PIN_OK &&
	    link_get(net->inner, "lo", &loopback, NULL) == PIN_OK) {
		net->outer_index = outer.index;
		net->inner_index = inner.index;
		net->lo_index = loopback.index;
		(void)route_each(net->outer, 0, adopt_range, net, NULL);
		return (1);
	}
	nl_close(&net->inner);
	(void)close(net->inner_ns);
	net->inner_ns = -1;
	return (0);
}

/* The same for the same directory, and for no other on this machine. */
static uint32_t
number_of(const char *dir)
{
	uint32_t h = 2166136261u;	/* FNV-1a */
	struct stat st;
	uint64_t id[2] = { 0, 0 };
	size_t i;

	if (stat(dir, &st) == 0) {
		id[0] = (uint64_t)st.st_dev;
		id[1] = (uint64_t)st.st_ino;
	}
	for (i = 0; i < sizeof(id); i++)
		h = (h ^ ((const uint8_t *)id)[i]) * 16777619u;
	return (h);
}

int
us_net_open(const char *dir, struct us_net **out, struct pin_err *err)
{
	struct us_net *net = pin_xcalloc(1, sizeof(*net));
	int rc;

	net->inner_ns = -1;
	net->metric = 1024 + number_of(dir) % (1u << 20);
	snprintf(net->name, sizeof(net->name), "pin%08x",
	    (unsigned int)number_of(dir));
	(void)snprintf(net->relay_lock, sizeof(net->relay_lock),
	    "%s/run/relay.lock", dir);
	rc = netns_open(NULL, &net->outer_ns, err);
	if (rc == PIN_OK)
		rc = nl_open(NETLINK_ROUTE, -1, &net->outer, err);
	if (rc == PIN_OK && !adopt(net))
		rc = create(net, err);
	if (rc == PIN_OK) {
		*out = net;
		return (PIN_OK);
	}
	us_net_close(&net);
	return (rc != PIN_EFORBIDDEN ? rc : pin_err_set(err, rc, "that needs "
	    "root (CAP_SYS_ADMIN and CAP_NET_ADMIN)"));
}

void
us_net_close(struct us_net **np)
{
	struct us_net *net = *np;

	*np = NULL;
	if (net == NULL)
		return;
	/* Both devices, and with them the routes. */
	if (net->outer_index != 0 && handover_holder(net->relay_lock) == 0) {
		link_remove(net->outer, net->name);
		(void)nl_run(net->outer, NULL, NULL, NULL);
	}
	nl_close(&net->inner);
	nl_close(&net->outer);
	if (net->inner_ns >= 0)
		(void)close(net->inner_ns);
	if (net->outer_ns >= 0)
		(void)close(net->outer_ns);
	free(net);
}
