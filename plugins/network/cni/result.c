/* SPDX-License-Identifier: BSD-2-Clause
 *
 * result.c -- the pod's addresses in a CNI result. A Pod's status has room for
 * one address of each family, so the first one counts.
 * Pure. Contract: cni.h. */
#include "cni.h"

#include <stdio.h>

#include "core/net/ip.h"

static void
add_address(struct pin_pod_net_result *res, struct pin_str text)
{
	struct pin_cidr address;

	if (!cidr_parse(text, &address))
		return;
	for (uint32_t i = 0; i < res->nips; i++)
		if (res->ips[i].family == address.ip.family)
			return;
	res->ips[res->nips++] = address.ip;
}

/* A result may also list addresses of the node, or of further interfaces. */
static int
is_of_pod_interface(const struct pin_obj *obj, pin_node result, pin_node ip)
{
	int64_t wanted, position = 0;

	if (!pin_obj_i64(obj, pin_obj_get(obj, ip, "interface"), &wanted))
		return (1);
	FOR_EACH(device, obj, pin_obj_get(obj, result, "interfaces"))
		if (position++ == wanted)
			return (pin_str_is(member_str(obj, device, "name"),
			    CNI_INTERFACE));
	return (1);
}

int
result_read(const struct attachment *a, struct pin_pod_net_result *res,
    struct pin_err *err)
{
	const struct pin_obj *obj = a->obj;
	pin_node result = attachment_get(a, "result");
	pin_node ip4 = pin_obj_get(obj, result, "ip4");	/* before 0.3.0 */
	pin_node ip6 = pin_obj_get(obj, result, "ip6");

	res->nips = 0;
	FOR_EACH(ip, obj, pin_obj_get(obj, result, "ips"))
		if (is_of_pod_interface(obj, result, ip))
			add_address(res, member_str(obj, ip, "address"));
	add_address(res, member_str(obj, ip4, "ip"));
	add_address(res, member_str(obj, ip6, "ip"));
	if (res->nips == 0)
		return (pin_err_set(err, PIN_EIO,
		    "the CNI result has no address for " CNI_INTERFACE));
	(void)snprintf(res->netns, sizeof(res->netns), "%s", a->netns);
	return (PIN_OK);
}
