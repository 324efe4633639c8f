/* SPDX-License-Identifier: BSD-2-Clause
 *
 * config.c -- the network configuration: the first file of the folder by name.
 * It is read for every new pod, since network add-ons install it while the
 * agent runs. A broken file is an error; falling back to the next one would put
 * pods into the wrong network.
 * Work pool. Contract: cni.h. */
#include "cni.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int
is_config_name(const char *name)
{
	const char *suffix = strrchr(name, '.');

	if (name[0] == '.' || suffix == NULL)
		return (0);
	return (strcmp(suffix, ".conf") == 0 ||
	    strcmp(suffix, ".conflist") == 0 || strcmp(suffix, ".json") == 0);
}

static int
keep_first_name(void *arg, const char *name)
{
	char **first = arg;

	if (!is_config_name(name))
		return (0);
	if (*first == NULL || strcmp(name, *first) < 0) {
		free(*first);
		*first = pin_xstrdup(name);
	}
	return (0);
}

int
config_find_program(const struct cni *cni, struct pin_str type, char **path,
    struct pin_err *err)
{
	const char *search_path = pin_conf_string(cni->conf, "path");
	char *dirs, *name, *rest;

	*path = NULL;
	if (type.len == 0 || memchr(type.p, '/', type.len) != NULL)
		return (pin_err_set(err, PIN_EINVALID, "every plugin needs a "
		    "\"type\": the name of a program, without a slash"));
	name = pin_xstrndup(type.p, type.len);
	dirs = pin_xstrdup(search_path);
	for (char *dir = strtok_r(dirs, ":", &rest); dir != NULL;
	    dir = strtok_r(NULL, ":", &rest)) {
		*path = path_join(dir, name);
		if (access(*path, X_OK) == 0)
			break;
		free(*path);
		*path = NULL;
	}
	free(dirs);
	free(name);
	if (*path == NULL)
		return (pin_err_set(err, PIN_EUNAVAIL, "CNI plugin " PIN_SFMT
		    " is not in %s", PIN_SARG(type), search_path));
	return (PIN_OK);
}

/* The configuration of a single plugin becomes a list of one. */
static void
store_as_list(struct attachment *a, const struct pin_obj *file)
{
	pin_node root = pin_obj_root(file), network, plugins;

	network = pin_obj_set_node(a->obj, pin_obj_root(a->obj),
	    PIN_STR("network"), file, root);
	if (pin_obj_get(file, root, "plugins") != 0)
		return;
	plugins = pin_obj_set_new(a->obj, network, "plugins", PIN_ARRAY);
	(void)pin_obj_add_node(a->obj, plugins, file, root);
}

static int
check_plugins(const struct cni *cni, const struct attachment *a,
    struct pin_err *err)
{
	pin_node plugins = attachment_plugins(a);

	if (pin_obj_type(a->obj, plugins) != PIN_ARRAY ||
	    pin_obj_count(a->obj, plugins) == 0)
		return (pin_err_set(err, PIN_EINVALID,
		    "\"plugins\" must be a list of at least one plugin"));
	FOR_EACH(plugin, a->obj, plugins) {
		struct pin_str type = member_str(a->obj, plugin, "type");
		char *program;
		int rc = config_find_program(cni, type, &program, err);

		free(program);
		if (rc != PIN_OK)
			return (rc);
	}
	return (PIN_OK);
}

static int
parse_config(const struct cni *cni, const char *text, struct attachment *a,
    struct pin_err *err)
{
	struct pin_obj *file;
	int rc = pin_obj_parse(NULL, text, strlen(text), &file, err);

	if (rc != PIN_OK)
		return (rc);
	if (member_str(file, pin_obj_root(file), "name").len == 0)
		rc = pin_err_set(err, PIN_EINVALID, "\"name\" is missing");
	else
		store_as_list(a, file);
	pin_obj_free(&file);
	return (rc == PIN_OK ? check_plugins(cni, a, err) : rc);
}

int
config_load(const struct cni *cni, struct attachment *a, struct pin_err *err)
{
	struct pin_host *host = pin_env_host(cni->env);
	const char *dir = pin_conf_string(cni->conf, "conf-dir");
	char *name = NULL, *path, *text;
	int rc = pin_path_list(host, dir, keep_first_name, &name, err);

	if (rc != PIN_OK && rc != PIN_ENOTFOUND) {
		free(name);
		return (rc);
	}
	if (name == NULL)
		return (pin_err_set(err, PIN_EUNAVAIL, "no CNI configuration "
		    "(*.conflist, *.conf, *.json) in %s", dir));
	path = path_join(dir, name);
	rc = pin_path_text(host, path, CNI_TEXT_MAX, &text, err);
	if (rc == PIN_OK) {
		if (parse_config(cni, text, a, err) != PIN_OK)
			rc = pin_err_wrap(err, "%s", path);
		free(text);
	}
	free(path);
	free(name);
	return (rc);
}
