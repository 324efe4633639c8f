/* SPDX-License-Identifier: BSD-2-Clause
 *
 * host_linux.c -- see host.h: kernel settings, and the flows of UDP that the
 * kernel keeps (conntrack), by netlink.
 * Proxy loop. Contract: host.h. */
#include "host.h"

#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

#include <sys/socket.h>

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/net/netlink_linux.h"

#define LOCALNET	"/proc/sys/net/ipv4/conf/all/route_localnet"
#define FORWARD		"/proc/sys/net/ipv4/ip_forward"
#define TUPLE_MAX	128	/* bytes of the name of a flow */
#define FLOWS_MAX	65536	/* ended after one change */

/* ---- settings ---------------------------------------------------- */

static int
is_set(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char c = '0';

	if (fd < 0)
		return (0);
	if (read(fd, &c, 1) != 1)
		c = '0';
	(void)close(fd);
	return (c != '0');
}

int
host_switch_on(const char *path, struct pin_err *err)
{
	int fd, rc = PIN_OK;

	if (is_set(path))
		return (PIN_OK);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || write(fd, "1", 1) != 1)
		rc = pin_err_os(err, PIN_EIO, errno, "%s", path);
	if (fd >= 0)
		(void)close(fd);
	return (rc);
}

void
host_prepare(struct pin_env *env, int loopback)
{
	struct pin_err err = PIN_ERR_INIT;

	if (!is_set(FORWARD))
		pin_env_log(env, PIN_LOG_WARN, "net.ipv4.ip_forward is 0: "
		    "Services cannot be reached from other hosts and pods");
	if (loopback && host_switch_on(LOCALNET, &err) != PIN_OK)
		pin_env_log(env, PIN_LOG_WARN,
		    "%s: node ports do not answer at 127.0.0.1", err.text);
}

/* ---- flows ------------------------------------------------------- */

/* A way in whose Service has changed, and what is left of that. */
struct door {
	const struct way *way;
	const struct service *is;	/* NULL: nothing */
};

struct flow {
	uint8_t		 tuple[TUPLE_MAX];
	uint16_t	 len, family, zone;
};

struct flows {
	struct door	*doors;
	uint32_t	 ndoors, doors_cap;
	struct flow	*stale;
	uint32_t	 nstale, stale_cap;
};

struct end {
	struct pin_ip	 ip;
	uint16_t	 port;
};

static void
doors_add(struct flows *f, const struct service *s, const struct service *is)
{
	for (uint32_t i = 0; s != NULL && s->protocol == PIN_PROTO_UDP &&
	    i < s->nways; i++) {
		if (f->ndoors == f->doors_cap) {
			f->doors_cap = f->doors_cap == 0 ? 64 :
			    f->doors_cap * 2;
			f->doors = pin_xrealloc(f->doors, f->doors_cap *
			    sizeof(*f->doors));
		}
		if (!service_ways(s)[i].is_taken)
			f->doors[f->ndoors++] = (struct door){
			    &service_ways(s)[i], is };
	}
}

static void
changed(void *arg, const struct service *was, const struct service *is)
{
	/* A way that has gone from a Service leads nowhere; those it still has
	 * come twice and are found as the newer ones. */
	doors_add(arg, is, is);
	doors_add(arg, was, NULL);
}

static int
door_cmp(const void *ap, const void *bp)
{
	const struct door *a = ap, *b = bp;
	int c = (int)a->way->port - (int)b->way->port;

	if (c == 0)
		c = (a->way->kind == WAY_NODE) - (b->way->kind == WAY_NODE);
	if (c == 0)
		c = memcmp(&a->way->ip, &b->way->ip, sizeof(a->way->ip));
	return (c != 0 ? c : (a->is == NULL) - (b->is == NULL));
}

/* The first that is not below; there is one door an address, or a node port. */
static const struct door *
door_at(const struct flows *f, const struct end *to, int kind)
{
	struct way way = { .port = to->port, .kind = (uint8_t)kind };
	static const struct service any;
	struct door want = { &way, &any };
	uint32_t lo = 0, hi = f->ndoors;

	way.ip.family = to->ip.family;
	if (kind != WAY_NODE)
		way.ip = to->ip;
	while (lo < hi) {
		uint32_t mid = lo + (hi - lo) / 2;

		if (door_cmp(&f->doors[mid], &want) < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	if (lo == f->ndoors)
		return (NULL);
	want.is = f->doors[lo].is;
	return (door_cmp(&f->doors[lo], &want) == 0 ? &f->doors[lo] : NULL);
}

static int
still_has(const struct door *d, const struct end *who)
{
	for (uint32_t i = 0; d->is != NULL && i < d->is->nendpoints; i++) {
		const struct pin_endpoint *e = &d->is->endpoints[i];

		if (e->port == who->port && memcmp(&e->ip, &who->ip,
		    sizeof(e->ip)) == 0)
			return (1);
	}
	return (0);
}

/* 1: it is of UDP. Of the reply it is the source, of the other the target. */
static int
end_read(const struct nlattr *tuple, int is_reply, struct end *e)
{
	const struct nlattr *part[CTA_TUPLE_MAX + 1], *ip[CTA_IP_MAX + 1];
	const struct nlattr *proto[CTA_PROTO_MAX + 1], *port;
	uint16_t number = 0;

	memset(e, 0, sizeof(*e));
	nl_nested(tuple, part, PIN_LEN(part));
	if (part[CTA_TUPLE_IP] == NULL || part[CTA_TUPLE_PROTO] == NULL)
		return (0);
	nl_nested(part[CTA_TUPLE_IP], ip, PIN_LEN(ip));
	nl_nested(part[CTA_TUPLE_PROTO], proto, PIN_LEN(proto));
	port = proto[is_reply ? CTA_PROTO_SRC_PORT : CTA_PROTO_DST_PORT];
	if (proto[CTA_PROTO_NUM] == NULL || port == NULL ||
	    *(const uint8_t *)nl_data(proto[CTA_PROTO_NUM]) != PIN_PROTO_UDP)
		return (0);
	memcpy(&number, nl_data(port), sizeof(number));
	e->port = ntohs(number);
	nl_ip(ip[is_reply ? CTA_IP_V4_SRC : CTA_IP_V4_DST], &e->ip);
	nl_ip(ip[is_reply ? CTA_IP_V6_SRC : CTA_IP_V6_DST], &e->ip);
	return (1);
}

/* A conversation with somebody who was not chosen by us: it only has the number
 * of a node port, at another host. */
static int
is_of_others(const struct nlattr *status, const struct end *asked,
    const struct end *answers)
{
	uint32_t bits = ntohl(nl_u32(status));

	return ((bits & IPS_SEEN_REPLY) != 0 && (bits & IPS_DST_NAT) == 0 &&
	    asked->port == answers->port);
}

static void
flow_seen(void *arg, const struct nlmsghdr *m)
{
	struct flows *f = arg;
	const struct nlattr *a[CTA_MAX + 1];
	const struct door *door;
	struct end asked, answers;
	struct flow *flow;

	nl_attrs(m, sizeof(struct nfgenmsg), a, PIN_LEN(a));
	if (a[CTA_TUPLE_ORIG] == NULL || a[CTA_TUPLE_REPLY] == NULL ||
	    nl_len(a[CTA_TUPLE_ORIG]) > TUPLE_MAX || f->nstale == FLOWS_MAX ||
	    !end_read(a[CTA_TUPLE_ORIG], 0, &asked) ||
	    !end_read(a[CTA_TUPLE_REPLY], 1, &answers))
		return;
	door = door_at(f, &asked, WAY_CLUSTER);
	if (door == NULL && !is_of_others(a[CTA_STATUS], &asked, &answers))
		door = door_at(f, &asked, WAY_NODE);
	if (door == NULL || still_has(door, &answers))
		return;
	if (f->nstale == f->stale_cap) {
		f->stale_cap = f->stale_cap == 0 ? 64 : f->stale_cap * 2;
		f->stale = pin_xrealloc(f->stale, f->stale_cap *
		    sizeof(*f->stale));
	}
	flow = &f->stale[f->nstale++];
	flow->len = (uint16_t)nl_len(a[CTA_TUPLE_ORIG]);
	flow->family = asked.ip.family == 6 ? AF_INET6 : AF_INET;
	flow->zone = 0;
	if (a[CTA_ZONE] != NULL)
		memcpy(&flow->zone, nl_data(a[CTA_ZONE]), sizeof(flow->zone));
	memcpy(flow->tuple, nl_data(a[CTA_TUPLE_ORIG]), flow->len);
}

static int
flows_end(struct nl *nl, struct flows *f, struct pin_err *err)
{
	const uint16_t conntrack = NFNL_SUBSYS_CTNETLINK << 8;
	int rc = PIN_OK;

	for (int i = 0; i < 2 && rc == PIN_OK; i++) {
		struct nfgenmsg head = { .nfgen_family = i ? AF_INET6 :
		    AF_INET };

		nl_begin(nl, conntrack | IPCTNL_MSG_CT_GET, 0, &head,
		    sizeof(head), "list flows");
		nl_all(nl);
		rc = nl_run(nl, flow_seen, f, err);
	}
	for (uint32_t i = 0; i < f->nstale && rc == PIN_OK; i++) {
		const struct flow *flow = &f->stale[i];
		struct nfgenmsg head = { .nfgen_family =
		    (uint8_t)flow->family };

		nl_begin(nl, conntrack | IPCTNL_MSG_CT_DELETE, 0, &head,
		    sizeof(head), "end a flow");
		nl_put(nl, CTA_TUPLE_ORIG | NLA_F_NESTED, flow->tuple,
		    flow->len);
		if (flow->zone != 0)
			nl_put_u16(nl, CTA_ZONE, flow->zone);
		nl_fine(nl, ENOENT);
		if (i % 64 == 63 || i + 1 == f->nstale)
			rc = nl_run(nl, NULL, NULL, err);
	}
	return (rc);
}

void
host_forget_flows(struct pin_env *env, const struct services *was,
    const struct services *is)
{
	struct pin_err err = PIN_ERR_INIT;
	struct flows f = { 0 };
	struct nl *nl = NULL;
	int rc;

	services_compare(was, is, changed, &f);
	if (f.ndoors == 0)
		return;
	qsort(f.doors, f.ndoors, sizeof(*f.doors), door_cmp);
	rc = nl_open(NETLINK_NETFILTER, -1, &nl, &err);
	if (rc == PIN_OK)
		rc = flows_end(nl, &f, &err);
	if (rc != PIN_OK)
		pin_env_log(env, PIN_LOG_WARN, "clients of UDP may wait for an "
		    "endpoint that is gone: %s", err.text);
	nl_close(&nl);
	free(f.doors);
	free(f.stale);
}
