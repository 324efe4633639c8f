/* SPDX-License-Identifier: BSD-2-Clause
 *
 * netlink_linux.c -- devices, addresses, routes and neighbours made together,
 * listed and removed; errors that name the request and the kernel's reason;
 * more requests than go at once. In a network namespace of its own. */
#define _GNU_SOURCE

#include "core/net/netlink_linux.h"

#include <arpa/inet.h>
#include <sys/mount.h>
#include <sys/socket.h>

#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sched.h>
#include <unistd.h>

#include "core/net/ip.h"
#include "core/net/links_linux.h"
#include "core/net/netns.h"
#include "tap.h"

#define MANY	200

static struct pin_err err;

static struct pin_cidr
cidr(const char *text)
{
	struct pin_cidr c;

	PIN_ASSERT(cidr_parse(pin_str(text), &c));
	return (c);
}

static void
count_link(void *arg, const struct link *l)
{
	*(int *)arg += l->kind[0] != '\0';
}

static void
count_address(void *arg, uint32_t index, const struct pin_cidr *c)
{
	(void)index;
	*(int *)arg += c->ip.ip[0] == 10;
}

static void
count_route(void *arg, const struct route *r)
{
	*(int *)arg += r->to.bits == 24 && r->via.family == 4;
}

static int
run(struct nl *nl)
{
	return (nl_run(nl, NULL, NULL, &err));
}

static void
devices(struct nl *nl, int here)
{
	struct link br, l;
	int n = 0;

	CASE("a bridge and a pair of devices, one of them its port") {
		link_make(nl, "br0", "bridge", (const uint8_t *)
		    "\2\0\0\0\0\1");
		link_make_pair(nl, "a0", "a1", here, 1400);
		CHECK_INT(run(nl), PIN_OK);
		CHECK_INT(link_get(nl, "br0", &br, &err), PIN_OK);
		CHECK_STR(br.kind, "bridge");
		CHECK_INT(br.mac[5], 1);
		CHECK_INT(link_get(nl, "a0", &l, &err), PIN_OK);
		link_set_master(nl, l.index, br.index);
		link_set_hairpin(nl, l.index, 1);
		link_up(nl, l.index);
		link_up(nl, br.index);
		CHECK_INT(run(nl), PIN_OK);
		CHECK_INT(link_get(nl, "a0", &l, &err), PIN_OK);
		CHECK_UINT(l.master, br.index);
		CHECK_UINT(l.mtu, 1400);
		CHECK(l.flags & IFF_UP);
		CHECK(l.is_hairpin && !l.is_isolated);
	}
	CASE("what is there already is fine for a bridge, not for a pair") {
		link_make(nl, "br0", "bridge", NULL);
		CHECK_INT(run(nl), PIN_OK);
		link_make_pair(nl, "a0", "a2", here, 0);
		CHECK_INT(run(nl), PIN_EEXISTS);
		CHECK_INT(err.os_errno, EEXIST);
		CHECK(strstr(err.text, "make the device a0") != NULL);
	}
	CASE("all are listed") {
		CHECK_INT(link_each(nl, count_link, &n, &err), PIN_OK);
		CHECK_INT(n, 3);
	}
	CASE("there is none: named, and fine to remove") {
		CHECK_INT(link_get(nl, "nope", &l, &err), PIN_ENOTFOUND);
		CHECK(strstr(err.text, "nope") != NULL);
		link_remove(nl, "nope");
		CHECK_INT(run(nl), PIN_OK);
	}
}

static void
ways(struct nl *nl)
{
	struct pin_cidr own = cidr("10.1.0.1/24"), far = cidr("10.2.0.0/24");
	struct route r = { .to = far, .via = cidr("10.1.0.9/32").ip }, way;
	struct link br;
	int n = 0, i;

	CHECK_INT(link_get(nl, "br0", &br, &err), PIN_OK);
	r.index = br.index;
	CASE("an address, and a route by a neighbour, twice") {
		for (i = 0; i < 2; i++) {
			address_add(nl, br.index, &own);
			route_set(nl, &r);
			neighbour_set(nl, br.index, &r.via,
			    (const uint8_t *)"\2\0\0\0\0\7");
			CHECK_INT(run(nl), PIN_OK);
		}
		CHECK_INT(address_each(nl, count_address, &n, &err), PIN_OK);
		CHECK_INT(n, 1);
		n = 0;
		CHECK_INT(route_each(nl, 0, count_route, &n, &err), PIN_OK);
		CHECK_INT(n, 1);
		far.ip.ip[3] = 77;
		CHECK_INT(route_get(nl, &far.ip, &way, &err), PIN_OK);
		CHECK_UINT(way.index, br.index);
		CHECK(ip_eq(&way.via, &r.via));
	}
	CASE("removed, and again") {
		for (i = 0; i < 2; i++) {
			route_remove(nl, &r);
			neighbour_remove(nl, br.index, &r.via);
			address_remove(nl, br.index, &own);
			CHECK_INT(run(nl), PIN_OK);
		}
	}
	CASE("the kernel's own words are in the error") {
		r.via = cidr("192.0.2.1/32").ip;
		route_set(nl, &r);
		CHECK(run(nl) != PIN_OK);
		CHECK(strstr(err.text, "10.2.0.0/24") != NULL);
		CHECK(strstr(err.text, "Nexthop has invalid gateway") != NULL);
	}
}

static void
many(struct nl *nl)
{
	char name[LINK_NAME_MAX];
	int i, n = 0;

	CASE("more than go at once; one that fails keeps nobody back") {
		for (i = 0; i < MANY; i++) {
			if (i == MANY / 2)
				link_up(nl, 123456);
			(void)snprintf(name, sizeof(name), "many%d", i);
			link_make(nl, name, "bridge", NULL);
		}
		CHECK_INT(run(nl), PIN_ENOTFOUND);
		CHECK(strstr(err.text, "123456") != NULL);
		CHECK_INT(link_each(nl, count_link, &n, &err), PIN_OK);
		CHECK_INT(n, MANY + 3);
	}
}

static void
generic(void)
{
	struct nl *nl = NULL;
	uint16_t type = 0;

	CASE("a family of generic netlink by its name") {
		CHECK_INT(nl_open(NETLINK_GENERIC, -1, &nl, &err), PIN_OK);
		CHECK_INT(nl_generic(nl, "nlctrl", &type, &err), PIN_OK);
		CHECK_INT(type, 16);
		CHECK_INT(nl_generic(nl, "no-such", &type, &err),
		    PIN_ENOTFOUND);
		CHECK(strstr(err.text, "no-such") != NULL);
		nl_close(&nl);
	}
}

/* In a mount namespace of its own, so that no name is left. */
static void
named(struct nl *home)
{
	const char *path = NETNS_DIR "/pintle-unit-test";
	struct nl *nl = NULL;
	struct link l;
	int fd, i;

	CASE("a network namespace by name: made, used, removed, twice") {
		for (i = 0; i < 2; i++)
			CHECK_INT(netns_make(path, NULL, &err), PIN_OK);
		CHECK_INT(netns_open(path, &fd, &err), PIN_OK);
		CHECK_INT(nl_open(NETLINK_ROUTE, fd, &nl, &err), PIN_OK);
		link_make_pair(home, "out0", "eth0", fd, 0);
		CHECK_INT(run(home), PIN_OK);
		CHECK_INT(link_get(nl, "eth0", &l, &err), PIN_OK);
		CHECK_INT(link_get(home, "eth0", &l, &err), PIN_ENOTFOUND);
		nl_close(&nl);
		(void)close(fd);
		for (i = 0; i < 2; i++)
			CHECK_INT(netns_remove(path, &err), PIN_OK);
		CHECK_INT(netns_open(path, &fd, &err), PIN_ENOTFOUND);
	}
}

int
main(void)
{
	struct nl *nl = NULL;
	int here;

	if (unshare(CLONE_NEWNET | CLONE_NEWNS) != 0 || mount("none", "/",
	    NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
		SKIP("root", "a network namespace: %s", strerror(errno));
		return (tap_done());
	}
	CHECK_INT(netns_open(NULL, &here, &err), PIN_OK);
	CHECK_INT(nl_open(NETLINK_ROUTE, -1, &nl, &err), PIN_OK);
	devices(nl, here);
	ways(nl);
	many(nl);
	generic();
	named(nl);
	nl_close(&nl);
	(void)close(here);
	return (tap_done());
}
