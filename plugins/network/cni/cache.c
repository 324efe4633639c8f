/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cache.c -- one file for each attachment. The files are synced: what CNI
 * plugins allocate survives a reboot, and only a DEL releases it.
 * Work pool. Contract: cni.h. */
#include "cni.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

pin_node
attachment_get(const struct attachment *a, const char *key)
{
	return (pin_obj_get(a->obj, pin_obj_root(a->obj), key));
}

pin_node
attachment_plugins(const struct attachment *a)
{
	return (pin_obj_get(a->obj, attachment_get(a, "network"), "plugins"));
}

int
cache_read(const struct cni *cni, struct attachment *a, struct pin_err *err)
{
	struct pin_host *host = pin_env_host(cni->env);
	char *path = data_path(cni->env, CNI_FOLDER, a->uid), *text;
	size_t len;
	int rc = pin_path_slurp(host, path, CNI_CACHE_MAX, &text, &len, err);

	if (rc == PIN_OK) {
		if (pin_obj_parse(NULL, text, len, &a->obj, err) != PIN_OK)
			rc = pin_err_wrap(err, "%s", path);
		free(text);
	}
	free(path);
	return (rc);
}

int
cache_write(const struct cni *cni, const struct attachment *a,
    struct pin_err *err)
{
	char *path = data_path(cni->env, CNI_FOLDER, a->uid);
	struct pin_out json;
	int rc;

	pin_out_init(&json, NULL, CNI_CACHE_MAX);
	pin_obj_write(a->obj, pin_obj_root(a->obj), &json);
	if (json.failed != PIN_OK)
		rc = pin_err_set(err, json.failed, "%s: too large", path);
	else
		rc = pin_path_replace(pin_env_host(cni->env), path, json.p,
		    json.len, PIN_FILE_PRIVATE, err);
	pin_out_fini(&json);
	free(path);
	return (rc);
}

void
cache_drop(const struct cni *cni, const struct attachment *a)
{
	char *path = data_path(cni->env, CNI_FOLDER, a->uid);

	(void)pin_path_unlink(pin_env_host(cni->env), path, NULL);
	free(path);
}

static int
note_inherited(void *arg, const char *name)
{
	struct cni *cni = arg;
	struct net_pod *pod;

	/* A uid has no dot: this is a write that was interrupted. */
	if (strchr(name, '.') != NULL) {
		cache_drop(cni, &(struct attachment){ .uid = name });
		return (0);
	}
	pod = pin_xcalloc(1, sizeof(*pod));
	(void)snprintf(pod->uid, sizeof(pod->uid), "%s", name);
	pod->next = cni->inherited;
	cni->inherited = pod;
	return (0);
}

int
cache_scan(struct cni *cni, struct pin_err *err)
{
	struct pin_host *host = pin_env_host(cni->env);
	char *dir = path_join(pin_env_data(cni->env), CNI_FOLDER);
	int rc = pin_path_mkdir(host, dir, err);

	if (rc == PIN_OK)
		rc = pin_path_list(host, dir, note_inherited, cni, err);
	free(dir);
	return (rc);
}
