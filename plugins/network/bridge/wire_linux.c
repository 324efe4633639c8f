/* SPDX-License-Identifier: BSD-2-Clause
 *
 * wire_linux.c -- the devices:
 *
 *	pod (a network namespace)          node
 *	eth0 10.244.0.5/32 <-- a pair --> podXXXXXXXXXXXX --> pinbrXXXXXXXX
 *	default via 10.244.0.1                                10.244.0.1/24
 *
 * A pod knows no neighbour but the bridge: all packets, also those between two
 * pods of a node, pass the node's routing and its rules. What is there already
 * stays as it is, so all of this may be said again and again.
 * Work pool. Contract: bridge.h. */
#define _GNU_SOURCE

#include "bridge.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/files.h"
#include "core/net/ip.h"
#include "core/net/links_linux.h"
#include "core/net/netns.h"

#define INNER		"eth0"
#define MTU_USUAL	1500
#define PREFIX		"pintle-"	/* of network namespaces */

static void
path_of(const struct bridge *b, const char *uid, char out[256])
{
	(void)snprintf(out, 256, "%s/" PREFIX "%s-%s", NETNS_DIR, b->names.id,
	    uid);
}

/* The node's end of a pod's pair: the same for the same pod. */
static void
outer_name(const struct bridge *b, const char *uid, char out[LINK_NAME_MAX])
{
	uint64_t h = 14695981039346656037u;	/* FNV-1a */
	const char *s;

	for (s = b->names.id; *s != '\0'; s++)
		h = (h ^ (uint8_t)*s) * 1099511628211u;
	for (s = uid; *s != '\0'; s++)
		h = (h ^ (uint8_t)*s) * 1099511628211u;
	(void)snprintf(out, LINK_NAME_MAX, "pod%012llx", (unsigned long long)
	    (h & 0xffffffffffffu));
}

/* Is the file below /proc/sys/net, of this network namespace, just this? */
static int
sysctl_is(const char *path, const char *value)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char now[16] = "";
	ssize_t len = fd >= 0 ? read(fd, now, sizeof(now) - 1) : 0;

	if (fd >= 0)
		(void)close(fd);
	now[len > 0 ? len : 0] = '\0';
	now[strcspn(now, "\n")] = '\0';
	return (strcmp(now, value) == 0);
}

static int
sysctl_set(const char *name, const char *value, struct pin_err *err)
{
	char path[128];
	int fd, e = 0;

	(void)snprintf(path, sizeof(path), "/proc/sys/net/%s", name);
	if (sysctl_is(path, value))
		return (PIN_OK);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || files_write(fd, value, strlen(value)) != 0)
		e = errno;
	if (fd >= 0)
		(void)close(fd);
	return (e == 0 ? PIN_OK : pin_err_os(err, PIN_EIO, e, "%s = %s", path,
	    value));
}

int
wire_can(struct pin_err *err)
{
	struct nl *nl = NULL;
	int rc;

	if (geteuid() != 0)
		return (pin_err_set(err, PIN_EFORBIDDEN, "the network plugin "
		    "bridge needs root; take network = { plugin = \"host\"; "
		    "}"));
	rc = nl_open(NETLINK_ROUTE, -1, &nl, err);
	nl_close(&nl);
	return (rc);
}

/* ---- the node --------------------------------------------------------- */

struct uplink {
	struct pin_ip	 ip;		/* this node's */
	uint32_t	 index, mtu;
};

static void
see_address(void *arg, uint32_t index, const struct pin_cidr *c)
{
	struct uplink *up = arg;

	if (ip_eq(&c->ip, &up->ip))
		up->index = index;
}

static void
see_link(void *arg, const struct link *l)
{
	struct uplink *up = arg;

	if (l->index == up->index)
		up->mtu = l->mtu;
}

static int
uplink_mtu(const struct bridge *b, struct nl *nl, uint32_t *mtu,
    struct pin_err *err)
{
	struct uplink up = { .mtu = MTU_USUAL };
	int rc = PIN_OK;

	if (b->nnode_ips > 0) {
		up.ip = b->node_ips[0];
		rc = address_each(nl, see_address, &up, err);
		if (rc == PIN_OK)
			rc = link_each(nl, see_link, &up, err);
	}
	*mtu = up.mtu;
	return (rc);
}

/* The same at each start: neighbours remember it. */
static void
mac_of(const char *id, uint8_t mac[6])
{
	unsigned int n = 0;

	(void)sscanf(id, "%8x", &n);
	mac[0] = 0x0a;			/* local, of one station */
	mac[1] = 0x58;
	mac[2] = (uint8_t)(n >> 24);
	mac[3] = (uint8_t)(n >> 16);
	mac[4] = (uint8_t)(n >> 8);
	mac[5] = (uint8_t)n;
}

/* A router listens to no other router, unless it is told to: the node's own way
 * out may come from one. */
static void
keep_listening(void *arg, const struct link *l)
{
	char name[96], path[128];

	(void)arg;
	(void)snprintf(name, sizeof(name), "ipv6/conf/%s/accept_ra", l->name);
	(void)snprintf(path, sizeof(path), "/proc/sys/net/%s", name);
	if (sysctl_is(path, "1"))
		(void)sysctl_set(name, "2", NULL);
}

static int
route_v6(struct nl *nl, struct pin_err *err)
{
	int rc = PIN_OK;

	if (!sysctl_is("/proc/sys/net/ipv6/conf/all/forwarding", "1"))
		rc = link_each(nl, keep_listening, NULL, err);
	return (rc != PIN_OK ? rc : sysctl_set("ipv6/conf/all/forwarding",
	    "1", err));
}

static int
settings(const struct bridge *b, struct nl *nl, const struct pin_cidr *own,
    uint32_t nown, struct pin_err *err)
{
	static const char *const v4[][2] = {
		/* The node reaches host ports by its loopback; what comes from
		 * pods for 127.0.0.0/8 is dropped (rules.c). */
		{ "route_localnet", "1" },
		/* Two pods are neighbours only by way of the node. */
		{ "send_redirects", "0" },
		{ "rp_filter", "0" },
	};
	char name[96];
	uint32_t i;
	int rc = sysctl_set("ipv4/ip_forward", "1", err);

	for (i = 0; i < PIN_LEN(v4) && rc == PIN_OK; i++) {
		(void)snprintf(name, sizeof(name), "ipv4/conf/%s/%s",
		    b->names.bridge, v4[i][0]);
		rc = sysctl_set(name, v4[i][1], err);
	}
	for (i = 0; i < nown && rc == PIN_OK; i++)
		if (own[i].ip.family == 6)
			rc = route_v6(nl, err);
	return (rc);
}

/* Where the kernel shows the rules what a bridge passes on (br_netfilter), a
 * packet that they send to another pod, or back to the same one, goes on from
 * port to port: that has to be possible. Elsewhere no port needs another, and
 * none reaches one past the rules. */
static void
port_set(struct nl *nl, uint32_t index)
{
	int passes = sysctl_is("/proc/sys/net/bridge/bridge-nf-call-iptables",
	    "1") || sysctl_is("/proc/sys/net/bridge/bridge-nf-call-ip6tables",
	    "1");

	link_set_hairpin(nl, index, passes);
	nl_fine(nl, ENODEV);		/* its pod has just gone */
	link_set_isolated(nl, index, !passes);
	nl_fine(nl, ENODEV);
}

struct ports {
	struct nl	*to;
	uint32_t	 bridge;
};

static void
see_port(void *arg, const struct link *l)
{
	struct ports *ports = arg;

	if (l->master == ports->bridge)
		port_set(ports->to, l->index);
}

/* All there are: br_netfilter may have come since. */
static int
ports_set(struct nl *nl, uint32_t bridge, struct pin_err *err)
{
	struct ports ports = { .bridge = bridge };
	int rc = nl_open(NETLINK_ROUTE, -1, &ports.to, err);

	if (rc == PIN_OK)
		rc = link_each(nl, see_port, &ports, err);
	if (rc == PIN_OK)
		rc = nl_run(ports.to, NULL, NULL, err);
	nl_close(&ports.to);
	return (rc);
}

struct conflict {
	const struct pin_cidr *range;
	uint32_t	 bridge;	/* its own addresses are no conflict */
	struct pin_cidr	 found;		/* family 0: none */
};

static void
see_conflict(void *arg, uint32_t index, const struct pin_cidr *address)
{
	struct conflict *c = arg;

	if (index != c->bridge && ranges_overlap(c->range, address) &&
	    !cidr_has(c->range, &c->found.ip))
		c->found = *address;
}

/* A range that contains an address of the machine would cut it off from that
 * network. One that is merely a part of a wider network hides only that part,
 * and gets a warning. */
static int
check_range_unused(const struct bridge *b, struct nl *nl, uint32_t bridge,
    const struct pin_cidr *range, struct pin_err *err)
{
	struct conflict c = { .range = range, .bridge = bridge };
	char ours[IP_TEXT_MAX], theirs[IP_TEXT_MAX];
	int rc = address_each(nl, see_conflict, &c, err);

	if (rc != PIN_OK || c.found.ip.family == 0)
		return (rc);
	rc = pin_err_set(err, PIN_ECONFLICT, "podCIDR %s of node %s overlaps "
	    "the network of its address %s; choose another cluster-cidr",
	    cidr_print(range, ours), b->node, cidr_print(&c.found, theirs));
	if (cidr_has(range, &c.found.ip))
		return (rc);
	(void)pin_env_event(b->env, NULL, "Warning", "PodCIDROverlaps", "%s",
	    err->text);
	return (PIN_OK);
}

int
wire_base(const struct bridge *b, const struct pin_cidr *own, uint32_t nown,
    uint32_t *mtu, struct pin_err *err)
{
	struct pin_cidr first;
	struct nl *nl = NULL;
	struct link br;
	uint8_t mac[6];
	uint32_t i;
	int rc = nl_open(NETLINK_ROUTE, -1, &nl, err);

	if (rc != PIN_OK)
		return (rc);
	mac_of(b->names.id, mac);
	link_make(nl, b->names.bridge, "bridge", mac);
	rc = nl_run(nl, NULL, NULL, err);
	if (rc == PIN_OK)
		rc = link_get(nl, b->names.bridge, &br, err);
	for (i = 0; i < nown && rc == PIN_OK; i++)
		rc = check_range_unused(b, nl, br.index, &own[i], err);
	if (rc == PIN_OK)
		rc = settings(b, nl, own, nown, err);
	if (rc == PIN_OK) {
		for (i = 0; i < nown; i++) {
			first = own[i];
			first.ip = cidr_nth(&own[i], 1);
			address_add(nl, br.index, &first);
		}
		link_up(nl, br.index);
		rc = nl_run(nl, NULL, NULL, err);
	}
	if (rc == PIN_OK)
		rc = ports_set(nl, br.index, err);
	if (rc == PIN_OK)
		rc = uplink_mtu(b, nl, mtu, err);
	nl_close(&nl);
	return (rc);
}

void
wire_end(const struct bridge *b)
{
	struct nl *nl = NULL;

	if (nl_open(NETLINK_ROUTE, -1, &nl, NULL) != PIN_OK)
		return;
	link_remove(nl, b->names.bridge);
	link_remove(nl, b->names.vxlan);
	(void)nl_run(nl, NULL, NULL, NULL);
	nl_close(&nl);
}

/* ---- a pod ------------------------------------------------------------ */

/* Both ends are there, or are made; one without the other leads nowhere. */
static int
pair_make(struct nl *outside, struct nl *inside, const char *outer, int ns,
    uint32_t mtu, struct pin_err *err)
{
	struct link l;
	int has_inner = link_get(inside, INNER, &l, NULL) == PIN_OK;

	if (has_inner && link_get(outside, outer, &l, NULL) == PIN_OK)
		return (PIN_OK);
	if (has_inner)
		link_remove(inside, INNER);
	(void)nl_run(inside, NULL, NULL, NULL);
	link_remove(outside, outer);
	link_make_pair(outside, outer, INNER, ns, mtu);
	return (nl_run(outside, NULL, NULL, err));
}

static int
outside_set(const struct bridge *b, struct nl *nl, const char *outer,
    struct pin_err *err)
{
	struct link br, l;
	int rc = link_get(nl, b->names.bridge, &br, err);

	if (rc == PIN_OK)
		rc = link_get(nl, outer, &l, err);
	if (rc != PIN_OK)
		return (rc);
	if (l.master != br.index)
		link_set_master(nl, l.index, br.index);
	port_set(nl, l.index);
	link_up(nl, l.index);
	return (nl_run(nl, NULL, NULL, err));
}

static int
inside_set(struct nl *nl, const struct net_pod *p,
    const struct pin_ip *gateways, struct pin_err *err)
{
	struct pin_cidr own;
	struct route out;
	struct link lo, eth;
	uint32_t i;
	int rc = link_get(nl, "lo", &lo, err);

	if (rc == PIN_OK)
		rc = link_get(nl, INNER, &eth, err);
	if (rc != PIN_OK)
		return (rc);
	link_up(nl, lo.index);
	link_up(nl, eth.index);
	for (i = 0; i < p->nips; i++) {
		if (gateways[i].family == 0)
			continue;
		own.ip = p->ips[i];
		own.bits = (uint32_t)(8 * ip_len(&own.ip));
		address_add(nl, eth.index, &own);
		out = (struct route){ .index = eth.index, .via = gateways[i],
		    .is_onlink = 1 };
		out.to.ip.family = own.ip.family;
		route_set(nl, &out);
	}
	return (nl_run(nl, NULL, NULL, err));
}

int
wire_make(const struct bridge *b, const struct net_pod *p,
    const struct pin_ip *gateways, uint32_t mtu, const char *userns,
    char netns[256], struct pin_err *err)
{
	struct nl *outside = NULL, *inside = NULL;
	char outer[LINK_NAME_MAX];
	int ns = -1, rc;

	path_of(b, p->uid, netns);
	outer_name(b, p->uid, outer);
	rc = netns_make(netns, userns, err);
	if (rc == PIN_OK)
		rc = netns_open(netns, &ns, err);
	if (rc == PIN_OK)
		rc = nl_open(NETLINK_ROUTE, -1, &outside, err);
	if (rc == PIN_OK)
		rc = nl_open(NETLINK_ROUTE, ns, &inside, err);
	if (rc == PIN_OK)
		rc = pair_make(outside, inside, outer, ns, mtu, err);
	if (rc == PIN_OK)
		rc = outside_set(b, outside, outer, err);
	if (rc == PIN_OK)
		rc = inside_set(inside, p, gateways, err);
	nl_close(&inside);
	nl_close(&outside);
	if (ns >= 0)
		(void)close(ns);
	return (rc);
}

int
wire_remove(const struct bridge *b, const char *uid, struct pin_err *err)
{
	char outer[LINK_NAME_MAX], path[256];
	struct nl *nl = NULL;
	int rc = nl_open(NETLINK_ROUTE, -1, &nl, err);

	if (rc != PIN_OK)
		return (rc);
	outer_name(b, uid, outer);
	link_remove(nl, outer);
	rc = nl_run(nl, NULL, NULL, err);
	nl_close(&nl);
	path_of(b, uid, path);
	return (rc == PIN_OK ? netns_remove(path, err) : rc);
}

static int
sweep_one(void *arg, const char *name)
{
	const struct bridge *b = arg;
	size_t own = sizeof(PREFIX) - 1 + strlen(b->names.id) + 1;
	const struct net_pod *p = b->pods;
	char start[64];

	(void)snprintf(start, sizeof(start), PREFIX "%s-", b->names.id);
	if (strncmp(name, start, own) != 0)
		return (0);
	while (p != NULL && strcmp(p->uid, name + own) != 0)
		p = p->next;
	if (p == NULL)
		(void)wire_remove(b, name + own, NULL);
	return (0);
}

void
wire_sweep(const struct bridge *b)
{
	if (access(NETNS_DIR, F_OK) == 0)
		(void)pin_path_list(pin_env_host(b->env), NETNS_DIR,
		    sweep_one, (void *)(uintptr_t)b, NULL);
}
