/* SPDX-License-Identifier: BSD-2-Clause
 *
 * routes_linux.c -- routes as requests of rtnetlink. Thread: the caller's.
 * Contract: links_linux.h, rtnetlink(7). */
#define _GNU_SOURCE

#include <sys/socket.h>

#include <linux/rtnetlink.h>

#include <errno.h>

#include "core/net/ip.h"
#include "core/net/links_linux.h"

static void
route(struct nl *nl, uint16_t type, const struct route *r)
{
	struct rtmsg m = { .rtm_family = (uint8_t)ip_family(&r->to.ip),
	    .rtm_dst_len = (uint8_t)r->to.bits,
	    .rtm_table = r->is_local ? RT_TABLE_LOCAL : RT_TABLE_MAIN,
	    .rtm_protocol = r->protocol != 0 ? r->protocol : RTPROT_STATIC,
	    .rtm_scope = r->is_local ? RT_SCOPE_HOST : r->via.family != 0 ?
	    RT_SCOPE_UNIVERSE : RT_SCOPE_LINK,
	    .rtm_type = r->is_local ? RTN_LOCAL : RTN_UNICAST,
	    .rtm_flags = r->is_onlink ? RTNH_F_ONLINK : 0 };
	int is_new = type == RTM_NEWROUTE;
	char text[IP_TEXT_MAX];

	if (r->table != 0)
		m.rtm_table = r->table;
	nl_begin(nl, type, is_new ? NLM_F_CREATE | NLM_F_REPLACE : 0, &m,
	    sizeof(m), "%s the route to %s/%u by device %u", is_new ? "set" :
	    "remove", ip_print(&r->to.ip, text), r->to.bits, r->index);
	if (r->to.bits > 0)
		nl_put_ip(nl, RTA_DST, &r->to.ip);
	if (r->via.family != 0)
		nl_put_ip(nl, RTA_GATEWAY, &r->via);
	if (r->from.family != 0)
		nl_put_ip(nl, RTA_PREFSRC, &r->from);
	nl_put_u32(nl, RTA_OIF, r->index);
	if (r->metric != 0)
		nl_put_u32(nl, RTA_PRIORITY, r->metric);
	if (!is_new) {
		nl_fine(nl, ESRCH);
		nl_fine(nl, ENODEV);
	}
}

void
route_set(struct nl *nl, const struct route *r)
{
	route(nl, RTM_NEWROUTE, r);
}

void
route_remove(struct nl *nl, const struct route *r)
{
	route(nl, RTM_DELROUTE, r);
}

struct route_call {
	route_each_fn	*fn;
	void		*arg;
	uint8_t		 protocol, is_lookup;
};

static void
take_route(void *arg, const struct nlmsghdr *h)
{
	const struct nlattr *a[RTA_TABLE + 1];
	struct route_call *call = arg;
	struct route r = { 0 };
	struct rtmsg m;

	if (h->nlmsg_type != RTM_NEWROUTE || h->nlmsg_len < NLMSG_LENGTH(
	    sizeof(m)))
		return;
	memcpy(&m, (const uint8_t *)h + NLMSG_HDRLEN, sizeof(m));
	if (!call->is_lookup && (m.rtm_table != RT_TABLE_MAIN ||
	    (m.rtm_flags & RTM_F_CLONED) != 0 || (call->protocol != 0 &&
	    m.rtm_protocol != call->protocol)))
		return;
	nl_attrs(h, sizeof(m), a, PIN_LEN(a));
	r.to.ip.family = m.rtm_family == AF_INET6 ? 6 : 4;
	r.to.bits = m.rtm_dst_len;
	nl_ip(a[RTA_DST], &r.to.ip);
	nl_ip(a[RTA_GATEWAY], &r.via);
	nl_ip(a[RTA_PREFSRC], &r.from);
	r.index = nl_u32(a[RTA_OIF]);
	r.metric = nl_u32(a[RTA_PRIORITY]);
	r.protocol = m.rtm_protocol;
	r.is_local = m.rtm_type == RTN_LOCAL;
	call->fn(call->arg, &r);
}

static void
keep_route(void *arg, const struct route *r)
{
	*(struct route *)arg = *r;
}

int
route_get(struct nl *nl, const struct pin_ip *ip, struct route *out,
    struct pin_err *err)
{
	struct rtmsg m = { .rtm_family = (uint8_t)ip_family(ip),
	    .rtm_dst_len = (uint8_t)(8 * ip_len(ip)) };
	struct route_call call = { keep_route, out, 0, 1 };
	char text[IP_TEXT_MAX];

	memset(out, 0, sizeof(*out));
	nl_begin(nl, RTM_GETROUTE, 0, &m, sizeof(m), "the way to %s",
	    ip_print(ip, text));
	nl_put_ip(nl, RTA_DST, ip);
	return (nl_run(nl, take_route, &call, err));
}

int
route_each(struct nl *nl, uint8_t protocol, route_each_fn *fn, void *arg,
    struct pin_err *err)
{
	struct rtmsg m = { .rtm_family = AF_UNSPEC };
	struct route_call call = { fn, arg, protocol, 0 };

	nl_begin(nl, RTM_GETROUTE, 0, &m, sizeof(m), "list routes");
	nl_all(nl);
	return (nl_run(nl, take_route, &call, err));
}
