/* SPDX-License-Identifier: BSD-2-Clause
 *
 * idmap_linux.c -- the root and the volumes of a container in a user namespace.
 * Id-mapped mounts show a file of the node's user N as one of the pod's user N,
 * so nothing is copied or chowned, and a volume serves pods with any range. The
 * mounts are made here because runc before 1.2 cannot.
 *
 *	DIR/mapped/image	the image, the lower layer of the overlay
 *	DIR/mapped/root		the overlay
 *	DIR/mapped/shm		the pod's /dev/shm
 *	DIR/mapped/N		the container's mount N
 *
 * Work pool. Contract: oci.h; mount_setattr(2). */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "oci.h"

#include <sys/mount.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define UNMAPPED	(-1)		/* in place of a user namespace */

static int
check_ids(const struct oci_start *s, struct pin_err *err)
{
	uint32_t highest = s->user.uid;

	if (s->user.gid > highest)
		highest = s->user.gid;
	for (uint32_t i = 0; i < s->ngroups; i++)
		if (s->groups[i] > highest)
			highest = s->groups[i];
	if (highest < s->userns->count)
		return (PIN_OK);
	return (pin_err_set(err, PIN_EINVALID, "spec.hostUsers: user or group "
	    "%u is outside the pod's ids, 0 to %u", highest,
	    s->userns->count - 1));
}

/* The kernel lets a user namespace neither send mounts to the node nor make
 * device nodes; OCI runtimes bind the node's device of the same path. */
static int
check_mounts(const struct pin_container *c, struct pin_err *err)
{
	for (uint32_t i = 0; i < c->nmounts; i++)
		if (runtime_mount_asks(c, i) & RUNTIME_SHARED)
			return (pin_err_set(err, PIN_EINVALID,
			    "spec.hostUsers: %s cannot have mountPropagation: "
			    "Bidirectional", c->mounts[i].target));
	for (uint32_t i = 0; i < c->ndevices; i++)
		if (strcmp(c->devices[i].source, c->devices[i].target) != 0)
			return (pin_err_set(err, PIN_EINVALID,
			    "spec.hostUsers: device %s cannot appear as %s",
			    c->devices[i].source, c->devices[i].target));
	return (PIN_OK);
}

static void
mapped_path(const char *dir, const char *name, char out[OCI_PATH_MAX])
{
	snprintf(out, OCI_PATH_MAX, "%s/" OCI_MAPPED "/%s", dir, name);
}

/* A private tmpfs: one unmount takes everything below it, and nothing reaches
 * other mount namespaces. `runc exec` needs the empty root that stays. */
static int
mount_holder(const char *dir, struct pin_err *err)
{
	char holder[OCI_PATH_MAX], root[OCI_PATH_MAX];

	if (mkdir(OCI_MAPPED_VIEW, 0755) != 0 && errno != EEXIST)
		return (pin_err_os(err, PIN_EIO, errno, OCI_MAPPED_VIEW));
	mapped_path(dir, "", holder);
	mapped_path(dir, "root", root);
	if (mkdir(holder, 0755) != 0 || mkdir(root, 0755) != 0 ||
	    mount("mapped", holder, "tmpfs", 0, "mode=755") != 0 ||
	    mount(NULL, holder, NULL, MS_PRIVATE, NULL) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "tmpfs at %s", holder));
	return (PIN_OK);
}

static int
attach_tree(int tree, const char *path)
{
	struct stat st;

	if (fstat(tree, &st) != 0)
		return (-1);
	if (S_ISDIR(st.st_mode) ? mkdir(path, 0755) : mknod(path, S_IFREG, 0))
		return (-1);
	return (move_mount(tree, "", AT_FDCWD, path, MOVE_MOUNT_F_EMPTY_PATH));
}

/* As a slave, so that unmounting the copy leaves the node's mounts alone. */
static int
bind_tree(const char *source, const char *dir, const char *name, int userns,
    struct pin_err *err)
{
	struct mount_attr attr = { .propagation = MS_SLAVE };
	char path[OCI_PATH_MAX];
	int tree, rc = PIN_OK;

	if (userns != UNMAPPED) {
		attr.attr_set = MOUNT_ATTR_IDMAP;
		attr.userns_fd = (uint64_t)userns;
	}
	tree = open_tree(AT_FDCWD, source,
	    OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
	if (tree < 0)
		return (pin_err_os(err, PIN_EIO, errno, "%s", source));
	mapped_path(dir, name, path);
	if (mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr,
	    sizeof(attr)) != 0)
		rc = pin_err_os(err, PIN_EINVALID, errno, "spec.hostUsers: the "
		    "file system of %s has no id-mapped mounts (tmpfs needs "
		    "Linux 6.3)", source);
	else if (attach_tree(tree, path) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "mount at %s", path);
	(void)close(tree);
	return (rc);
}

static int
mount_root(const struct oci_start *s, const char *dir, int userns,
    struct pin_err *err)
{
	char image[OCI_PATH_MAX], root[OCI_PATH_MAX];
	uint32_t owner = s->userns->first_id;
	int rc;

	mapped_path(dir, "image", image);
	snprintf(root, sizeof(root), "%s/root", dir);
	rc = bind_tree(s->image.root, dir, "image", userns, err);
	if (rc == PIN_OK)
		rc = oci_os_mount(image, dir, (int)s->c->read_only_root, err);
	if (rc != PIN_OK)
		return (rc);
	/* The upper layer is not mapped: it stores the node's ids. */
	if (chown(root, owner, owner) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "chown %s", root));
	return (bind_tree(root, dir, "root", UNMAPPED, err));
}

/* A mount that is read-only before it enters the user namespace is locked so,
 * even for a container with CAP_SYS_ADMIN. That holds under runc, not crun. */
static int
mount_volume(const struct pin_container *c, uint32_t i, const char *dir,
    int userns, struct pin_err *err)
{
	struct mount_attr attr = { .attr_set = MOUNT_ATTR_RDONLY };
	char name[16], path[OCI_PATH_MAX];
	unsigned int flags = 0;
	int rc;

	snprintf(name, sizeof(name), "%u", i);
	rc = bind_tree(c->mounts[i].source, dir, name, userns, err);
	if (rc != PIN_OK || !c->mounts[i].read_only)
		return (rc);
	if (runtime_mount_asks(c, i) & (RUNTIME_READ_ALL | RUNTIME_READ_ALL_IF))
		flags = AT_RECURSIVE;
	mapped_path(dir, name, path);
	if (mount_setattr(AT_FDCWD, path, flags, &attr, sizeof(attr)) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "read-only mount of %s",
		    c->mounts[i].source));
	return (PIN_OK);
}

int
oci_os_mount_mapped(const struct oci_start *s, const char *dir,
    struct pin_err *err)
{
	const struct pin_container *c = s->c;
	int userns, rc;

	if (check_ids(s, err) != PIN_OK || check_mounts(c, err) != PIN_OK)
		return (PIN_EINVALID);
	userns = open(s->userns->path, O_RDONLY | O_CLOEXEC);
	if (userns < 0)
		return (pin_err_os(err, PIN_EIO, errno, "%s", s->userns->path));
	rc = mount_holder(dir, err);
	if (rc == PIN_OK)
		rc = mount_root(s, dir, userns, err);
	if (rc == PIN_OK && s->shm[0] != '\0')
		rc = bind_tree(s->shm, dir, "shm", UNMAPPED, err);
	for (uint32_t i = 0; i < c->nmounts && rc == PIN_OK; i++)
		rc = mount_volume(c, i, dir, userns, err);
	(void)close(userns);
	return (rc);
}

void
oci_os_unmount_mapped(const char *dir)
{
	char holder[OCI_PATH_MAX];

	mapped_path(dir, "", holder);
	(void)umount2(holder, MNT_DETACH | UMOUNT_NOFOLLOW);
}
