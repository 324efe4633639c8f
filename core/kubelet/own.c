/* SPDX-License-Identifier: BSD-2-Clause
 *
 * own.c -- the page /metrics: the agent itself, and the volumes of its pods.
 * Any thread. Contract: kubelet's names and labels. */
#include "core/kubelet/pages.h"

#include <stdio.h>

#include "core/kubelet/identity.h"
#include "core/kubelet/version.h"
#include "core/self.h"
#include "lib/metrics/metrics.h"

static void
put_info(const struct figures *f, struct pin_out *o)
{
	struct metric m;

	metric_head(o, "kubelet_node_name", "gauge",
	    "1, with the node's name as a label");
	m = metric_begin(o, "kubelet_node_name");
	metric_label(&m, "node", pin_str(f->k->node));
	metric_value(&m, 1);
	metric_head(o, "kubernetes_build_info", "gauge",
	    "1, with the version as a label");
	m = metric_begin(o, "kubernetes_build_info");
	metric_label(&m, "git_version", pin_str(KUBELET_VERSION));
	metric_label(&m, "major", PIN_STR("1"));
	metric_label(&m, "minor", PIN_STR("35"));
	metric_value(&m, 1);
}

static void
put_running(const struct figures *f, struct pin_out *o)
{
	struct metric m;
	uint32_t i, pods = 0;

	for (i = 0; i < f->npods; i++)
		pods += f->pods[i].ncontainers > 0;
	metric_one(o, "kubelet_running_pods", "gauge",
	    "Pods of which a container runs", pods);
	metric_head(o, "kubelet_running_containers", "gauge",
	    "Containers by their state");
	m = metric_begin(o, "kubelet_running_containers");
	metric_label(&m, "container_state", PIN_STR("running"));
	metric_value(&m, f->ncontainers);
}

static void
put_counts(const struct figures *f, struct pin_out *o)
{
	const struct kcounts *c = &f->counts;
	struct metric m;
	uint32_t i;

	metric_one(o, "kubelet_started_pods_total", "counter",
	    "Pods that came to run here", (int64_t)c->started);
	metric_head(o, "kubelet_pod_worker_duration_seconds", "histogram",
	    "How long one look at a pod took");
	histogram_write(o, "kubelet_pod_worker_duration_seconds",
	    "{operation_type=\"sync\"", &c->work, counts_work_ends,
	    COUNTS_WORK);
	metric_head(o, "kubelet_pod_start_duration_seconds", "histogram",
	    "From the first news of a pod until it ran");
	histogram_write(o, "kubelet_pod_start_duration_seconds", "", &c->start,
	    counts_start_ends, COUNTS_START);
	metric_head(o, "kubelet_evictions", "counter",
	    "Pods evicted, by what there was too little of");
	for (i = 0; i < PIN_SIGNAL__COUNT; i++) {
		if (c->evictions[i] == 0)
			continue;
		m = metric_begin(o, "kubelet_evictions");
		metric_label(&m, "eviction_signal", pin_str(pin_signal_name(
		    i)));
		metric_value(&m, (int64_t)c->evictions[i]);
	}
	metric_one(o, "pintle_sessions", "gauge",
	    "Clients that talk with containers", f->nsessions);
}

/* ---- certificates ------------------------------------------------------ */

static void
put_life(const struct figures *f, struct pin_out *o, const char *name,
    const char *help, int serving)
{
	int64_t end = identity_ends(f->k, serving);

	if (end > 0)
		metric_one(o, name, "gauge", help, end - f->now_ns / NS);
}

/* ---- volumes ----------------------------------------------------------- */

enum { CAPACITY, AVAILABLE, USED, INODES, INODES_FREE, INODES_USED, KINDS };

static const struct {
	const char	*name, *help;
} volumes[KINDS] = {
	[CAPACITY] = { "kubelet_volume_stats_capacity_bytes",
	    "Bytes that a claimed volume has room for" },
	[AVAILABLE] = { "kubelet_volume_stats_available_bytes",
	    "Of them, how many more" },
	[USED] = { "kubelet_volume_stats_used_bytes",
	    "Bytes in a claimed volume" },
	[INODES] = { "kubelet_volume_stats_inodes",
	    "Files that a claimed volume has room for" },
	[INODES_FREE] = { "kubelet_volume_stats_inodes_free",
	    "Of them, how many more" },
	[INODES_USED] = { "kubelet_volume_stats_inodes_used",
	    "Files in a claimed volume" },
};

static int64_t
volume_figure(const struct figure_volume *v, int kind)
{
	switch (kind) {
	case CAPACITY:
		return (v->space.capacity);
	case AVAILABLE:
		return (v->space.available);
	case USED:
		return (v->use.bytes);
	case INODES:
		return (v->space.inodes);
	case INODES_FREE:
		return (v->space.inodes_free);
	default:
		return (v->use.inodes);
	}
}

static void
put_volume(const struct figure_pod *p, const struct figure_volume *v, int kind,
    struct pin_out *o)
{
	struct metric m = metric_begin(o, volumes[kind].name);

	metric_label(&m, "namespace", pin_str(p->ns));
	metric_label(&m, "persistentvolumeclaim", v->claim);
	metric_value(&m, volume_figure(v, kind));
}

/* A claim that several pods share must still be one series. */
static int
is_first_of_claim(const struct figures *f, uint32_t pod, uint32_t volume)
{
	struct pin_str claim = f->pods[pod].volumes[volume].claim;

	for (uint32_t i = 0; i <= pod && claim.len > 0; i++) {
		if (strcmp(f->pods[i].ns, f->pods[pod].ns) != 0)
			continue;
		for (uint32_t k = 0; k < f->pods[i].nvolumes; k++)
			if (pin_str_eq(f->pods[i].volumes[k].claim, claim))
				return (i == pod && k == volume);
	}
	return (0);
}

static void
put_volumes(const struct figures *f, struct pin_out *o)
{
	uint32_t i, k, claimed = 0, all = 0;
	struct metric m;
	int kind;

	for (i = 0; i < f->npods; i++)
		for (k = 0; k < f->pods[i].nvolumes; k++) {
			all++;
			claimed += f->pods[i].volumes[k].claim.len > 0;
		}
	metric_head(o, "volume_manager_total_volumes", "gauge",
	    "Volumes of the pods here");
	m = metric_begin(o, "volume_manager_total_volumes");
	metric_label(&m, "plugin_name", PIN_STR("pintle"));
	metric_label(&m, "state", PIN_STR("actual_state_of_world"));
	metric_value(&m, all);
	for (kind = 0; kind < KINDS && claimed > 0; kind++) {
		metric_head(o, volumes[kind].name, "gauge",
		    volumes[kind].help);
		for (i = 0; i < f->npods; i++)
			for (k = 0; k < f->pods[i].nvolumes; k++)
				if (is_first_of_claim(f, i, k))
					put_volume(&f->pods[i],
					    &f->pods[i].volumes[k], kind, o);
	}
}

void
page_own(struct figures *f, struct pin_out *o)
{
	put_info(f, o);
	put_running(f, o);
	put_counts(f, o);
	put_life(f, o, "kubelet_certificate_manager_client_ttl_seconds",
	    "How long the certificate for the API server is good for", 0);
	put_life(f, o, "kubelet_certificate_manager_server_ttl_seconds",
	    "How long the certificate for those who ask this node is good for",
	    1);
	put_volumes(f, o);
	self_metrics(o);
}
