/* SPDX-License-Identifier: BSD-2-Clause
 *
 * record.c -- one JSON file in DATA/csi for each mount. With it a later agent
 * can undo the mount even if its pod and its PersistentVolume are gone.
 * Threads: the mount's job; loading precedes the loop.
 * Contract: README.md, rule 2. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/kubelet/csi/csi_int.h"

#define RECORDS_DIR	"/csi"
#define SUFFIX		".json"

static void
record_path(const struct csi_mount *mount, char path[KUBELET_PATH_MAX])
{
	struct pin_str target = pin_str(mount->target);
	char digest[PIN_CSI_DIGEST_SIZE];

	pin_csi_digest(&target, 1, digest);
	snprintf(path, KUBELET_PATH_MAX, "%s" RECORDS_DIR "/%s" SUFFIX,
	    mount->volume->csi->k->data, digest);
}

static void
put_text(struct pin_out *json, const char *key, const char *value)
{
	pin_out_printf(json, "%c\"%s\":", json->len == 0 ? '{' : ',', key);
	pin_json_quote(json, pin_str(value));
}

static void
put_flag(struct pin_out *json, const char *key, int value)
{
	pin_out_printf(json, ",\"%s\":%s", key, value ? "true" : "false");
}

int
csi_record_write(const struct csi_mount *mount, struct pin_err *err)
{
	const struct csi_volume *volume = mount->volume;
	char path[KUBELET_PATH_MAX];
	struct pin_out json;
	int rc;

	pin_out_init(&json, NULL, KUBELET_TEXT_MAX);
	put_text(&json, "driver", volume->driver);
	put_text(&json, "handle", volume->handle);
	put_text(&json, "pod", mount->pod_uid);
	put_text(&json, "name", mount->name);
	put_text(&json, "staging", volume->staging);
	put_text(&json, "target", mount->target);
	put_flag(&json, "block", volume->is_block);
	put_flag(&json, "readOnly", mount->is_read_only);
	put_flag(&json, "attached", mount->request->requires_attach);
	pin_out_cstr(&json, "}\n");
	record_path(mount, path);
	if (json.failed != PIN_OK)
		rc = pin_err_set(err, json.failed, "%s: too large", path);
	else
		rc = pin_path_replace(volume->csi->k->host, path, json.p,
		    json.len, PIN_FILE_PRIVATE, err);
	pin_out_fini(&json);
	return (rc);
}

int
csi_record_remove(const struct csi_mount *mount, struct pin_err *err)
{
	char path[KUBELET_PATH_MAX];

	record_path(mount, path);
	if (unlink(path) != 0 && errno != ENOENT)
		return (pin_err_os(err, PIN_EIO, errno, "%s", path));
	return (PIN_OK);
}

/* ---- loading ---------------------------------------------------------- */

/* NULL: it is missing. */
static const char *
text_of(struct pin_arena *arena, const struct pin_obj *o, const char *key)
{
	pin_node node = pin_obj_get(o, pin_obj_root(o), key);
	struct pin_str text = pin_obj_str(o, node);

	if (pin_obj_type(o, node) != PIN_STRING)
		return (NULL);
	return (pin_arena_strndup(arena, text.p, text.len));
}

static int
flag_of(const struct pin_obj *o, const char *key)
{
	return (pin_obj_true(o, pin_obj_get(o, pin_obj_root(o), key)));
}

/* How far the previous agent got is unknown, and the machine may have been
 * rebooted: each step has to be repeated, or undone. */
static int
restore_mount(struct csi *csi, struct pin_arena *arena, const struct pin_obj *o,
    struct pin_err *err)
{
	struct csi_record r = {
		.driver = text_of(arena, o, "driver"),
		.handle = text_of(arena, o, "handle"),
		.pod_uid = text_of(arena, o, "pod"),
		.name = text_of(arena, o, "name"),
		.staging = text_of(arena, o, "staging"),
		.target = text_of(arena, o, "target"),
		.is_block = flag_of(o, "block"),
		.is_read_only = flag_of(o, "readOnly"),
	};
	struct csi_mount *mount;

	if (r.driver == NULL || r.handle == NULL || r.pod_uid == NULL ||
	    r.name == NULL || r.staging == NULL || r.target == NULL ||
	    !csi_is_target(r.target))
		return (pin_err_set(err, PIN_ECORRUPT, "it is incomplete"));
	mount = csi_mount_new(csi, &r);
	mount->is_recorded = mount->may_be_published = 1;
	mount->volume->may_be_staged = r.staging[0] != '\0';
	if (flag_of(o, "attached"))
		mount->volume->is_in_use = mount->volume->may_be_reported = 1;
	return (PIN_OK);
}

static int
load_record(void *arg, const char *name)
{
	struct csi *csi = arg;
	const char *suffix = strchr(name, '.');
	struct pin_err err = PIN_ERR_INIT;
	char path[KUBELET_PATH_MAX], *text = NULL;
	struct pin_arena *arena;
	struct pin_obj *o;
	size_t len;
	int rc;

	if (suffix == NULL || strcmp(suffix, SUFFIX) != 0)
		return (0);
	snprintf(path, sizeof(path), "%s" RECORDS_DIR "/%s", csi->k->data,
	    name);
	arena = pin_arena_new(CSI_REQUEST_MAX);
	PIN_ASSERT(arena != NULL);
	rc = pin_path_slurp(csi->k->host, path, KUBELET_TEXT_MAX, &text, &len,
	    &err);
	if (rc == PIN_OK)
		rc = pin_obj_parse(arena, text, len, &o, &err);
	if (rc == PIN_OK)
		rc = restore_mount(csi, arena, o, &err);
	if (rc != PIN_OK)
		pin_log(csi->k->host, PIN_LOG_ERROR, "%s is ignored, and its "
		    "volume may stay mounted: %s", path, err.text);
	pin_arena_free(&arena);
	free(text);
	return (0);
}

int
csi_records_load(struct csi *csi, struct pin_err *err)
{
	char folder[KUBELET_PATH_MAX];
	int rc;

	snprintf(folder, sizeof(folder), "%s" RECORDS_DIR, csi->k->data);
	rc = pin_path_mkdir(csi->k->host, folder, err);
	if (rc != PIN_OK)
		return (rc);
	return (pin_path_list(csi->k->host, folder, load_record, csi, err));
}
