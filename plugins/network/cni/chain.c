/* SPDX-License-Identifier: BSD-2-Clause
 *
 * chain.c -- the CNI protocol: a plugin is a program that gets its command in
 * the environment and its configuration on standard input, and writes a result
 * or an error to standard output.
 * Work pool; blocks for at most the option `timeout` a program.
 * Contract: cni.h; the CNI specification, sections 2 and 3. */
#include "cni.h"

#include <stdlib.h>
#include <string.h>

#include "core/program.h"

#define ARENA_MAX	(16 * CNI_CACHE_MAX)
#define CNI_VARIABLES	6

extern char **environ;

/* One run of one plugin. */
struct call {
	const struct cni *cni;
	const struct attachment *attachment;
	const char	*command;	/* "ADD" or "DEL" */
	pin_node	 plugin;	/* in attachment->obj, as is the next */
	pin_node	 previous;	/* prevResult; 0: none */
	struct pin_arena *arena;
	struct pin_obj	*answer;	/* in the arena; NULL: no JSON object */
};

/* The agent's environment, with the variables of CNI replaced. */
static const char **
build_environment(const struct call *c)
{
	const struct attachment *a = c->attachment;
	pin_node root = pin_obj_root(a->obj);
	struct pin_str namespace = member_str(a->obj, root, "namespace");
	struct pin_str name = member_str(a->obj, root, "name");
	/* After a reboot there is no namespace left to clean. */
	const char *netns = pod_netns_exists(a->netns) ? a->netns : "";
	struct pin_arena *arena = c->arena;
	size_t inherited = 0, n = 0;
	const char **env;

	while (environ[inherited] != NULL)
		inherited++;
	env = pin_arena_zalloc(arena,
	    (inherited + CNI_VARIABLES + 1) * sizeof(*env));
	if (env == NULL)
		return (NULL);
	for (size_t i = 0; i < inherited; i++)
		if (!pin_str_prefix(pin_str(environ[i]), "CNI_"))
			env[n++] = environ[i];
	env[n++] = "CNI_IFNAME=" CNI_INTERFACE;
	env[n++] = pin_arena_printf(arena, NULL, "CNI_COMMAND=%s", c->command);
	env[n++] = pin_arena_printf(arena, NULL, "CNI_CONTAINERID=%s", a->uid);
	env[n++] = pin_arena_printf(arena, NULL, "CNI_NETNS=%s", netns);
	env[n++] = pin_arena_printf(arena, NULL, "CNI_PATH=%s",
	    pin_conf_string(c->cni->conf, "path"));
	env[n] = pin_arena_printf(arena, NULL, "CNI_ARGS=IgnoreUnknown=1;"
	    "K8S_POD_NAMESPACE=" PIN_SFMT ";K8S_POD_NAME=" PIN_SFMT ";"
	    "K8S_POD_INFRA_CONTAINER_ID=%s;K8S_POD_UID=%s",
	    PIN_SARG(namespace), PIN_SARG(name), a->uid, a->uid);
	return (env);
}

static void
copy_if_present(struct pin_obj *to, const char *key, const struct pin_obj *from,
    pin_node node)
{
	if (node != 0)
		(void)pin_obj_set_node(to, pin_obj_root(to), pin_str(key), from,
		    node);
}

/* The arguments for the capabilities that this plugin declares. */
static void
add_runtime_config(const struct call *c, struct pin_obj *input)
{
	const struct pin_obj *obj = c->attachment->obj;
	pin_node declared = pin_obj_get(obj, c->plugin, "capabilities");
	pin_node config = 0;

	FOR_EACH(arg, obj, attachment_get(c->attachment, "capabilityArgs")) {
		struct pin_str key = pin_obj_key(obj, arg);
		pin_node flag = pin_obj_getn(obj, declared, key.p, key.len);

		if (!pin_obj_true(obj, flag))
			continue;
		if (config == 0)
			config = pin_obj_set_new(input, pin_obj_root(input),
			    "runtimeConfig", PIN_OBJECT);
		(void)pin_obj_set_node(input, config, key, obj, arg);
	}
}

static void
build_input(const struct call *c, struct pin_out *out)
{
	const struct pin_obj *obj = c->attachment->obj;
	pin_node network = attachment_get(c->attachment, "network");
	struct pin_obj *input = pin_obj_new(c->arena);

	if (input == NULL)
		return;
	FOR_EACH(member, obj, c->plugin)
		(void)pin_obj_set_node(input, pin_obj_root(input),
		    pin_obj_key(obj, member), obj, member);
	copy_if_present(input, "name", obj, pin_obj_get(obj, network, "name"));
	copy_if_present(input, "cniVersion", obj,
	    pin_obj_get(obj, network, "cniVersion"));
	copy_if_present(input, "prevResult", obj, c->previous);
	add_runtime_config(c, input);
	pin_obj_write(input, pin_obj_root(input), out);
}

/* A plugin's own error says more than its exit code does. */
static void
explain_failure(const struct pin_obj *answer, struct pin_err *err)
{
	pin_node root = pin_obj_root(answer);
	struct pin_str message = member_str(answer, root, "msg");
	struct pin_str details = member_str(answer, root, "details");
	int64_t code = 0;

	if (message.len == 0)
		return;
	if (details.len == 0)
		details = PIN_STR("");
	(void)pin_obj_i64(answer, pin_obj_get(answer, root, "code"), &code);
	(void)pin_err_set(err, PIN_EIO, PIN_SFMT "%s" PIN_SFMT " (code %lld)",
	    PIN_SARG(message), details.len > 0 ? ": " : "", PIN_SARG(details),
	    (long long)code);
}

static int
run_program(struct call *c, const char *path, struct pin_err *err)
{
	const char *argv[] = { path, NULL };
	struct program program = {
		.argv = argv,
		.env = build_environment(c),
		.timeout_ms = (uint32_t)pin_conf_int(c->cni->conf, "timeout"),
		.output = pin_arena_alloc(c->arena, CNI_TEXT_MAX),
		.output_size = CNI_TEXT_MAX,
	};
	struct pin_obj *answer;
	struct pin_out input;
	int rc;

	pin_out_init(&input, c->arena, CNI_CACHE_MAX);
	build_input(c, &input);
	if (input.failed != PIN_OK || pin_arena_full(c->arena))
		return (pin_err_set(err, PIN_ENOMEM, "out of memory"));
	program.input = input.p;
	program.input_len = input.len;
	rc = program_run(&program, err);
	if (pin_obj_parse(c->arena, program.output, program.output_len,
	    &answer, NULL) == PIN_OK &&
	    pin_obj_type(answer, pin_obj_root(answer)) == PIN_OBJECT)
		c->answer = answer;
	if (rc == PIN_EIO && c->answer != NULL)
		explain_failure(c->answer, err);
	if (rc == PIN_OK && c->answer == NULL && strcmp(c->command, "ADD") == 0)
		return (pin_err_set(err, PIN_EIO, "the result is not a JSON "
		    "object of less than %zu bytes", CNI_TEXT_MAX));
	return (rc);
}

static int
call_plugin(struct call *c, pin_node plugin, struct pin_err *err)
{
	struct pin_str type = member_str(c->attachment->obj, plugin, "type");
	char *path;
	int rc = config_find_program(c->cni, type, &path, err);

	if (rc != PIN_OK)
		return (rc);
	pin_arena_reset(c->arena);
	c->plugin = plugin;
	c->answer = NULL;
	rc = run_program(c, path, err);
	free(path);
	if (rc != PIN_OK)
		(void)pin_err_wrap(err, "CNI plugin " PIN_SFMT ": %s",
		    PIN_SARG(type), c->command);
	return (rc);
}

int
chain_add(const struct cni *cni, struct attachment *a, struct pin_err *err)
{
	struct call call = { .cni = cni, .attachment = a, .command = "ADD",
	    .arena = pin_arena_new(ARENA_MAX) };
	int rc = PIN_OK;

	FOR_EACH(plugin, a->obj, attachment_plugins(a)) {
		rc = call_plugin(&call, plugin, err);
		if (rc != PIN_OK)
			break;
		call.previous = pin_obj_set_node(a->obj, pin_obj_root(a->obj),
		    PIN_STR("result"), call.answer, pin_obj_root(call.answer));
	}
	pin_arena_free(&call.arena);
	return (rc);
}

/* DEL gets the cached result since version 0.4.0. */
static int
del_takes_result(const struct attachment *a)
{
	pin_node network = attachment_get(a, "network");
	struct pin_str version = member_str(a->obj, network, "cniVersion");

	return (pin_str_cmp(version, PIN_STR("0.4.0")) >= 0);
}

int
chain_del(const struct cni *cni, const struct attachment *a,
    struct pin_err *err)
{
	struct call call = { .cni = cni, .attachment = a, .command = "DEL",
	    .arena = pin_arena_new(ARENA_MAX) };
	pin_node list = attachment_plugins(a), *plugins;
	struct pin_err later = PIN_ERR_INIT;
	uint32_t n = 0;
	int rc = PIN_OK;

	if (del_takes_result(a))
		call.previous = attachment_get(a, "result");
	plugins = pin_xcalloc(pin_obj_count(a->obj, list) + 1, sizeof(list));
	FOR_EACH(plugin, a->obj, list)
		plugins[n++] = plugin;
	while (n-- > 0)
		if (rc == PIN_OK)
			rc = call_plugin(&call, plugins[n], err);
		else
			(void)call_plugin(&call, plugins[n], &later);
	free(plugins);
	pin_arena_free(&call.arena);
	return (rc);
}
