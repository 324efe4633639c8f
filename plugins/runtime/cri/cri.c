/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cri -- runtime plugin: pods run by containerd, or by another daemon that
 * serves the Container Runtime Interface on a UNIX socket.
 * Threads: cri.h. Contract: pintle/runtime.h, docs/cri.md. */
#include "cri.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define SECOND_MS	INT64_C(1000)
#define DAY_MS		(86400 * SECOND_MS)

static pin_open_fn cri_open;
static pin_close_fn cri_close;

static const struct pin_runtime_ops cri_ops = {
	.size = sizeof(cri_ops),
	.attach = cri_attach,
	.image = cri_image,
	.start = cri_start,
	.kill = cri_kill,
	.remove = cri_remove,
	.list = cri_list,
	.run = cri_run,
	.exec = cri_exec,
	.talk = cri_talk,
	.stats = cri_stats,
	.pull = cri_pull,
	.update = cri_update,
	.sandbox = cri_sandbox,
	.sandbox_end = cri_sandbox_end,
	.known = cri_known,
	.images = cri_images,
	.collect = cri_collect,
	.set_cpus = cri_set_cpus,
};

static const struct pin_option cri_options[] = {
	{ "socket", PIN_OPT_STRING, PIN_OPTF_REQUIRED, NULL,
	    "the runtime's socket: /PATH or unix:///PATH", 0, 0 },
	{ "handler", PIN_OPT_STRING, 0, NULL,
	    "a handler in the runtime's configuration; default: its own",
	    0, 0 },
	{ "cgroup-parent", PIN_OPT_STRING, 0, NULL,
	    "the slice for pods, if the runtime has systemd make its cgroups",
	    0, 0 },
	{ "seccomp-default", PIN_OPT_BOOL, 0, "true",
	    "the profile RuntimeDefault also for pods that name none", 0, 0 },
	{ "timeout", PIN_OPT_DURATION, 0, "2m",
	    "how long a request may take", SECOND_MS, DAY_MS },
	{ "pull-timeout", PIN_OPT_DURATION, 0, "1h",
	    "how long pulling an image may take", SECOND_MS, DAY_MS },
	{ "check-interval", PIN_OPT_DURATION, 0, "10s",
	    "how often log sizes and the list of containers are checked",
	    SECOND_MS, DAY_MS },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(RUNTIME),
	.flags = PIN_PLUGIN_BLOCKING | PIN_PLUGIN_RESIDENT,
	.name = "cri", .version = "1.0",
	.summary = "pods run by containerd or another CRI runtime",
	.ops = &cri_ops, .options = cri_options,
	.open = cri_open, .close = cri_close,
};

static int
parse_socket(const struct pin_conf *conf, struct http_place *place,
    struct pin_err *err)
{
	static const char scheme[] = "unix://";
	const char *given = pin_conf_string(conf, "socket"), *path = given;
	size_t room = sizeof(place->addr.path);

	if (pin_str_prefix(pin_str(path), scheme))
		path += sizeof(scheme) - 1;
	if (path[0] != '/' || strlen(path) >= room)
		return (pin_err_set(err, PIN_ECONFIG, "socket \"%s\" is not an "
		    "absolute path of less than %zu bytes", given, room));
	place->addr.family = 1;
	COPY_TEXT(place->addr.path, pin_str(path));
	place->host = "localhost";
	place->is_h2 = 1;
	return (PIN_OK);
}

static int
cri_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct cri *cri = pin_xcalloc(1, sizeof(*cri));
	int rc = parse_socket(conf, &cri->socket, err);

	if (rc == PIN_OK && cri_os_socketpair(cri->wake) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "socketpair");
	if (rc != PIN_OK) {
		free(cri);
		return (rc);
	}
	cri->env = env;
	cri->host = pin_env_host(env);
	cri->handler = pin_conf_string(conf, "handler");
	cri->cgroup_parent = pin_conf_string(conf, "cgroup-parent");
	cri->seccomp_default = pin_conf_bool(conf, "seccomp-default");
	cri->timeout_ms = (uint64_t)pin_conf_int(conf, "timeout");
	cri->pull_timeout_ms = (uint64_t)pin_conf_int(conf, "pull-timeout");
	cri->check_ms = (uint64_t)pin_conf_int(conf, "check-interval");
	snprintf(cri->owner, sizeof(cri->owner), "%s:%s", pin_env_name(env),
	    pin_env_data(env));
	cgroups_open(&cri->cgroups, pin_env_data(env));
	pthread_mutex_init(&cri->lock, NULL);
	pthread_mutex_init(&cri->collect_lock, NULL);
	pthread_cond_init(&cri->changed, NULL);
	rc = pin_loop_open(cri->host, "cri", &cri->loop, err);
	if (rc == PIN_OK) {
		cri->pool = http_pool_new(cri->loop);
		rc = pin_loop_start(cri->loop, err);
	}
	if (rc == PIN_OK)
		*self = cri;
	else
		cri_close(cri);
	return (rc);
}

static void
stop_on_loop(struct pin_msg *msg)
{
	struct cri *cri = OWNER_OF(msg, struct cri, stop);

	cri_sessions_close(cri);
	cri_calls_cancel(cri);
	http_pool_free(&cri->pool);
}

static void
cri_close(void *self)
{
	struct cri *cri = self;

	atomic_store(&cri->is_closing, 1);
	if (cri->loop != NULL) {
		/* First, because the monitor may be waiting for a reply. */
		cri->stop.fn = stop_on_loop;
		pin_loop_post(cri->loop, &cri->stop);
		cri_monitor_wake(cri);
		if (cri->has_monitor)
			pthread_join(cri->monitor, NULL);
		pin_loop_close(&cri->loop);
	}
	close(cri->wake[0]);
	close(cri->wake[1]);
	pthread_cond_destroy(&cri->changed);
	pthread_mutex_destroy(&cri->collect_lock);
	pthread_mutex_destroy(&cri->lock);
	free(cri->records.at);
	free(cri->uses);
	free(cri);
}
