/* SPDX-License-Identifier: BSD-2-Clause
 *
 * capabilities.c -- what the Pod and the Node tell the CNI plugins that declare
 * a capability for it.
 * Work pool. Contract: cni.h; the CNI project's conventions. */
#include "cni.h"

#include <stdlib.h>

#include "core/net/ip.h"
#include "lib/quantity/quantity.h"

/* Bits per second; the bounds are those of Kubernetes. */
#define RATE_MIN	INT64_C(1000)
#define RATE_MAX	INT64_C(1000000000000000)
/* A burst is one second of traffic, but holds at least the largest packet. */
#define BURST_MIN	(INT64_C(8) << 16)
#define BURST_MAX	INT32_MAX

static int
is_declared(const struct attachment *a, const char *capability)
{
	FOR_EACH(plugin, a->obj, attachment_plugins(a)) {
		pin_node flag = pin_obj_at(a->obj, plugin, "capabilities",
		    capability, NULL);

		if (pin_obj_true(a->obj, flag))
			return (1);
	}
	return (0);
}

/* The argument for one capability; created empty on first use. */
static pin_node
argument(struct attachment *a, const char *capability, int type)
{
	pin_node all = attachment_get(a, "capabilityArgs");
	pin_node node = pin_obj_get(a->obj, all, capability);

	if (node == 0)
		node = pin_obj_set_new(a->obj, all, capability, type);
	return (node);
}

/* ---- portMappings ----------------------------------------------------- */

static void
add_port_mapping(struct attachment *a, const struct host_port *port)
{
	pin_node list = argument(a, "portMappings", PIN_ARRAY);
	pin_node entry = pin_obj_add_new(a->obj, list, PIN_OBJECT);
	char text[IP_TEXT_MAX];

	(void)pin_obj_set_i64(a->obj, entry, "hostPort", port->outer);
	(void)pin_obj_set_i64(a->obj, entry, "containerPort", port->inner);
	(void)pin_obj_set_str(a->obj, entry, "protocol",
	    pin_str(port->protocol));
	if (port->at.family != 0)
		(void)pin_obj_set_str(a->obj, entry, "hostIP",
		    pin_str(ip_print(&port->at, text)));
}

static int
collect_ports(const struct pin_obj *pod, struct attachment *a,
    struct pin_err *err)
{
	struct net_pod wanted = { .nports = 0 };
	int rc = ports_read(pod, &wanted, err);

	if (wanted.nports > 0 && !is_declared(a, "portMappings"))
		rc = pin_err_set(err, PIN_EINVALID, "hostPort %u: no CNI "
		    "plugin has the capability portMappings",
		    wanted.ports[0].outer);
	for (uint32_t i = 0; i < wanted.nports && rc == PIN_OK; i++)
		add_port_mapping(a, &wanted.ports[i]);
	free(wanted.ports);
	return (rc);
}

/* ---- bandwidth -------------------------------------------------------- */

static const struct limit {
	const char	*annotation, *rate, *burst;
} limits[] = {
	{ NET_INGRESS_BANDWIDTH, "ingressRate", "ingressBurst" },
	{ NET_EGRESS_BANDWIDTH, "egressRate", "egressBurst" },
};

static int
collect_limit(const struct pin_obj *pod, const struct limit *limit,
    struct attachment *a, struct pin_err *err)
{
	struct pin_str text = pod_annotation(pod, limit->annotation);
	struct pin_quantity quantity;
	int64_t rate = 0, burst;
	pin_node bandwidth;

	if (text.len == 0)
		return (PIN_OK);
	if (pin_quantity_parse(text, &quantity, NULL) == PIN_OK)
		rate = pin_quantity_value(&quantity);
	if (rate < RATE_MIN || rate > RATE_MAX)
		return (pin_err_set(err, PIN_EINVALID, "annotation %s: \""
		    PIN_SFMT "\" is not a rate between 1k and 1P",
		    limit->annotation, PIN_SARG(text)));
	burst = rate < BURST_MIN ? BURST_MIN : rate;
	if (burst > BURST_MAX)
		burst = BURST_MAX;
	bandwidth = argument(a, "bandwidth", PIN_OBJECT);
	(void)pin_obj_set_i64(a->obj, bandwidth, limit->rate, rate);
	(void)pin_obj_set_i64(a->obj, bandwidth, limit->burst, burst);
	return (PIN_OK);
}

static int
collect_bandwidth(const struct cni *cni, const struct pin_obj *pod,
    struct attachment *a, struct pin_err *err)
{
	int rc = PIN_OK;

	if (!is_declared(a, "bandwidth")) {
		pod_warn_bandwidth(cni->env, pod,
		    "no CNI plugin has the capability bandwidth");
		return (PIN_OK);
	}
	for (size_t i = 0; i < PIN_LEN(limits) && rc == PIN_OK; i++)
		rc = collect_limit(pod, &limits[i], a, err);
	return (rc);
}

/* ---- ipRanges --------------------------------------------------------- */

/* The view is open only to make pin_read work. */
static void
ignore_change(void *arg, const struct pin_view_event *ev)
{
	(void)arg;
	(void)ev;
}

/* NULL: not known yet. */
static PIN_OWN struct pin_obj *
read_own_node(struct cni *cni)
{
	struct pin_obj *node = NULL;
	struct pin_buf *json;

	(void)pthread_mutex_lock(&cni->lock);
	if (cni->nodes == NULL)
		(void)pin_view_open(cni->env, "", "nodes", ignore_change, NULL,
		    &cni->nodes, NULL);
	(void)pthread_mutex_unlock(&cni->lock);
	if (pin_read(cni->env, "", "nodes", PIN_STR_NONE, pin_str(cni->node),
	    &json, NULL, NULL) != PIN_OK)
		return (NULL);
	(void)pin_obj_parse(NULL, (const char *)json->data, json->len, &node,
	    NULL);
	pin_buf_put(&json);
	return (node);
}

/* Each podCIDR is a range set of its own: the pod gets an address of each. */
static int
collect_ranges(struct cni *cni, struct attachment *a, struct pin_err *err)
{
	pin_node sets = argument(a, "ipRanges", PIN_ARRAY);
	struct pin_obj *node = read_own_node(cni);

	if (node != NULL) {
		pin_node spec = pin_obj_get(node, pin_obj_root(node), "spec");

		FOR_EACH(cidr, node, pin_obj_get(node, spec, "podCIDRs")) {
			pin_node set, range;

			set = pin_obj_add_new(a->obj, sets, PIN_ARRAY);
			range = pin_obj_add_new(a->obj, set, PIN_OBJECT);
			(void)pin_obj_set_str(a->obj, range, "subnet",
			    pin_obj_str(node, cidr));
		}
		pin_obj_free(&node);
	}
	if (pin_obj_count(a->obj, sets) == 0)
		return (pin_err_set(err, PIN_EAGAIN, "the CNI capability "
		    "ipRanges needs the spec.podCIDRs of node %s, which the "
		    "controller node-ipam assigns", cni->node));
	return (PIN_OK);
}

int
capabilities_collect(struct cni *cni, const struct pin_obj *pod,
    struct attachment *a, struct pin_err *err)
{
	int rc = PIN_OK;

	(void)pin_obj_set_new(a->obj, pin_obj_root(a->obj), "capabilityArgs",
	    PIN_OBJECT);
	if (is_declared(a, "ipRanges"))
		rc = collect_ranges(cni, a, err);
	if (rc == PIN_OK)
		rc = collect_ports(pod, a, err);
	if (rc == PIN_OK)
		rc = collect_bandwidth(cni, pod, a, err);
	return (rc);
}
