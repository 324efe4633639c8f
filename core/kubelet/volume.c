/* SPDX-License-Identifier: BSD-2-Clause
 *
 * volume.c -- a pod's volumes as directories below DATA/pods/UID/volumes:
 * emptyDir, configMap, secret, downwardAPI, projected; hostPath is where it
 * is, and of a claim's volume there is a link (claim.h). Looked at again when
 * what they are made of changes or a token grows old; what is written goes into
 * place as one (payload.h).
 * Work pool. Contract: Kubernetes' volumes (docs/node.md "Volumes"). What is
 * missing and not optional is PIN_ENOTFOUND, what the API server has not told
 * yet PIN_EAGAIN. */
#include <sys/stat.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/image/image.h"
#include "core/kubelet/claim.h"
#include "core/kubelet/csi/csi.h"
#include "core/kubelet/empty.h"
#include "core/kubelet/image_volume.h"
#include "core/kubelet/payload.h"
#include "core/kubelet/source.h"
#include "core/kubelet/tokens.h"
#include "core/kubelet/userns.h"

/* ---- directories ------------------------------------------------------- */

int
dirs_make(const char *path, uint32_t mode, struct pin_err *err)
{
	char buf[KUBELET_PATH_MAX], *p;
	struct stat st;
	int n = snprintf(buf, sizeof(buf), "%s", path);

	if (n < 0 || (size_t)n >= sizeof(buf))
		return (pin_err_set(err, PIN_ELIMIT, "path is too long"));
	for (p = buf + 1; ; p++) {
		char c = *p;

		if (c != '/' && c != '\0')
			continue;
		*p = '\0';
		if (mkdir(buf, mode) != 0 && errno != EEXIST)
			return (pin_err_os(err, PIN_EIO, errno, "%s", buf));
		*p = c;
		if (c == '\0')
			break;
	}
	if (stat(buf, &st) == 0 && !S_ISDIR(st.st_mode))
		return (pin_err_set(err, PIN_EEXISTS, "%s is no directory",
		    buf));
	return (PIN_OK);
}

int
tree_remove(const char *path, struct pin_err *err)
{
	char dir[KUBELET_PATH_MAX], *slash;
	int n = snprintf(dir, sizeof(dir), "%s", path);

	if (n < 0 || (size_t)n >= sizeof(dir))
		return (pin_err_set(err, PIN_ELIMIT, "path is too long"));
	empty_release(dir);
	userns_release(dir);
	slash = strrchr(dir, '/');
	*slash = '\0';
	return (image_tree_remove(dir, slash + 1, err));
}

/* ---- what is put in ------------------------------------------------------ */

static uint32_t
mode_of(const struct kpod *pod, pin_node at, const char *key, uint32_t other)
{
	int64_t v;

	return (pin_obj_i64(pod->obj, pin_obj_get(pod->obj, at, key), &v) ?
	    (uint32_t)v : other);
}

/* Whatever else is needed shall be asked for at the same time. */
static int
is_awaited(int *rc)
{
	if (*rc != PIN_EAGAIN)
		return (0);
	*rc = PIN_OK;
	return (1);
}

static int
put_source(struct kpod *pod, int secret, pin_node at, const char *name_key,
    struct payload *p, uint32_t mode, struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	struct pin_str name = pin_obj_str(o, pin_obj_get(o, at, name_key)),
	    key, path, v;
	int optional = pin_obj_true(o, pin_obj_get(o, at, "optional")), rc;
	pin_node it = pin_obj_first(o, pin_obj_get(o, at, "items"));
	struct pin_err why = PIN_ERR_INIT;
	struct source s;
	uint32_t i;

	rc = source_get(pod, secret, name, &s, &why);
	if (rc == PIN_ENOTFOUND && optional)
		return (PIN_OK);
	if (rc != PIN_OK)
		return (pin_err_set(err, rc, "%s", why.text));
	if (it == 0)
		for (i = 0; i < source_count(&s) && rc == PIN_OK; i++) {
			source_at(&s, i, &key, &v);
			rc = payload_add(p, key, v.p, v.len, mode, err);
		}
	for (; it != 0 && rc == PIN_OK; it = pin_obj_next(o, it)) {
		key = pin_obj_str(o, pin_obj_get(o, it, "key"));
		path = pin_obj_str(o, pin_obj_get(o, it, "path"));
		if (source_find(&s, key, &v))
			rc = payload_add(p, path, v.p, v.len, mode_of(pod,
			    it, "mode", mode), err);
		else if (!optional)
			rc = pin_err_set(err, PIN_ENOTFOUND, "references "
			    "non-existent %s key: " PIN_SFMT, secret ?
			    "secret" : "config", PIN_SARG(key));
	}
	source_fini(&s);
	return (rc);
}

static int
put_downward(struct kpod *pod, pin_node at, struct payload *p, uint32_t mode,
    struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node it = pin_obj_first(o, pin_obj_get(o, at, "items")), ref;
	struct pin_out out;
	int rc = PIN_OK;

	for (; it != 0 && rc == PIN_OK; it = pin_obj_next(o, it)) {
		pin_out_init(&out, NULL, KUBELET_TEXT_MAX);
		ref = pin_obj_get(o, it, "fieldRef");
		if (ref != 0)
			rc = field_value(pod, ref, &out, err);
		else
			rc = resource_value(pod, pin_obj_get(o, it,
			    "resourceFieldRef"), NULL, &out, err);
		if (rc == PIN_OK)
			rc = payload_add(p, pin_obj_str(o, pin_obj_get(o, it,
			    "path")), out.p, out.len, mode_of(pod, it, "mode",
			    mode), err);
		pin_out_fini(&out);
	}
	return (rc);
}

static int
put_token(struct kpod *pod, pin_node at, struct payload *p, const char *dir,
    uint32_t mode, struct pin_err *err)
{
	struct pin_str rel = pin_obj_str(pod->obj, pin_obj_get(pod->obj, at,
	    "path"));
	char file[KUBELET_PATH_MAX + PAYLOAD_PATH_MAX], *token;
	int rc;

	snprintf(file, sizeof(file), "%s/..data/" PIN_SFMT, dir,
	    PIN_SARG(rel));
	rc = token_get(pod, at, file, &token, err);
	if (rc == PIN_OK)
		rc = payload_add(p, rel, token, strlen(token), mode, err);
	free(token);
	return (rc);
}

static int
put_projected(struct kpod *pod, pin_node at, struct payload *p,
    const char *dir, uint32_t mode, struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node s = pin_obj_first(o, pin_obj_get(o, at, "sources")), k;
	int rc = PIN_OK, waits = 0;

	for (; s != 0 && rc == PIN_OK; s = pin_obj_next(o, s)) {
		if ((k = pin_obj_get(o, s, "configMap")) != 0)
			rc = put_source(pod, 0, k, "name", p, mode, err);
		else if ((k = pin_obj_get(o, s, "secret")) != 0)
			rc = put_source(pod, 1, k, "name", p, mode, err);
		else if ((k = pin_obj_get(o, s, "downwardAPI")) != 0)
			rc = put_downward(pod, k, p, mode, err);
		else if ((k = pin_obj_get(o, s, "serviceAccountToken")) != 0)
			rc = put_token(pod, k, p, dir, mode, err);
		else
			rc = pin_err_set(err, PIN_EINVALID, "projected "
			    "source " PIN_SFMT " is not supported",
			    PIN_SARG(pin_obj_key(o, pin_obj_first(o, s))));
		waits |= is_awaited(&rc);
	}
	return (rc == PIN_OK && waits ? PIN_EAGAIN : rc);
}

int
volume_host_path(const struct pin_obj *o, pin_node at, struct pin_err *err)
{
	struct pin_str type = pin_obj_str(o, pin_obj_get(o, at, "type"));
	char path[KUBELET_PATH_MAX];
	struct stat st;
	FILE *f;
	int there;

	str_copy(path, sizeof(path), pin_obj_str(o, pin_obj_get(o, at,
	    "path")));
	there = stat(path, &st) == 0;
	if (pin_str_is(type, "DirectoryOrCreate") && !there)
		return (dirs_make(path, 0755, err));
	if (pin_str_is(type, "FileOrCreate") && !there) {
		f = fopen(path, "a");
		if (f == NULL)
			return (pin_err_os(err, PIN_EIO, errno, "%s", path));
		fclose(f);
		return (PIN_OK);
	}
	if (type.len == 0 && !there)
		return (dirs_make(path, 0755, err));
	if ((!there) || (pin_str_is(type, "Directory") &&
	    !S_ISDIR(st.st_mode)) || (pin_str_is(type, "File") &&
	    !S_ISREG(st.st_mode)) || (pin_str_is(type, "Socket") &&
	    !S_ISSOCK(st.st_mode)) || (pin_str_is(type, "CharDevice") &&
	    !S_ISCHR(st.st_mode)) || (pin_str_is(type, "BlockDevice") &&
	    !S_ISBLK(st.st_mode)))
		return (pin_err_set(err, PIN_ENOTFOUND, "hostPath type check "
		    "failed: %s is not a " PIN_SFMT, path, PIN_SARG(type)));
	return (PIN_OK);
}

/* ---- volumes ------------------------------------------------------ */

static pin_node
volume(const struct kpod *pod, struct pin_str name)
{
	const struct pin_obj *o = pod->obj;
	pin_node v = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o), "spec",
	    "volumes", NULL));

	while (v != 0 && !pin_str_eq(pin_obj_str(o, pin_obj_get(o, v,
	    "name")), name))
		v = pin_obj_next(o, v);
	return (v);
}

/* What is not somewhere else. */
static void
volume_place(const struct kpod *pod, struct pin_str name,
    char out[KUBELET_PATH_MAX])
{
	char rest[160];

	snprintf(rest, sizeof(rest), "volumes/" PIN_SFMT, PIN_SARG(name));
	pod_path(pod, out, rest);
}

int
volume_path(const struct kpod *pod, struct pin_str name,
    char out[KUBELET_PATH_MAX])
{
	pin_node v = volume(pod, name), hp;
	char link[KUBELET_PATH_MAX];

	if (v == 0)
		return (-1);
	hp = pin_obj_get(pod->obj, v, "hostPath");
	if (hp != 0) {
		str_copy(out, KUBELET_PATH_MAX, pin_obj_str(pod->obj,
		    pin_obj_get(pod->obj, hp, "path")));
		return (0);
	}
	volume_place(pod, name, out);
	(void)snprintf(link, sizeof(link), "%s", out);
	/* Both are links to where the files are; an image's may come later. */
	if (pin_obj_get(pod->obj, v, "image") != 0) {
		(void)claim_path(link, out);
		return (0);
	}
	return (claim_is(pod->obj, v) ? claim_path(link, out) : 0);
}

/* Who shares what this node writes for the pod; -1: nobody is named. */
static int64_t
fs_group(const struct kpod *pod)
{
	const struct pin_obj *o = pod->obj;
	int64_t gid = -1;

	(void)pin_obj_i64(o, pin_obj_at(o, pin_obj_root(o), "spec",
	    "securityContext", "fsGroup", NULL), &gid);
	return (geteuid() == 0 ? gid : -1);
}

/* What the agent writes itself; PIN_ENOTFOUND also for another type. */
static int
collect(struct kpod *pod, pin_node v, struct payload *p, const char *dir,
    struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node k;

	if ((k = pin_obj_get(o, v, "configMap")) != 0)
		return (put_source(pod, 0, k, "name", p, mode_of(pod, k,
		    "defaultMode", 0644), err));
	if ((k = pin_obj_get(o, v, "secret")) != 0)
		return (put_source(pod, 1, k, "secretName", p, mode_of(pod, k,
		    "defaultMode", 0644), err));
	if ((k = pin_obj_get(o, v, "downwardAPI")) != 0)
		return (put_downward(pod, k, p, mode_of(pod, k,
		    "defaultMode", 0644), err));
	k = pin_obj_get(o, v, "projected");
	return (put_projected(pod, k, p, dir, mode_of(pod, k, "defaultMode",
	    0644), err));
}

int
volume_written(const struct kpod *pod, struct pin_str name)
{
	pin_node v = volume(pod, name);

	return (v != 0 && pin_obj_get(pod->obj, v, "emptyDir") == 0 &&
	    pin_obj_get(pod->obj, v, "hostPath") == 0 &&
	    !claim_is(pod->obj, v));
}

int
volume_read_only(const struct kpod *pod, struct pin_str name)
{
	char path[KUBELET_PATH_MAX];

	if (volume_path(pod, name, path) == 0 && csi_is_read_only(pod->k, path))
		return (1);
	return (volume_written(pod, name) || claim_read_only(pod->obj,
	    volume(pod, name)));
}

/* Does it hold what nobody may find on a disk? */
static int
is_secret(const struct kpod *pod, pin_node v)
{
	const struct pin_obj *o = pod->obj;
	pin_node s = pin_obj_first(o, pin_obj_at(o, v, "projected", "sources",
	    NULL));

	while (s != 0 && pin_obj_get(o, s, "secret") == 0 &&
	    pin_obj_get(o, s, "serviceAccountToken") == 0)
		s = pin_obj_next(o, s);
	return (s != 0 || pin_obj_get(o, v, "secret") != 0);
}

static int
volume_make(struct kpod *pod, pin_node v, uint64_t *wrote,
    struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	struct pin_str name = pin_obj_str(o, pin_obj_get(o, v, "name"));
	struct payload p = { NULL, 0, 0 };
	char dir[KUBELET_PATH_MAX];
	uint64_t hash;
	pin_node k;
	int rc;

	if ((k = pin_obj_get(o, v, "hostPath")) != 0)
		return (volume_host_path(o, k, err));
	volume_place(pod, name, dir);
	if (pin_obj_get(o, v, "image") != 0)
		return (image_volume_make(pod, v, dir, err));
	if (claim_is(o, v))
		return (claim_make(pod, v, dir, err));
	if (!volume_written(pod, name))
		return (empty_make(pod, v, dir, fs_group(pod), err));
	rc = collect(pod, v, &p, dir, err);
	hash = payload_hash(&p);
	if (rc == PIN_OK && hash != *wrote) {
		rc = is_secret(pod, v) ? empty_secret(dir, err) :
		    dirs_make(dir, 0755, err);
		if (rc == PIN_OK)
			rc = payload_write(&p, dir, fs_group(pod), err);
		if (rc == PIN_OK)
			*wrote = hash;
	}
	payload_fini(&p);
	return (rc);
}

int
volumes_make(struct kpod *pod, struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node v = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o), "spec",
	    "volumes", NULL));
	uint64_t *wrote;
	int rc = PIN_OK, waits = 0;

	if (pod->wrote == NULL)
		pod->wrote = pin_xcalloc(pin_obj_count(o, pin_obj_at(o,
		    pin_obj_root(o), "spec", "volumes", NULL)) + 1,
		    sizeof(*pod->wrote));
	wrote = pod->wrote;
	for (; v != 0 && rc == PIN_OK; v = pin_obj_next(o, v)) {
		rc = volume_make(pod, v, wrote++, err);
		if (rc != PIN_OK)
			(void)pin_err_wrap(err, "MountVolume.SetUp failed for "
			    "volume \"" PIN_SFMT "\"", PIN_SARG(pin_obj_str(o,
			    pin_obj_get(o, v, "name"))));
		waits |= is_awaited(&rc);
	}
	return (rc == PIN_OK && waits ? PIN_EAGAIN : rc);
}
