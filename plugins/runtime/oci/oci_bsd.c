/* SPDX-License-Identifier: BSD-2-Clause
 *
 * oci_bsd.c -- what ocijail on FreeBSD takes; compiled, never run. The root
 * is the image itself, so only read-only roots are possible.
 * Work pool. Contract: oci.h. */
#include "oci.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

int
oci_os_devices(uint32_t cgroups)
{
	(void)cgroups;
	return (0);
}

int
oci_os_mount(const char *image, const char *dir, int read_only,
    struct pin_err *err)
{
	char root[OCI_PATH_MAX];

	if (!read_only)
		return (pin_err_set(err, PIN_EINVALID, "securityContext."
		    "readOnlyRootFilesystem: must be true here, there is no "
		    "overlay"));
	snprintf(root, sizeof(root), "%s/root", dir);
	if (symlink(image, root) != 0)
		return (pin_err_set(err, PIN_EIO, "%s: cannot be made",
		    root));
	return (PIN_OK);
}

void
oci_os_unmount(const char *dir)
{
	(void)dir;
}

int
oci_os_mount_mapped(const struct oci_start *s, const char *dir,
    struct pin_err *err)
{
	(void)s;
	(void)dir;
	return (pin_err_set(err, PIN_EINVALID, "spec.hostUsers: this system "
	    "has no user namespaces"));
}

void
oci_os_unmount_mapped(const char *dir)
{
	(void)dir;
}

int
oci_os_ipc_join(struct oci_start *s, struct pin_err *err)
{
	(void)s;
	(void)err;
	return (PIN_OK);
}

void
oci_os_ipc_remove(const struct oci *o, const char *pod_uid)
{
	(void)o;
	(void)pod_uid;
}

void
oci_os_cgroup_view(void)
{
}

int
oci_os_more_devices(const struct pin_container *c, struct cgroup_limits *l,
    struct pin_err *err)
{
	(void)l;
	return (!PIN_HAS(c, devices) || c->ndevices == 0 ? PIN_OK :
	    pin_err_set(err, PIN_EINVALID, "device %s: not on this system",
	    c->devices[0].source));
}

int
oci_os_has_cap(uint32_t number)
{
	(void)number;
	return (1);
}

int
oci_os_seccomp(const struct oci_start *s)
{
	(void)s;
	return (OCI_SECCOMP_NONE);
}

int
oci_os_config(const struct oci_start *s, const char *dir, struct pin_out *out,
    struct pin_err *err)
{
	(void)dir;
	(void)err;
	pin_out_cstr(out, ",\"mounts\":[{\"destination\":\"/dev\",\"type\":"
	    "\"devfs\",\"source\":\"devfs\"}");
	for (uint32_t i = 0; i < s->c->nmounts; i++) {
		if (s->c->mounts[i].own_files)
			continue;	/* the root is read-only here */
		pin_out_cstr(out, ",{\"destination\":");
		pin_json_quote(out, pin_str(s->c->mounts[i].target));
		pin_out_cstr(out, ",\"type\":\"nullfs\",\"source\":");
		pin_json_quote(out, pin_str(s->c->mounts[i].source));
		pin_out_printf(out, ",\"options\":[\"%s\"]}",
		    s->c->mounts[i].read_only ? "ro" : "rw");
	}
	pin_out_char(out, ']');
	return (PIN_OK);
}
