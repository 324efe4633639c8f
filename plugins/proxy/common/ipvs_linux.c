/* SPDX-License-Identifier: BSD-2-Clause
 *
 * ipvs_linux.c -- the netlink messages of IPVS and of its routing rule.
 * Contract: ipvs_linux.h. */
#include "ipvs_linux.h"

#include <sys/socket.h>

#include <linux/fib_rules.h>
#include <linux/genetlink.h>
#include <linux/ip_vs.h>

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#include "core/net/ip.h"
#include "core/net/links_linux.h"
#include "host.h"

#define SETTINGS	"/proc/sys/net/ipv4/vs/"
#define LOOPBACK_INDEX	1		/* in every network namespace */
#define MARK_BITS	32

static const struct {
	const char	*verb;
	uint8_t		 for_virtual, for_real;
} changes[] = {
	[IPVS_ADD] = { "add", IPVS_CMD_NEW_SERVICE, IPVS_CMD_NEW_DEST },
	[IPVS_EDIT] = { "change", IPVS_CMD_SET_SERVICE, IPVS_CMD_SET_DEST },
	[IPVS_REMOVE] = { "remove", IPVS_CMD_DEL_SERVICE, IPVS_CMD_DEL_DEST },
};

int
ipvs_open(struct ipvs *k, struct pin_err *err)
{
	int rc = nl_open(NETLINK_GENERIC, -1, &k->generic, err);

	if (rc == PIN_OK)
		rc = nl_generic(k->generic, IPVS_GENL_NAME, &k->family, err);
	if (rc == PIN_ENOTFOUND)
		return (pin_err_set(err, PIN_EUNAVAIL,
		    "this kernel has no IPVS: load the module ip_vs, or "
		    "choose proxy/nftables"));
	if (rc == PIN_OK)
		rc = nl_open(NETLINK_ROUTE, -1, &k->routing, err);
	return (rc);
}

void
ipvs_close(struct ipvs *k)
{
	nl_close(&k->generic);
	nl_close(&k->routing);
}

int
ipvs_commit(struct ipvs *k, struct pin_err *err)
{
	int routes = nl_run(k->routing, NULL, NULL, err);
	int servers = nl_run(k->generic, NULL, NULL, err);

	return (servers != PIN_OK ? servers : routes);
}

/* ---- servers ----------------------------------------------------- */

static void
begin_request(struct ipvs *k, uint8_t command, const char *what)
{
	struct genlmsghdr head = { .cmd = command,
	    .version = IPVS_GENL_VERSION };

	nl_begin(k->generic, k->family, 0, &head, sizeof(head), "%s", what);
}

static uint32_t
flags_of(const struct virtual_server *v)
{
	uint32_t flags = v->affinity_s > 0 ? IP_VS_SVC_F_PERSISTENT : 0;
	int is_maglev = strcmp(v->scheduler, "mh") == 0;

	/* Else clients that hash to a draining server would be refused. */
	if (is_maglev || strcmp(v->scheduler, "sh") == 0)
		flags |= IP_VS_SVC_F_SCHED_SH_FALLBACK;
	if (is_maglev)
		flags |= IP_VS_SVC_F_SCHED_SH_PORT;
	return (flags);
}

static void
put_virtual(struct nl *nl, const struct virtual_server *v)
{
	const struct pin_ip *ip = &v->address.ip;
	struct ip_vs_flags flags = { flags_of(v), UINT32_MAX };
	uint32_t one_client = ip->family == 6 ? 128 : UINT32_MAX;
	size_t nest = nl_nest(nl, IPVS_CMD_ATTR_SERVICE);

	nl_put_u16(nl, IPVS_SVC_ATTR_AF, (uint16_t)ip_family(ip));
	nl_put_u16(nl, IPVS_SVC_ATTR_PROTOCOL, v->address.protocol);
	nl_put_ip(nl, IPVS_SVC_ATTR_ADDR, ip);
	nl_put_u16(nl, IPVS_SVC_ATTR_PORT, htons(v->address.port));
	nl_put_text(nl, IPVS_SVC_ATTR_SCHED_NAME, v->scheduler);
	nl_put(nl, IPVS_SVC_ATTR_FLAGS, &flags, sizeof(flags));
	nl_put_u32(nl, IPVS_SVC_ATTR_TIMEOUT, v->affinity_s);
	nl_put_u32(nl, IPVS_SVC_ATTR_NETMASK, one_client);
	nl_nest_end(nl, nest);
}

static void
put_real(struct nl *nl, const struct real_server *r)
{
	size_t nest = nl_nest(nl, IPVS_CMD_ATTR_DEST);

	nl_put_ip(nl, IPVS_DEST_ATTR_ADDR, &r->address.ip);
	nl_put_u16(nl, IPVS_DEST_ATTR_PORT, htons(r->address.port));
	nl_put_u32(nl, IPVS_DEST_ATTR_FWD_METHOD,
	    r->role == REAL_BYPASS ? IP_VS_CONN_F_DROUTE : IP_VS_CONN_F_MASQ);
	nl_put_u32(nl, IPVS_DEST_ATTR_WEIGHT, r->role != REAL_DRAINING);
	nl_put_u32(nl, IPVS_DEST_ATTR_U_THRESH, 0);
	nl_put_u32(nl, IPVS_DEST_ATTR_L_THRESH, 0);
	nl_nest_end(nl, nest);
}

void
ipvs_change_virtual(struct ipvs *k, enum ipvs_change change,
    const struct virtual_server *v)
{
	char ip[IP_TEXT_MAX], what[PIN_ERR_TEXT_MAX];

	/* A missing scheduler is reported as a mere ENOENT, so name it. */
	(void)snprintf(what, sizeof(what),
	    "%s virtual server %s port %u (kernel module ip_vs_%s)",
	    changes[change].verb, ip_print(&v->address.ip, ip),
	    v->address.port, v->scheduler);
	begin_request(k, changes[change].for_virtual, what);
	put_virtual(k->generic, v);
}

void
ipvs_change_real(struct ipvs *k, enum ipvs_change change,
    const struct virtual_server *v, const struct real_server *r)
{
	char ip[IP_TEXT_MAX], real_ip[IP_TEXT_MAX], what[PIN_ERR_TEXT_MAX];

	(void)snprintf(what, sizeof(what), "%s real server %s of %s port %u",
	    changes[change].verb, ip_print(&r->address.ip, real_ip),
	    ip_print(&v->address.ip, ip), v->address.port);
	begin_request(k, changes[change].for_real, what);
	put_virtual(k->generic, v);
	put_real(k->generic, r);
}

/* ---- listing ----------------------------------------------------- */

struct listing {
	ipvs_virtual_fn	*on_virtual;
	ipvs_real_fn	*on_real;
	void		*arg;
};

static uint16_t
read_u16(const struct nlattr *a)
{
	uint16_t value = 0;

	if (a != NULL && nl_len(a) >= sizeof(value))
		memcpy(&value, nl_data(a), sizeof(value));
	return (value);
}

/* The kernel sends 16 bytes for either family. */
static struct ipvs_address
read_address(const struct nlattr *family, const struct nlattr *ip,
    const struct nlattr *port)
{
	struct ipvs_address out = { .port = ntohs(read_u16(port)) };

	out.ip.family = read_u16(family) == AF_INET6 ? 6 : 4;
	if (ip != NULL && nl_len(ip) >= ip_len(&out.ip))
		memcpy(out.ip.ip, nl_data(ip), ip_len(&out.ip));
	return (out);
}

static void
read_virtual(void *arg, const struct nlmsghdr *message)
{
	const struct nlattr *top[IPVS_CMD_ATTR_MAX + 1];
	const struct nlattr *a[IPVS_SVC_ATTR_MAX + 1];
	const struct listing *listing = arg;
	struct virtual_server v = { 0 };

	nl_attrs(message, sizeof(struct genlmsghdr), top, PIN_LEN(top));
	nl_nested(top[IPVS_CMD_ATTR_SERVICE], a, PIN_LEN(a));
	v.address = read_address(a[IPVS_SVC_ATTR_AF], a[IPVS_SVC_ATTR_ADDR],
	    a[IPVS_SVC_ATTR_PORT]);
	v.address.protocol = read_u16(a[IPVS_SVC_ATTR_PROTOCOL]);
	nl_text(a[IPVS_SVC_ATTR_SCHED_NAME], v.scheduler, sizeof(v.scheduler));
	if ((nl_u32(a[IPVS_SVC_ATTR_FLAGS]) & IP_VS_SVC_F_PERSISTENT) != 0)
		v.affinity_s = nl_u32(a[IPVS_SVC_ATTR_TIMEOUT]);
	listing->on_virtual(listing->arg, &v);
}

static void
read_real(void *arg, const struct nlmsghdr *message)
{
	const struct nlattr *top[IPVS_CMD_ATTR_MAX + 1];
	const struct nlattr *a[IPVS_DEST_ATTR_MAX + 1];
	const struct listing *listing = arg;
	struct real_server r = { .role = REAL_SERVING };

	nl_attrs(message, sizeof(struct genlmsghdr), top, PIN_LEN(top));
	nl_nested(top[IPVS_CMD_ATTR_DEST], a, PIN_LEN(a));
	r.address = read_address(a[IPVS_DEST_ATTR_ADDR_FAMILY],
	    a[IPVS_DEST_ATTR_ADDR], a[IPVS_DEST_ATTR_PORT]);
	if (nl_u32(a[IPVS_DEST_ATTR_FWD_METHOD]) != IP_VS_CONN_F_MASQ)
		r.role = REAL_BYPASS;
	else if (nl_u32(a[IPVS_DEST_ATTR_WEIGHT]) == 0)
		r.role = REAL_DRAINING;
	/* Half-open and half-closed connections count as inactive. */
	r.connections = nl_u32(a[IPVS_DEST_ATTR_ACTIVE_CONNS]) +
	    nl_u32(a[IPVS_DEST_ATTR_INACT_CONNS]);
	listing->on_real(listing->arg, &r);
}

int
ipvs_each_virtual(struct ipvs *k, ipvs_virtual_fn *fn, void *arg,
    struct pin_err *err)
{
	struct listing listing = { .on_virtual = fn, .arg = arg };

	begin_request(k, IPVS_CMD_GET_SERVICE, "list virtual servers");
	nl_all(k->generic);
	return (nl_run(k->generic, read_virtual, &listing, err));
}

int
ipvs_each_real(struct ipvs *k, const struct virtual_server *v,
    ipvs_real_fn *fn, void *arg, struct pin_err *err)
{
	struct listing listing = { .on_real = fn, .arg = arg };

	begin_request(k, IPVS_CMD_GET_DEST, "list real servers");
	put_virtual(k->generic, v);
	nl_all(k->generic);
	return (nl_run(k->generic, read_real, &listing, err));
}

/* ---- routing and settings ---------------------------------------- */

void
ipvs_change_route(struct ipvs *k, enum ipvs_change change,
    const struct pin_ip *ip)
{
	struct route local = {
		.to = { *ip, (uint32_t)ip_len(ip) * 8 },
		.index = LOOPBACK_INDEX,
		.is_local = 1,
		.table = IPVS_ROUTE_TABLE,
	};

	if (change == IPVS_REMOVE)
		route_remove(k->routing, &local);
	else
		route_set(k->routing, &local);
}

/* mark 0: removes one rule, whatever its mark. */
static void
change_rule(struct nl *nl, uint8_t family, uint32_t mark)
{
	struct fib_rule_hdr head = { .family = family,
	    .table = IPVS_ROUTE_TABLE, .action = FR_ACT_TO_TBL };

	if (mark != 0) {
		nl_begin(nl, RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, &head,
		    sizeof(head), "add the routing rule for IPVS");
		nl_put_u32(nl, FRA_FWMARK, mark);
		nl_put_u32(nl, FRA_FWMASK, mark);
		nl_fine(nl, EEXIST);
	} else {
		nl_begin(nl, RTM_DELRULE, 0, &head, sizeof(head),
		    "remove the routing rule for IPVS");
		nl_fine(nl, ENOENT);
	}
	nl_put_u32(nl, FRA_PRIORITY, IPVS_RULE_PRIORITY);
	if (family == AF_INET6)
		nl_fine(nl, EAFNOSUPPORT);
}

/* There is one for each bit that was ever configured. */
void
ipvs_remove_rules(struct ipvs *k)
{
	for (int i = 0; i < MARK_BITS; i++) {
		change_rule(k->routing, AF_INET, 0);
		change_rule(k->routing, AF_INET6, 0);
	}
}

int
ipvs_prepare(struct ipvs *k, const struct virtuals_config *config,
    struct pin_err *err)
{
	static const char *const settings[] = {
		/* Masquerading and our mark need tracked connections. */
		SETTINGS "conntrack",
		/* Flows and affinity end with their real server. */
		SETTINGS "expire_nodest_conn",
		SETTINGS "expire_quiescent_template",
	};

	for (size_t i = 0; i < PIN_LEN(settings); i++) {
		int rc = host_switch_on(settings[i], err);

		if (rc != PIN_OK)
			return (rc);
	}
	begin_request(k, IPVS_CMD_SET_CONFIG, "set the TCP timeout of IPVS");
	nl_put_u32(k->generic, IPVS_CMD_ATTR_TIMEOUT_TCP,
	    config->tcp_timeout_s);
	change_rule(k->routing, AF_INET, config->mark);
	change_rule(k->routing, AF_INET6, config->mark);
	return (ipvs_commit(k, err));
}
