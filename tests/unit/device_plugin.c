/* SPDX-License-Identifier: BSD-2-Clause
 *
 * device_plugin -- what device plugins say, read; and, as `device_plugin DIR`,
 * a plugin itself, for tests of a whole node: two devices example.com/null, of
 * which the second falls ill when DIR/ill is there. It ends with DIR/end.
 * With DIR/options it prefers the second device, names a CDI device and wants
 * PreStartContainer, which fails while DIR/busy exists. With DIR/far the second
 * device is on another NUMA node.
 * Contract: core/kubelet/devices/devices.h; device plugin API v1beta1. */
#include <sys/stat.h>

#include <string.h>
#include <unistd.h>

#include "core/host/real.h"
#include "core/kubelet/devices/devices.h"
#include "core/net/grpc/grpc.h"
#include "core/net/grpc/wire.h"
#include "core/net/http/server.h"
#include "tap.h"

#define MESSAGE_MAX	4096
#define SERVICE		"/v1beta1.DevicePlugin/"

/* ---- messages ------------------------------------------------------------ */

static void
put_pair(struct pin_out *o, uint32_t number, const char *a, const char *b,
    const char *c)
{
	struct pin_out one;

	pin_out_init(&one, NULL, MESSAGE_MAX);
	wire_put_text(&one, 1, pin_str(a));
	wire_put_text(&one, 2, pin_str(b));
	if (c != NULL)
		wire_put_text(&one, 3, pin_str(c));
	wire_put_text(o, number, (struct pin_str){ one.p, one.len });
	pin_out_fini(&one);
}

static void
put_answer(struct pin_out *o, const char *ids, int with_cdi)
{
	struct pin_out one;

	pin_out_init(&one, NULL, MESSAGE_MAX);
	put_pair(&one, 1, "DEVICES", ids, NULL);
	put_pair(&one, 2, "/given", "/etc", NULL);
	put_pair(&one, 3, "/dev/given", "/dev/null", "rw");
	if (with_cdi)
		put_pair(&one, 5, "example.com/zero=z", "", NULL);
	wire_put_text(o, 1, (struct pin_str){ one.p, one.len });
	pin_out_fini(&one);
}

static void
check_refused(struct gifts *g, const char *edits, const char *message)
{
	struct pin_host *host = pin_host_real();
	struct pin_err err = PIN_ERR_INIT;
	char path[KUBELET_PATH_MAX], text[256];

	snprintf(path, sizeof(path), "%s/x.yaml", tap_tmp());
	snprintf(text, sizeof(text),
	    "{kind: v/x, devices: [{name: a, containerEdits: {%s}}]}", edits);
	CHECK_INT(pin_path_replace(host, path, text, strlen(text), 0, &err), 0);
	CHECK_INT(cdi_resolve(host, tap_tmp(), "v/x=a", g, &err), PIN_EINVALID);
	CHECK(strstr(err.text, message) != NULL);
}

static void
test_gifts(void)
{
	struct gifts g = { .nenv = 0 };
	struct pin_err err = PIN_ERR_INIT;
	struct pin_out o, cdi;

	pin_out_init(&o, NULL, MESSAGE_MAX);
	CASE("an answer is read") {
		put_answer(&o, "a", 0);
		CHECK_INT(gifts_read(&g, (struct pin_str){ o.p, o.len },
		    &err), PIN_OK);
		CHECK_UINT(g.nenv, 1);
		CHECK_STR(g.env[0].name, "DEVICES");
		CHECK_STR(g.mount[0].source, "/etc");
		CHECK_STR(g.node[0].target, "/dev/given");
		CHECK_STR(g.node[0].access, "rw");
	}
	CASE("cut off anywhere it is damaged, not more")
		for (size_t n = 1; n < o.len; n++)
			CHECK(gifts_read(&g, (struct pin_str){ o.p, n },
			    &err) == PIN_EINVALID);
	CASE("CDI devices are named in a field or in annotations") {
		pin_out_init(&cdi, NULL, MESSAGE_MAX);
		put_pair(&cdi, 5, "vendor/x=1", "", NULL);
		put_pair(&cdi, 4, "cdi.k8s.io/x", "v/x=2,v/x=3", NULL);
		o.len = 0;
		wire_put_text(&o, 1, (struct pin_str){ cdi.p, cdi.len });
		CHECK_INT(gifts_read(&g, (struct pin_str){ o.p, o.len },
		    &err), PIN_OK);
		CHECK_UINT(g.ncdi, 3);
		CHECK_STR(g.cdi[1], "v/x=2");
		pin_out_fini(&cdi);
	}
	CASE("what cannot be honoured of a CDI device is named") {
		check_refused(&g, "hooks: [{path: /x}]", "hooks: not supp");
		check_refused(&g, "env: [NAME]", "env: must be NAME=VALUE");
		check_refused(&g, "deviceNodes: [7]", "must be absolute");
		check_refused(&g, "mounts: [{type: tmpfs}]", "only bind");
	}
	pin_out_fini(&o);
	gifts_fini(&g);
}

/* ---- a plugin ------------------------------------------------------------ */

static const char *dir;
static struct pin_loop *loop;
static struct http_pool *pool;
static struct pin_timer timer;
static struct grpc_call *watcher;
static int told = -1;			/* the state last reported */
static int asks;			/* registration is under way */
static void	ask_to_register(void);

static int
is_there(const char *file)
{
	char path[512];

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	return (access(path, F_OK) == 0);
}

/* Its socket is another one: plugins register again then. */
static int
is_another_agent(void)
{
	static struct timespec made;
	struct stat st;
	char path[512];
	int is_new;

	snprintf(path, sizeof(path), "%s/kubelet.sock", dir);
	if (stat(path, &st) != 0)
		return (0);
	is_new = made.tv_sec != 0 && (made.tv_sec != st.st_ctim.tv_sec ||
	    made.tv_nsec != st.st_ctim.tv_nsec);
	made = st.st_ctim;
	return (is_new);
}

static void
put_device(struct pin_out *o, const char *id, int is_ill, uint64_t numa_node)
{
	size_t device = wire_begin(o, 1), topology, node;

	wire_put_text(o, 1, pin_str(id));
	wire_put_text(o, 2, pin_str(is_ill ? "Unhealthy" : "Healthy"));
	topology = wire_begin(o, 3);
	node = wire_begin(o, 1);
	if (numa_node != 0)		/* proto3 leaves a zero out */
		wire_put_number(o, 1, numa_node);
	wire_end(o, node);
	wire_end(o, topology);
	wire_end(o, device);
}

static void
look(struct pin_timer *t)
{
	int is_ill = is_there("ill"), is_far = is_there("far");
	int state = is_ill + 2 * is_far;
	struct pin_out o;

	if (watcher != NULL && state != told) {
		pin_out_init(&o, NULL, MESSAGE_MAX);
		put_device(&o, "first", 0, 0);
		put_device(&o, "second", is_ill, is_far ? 999 : 0);
		(void)grpc_send(watcher, (struct pin_str){ o.p, o.len });
		pin_out_fini(&o);
		told = state;
	}
	if (is_another_agent() || (watcher == NULL && !asks))
		ask_to_register();
	pin_timer_start(t, 50);
}

static void
ignore(void *arg, struct grpc_call *call, struct pin_str message)
{
	(void)arg;
	(void)call;
	(void)message;
}

static void
watch_over(void *arg, struct grpc_call *call, int code, const char *text)
{
	(void)arg;
	if (code == GRPC_OK)		/* it listens on */
		return;
	watcher = NULL;
	told = -1;
	grpc_answer(&call, code, text);
}

static void
watch_begin(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear = { ignore, watch_over, NULL };

	grpc_listen(call, &hear, arg);
	watcher = call;
	told = -1;
	asks = 0;
}

static void
allocate(void *arg, struct grpc_call *call, struct pin_str message)
{
	struct wire all = wire_of(message), one;
	char ids[256] = "";
	struct pin_out o;

	(void)arg;
	while (wire_next(&all) > 0)
		for (one = wire_of(all.text); wire_next(&one) > 0;)
			snprintf(ids + strlen(ids), sizeof(ids) - strlen(ids),
			    PIN_SFMT ",", PIN_SARG(one.text));
	pin_out_init(&o, NULL, MESSAGE_MAX);
	put_answer(&o, ids, is_there("options"));
	(void)grpc_send(call, (struct pin_str){ o.p, o.len });
	pin_out_fini(&o);
}

static void
over(void *arg, struct grpc_call *call, int code, const char *text)
{
	(void)arg;
	grpc_answer(&call, code, text);
}

static void
allocate_begin(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear = { allocate, over, NULL };

	grpc_listen(call, &hear, arg);
}

static void
options_begin(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear = { ignore, over, NULL };

	if (!is_there("options")) {
		grpc_answer(&call, GRPC_UNIMPLEMENTED, "no options");
		return;
	}
	grpc_listen(call, &hear, arg);
	(void)grpc_send(call, PIN_STR("\x08\x01\x10\x01"));	/* both true */
}

/* It disregards what is available, which the agent has to notice. */
static void
prefer_begin(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear = { ignore, over, NULL };
	struct pin_out o;
	size_t container;

	grpc_listen(call, &hear, arg);
	pin_out_init(&o, NULL, MESSAGE_MAX);
	container = wire_begin(&o, 1);
	wire_put_text(&o, 1, PIN_STR("unknown"));
	wire_put_text(&o, 1, PIN_STR("second"));
	wire_end(&o, container);
	(void)grpc_send(call, (struct pin_str){ o.p, o.len });
	pin_out_fini(&o);
}

static void
pre_start(void *arg, struct grpc_call *call, struct pin_str message)
{
	struct pin_str id = wire_get_text(message, 1);

	(void)arg;
	if (is_there("busy")) {
		grpc_answer(&call, GRPC_UNAVAILABLE, "busy");
		return;
	}
	fprintf(stderr, "prepared " PIN_SFMT "\n", PIN_SARG(id));
	(void)grpc_send(call, PIN_STR(""));
}

static void
pre_start_begin(void *arg, struct grpc_call *call)
{
	static const struct grpc_hear hear = { pre_start, over, NULL };

	grpc_listen(call, &hear, arg);
}

static void
registered(void *arg, struct grpc_call *call, int code, const char *text)
{
	(void)arg;
	(void)call;
	(void)text;
	asks = code == GRPC_OK && watcher == NULL;
}

static void
ask_to_register(void)
{
	static const struct grpc_hear hear = { ignore, registered, NULL };
	static struct http_place place = { .host = "localhost", .is_h2 = 1 };
	struct pin_out o;

	asks = 1;
	place.addr.family = 1;
	snprintf(place.addr.path, sizeof(place.addr.path), "%.80s/kubelet.sock",
	    dir);
	pin_out_init(&o, NULL, MESSAGE_MAX);
	wire_put_text(&o, 1, PIN_STR("v1beta1"));
	wire_put_text(&o, 2, PIN_STR("null.sock"));
	wire_put_text(&o, 3, PIN_STR("example.com/null"));
	(void)grpc_ask(pool, &(struct grpc_request){ .to = &place,
	    .method = "/v1beta1.Registration/Register", .is_last = 1,
	    .first = { o.p, o.len }, .timeout_ms = 5000, .hear = &hear });
	pin_out_fini(&o);
}

static void
begin(struct pin_msg *msg)
{
	(void)msg;
	pool = http_pool_new(loop);
	pin_timer_init(&timer, loop, look);
	look(&timer);
}

static void
serve(void)
{
	static const struct grpc_method methods[] = {
		{ SERVICE "GetDevicePluginOptions", options_begin },
		{ SERVICE "ListAndWatch", watch_begin },
		{ SERVICE "GetPreferredAllocation", prefer_begin },
		{ SERVICE "Allocate", allocate_begin },
		{ SERVICE "PreStartContainer", pre_start_begin },
		{ NULL, NULL }
	};
	static const struct grpc_service service = { .methods = methods };
	static struct pin_msg msg = { .fn = begin };
	struct exchange_handler handler = grpc_handler(&service);
	struct http_server_opts o = { .host = pin_host_real(),
	    .fronts = &loop, .nfronts = 1, .handler = &handler };
	struct pin_err err = PIN_ERR_INIT;
	struct pin_addr at = { .family = 1 };
	struct http_server *srv;

	snprintf(at.path, sizeof(at.path), "%.80s/null.sock", dir);
	(void)unlink(at.path);
	if (pin_loop_open(o.host, "plugin", &loop, &err) != PIN_OK ||
	    pin_loop_start(loop, &err) != PIN_OK || http_server_open(&o, &srv,
	    &err) != PIN_OK || http_server_listen(srv, &at, NULL, NULL,
	    &err) != PIN_OK)
		BAIL("%s", err.text);
	pin_loop_post(loop, &msg);
	WAIT(is_there("end"), 300000);
	_exit(0);
}

int
main(int argc, char **argv)
{
	if (argc > 1) {
		dir = argv[1];
		serve();
	}
	test_gifts();
	return (tap_done());
}
