/* SPDX-License-Identifier: BSD-2-Clause
 *
 * network_linux.c -- the network plugins bridge and cni: the contract of their
 * kind, the ranges of their Node, networks that outlive the agent, and those
 * that nobody asks for any more. In namespaces of its own.
 * Contract: pintle/network.h, docs/network.md, docs/cni.md. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <pintle/network.h>

#include <sys/mount.h>
#include <sys/stat.h>

#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/host/real.h"
#include "core/loader/loader_int.h"
#include "core/net/netns.h"
#include "core/program.h"
#include "podnetkit.h"
#include "tap.h"

static const char *node_json;		/* NULL: not told yet */
static const char *plugin_name = "bridge";
static char plugin_options[256];
static struct pin_err err;

/* ---- a cluster of one Node -------------------------------------------- */

static int
view_open(void *arg, const char *group, const char *resource,
    pin_view_changed_fn *changed, void *changed_arg, void **out,
    struct pin_err *e)
{
	struct pin_view_event ev = { .size = sizeof(ev),
	    .name = PIN_STR("n1") };

	(void)group;
	(void)resource;
	(void)e;
	*out = arg;
	if (node_json == NULL)
		return (PIN_OK);
	ev.object = pin_buf_copy(node_json, strlen(node_json));
	changed(changed_arg, &ev);
	pin_buf_put(&ev.object);
	return (PIN_OK);
}

static void
view_close(void *arg, void *view)
{
	(void)arg;
	(void)view;
}

static int
view_synced(void *arg, const void *view)
{
	(void)arg;
	(void)view;
	return (1);
}

/* ---- an agent --------------------------------------------------------- */

struct agent {
	struct pin_module *module;
	const struct pin_plugin *plugin;
	const struct pin_network_ops *ops;
	struct pin_env	*env;
	struct pin_conf	*conf;
	void		*self;
};

static void
agent_open(struct agent *a, const char *data)
{
	static const struct pin_env_services services = {
		.view_open = view_open, .view_close = view_close,
		.view_synced = view_synced,
	};
	static const struct pin_env_services *const lent = &services;
	struct pin_network_node node = { .size = sizeof(node), .name = "n1" };
	struct pin_report rep = { 0 };
	char file[1024];

	(void)snprintf(file, sizeof(file), "%s/plugins/network/%s.so",
	    tap_build(), plugin_name);
	if (pin_module_open(pin_host_real(), NULL, file, PIN_KIND_NETWORK,
	    plugin_name, &a->module, &err) != PIN_OK)
		BAIL("%s", err.text);
	a->plugin = pin_module_plugin(a->module);
	a->ops = a->plugin->ops;
	a->env = pin__env_new(pin_host_real(), "network", plugin_name, data,
	    &lent);
	a->conf = pin_conf_parse(plugin_options, a->plugin->options, &rep);
	if (a->plugin->open(a->env, a->conf, &a->self, &err) != PIN_OK ||
	    a->ops->start(a->self, &node, &err) != PIN_OK)
		BAIL("%s", err.text);
	pin_report_fini(&rep);
}

static void
agent_close(struct agent *a)
{
	pin__plugin_close(a->plugin, a->self);
	pin_conf_free(&a->conf);
	pin__env_free(&a->env);
	pin_module_put(&a->module);
}

static int
setup(const struct agent *a, const char *uid, struct pin_pod_net_result *r)
{
	struct pin_pod_net pod = { .size = sizeof(pod), .uid = uid,
	    .namespace = "default", .name = uid };

	*r = (struct pin_pod_net_result){ .size = sizeof(*r) };
	return (a->ops->setup(a->self, &pod, r, &err));
}

/* ---- what is claimed -------------------------------------------------- */

static void
test_ranges(const char *data)
{
	struct pin_pod_net_result r;
	struct agent a = { 0 };

	CASE("a Node without a range: asked again, with the reason") {
		agent_open(&a, data);
		CHECK_INT(setup(&a, "u1", &r), PIN_EAGAIN);
		CHECK(strstr(err.text, "podCIDR") != NULL);
		agent_close(&a);
	}
	node_json = "{\"spec\":{\"podCIDRs\":[\"10.9.0.0/30\"]}}";
	CASE("all addresses are in use: an error that names the range") {
		agent_open(&a, data);
		CHECK_INT(setup(&a, "u1", &r), PIN_OK);
		CHECK_INT(r.ips[0].ip[3], 2);
		CHECK_INT(setup(&a, "u2", &r), PIN_ELIMIT);
		CHECK(strstr(err.text, "10.9.0.0/30") != NULL);
		a.ops->known(a.self, NULL, 0);	/* only older ones go */
		CHECK_INT(setup(&a, "u2", &r), PIN_ELIMIT);
		CHECK_INT(a.ops->teardown(a.self, &(struct pin_pod_net){
		    .size = sizeof(struct pin_pod_net), .uid = "u1" }, &err),
		    PIN_OK);
		CHECK_INT(setup(&a, "u2", &r), PIN_OK);
		CHECK_INT(a.ops->teardown(a.self, &(struct pin_pod_net){
		    .size = sizeof(struct pin_pod_net), .uid = "u2" }, &err),
		    PIN_OK);
		agent_close(&a);
	}
}

static void
test_restart(const char *data)
{
	static const char *const known[] = { "u1" };
	struct pin_pod_net_result one, two, again;
	struct agent a = { 0 };

	node_json = "{\"spec\":{\"podCIDRs\":[\"10.9.0.0/24\","
	    "\"fd00:9::/64\"]}}";
	CASE("%s: both families, a network for each pod", plugin_name) {
		agent_open(&a, data);
		CHECK_INT(setup(&a, "u1", &one), PIN_OK);
		CHECK_INT(setup(&a, "u2", &two), PIN_OK);
		CHECK_UINT(one.nips, 2);
		CHECK_INT(one.ips[1].family, 6);
		CHECK(strcmp(one.netns, two.netns) != 0);
		CHECK(memcmp(one.ips, two.ips, sizeof(one.ips)) != 0);
		agent_close(&a);
	}
	CASE("%s: the next agent gives the same; what nobody knows goes",
	    plugin_name) {
		agent_open(&a, data);
		a.ops->known(a.self, known, 1);
		CHECK(access(one.netns, F_OK) == 0);
		CHECK(access(two.netns, F_OK) != 0);
		CHECK_INT(setup(&a, "u1", &again), PIN_OK);
		CHECK(memcmp(one.ips, again.ips, sizeof(one.ips)) == 0);
		CHECK_STR(again.netns, one.netns);
		CHECK_INT(a.ops->teardown(a.self, &(struct pin_pod_net){
		    .size = sizeof(struct pin_pod_net), .uid = "u1" }, &err),
		    PIN_OK);
		CHECK(access(one.netns, F_OK) != 0);
	}
	podnet_contract(a.ops, a.self, plugin_name);
	agent_close(&a);
}

/* A configuration of a single plugin, as an editor on Windows saves it. */
static void
use_cni(const char *data, const char *version)
{
	char path[256];
	FILE *file;

	plugin_name = "cni";
	(void)snprintf(plugin_options, sizeof(plugin_options),
	    "s conf-dir %zu %s\ns path 12 /usr/lib/cni\nn timeout 5 60000\n",
	    strlen(data), data);
	(void)snprintf(path, sizeof(path), "%s/pods.conf", data);
	file = fopen(path, "w");
	if (file == NULL)
		BAIL("%s: %s", path, strerror(errno));
	(void)fprintf(file, "\xef\xbb\xbf{\"cniVersion\":\"%s\",\r\n"
	    "\"name\":\"pods\",\"type\":\"host-local\",\"ipam\":{"
	    "\"dataDir\":\"%s\",\"ranges\":[[{\"subnet\":\"10.8.0.0/24\"}],"
	    "[{\"subnet\":\"fd00:8::/64\"}]]}}\r\n", version, data);
	(void)fclose(file);
}

static void
test_cni(const char *data)
{
	struct pin_pod_net_result r;
	struct agent a = { 0 };

	use_cni(data, "0.2.0");		/* its results have another form */
	test_restart(data);
	use_cni(data, "1.0.0");
	test_restart(data);
	/* host-local refuses a second ADD unless there was a DEL. */
	CASE("cni: after a reboot the old attachment is undone first") {
		agent_open(&a, data);
		CHECK_INT(setup(&a, "u1", &r), PIN_OK);
		CHECK_INT(netns_remove(r.netns, &err), PIN_OK);
		CHECK_INT(setup(&a, "u1", &r), PIN_OK);
		CHECK(access(r.netns, F_OK) == 0);
		CHECK_INT(netns_remove(r.netns, &err), PIN_OK);
		agent_close(&a);
	}
}

int
main(void)
{
	char data[] = "/tmp/network.XXXXXX", *nft = program_find("nft");

	if (unshare(CLONE_NEWNET | CLONE_NEWNS) != 0 || mount("none", "/",
	    NULL, MS_REC | MS_PRIVATE, NULL) != 0)
		SKIP_ALL("root", "a network namespace: %s", strerror(errno));
	if (nft == NULL)
		SKIP_ALL("nft", "no nft here");
	free(nft);
	/* What lies in it goes with it. */
	if (mkdtemp(data) == NULL || mount("none", data, "tmpfs", 0, NULL) !=
	    0)
		BAIL("%s", strerror(errno));
	test_ranges(data);
	test_restart(data);
	if (access("/usr/lib/cni/host-local", X_OK) == 0)
		test_cni(data);
	else
		SKIP("cni", "no CNI plugins here");
	(void)umount2(data, MNT_DETACH);
	(void)rmdir(data);
	return (tap_done());
}
