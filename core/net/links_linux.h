/* SPDX-License-Identifier: BSD-2-Clause
 *
 * links_linux.h -- devices, addresses, routes and neighbours of a network
 * namespace. Each function notes one request; nl_run (netlink_linux.h) sends
 * them together. A device is named by its number (if_nametoindex, link_get).
 * One thread at a time a client. Contract: rtnetlink(7). */
#ifndef PIN_LINKS_LINUX_H
#define PIN_LINKS_LINUX_H

#include <pintle/proxy.h>

#include "core/net/netlink_linux.h"

#define LINK_NAME_MAX	16	/* with NUL: IFNAMSIZ */

struct link {
	uint32_t	 index, mtu, flags;	/* IFF_... */
	uint32_t	 master;	/* its bridge, as a port; 0: none */
	uint32_t	 vxlan_id;
	char		 name[LINK_NAME_MAX];
	char		 kind[16];	/* "bridge", "veth"; "": hardware */
	uint8_t		 mac[6];
	uint8_t		 is_hairpin, is_isolated;	/* as a port */
};

/* ---- devices ---------------------------------------------------------- */

/* Making one that is there is fine. mac: NULL: any. */
PIN_API void	 link_make(struct nl *, const char *name, const char *kind,
    const uint8_t *mac);
/* Two ends of one wire: one here, the other in the network namespace of the
 * descriptor. EEXIST is an error: it may lead elsewhere. mtu 0: as usual. */
PIN_API void	 link_make_pair(struct nl *, const char *name,
    const char *far_name, int far_network, uint32_t mtu);
/* Packets to other machines, in UDP; who is where, neighbours say. */
PIN_API void	 link_make_vxlan(struct nl *, const char *name, uint32_t id,
    uint16_t port, const struct pin_ip *from, const uint8_t *mac);
/* Removing one that is not there is fine. */
PIN_API void	 link_remove(struct nl *, const char *name);
PIN_API void	 link_up(struct nl *, uint32_t index);
PIN_API void	 link_set_mtu(struct nl *, uint32_t index, uint32_t mtu);
PIN_API void	 link_set_master(struct nl *, uint32_t index,
    uint32_t master);
/* A port of a bridge: may packets leave where they came in? And is it kept from
 * other ports that are isolated? */
PIN_API void	 link_set_hairpin(struct nl *, uint32_t index, int on);
PIN_API void	 link_set_isolated(struct nl *, uint32_t index, int on);

/* At once. PIN_ENOTFOUND: there is none of that name. */
PIN_API int	 link_get(struct nl *, const char *name, struct link *,
    struct pin_err *);
typedef void link_each_fn(void *arg, const struct link *);
PIN_API int	 link_each(struct nl *, link_each_fn *, void *arg,
    struct pin_err *);

/* ---- addresses and neighbours ----------------------------------------- */

/* Of IPv6 without waiting whether another has it. */
PIN_API void	 address_add(struct nl *, uint32_t index,
    const struct pin_cidr *);
PIN_API void	 address_remove(struct nl *, uint32_t index,
    const struct pin_cidr *);
typedef void address_each_fn(void *arg, uint32_t index,
    const struct pin_cidr *);
PIN_API int	 address_each(struct nl *, address_each_fn *, void *arg,
    struct pin_err *);

/* ip has this hardware address, for good. */
PIN_API void	 neighbour_set(struct nl *, uint32_t index,
    const struct pin_ip *, const uint8_t mac[6]);
PIN_API void	 neighbour_remove(struct nl *, uint32_t index,
    const struct pin_ip *);
/* Of a vxlan: who has this hardware address is at that machine. */
PIN_API void	 station_set(struct nl *, uint32_t index,
    const uint8_t mac[6], const struct pin_ip *machine);
PIN_API void	 station_remove(struct nl *, uint32_t index,
    const uint8_t mac[6], const struct pin_ip *machine);

/* ---- routes ----------------------------------------------------------- */

struct route {
	struct pin_cidr	 to;		/* 0 bits: the default route */
	struct pin_ip	 via;		/* family 0: on the link itself */
	struct pin_ip	 from;		/* our address there; 0: any */
	uint32_t	 index;		/* of the device */
	uint32_t	 metric;	/* 0: as usual */
	uint8_t		 protocol;	/* who made it: RTPROT_...; 0: static */
	uint8_t		 is_local;	/* its addresses are this machine's */
	uint8_t		 is_onlink;	/* via is a neighbour, whatever the
					 * addresses say */
	uint8_t		 table;		/* 0: main, or local */
};

/* Replaces one to the same range with the same metric. */
PIN_API void	 route_set(struct nl *, const struct route *);
/* One that is not there is fine. */
PIN_API void	 route_remove(struct nl *, const struct route *);
/* At once: how a packet to ip leaves. PIN_EIO, PIN_ENOTFOUND: not at all. */
PIN_API int	 route_get(struct nl *, const struct pin_ip *, struct route *,
    struct pin_err *);
/* Those of the main table, of one protocol; 0: all. */
typedef void route_each_fn(void *arg, const struct route *);
PIN_API int	 route_each(struct nl *, uint8_t protocol, route_each_fn *,
    void *arg, struct pin_err *);

#endif
