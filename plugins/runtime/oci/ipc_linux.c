/* SPDX-License-Identifier: BSD-2-Clause
 *
 * ipc_linux.c -- the IPC namespace and the /dev/shm that the containers of a
 * pod share. Both are mounts, so they need no process and outlive restarts of
 * containers and of the agent.
 * Work pool, one start or removal a pod at a time. Contract: oci.h. */
#include "oci.h"

#include <sys/mount.h>
#include <sys/stat.h>

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "core/namespace.h"

static void
shared_path(const struct oci *o, const char *pod_uid, const char *name,
    char out[OCI_PATH_MAX])
{
	snprintf(out, OCI_PATH_MAX, "%s/" OCI_PODS "/%s/%s", o->data, pod_uid,
	    name);
}

static int
shm_mount(const struct oci_start *s, struct pin_err *err)
{
	uint32_t owner = s->userns != NULL ? s->userns->first_id : 0;
	unsigned long flags = MS_NOSUID | MS_NOEXEC | MS_NODEV;
	char dir[OCI_PATH_MAX], options[80];

	/* What is missing shows in the mount's error. */
	shared_path(s->o, "", "", dir);
	(void)mkdir(dir, 0700);
	shared_path(s->o, s->c->pod_uid, "", dir);
	(void)mkdir(dir, 0700);
	(void)mkdir(s->shm, 0700);
	snprintf(options, sizeof(options), "mode=1777,size=64m,uid=%u,gid=%u",
	    owner, owner);
	if (mount("shm", s->shm, "tmpfs", flags, options) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "tmpfs at %s", s->shm));
	return (PIN_OK);
}

int
oci_os_ipc_join(struct oci_start *s, struct pin_err *err)
{
	const char *owner = s->userns != NULL ? s->userns->path : NULL;
	int rc;

	if (oci_pod_says(s, "hostIPC")) {
		snprintf(s->shm, sizeof(s->shm), "/dev/shm");
		return (PIN_OK);
	}
	shared_path(s->o, s->c->pod_uid, "ipc", s->ipc);
	shared_path(s->o, s->c->pod_uid, "shm", s->shm);
	/* The namespace is made last and removed first. */
	if (namespace_exists(s->ipc))
		return (PIN_OK);
	rc = shm_mount(s, err);
	if (rc != PIN_OK)
		return (rc);
	return (namespace_make(NAMESPACE_IPC, s->ipc, owner, err));
}

void
oci_os_ipc_remove(const struct oci *o, const char *pod_uid)
{
	char path[OCI_PATH_MAX];

	shared_path(o, pod_uid, "ipc", path);
	(void)namespace_remove(path, NULL);
	shared_path(o, pod_uid, "shm", path);
	while (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
		;
	(void)rmdir(path);
	shared_path(o, pod_uid, "", path);
	(void)rmdir(path);
}
