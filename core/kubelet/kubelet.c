/* SPDX-License-Identifier: BSD-2-Clause
 *
 * kubelet.c -- the node agent from its configuration to its loop, and back.
 * Thread: control thread. Contract: kubelet.h; runtimes are attached before
 * the first pod is looked at. */
#include "core/kubelet/kubelet.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/config/config.h"
#include "core/host/addrs.h"
#include "core/kubelet/csi/csi.h"
#include "core/kubelet/folders.h"
#include "core/kubelet/figures.h"
#include "core/kubelet/devices/devices.h"
#include "core/kubelet/identity.h"
#include "core/kubelet/images.h"
#include "core/kubelet/kubelet_int.h"
#include "core/kubelet/links.h"
#include "core/kubelet/manifests.h"
#include "core/kubelet/needs.h"
#include "core/kubelet/networks.h"
#include "core/kubelet/pulls.h"
#include "core/kubelet/resources/resources.h"
#include "core/kubelet/shutdown.h"
#include "core/kubelet/pressure.h"
#include "core/kubelet/subpath.h"
#include "core/kubelet/tasks.h"
#include "core/kubelet/views.h"
#include "core/net/tls/tls.h"

static int
open_plugins(struct kubelet *k, const struct kubelet_opts *o,
    struct pin_err *err)
{
	struct pin_plugins_options po = { .host = o->host, .exe = o->exe,
	    .dir = o->plugins, .data = o->data, .config = o->config,
	    .roles = PIN_ROLE_KUBELET | PIN_ROLE_PROXY,
	    .services = &k->lends };
	struct pin_report rep = { 0 };
	const struct pin_chain *chain;
	struct pin_stage *net;
	uint32_t i;
	int rc;

	node_views_lend(k, &k->lends);
	rc = pin_plugins_open(&po, &k->plugins, &rep);
	for (i = 0; i < rep.n; i++)
		pin_log(k->host, rep.line[i].is_warning ? PIN_LOG_WARN :
		    PIN_LOG_ERROR, "%s", rep.line[i].text);
	if (rc != PIN_OK)
		rc = pin_err_set(err, PIN_ECONFIG, "the configuration has "
		    "%u mistakes", rep.errors);
	pin_report_fini(&rep);
	if (rc != PIN_OK)
		return (rc);
	chain = pin_plugins_fixed_chain(k->plugins, PIN_SECTION_RUNTIMES);
	for (i = 0; i < chain->n && i < KUBELET_RUNTIMES_MAX; i++) {
		k->rt[i].name = chain->stage[i]->name;
		k->rt[i].ops = chain->stage[i]->ops;
		k->rt[i].self = chain->stage[i]->self;
	}
	k->nrt = i;
	net = pin_plugins_fixed(k->plugins, PIN_SECTION_NETWORK);
	if (k->nrt == 0 || net == NULL)
		return (pin_err_set(err, PIN_ECONFIG, "a node needs at least "
		    "one of runtimes, and network"));
	k->net = net->ops;
	k->net_self = net->self;
	pin_config_kubelet(pin_plugins_config(k->plugins), &k->conf);
	return (PIN_OK);
}

static int
attach(struct kubelet *k, struct pin_err *err)
{
	struct pin_runtime_sink sink = { .size = sizeof(sink),
	    .exited = pods_exited, .arg = k,
	    .warned = pods_warned };
	uint32_t i;
	int rc = PIN_OK;

	for (i = 0; i < k->nrt && rc == PIN_OK; i++) {
		rc = k->rt[i].ops->attach(k->rt[i].self, &sink, err);
		if (rc != PIN_OK)
			(void)pin_err_wrap(err, "runtime %s", k->rt[i].name);
	}
	return (rc);
}

static void
server_back(void *arg, uint64_t away_ms)
{
	struct kubelet *k = arg;

	informers_hurry(k->informers, away_ms > KUBELET_DEAF_MS);
	links_server_back(k);
}

static int
open_client(struct kubelet *k, const struct kubelet_opts *o,
    struct pin_err *err)
{
	struct transport_remote_opts t = { .loop = k->loop,
	    .agent = "pintle-kubelet" };
	struct transport *tr;
	int rc;

	rc = kubelet_remote(k, o, NULL, &k->tls, &t, err);
	if (rc == PIN_OK) {
		k->server = t.addr;
		tr = transport_remote(&t);
		k->client = client_new(k->loop, NULL, &tr);
		k->informers = informers_new(k->client);
		k->api = (struct api){ .client = k->client,
		    .gone = node_scout, .back = server_back, .arg = k };
	}
	return (rc);
}

static void
start_on_loop(struct pin_msg *msg)
{
	struct kubelet *k = (struct kubelet *)(void *)((char *)msg -
	    offsetof(struct kubelet, start));

	identity_start(k, k->opts);
	node_start(k);
	links_start(k);
	folders_start(k);
	csi_start(k);
	node_views_start(k);
	manifests_start(k, k->opts->manifests != NULL ? k->opts->manifests :
	    pin_conf_string(pin_config_block(pin_plugins_config(k->plugins),
	    PIN_SECTION_KUBELET), "manifests"));
	pods_start(k);
	images_start(k);
	pressure_start(k);
}

int
kubelet_open(const struct kubelet_opts *o, struct kubelet **out,
    struct pin_err *err)
{
	struct kubelet *k = pin_xcalloc(1, sizeof(*k));
	struct pin_images_config images;
	char dir[KUBELET_PATH_MAX];
	int rc;

	*out = k;
	k->opts = o;
	k->host = o->host;
	k->born_ns = pin_host_now(k->host);
	k->data = o->data;
	k->node = o->node;
	k->events_tail = &k->events;
	cache_init(&k->services);
	k->disks = disks_open(k->host);
	k->rates = rates_open();
	pthread_mutex_init(&k->lock, NULL);
	pthread_cond_init(&k->ended, NULL);
	k->nips = pin_host_addresses(k->ips, KUBELET_IPS_MAX);
	snprintf(dir, sizeof(dir), "%s/pods", k->data);
	rc = pin_path_mkdir(k->host, dir, err);
	if (rc == PIN_OK)
		rc = pin_loop_open(k->host, "kubelet", &k->loop, err);
	if (rc == PIN_OK) {
		k->tasks = tasks_open(k->loop);
		rc = open_plugins(k, o, err);
	}
	if (rc == PIN_OK) {
		pin_config_images(pin_plugins_config(k->plugins), &images);
		rc = pulls_open(k, &images, err);
	}
	if (rc == PIN_OK)
		rc = resources_open(k, err);
	if (rc == PIN_OK)
		rc = csi_open(k, err);
	if (rc == PIN_OK)
		rc = networks_start(k, err);
	if (rc == PIN_OK)
		rc = shutdown_open(k, err);
	if (rc == PIN_OK)
		rc = attach(k, err);
	if (rc == PIN_OK) {
		subpath_drop_all(k);
		rc = open_client(k, o, err);
	}
	if (rc == PIN_OK)
		rc = services_open(k, o, err);
	if (rc != PIN_OK)
		return (rc);
	rc = pin_loop_start(k->loop, err);
	if (rc == PIN_OK) {
		devices_open(k);
		podresources_open(k);
	}
	/* Before the first status, which says where logs are. */
	if (rc == PIN_OK)
		rc = serve_open(k, o, err);
	if (rc == PIN_OK) {
		k->running = 1;
		k->start.fn = start_on_loop;
		pin_loop_post(k->loop, &k->start);
	}
	return (rc);
}

/* ---- the end ----------------------------------------------------------- */

static void
client_is_gone(void *arg)
{
	struct kubelet *k = arg;

	(void)pthread_mutex_lock(&k->lock);
	k->gone = 1;
	(void)pthread_cond_signal(&k->ended);
	(void)pthread_mutex_unlock(&k->lock);
}

static void
stop_on_loop(struct pin_msg *msg)
{
	struct kubelet *k = (struct kubelet *)(void *)((char *)msg -
	    offsetof(struct kubelet, stop));

	images_stop(k);
	identity_stop(k);
	pressure_stop(k);
	k->api.is_over = 1;
	node_stop(k);
	links_stop(k);
	folders_stop(k);
	csi_stop(k);
	node_views_stop(k);
	manifests_stop(k);
	devices_stop(k);
	pods_stop(k);
	event_stop(k);
	informers_free(&k->informers);
	client_close(&k->client, client_is_gone, k);
}

/* The client closes its connections at a later turn of the loop, whatever
 * the server does: a loop that is told to stop may not get that far. */
static void
close_client(struct kubelet *k)
{
	k->stop.fn = stop_on_loop;
	pin_loop_post(k->loop, &k->stop);
	(void)pthread_mutex_lock(&k->lock);
	while (!k->gone)
		(void)pthread_cond_wait(&k->ended, &k->lock);
	(void)pthread_mutex_unlock(&k->lock);
}

void
kubelet_close(struct kubelet **out)
{
	struct kubelet *k = *out;
	struct kpod *pod;
	int blocked = 0;

	*out = NULL;
	if (k == NULL)
		return;
	atomic_store(&k->stopping, 1);
	pulls_stop(k->pulls);
	if (k->serve != NULL)
		blocked = serve_close(k);
	devices_hush(k);
	podresources_close(k);
	if (k->running)
		close_client(k);
	else
		node_views_stop(k);	/* they were only asked for */
	blocked |= tasks_close(&k->tasks);
	if (k->loop != NULL)
		pin_loop_close(&k->loop);
	serve_free(k);
	services_close(k);
	/* A command that a plugin still waits for ends with the process. */
	if (k->plugins != NULL && !blocked)
		pin_plugins_close(&k->plugins);
	while ((pod = k->pods) != NULL) {
		k->pods = pod->next;
		pod_free(pod);
	}
	if (!blocked)
		pulls_free(&k->pulls);
	event_drain(k);
	identity_free(k);
	links_free(k);
	manifests_free(k);
	shutdown_close(k);
	folders_free(k);
	if (!blocked) {			/* else a task may still measure */
		pressure_free(k);
		csi_close(k);
		disks_close(&k->disks);
		rates_close(&k->rates);
	}
	devices_close(k);
	resources_close(k);
	node_free(k);
	free(k->images);
	if (k->tls != NULL)
		tls_client_close(&k->tls);
	if (k->probe_tls != NULL)
		tls_client_close(&k->probe_tls);
	pthread_cond_destroy(&k->ended);
	pthread_mutex_destroy(&k->lock);
	free(k);
}
