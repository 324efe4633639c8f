/* SPDX-License-Identifier: BSD-2-Clause
 *
 * kubelet.c -- the options of the `kubelet` block, and the same values with
 * their types.
 * Loading thread. Contract: config.h, docs/node.md. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/config/config_int.h"
#include "core/config/resources.h"
#include "lib/quantity/quantity.h"

#define DAY_MS	INT64_C(86400000)
#define PODS_MAX 1000
#define PIDS_MAX 4194304	/* the most that Linux accepts */

const struct pin_option pin_kubelet_options[] = {
	{ "listen", PIN_OPT_STRING, 0, "0.0.0.0:10250",
	    "where the node's own API is served; a port that is taken: any; "
	    "none: to the API server alone", 0, 0 },
	{ "eviction-hard", PIN_OPT_STRINGS, 0,
	    "memory.available<100Mi, nodefs.available<10%, "
	    "nodefs.inodesFree<5%, imagefs.available<15%, "
	    "imagefs.inodesFree<5%",
	    "below this pods are evicted at once; ( ): never", 0, 0 },
	{ "eviction-soft", PIN_OPT_STRINGS, 0, NULL,
	    "below this for its grace period pods are asked to end", 0, 0 },
	{ "eviction-soft-grace-period", PIN_OPT_STRINGS, 0, NULL,
	    "of each of them: \"memory.available=90s\"", 0, 0 },
	{ "eviction-minimum-reclaim", PIN_OPT_STRINGS, 0, NULL,
	    "so much above the threshold it has to be again: "
	    "\"nodefs.available=500Mi\"", 0, 0 },
	{ "eviction-pressure-transition-period", PIN_OPT_DURATION, 0, "5m",
	    "so long the node says that it is under pressure after it was",
	    0, DAY_MS },
	{ "eviction-max-pod-grace-period", PIN_OPT_DURATION, 0, "0",
	    "at most, for pods that a soft threshold ends", 0, DAY_MS },
	{ "system-reserved", PIN_OPT_STRINGS, 0, NULL,
	    "kept from pods for the operating system: \"cpu=500m\"; also "
	    "memory, ephemeral-storage, pid", 0, 0 },
	{ "kube-reserved", PIN_OPT_STRINGS, 0, NULL,
	    "the same for Pintle's own processes", 0, 0 },
	{ "reserved-cpus", PIN_OPT_STRING, 0, NULL,
	    "CPUs that no container gets exclusively: \"0-1\"; replaces cpu "
	    "in the two lists above", 0, 0 },
	{ "reserved-memory", PIN_OPT_STRINGS, 0, NULL,
	    "the NUMA nodes that reserved memory is on: \"0:memory=1Gi\"",
	    0, 0 },
	{ "max-pods", PIN_OPT_INT, 0, "110",
	    "pods that this node runs at once", 1, PODS_MAX },
	{ "pod-max-pids", PIN_OPT_INT, 0, "0",
	    "processes and threads in one pod; 0: no limit", 0, PIDS_MAX },
	{ "swap-behavior", PIN_OPT_STRING, 0, "NoSwap",
	    "or LimitedSwap: Burstable pods get a share of the swap", 0, 0 },
	{ "cpu-manager-policy", PIN_OPT_STRING, 0, "none",
	    "or static: Guaranteed pods get whole CPUs exclusively", 0, 0 },
	{ "cpu-manager-policy-options", PIN_OPT_STRINGS, 0, NULL,
	    "full-pcpus-only, strict-cpu-reservation", 0, 0 },
	{ "memory-manager-policy", PIN_OPT_STRING, 0, "None",
	    "or Static: memory of Guaranteed pods is bound to NUMA nodes",
	    0, 0 },
	{ "topology-manager-policy", PIN_OPT_STRING, 0, "none",
	    "or best-effort, restricted, single-numa-node: how strictly CPUs, "
	    "memory and devices are aligned", 0, 0 },
	{ "topology-manager-scope", PIN_OPT_STRING, 0, "container",
	    "or pod: what is aligned as a unit", 0, 0 },
	{ "pod-resources", PIN_OPT_PATH, 0, NULL,
	    "folder for the socket of the PodResources API; clients look in "
	    "/var/lib/kubelet/pod-resources; default: not served", 0, 0 },
	{ "cdi-specs", PIN_OPT_STRINGS, 0, "/etc/cdi, /var/run/cdi",
	    "folders that describe CDI devices; later ones take precedence",
	    0, 0 },
	{ "manifests", PIN_OPT_PATH, 0, NULL,
	    "folder whose pods this node runs, with or without an API server",
	    0, 0 },
	{ "csi-root", PIN_OPT_PATH, 0, NULL,
	    "folder of the sockets and mounts of CSI drivers; they expect "
	    "/var/lib/kubelet; default: no CSI", 0, 0 },
	{ "device-plugins", PIN_OPT_PATH, 0, NULL,
	    "folder of the sockets of device plugins; they look for "
	    "/var/lib/kubelet/device-plugins; default: none is heard", 0, 0 },
	{ "allowed-unsafe-sysctls", PIN_OPT_STRINGS, 0, NULL,
	    "that pods may set beside the safe ones: a name, or \"NAME*\"",
	    0, 0 },
	{ "shutdown-grace-period", PIN_OPT_DURATION, 0, "0",
	    "that pods have in all when the node is shut down; 0: they go on "
	    "without the agent", 0, DAY_MS },
	{ "shutdown-grace-period-critical-pods", PIN_OPT_DURATION, 0, "0",
	    "the part of it kept for pods that the node needs", 0, DAY_MS },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

static const char *const signals[PIN_SIGNAL__COUNT] = {
	[PIN_SIGNAL_MEMORY] = "memory.available",
	[PIN_SIGNAL_NODEFS] = "nodefs.available",
	[PIN_SIGNAL_NODEFS_INODES] = "nodefs.inodesFree",
	[PIN_SIGNAL_IMAGEFS] = "imagefs.available",
	[PIN_SIGNAL_IMAGEFS_INODES] = "imagefs.inodesFree",
	[PIN_SIGNAL_PID] = "pid.available",
};

const char *
pin_signal_name(uint32_t signal)
{
	return (signals[signal]);
}

/* "NAME" before `sep`; PIN_SIGNAL__COUNT: nobody knows it. */
static uint32_t
signal_of(const char *text, char sep, const char **value)
{
	const char *at = strchr(text, sep);
	uint32_t i = 0;

	if (at == NULL)
		return (PIN_SIGNAL__COUNT);
	while (i < PIN_SIGNAL__COUNT && (strlen(signals[i]) != (size_t)(at -
	    text) || strncmp(signals[i], text, (size_t)(at - text)) != 0))
		i++;
	*value = at + 1;
	return (i);
}

/* "100Mi", or "10%" of all there is. */
static int
amount_of(const char *text, struct pin_amount *out)
{
	struct pin_quantity q;
	char *end;
	double percent = strtod(text, &end);

	memset(out, 0, sizeof(*out));
	if (end != text && strcmp(end, "%") == 0) {
		out->percent = percent;
		return (percent > 0 && percent < 100 ? PIN_OK : PIN_EINVAL);
	}
	if (pin_quantity_parse(pin_str(text), &q, NULL) != PIN_OK ||
	    pin_quantity_sign(&q) < 0)
		return (PIN_EINVAL);
	out->value = pin_quantity_value(&q);
	return (PIN_OK);
}

static int
add_thresholds(const struct pin_conf *c, const char *option, int is_soft,
    struct pin_kubelet_config *out, const char **bad)
{
	struct pin_threshold *t;
	const char *value;
	uint32_t i;

	for (i = 0; i < pin_conf_count(c, option); i++) {
		*bad = pin_conf_item(c, option, i);
		if (out->nthresholds == PIN_THRESHOLDS_MAX)
			return (PIN_EINVAL);
		t = &out->thresholds[out->nthresholds++];
		memset(t, 0, sizeof(*t));
		t->is_soft = (uint32_t)is_soft;
		t->signal = signal_of(*bad, '<', &value);
		if (t->signal == PIN_SIGNAL__COUNT || amount_of(value,
		    &t->below) != PIN_OK)
			return (PIN_EINVAL);
	}
	return (PIN_OK);
}

/* "SIGNAL=VALUE" for thresholds there are. */
static int
add_values(const struct pin_conf *c, const char *option, int is_grace,
    struct pin_kubelet_config *out, const char **bad)
{
	static const struct pin_option row = { "", PIN_OPT_DURATION, 0, NULL,
	    NULL, 0, 0 };
	struct pin__value grace;
	struct pin_report r = { 0 };
	const char *value;
	uint32_t i, k, signal;
	int rc;

	for (i = 0; i < pin_conf_count(c, option); i++) {
		*bad = pin_conf_item(c, option, i);
		signal = signal_of(*bad, '=', &value);
		if (signal == PIN_SIGNAL__COUNT)
			return (PIN_EINVAL);
		memset(&grace, 0, sizeof(grace));
		rc = !is_grace ? PIN_OK : pin__value_parse(&grace, &row, value,
		    NULL, "", &r);
		pin_report_fini(&r);
		for (k = 0; k < out->nthresholds && rc == PIN_OK; k++) {
			struct pin_threshold *t = &out->thresholds[k];

			if (t->signal != signal || (is_grace && !t->is_soft))
				continue;
			if (is_grace)
				t->grace_ms = (uint64_t)grace.num;
			else
				rc = amount_of(value, &t->reclaim);
		}
		if (rc != PIN_OK)
			return (PIN_EINVAL);
	}
	return (PIN_OK);
}

static const struct {
	const char	*option, *form;
} lists[] = {
	{ "eviction-hard", "SIGNAL<QUANTITY or SIGNAL<PERCENT%" },
	{ "eviction-soft", "SIGNAL<QUANTITY or SIGNAL<PERCENT%" },
	{ "eviction-soft-grace-period", "SIGNAL=DURATION" },
	{ "eviction-minimum-reclaim", "SIGNAL=QUANTITY or SIGNAL=PERCENT%" },
};

/* The index in lists of what is wrong with *bad; PIN_LEN(lists): nothing. */
static size_t
read_lists(const struct pin_conf *c, struct pin_kubelet_config *out,
    const char **bad)
{
	size_t i;
	int rc = PIN_OK;

	memset(out, 0, sizeof(*out));
	for (i = 0; i < PIN_LEN(lists) && rc == PIN_OK; i++)
		rc = i < 2 ? add_thresholds(c, lists[i].option, i == 1, out,
		    bad) : add_values(c, lists[i].option, i == 2, out, bad);
	return (rc == PIN_OK ? i : i - 1);
}

int
pin__kubelet_check(const struct pin_conf *c, struct pin_report *r)
{
	const char *listen = pin_conf_string(c, "listen"), *bad = "";
	struct pin_err err = PIN_ERR_INIT;
	struct pin_kubelet_config k;
	struct resources_config resources;
	uint32_t before = r->errors, i;
	struct pin_addr addr;
	size_t at;

	if (strcmp(listen, "none") != 0 && pin_addr_parse(listen, &addr,
	    &err) != PIN_OK)
		(void)pin_report_error(r, pin_conf_where(c, "listen"),
		    "listen: %s", err.text);
	at = read_lists(c, &k, &bad);
	if (at < PIN_LEN(lists))
		(void)pin_report_error(r, pin_conf_where(c, lists[at].option),
		    "%s: \"%s\": must be %s; signals are memory.available, "
		    "nodefs.available, nodefs.inodesFree, imagefs.available, "
		    "imagefs.inodesFree, pid.available", lists[at].option, bad,
		    lists[at].form);
	for (i = 0; at == PIN_LEN(lists) && i < k.nthresholds; i++)
		if (k.thresholds[i].is_soft && k.thresholds[i].grace_ms == 0)
			(void)pin_report_error(r, pin_conf_where(c,
			    "eviction-soft"), "eviction-soft: %s needs a time "
			    "in eviction-soft-grace-period",
			    signals[k.thresholds[i].signal]);
	pin__kubelet_pods_check(c, r);
	resources_config_read(c, &resources, r);
	return (r->errors == before ? PIN_OK : PIN_ECONFIG);
}

void
pin_config_kubelet(const struct pin_config *config,
    struct pin_kubelet_config *out)
{
	const struct pin_conf *c = pin_config_block(config,
	    PIN_SECTION_KUBELET);
	const char *bad;

	(void)read_lists(c, out, &bad);
	out->listen = pin_conf_string(c, "listen");
	if (strcmp(out->listen, "none") == 0)
		out->listen = NULL;
	out->pressure_ms = (uint64_t)pin_conf_int(c,
	    "eviction-pressure-transition-period");
	out->grace_max_ms = (uint64_t)pin_conf_int(c,
	    "eviction-max-pod-grace-period");
}
