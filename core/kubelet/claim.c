/* SPDX-License-Identifier: BSD-2-Clause
 *
 * claim.c -- see claim.h.
 * Contract: claim.h. */
#include "core/kubelet/claim.h"

#include <sys/stat.h>

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "core/kubelet/block.h"
#include "core/kubelet/csi/csi.h"
#include "core/kubelet/folders.h"
#include "core/kubelet/needs.h"
#include "lib/resources/attachment.h"

static const char *const claimed[] = { "persistentVolumeClaim", "ephemeral" };

int
claim_is(const struct pin_obj *pod, pin_node volume)
{
	return (pin_obj_get(pod, volume, claimed[0]) != 0 ||
	    pin_obj_get(pod, volume, claimed[1]) != 0 ||
	    pin_obj_get(pod, volume, "csi") != 0);
}

int
claim_read_only(const struct pin_obj *pod, pin_node volume)
{
	return (pin_obj_true(pod, pin_obj_at(pod, volume, claimed[0],
	    "readOnly", NULL)));
}

int
claim_path(const char *link, char out[KUBELET_PATH_MAX])
{
	ssize_t n = readlink(link, out, KUBELET_PATH_MAX - 1);

	if (n < 0)
		return (-1);
	out[n] = '\0';
	return (0);
}

/* ---- what the API says -------------------------------------------------- */

static struct pin_str
member(const struct pin_obj *o, const char *part, const char *name)
{
	return (pin_obj_str(o, pin_obj_at(o, pin_obj_root(o), part, name,
	    NULL)));
}

static int
read_need(struct kpod *pod, int kind, struct pin_str name,
    struct pin_obj **out, struct pin_err *err)
{
	struct pin_buf *bytes = NULL;
	int rc = need_get(pod, kind, name, &bytes, err);

	*out = NULL;
	if (rc == PIN_OK)
		rc = pin_obj_parse(NULL, (const char *)bytes->data,
		    bytes->len, out, err);
	pin_buf_put(&bytes);
	return (rc);
}

static int
is_owned(const struct kpod *pod, const struct pin_obj *claim)
{
	pin_node n = pin_obj_first(claim, pin_obj_at(claim,
	    pin_obj_root(claim), "metadata", "ownerReferences", NULL));

	while (n != 0 && !pin_str_is(pin_obj_str(claim, pin_obj_get(claim, n,
	    "uid")), pod->uid))
		n = pin_obj_next(claim, n);
	return (n != 0);
}

static int
check_claim(struct kpod *pod, pin_node volume, struct pin_str name,
    const struct pin_obj *claim, int is_linked, struct pin_err *err)
{
	const char *why = NULL;
	int rc = PIN_ENOTFOUND;

	if (pin_obj_get(pod->obj, volume, claimed[1]) != 0 &&
	    !is_owned(pod, claim))
		why = "PVC was not created for this pod";
	else if (!is_linked &&
	    member(claim, "metadata", "deletionTimestamp").len > 0)
		why = "can't start pod because PVC is being deleted";
	else if (!pin_str_is(member(claim, "status", "phase"), "Bound") ||
	    member(claim, "spec", "volumeName").len == 0) {
		why = "PVC is not bound";
		rc = PIN_EAGAIN;	/* its news bring us back */
	}
	if (why != NULL)
		return (pin_err_set(err, rc, "error processing PVC %s/"
		    PIN_SFMT ": %s", pod->ns, PIN_SARG(name), why));
	if (pin_has_access_mode(claim, "ReadWriteOncePod") &&
	    !need_hold(pod, NEED_CLAIM, name))
		return (pin_err_set(err, PIN_ENOTFOUND, "volume uses the "
		    "ReadWriteOncePod access mode and is already in use by "
		    "another pod"));
	return (PIN_OK);
}

/* ---- the volume --------------------------------------------------------- */

static int
is_block(const struct pin_obj *volume)
{
	return (pin_str_is(member(volume, "spec", "volumeMode"), "Block"));
}

static struct pin_str
source_of(const struct pin_obj *volume)
{
	static const char *const others[] = { "capacity", "accessModes",
	    "claimRef", "persistentVolumeReclaimPolicy", "storageClassName",
	    "mountOptions", "volumeMode", "nodeAffinity",
	    "volumeAttributesClassName" };
	pin_node n = pin_obj_first(volume, pin_obj_get(volume, pin_obj_root(
	    volume), "spec"));
	size_t i;

	for (; n != 0; n = pin_obj_next(volume, n)) {
		for (i = 0; i < PIN_LEN(others); i++)
			if (pin_str_is(pin_obj_key(volume, n), others[i]))
				break;
		if (i == PIN_LEN(others))
			return (pin_obj_key(volume, n));
	}
	return (PIN_STR("unknown"));
}

/* Upstream's two policies: always, or only where the folder's group is
 * another. */
static int
give_to_group(struct kpod *pod, pin_node v, const char *path,
    struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node context = pin_obj_at(o, pin_obj_root(o), "spec",
	    "securityContext", NULL);
	int64_t gid;

	if (!pin_obj_i64(o, pin_obj_get(o, context, "fsGroup"), &gid) ||
	    geteuid() != 0 || claim_read_only(o, v))
		return (PIN_OK);
	return (claim_own(path, gid, pin_str_is(pin_obj_str(o, pin_obj_get(o,
	    context, "fsGroupChangePolicy")), "OnRootMismatch"), err));
}

static int
use_local(struct kpod *pod, pin_node v, const struct pin_obj *volume,
    const char *path, struct pin_err *err)
{
	struct stat st;
	int rc = folder_ready(pod->k, volume, path, err);

	if (rc != PIN_OK)
		return (rc);
	if (stat(path, &st) != 0)
		return (pin_err_set(err, PIN_ENOTFOUND, "path \"%s\" does not "
		    "exist", path));
	if (!S_ISDIR(st.st_mode))
		return (pin_err_set(err, PIN_EINVALID, "path \"%s\": this node "
		    "takes only directories as local volumes of volumeMode "
		    "Filesystem", path));
	return (give_to_group(pod, v, path, err));
}

static int
use_volume(struct kpod *pod, pin_node v, const struct pin_obj *volume,
    char path[KUBELET_PATH_MAX], struct pin_err *err)
{
	pin_node root = pin_obj_root(volume), spec = pin_obj_get(volume, root,
	    "spec"), local = pin_obj_get(volume, spec, "local"),
	    host = pin_obj_get(volume, spec, "hostPath");
	struct pin_str where = pin_obj_str(volume, pin_obj_get(volume,
	    local != 0 ? local : host, "path")), kind;

	if (local == 0 && host == 0) {
		kind = source_of(volume);
		return (pin_err_set(err, PIN_EINVALID, "PersistentVolume "
		    PIN_SFMT ": this node has no volumes of type " PIN_SFMT,
		    PIN_SARG(member(volume, "metadata", "name")),
		    PIN_SARG(kind)));
	}
	if (!str_copy(path, KUBELET_PATH_MAX, where))
		return (pin_err_set(err, PIN_ELIMIT, "path is too long"));
	if (is_block(volume))
		return (block_check_device(path, err));
	if (local != 0)
		return (use_local(pod, v, volume, path, err));
	return (volume_host_path(volume, host, err));
}

static int
use_bound(struct kpod *pod, pin_node v, const struct pin_obj *claim,
    const struct pin_obj *volume, char path[KUBELET_PATH_MAX],
    struct pin_err *err)
{
	struct csi_use use = { pod, v, claim, volume };
	int rc = block_check_use(pod, v, is_block(volume), err);

	if (rc != PIN_OK)
		return (rc);
	if (pin_obj_at(volume, pin_obj_root(volume), "spec", "csi", NULL) != 0)
		return (csi_acquire(&use, path, err));
	return (use_volume(pod, v, volume, path, err));
}

static int
find_volume(struct kpod *pod, pin_node v, int is_linked,
    char path[KUBELET_PATH_MAX], struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	struct pin_str name = pin_obj_str(o, pin_obj_at(o, v, claimed[0],
	    "claimName", NULL));
	struct pin_obj *claim, *volume = NULL;
	char own[320];
	int rc;

	if (name.len == 0) {
		(void)snprintf(own, sizeof(own), "%s-" PIN_SFMT, pod->name,
		    PIN_SARG(pin_obj_str(o, pin_obj_get(o, v, "name"))));
		name = pin_str(own);
	}
	rc = read_need(pod, NEED_CLAIM, name, &claim, err);
	if (rc == PIN_OK)
		rc = check_claim(pod, v, name, claim, is_linked, err);
	if (rc == PIN_OK)
		rc = read_need(pod, NEED_VOLUME, member(claim, "spec",
		    "volumeName"), &volume, err);
	if (rc == PIN_OK && !pin_str_eq(member(claim, "metadata", "uid"),
	    pin_obj_str(volume, pin_obj_at(volume, pin_obj_root(volume),
	    "spec", "claimRef", "uid", NULL))))
		rc = pin_err_set(err, PIN_ENOTFOUND, "PersistentVolume "
		    PIN_SFMT " is not bound to PVC %s/" PIN_SFMT,
		    PIN_SARG(member(volume, "metadata", "name")), pod->ns,
		    PIN_SARG(name));
	if (rc == PIN_OK)
		rc = use_bound(pod, v, claim, volume, path, err);
	pin_obj_free(&claim);
	pin_obj_free(&volume);
	return (rc);
}

int
claim_make(struct kpod *pod, pin_node v, const char *link,
    struct pin_err *err)
{
	char path[KUBELET_PATH_MAX], old[KUBELET_PATH_MAX];
	char dir[KUBELET_PATH_MAX];
	struct csi_use inline_use = { .pod = pod, .volume = v };
	int is_linked = claim_path(link, old) == 0, rc;

	/* A link does not prove that a CSI volume is still mounted. */
	if (is_linked && !csi_is_target(old))
		return (PIN_OK);
	if (pin_obj_get(pod->obj, v, "csi") != 0)
		rc = csi_acquire(&inline_use, path, err);
	else
		rc = find_volume(pod, v, is_linked, path, err);
	/* A running container does: there was no reboot. A new agent looks
	 * after such a pod even while the driver is away. */
	if (rc != PIN_OK && is_linked && !pod->mounted && pod_running(pod) > 0)
		return (PIN_OK);
	if (rc != PIN_OK || (is_linked && strcmp(old, path) == 0))
		return (rc);
	if (is_linked)			/* csi-root has changed */
		(void)unlink(link);
	pod_path(pod, dir, "volumes");
	rc = dirs_make(dir, 0755, err);
	if (rc == PIN_OK && symlink(path, link) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "%s", link);
	return (rc);
}
