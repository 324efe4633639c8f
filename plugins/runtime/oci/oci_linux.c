/* SPDX-License-Identifier: BSD-2-Clause
 *
 * oci_linux.c -- namespaces, mounts, cgroups and devices of a container on
 * Linux; the root as an overlay over the image.
 * Work pool. Contract: oci.h; config-linux.md of the OCI specification. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "oci.h"

#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/namespace.h"

#define CGROUP		CGROUP_DIR
#define UNIFIED		CGROUP_DIR "/unified"
#define RESTRICTED	"\"nosuid\",\"noexec\",\"nodev\""	/* a mount */

/* ---- cgroups ----------------------------------------------------------- */

/* v1 has files for it; v2 takes an eBPF program, whose loader wants to lock
 * memory without limit. */
int
oci_os_devices(uint32_t cgroups)
{
	struct rlimit old, want = { RLIM_INFINITY, RLIM_INFINITY };

	if (cgroups == CGROUP_V1 || cgroups == CGROUP_HYBRID)
		return (access(CGROUP "/devices", W_OK) == 0);
	if (cgroups != CGROUP_V2 ||
	    getrlimit(RLIMIT_MEMLOCK, &old) != 0)
		return (0);
	if (setrlimit(RLIMIT_MEMLOCK, &want) != 0)
		return (0);
	(void)setrlimit(RLIMIT_MEMLOCK, &old);
	return (1);
}

int
oci_os_has_cap(uint32_t number)
{
	return (prctl(PR_CAPBSET_READ, (unsigned long)number, 0, 0, 0) == 1);
}

void
oci_os_cgroup_view(void)
{
	if (unshare(CLONE_NEWNS) != 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount(UNIFIED, CGROUP, NULL, MS_BIND, NULL) != 0)
		_exit(126);
}

/* ---- the root ---------------------------------------------------------- */

/* A path as a value among mount options. */
static int
escape(const char *path, char *out, size_t size)
{
	size_t n = 0;

	for (; *path != '\0'; path++) {
		if (n + 3 > size)
			return (0);
		if (strchr("\\:,", *path) != NULL)
			out[n++] = '\\';
		out[n++] = *path;
	}
	out[n] = '\0';
	return (1);
}

static int
make(const char *dir, const char *sub, mode_t mode, struct pin_err *err)
{
	char path[OCI_PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", dir, sub);
	if ((mkdir(path, mode) != 0 && errno != EEXIST) ||
	    chmod(path, mode) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "%s", path));
	return (PIN_OK);
}

/* nodev: an image may bring nodes of the machine's disks. An overlay also
 * where the container may not write: the runtime makes what it mounts on, and
 * others use the same image. */
int
oci_os_mount(const char *image, const char *dir, int read_only,
    struct pin_err *err)
{
	char low[OCI_PATH_MAX], top[OCI_PATH_MAX], root[OCI_PATH_MAX];
	char *opts = pin_xmalloc(3 * OCI_PATH_MAX);
	struct stat st;
	int rc;

	(void)read_only;		/* by config.json */
	snprintf(root, sizeof(root), "%s/root", dir);
	rc = make(dir, "root", 0755, err);
	if (rc == PIN_OK && stat(image, &st) != 0)
		rc = pin_err_os(err, PIN_ENOTFOUND, errno, "%s", image);
	if (rc == PIN_OK)
		rc = make(dir, "upper", st.st_mode & 07777, err);
	if (rc == PIN_OK)
		rc = make(dir, "work", 0700, err);
	if (rc == PIN_OK && (!escape(image, low, sizeof(low)) ||
	    !escape(dir, top, sizeof(top))))
		rc = pin_err_set(err, PIN_ELIMIT, "%s: path too long", image);
	if (rc == PIN_OK)
		snprintf(opts, 3 * OCI_PATH_MAX, "lowerdir=%s,upperdir=%s/"
		    "upper,workdir=%s/work", low, top, top);
	if (rc == PIN_OK && mount("overlay", root, "overlay", MS_NODEV,
	    opts) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "overlay over %s",
		    image);
	free(opts);
	return (rc);
}

void
oci_os_unmount(const char *dir)
{
	char root[OCI_PATH_MAX];

	snprintf(root, sizeof(root), "%s/root", dir);
	while (umount2(root, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
		;
}

/* ---- config.json ------------------------------------------------------- */

static const struct {
	const char	*target, *type, *source, *options;
} mounts[] = {
	{ "/proc", "proc", "proc", "\"nosuid\",\"noexec\",\"nodev\"" },
	{ "/dev", "tmpfs", "tmpfs", "\"nosuid\",\"strictatime\",\"mode=755\","
	    "\"size=65536k\"" },
	{ "/dev/pts", "devpts", "devpts", "\"nosuid\",\"noexec\","
	    "\"newinstance\",\"ptmxmode=0666\",\"mode=0620\",\"gid=5\"" },
	{ "/dev/mqueue", "mqueue", "mqueue",
	    "\"nosuid\",\"noexec\",\"nodev\"" },
};

static void
put_bind(const char *source, const char *target, const char *options,
    struct pin_out *out)
{
	pin_out_cstr(out, ",{\"destination\":");
	pin_json_quote(out, pin_str(target));
	pin_out_cstr(out, ",\"type\":\"bind\",\"source\":");
	pin_json_quote(out, pin_str(source));
	pin_out_printf(out, ",\"options\":[\"rbind\",%s]}", options);
}

static void
put_volume(const struct oci_start *s, uint32_t i, struct pin_out *out)
{
	const struct pin_mount *m = &s->c->mounts[i];
	uint32_t asks = runtime_mount_asks(s->c, i);
	char options[64], mapped[64];

	snprintf(options, sizeof(options), "\"%s\",\"%s\"",
	    asks & RUNTIME_SHARED ? "rshared" : asks & RUNTIME_SLAVE ?
	    "rslave" : "rprivate", !m->read_only ? "rw" : asks &
	    (RUNTIME_READ_ALL | RUNTIME_READ_ALL_IF) ? "rro" : "ro");
	snprintf(mapped, sizeof(mapped), OCI_MAPPED_VIEW "/%u", i);
	put_bind(s->userns != NULL ? mapped : m->source, m->target, options,
	    out);
}

static void
put_shm(const struct oci_start *s, struct pin_out *out)
{
	if (s->shm[0] != '\0')
		put_bind(s->userns != NULL ? OCI_MAPPED_VIEW "/shm" : s->shm,
		    "/dev/shm", "\"rprivate\"," RESTRICTED, out);
	else
		pin_out_cstr(out, ",{\"destination\":\"/dev/shm\",\"type\":"
		    "\"tmpfs\",\"source\":\"shm\",\"options\":[" RESTRICTED
		    ",\"mode=1777\",\"size=65536k\"]}");
}

/* Only the owner of a network namespace may mount a new sysfs. */
static void
put_sysfs(const struct oci_start *s, struct pin_out *out)
{
	const char *netns = s->c->netns;

	if (s->userns != NULL &&
	    (netns == NULL || !namespace_is_owned_by(netns, s->userns->path)))
		put_bind("/sys", "/sys", "\"ro\"," RESTRICTED, out);
	else
		pin_out_printf(out, ",{\"destination\":\"/sys\",\"type\":"
		    "\"sysfs\",\"source\":\"sysfs\",\"options\":[" RESTRICTED
		    ",\"%s\"]}", s->c->privileged ? "rw" : "ro");
}

/* `path` is below DIR/root. If image_dir had to make it, it belongs to the
 * node's root, whom the pod does not know. */
static void
put_mapped_image_volume(const struct oci_start *s, const char *dir,
    const char *path, const char *target, struct pin_out *out)
{
	char source[sizeof(OCI_MAPPED_VIEW) + IMAGE_PATH_MAX];
	uint32_t owner = s->userns->first_id;
	struct stat st;

	if (lstat(path, &st) == 0 && st.st_uid == 0)
		(void)!lchown(path, owner, owner);
	snprintf(source, sizeof(source), OCI_MAPPED_VIEW "%s",
	    path + strlen(dir));
	put_bind(source, target, "\"rprivate\",\"rw\"", out);
}

/* Below a root that is read-only, a volume of the image is a way into the
 * same overlay that is not. */
static int
put_image_volumes(const struct oci_start *s, const char *dir,
    struct pin_out *out, struct pin_err *err)
{
	const char *const *v = s->volumes;
	char root[OCI_PATH_MAX], at[IMAGE_PATH_MAX];
	int rc = PIN_OK;

	snprintf(root, sizeof(root), "%s/root", dir);
	for (; s->c->read_only_root && *v != NULL && rc == PIN_OK; v++) {
		rc = image_dir(root, *v, at, err);
		if (rc == PIN_OK && s->userns != NULL)
			put_mapped_image_volume(s, dir, at, *v, out);
		else if (rc == PIN_OK)
			put_bind(at, *v, "\"rprivate\",\"rw\"", out);
	}
	return (rc);
}

/* A shorter target first: none may hide another. */
static void
put_volumes(const struct oci_start *s, struct pin_out *out)
{
	const struct pin_container *c = s->c;
	size_t last = 0, next, len;

	for (;;) {
		next = SIZE_MAX;
		for (uint32_t i = 0; i < c->nmounts; i++) {
			len = strlen(c->mounts[i].target) + 1;
			if (len > last && len < next)
				next = len;
		}
		if (next == SIZE_MAX)
			return;
		for (uint32_t i = 0; i < c->nmounts; i++)
			if (strlen(c->mounts[i].target) + 1 == next)
				put_volume(s, i, out);
		last = next;
	}
}

/* `file` is CGROUP/HIERARCHY/.../tasks; its group becomes CGROUP/HIERARCHY. */
static void
put_v1_group(const char *file, const char *options, struct pin_out *out)
{
	char source[OCI_PATH_MAX], target[OCI_PATH_MAX];
	const char *hierarchy = file + strlen(CGROUP "/");
	int name_len = (int)strcspn(hierarchy, "/");
	int group_len = (int)(strrchr(hierarchy, '/') - hierarchy);

	snprintf(source, sizeof(source), OCI_CGROUP_VIEW "/%.*s", group_len,
	    hierarchy);
	snprintf(target, sizeof(target), CGROUP "/%.*s", name_len, hierarchy);
	put_bind(source, target, options, out);
}

/* A container sees its own cgroups: the JVM, Go and others size their heaps
 * and thread pools by the limits they read there. */
static int
put_cgroups(const struct oci_start *s, struct pin_out *out, struct pin_err *err)
{
	const char *type = s->o->own_limits ? "tmpfs" : "cgroup";
	const char *options = s->c->privileged ? RESTRICTED ",\"rw\"" :
	    RESTRICTED ",\"ro\"";

	if (s->o->cgroups.kind == CGROUP_NONE)
		return (PIN_OK);
	pin_out_printf(out, ",{\"destination\":\"" CGROUP "\",\"type\":\"%s\","
	    "\"source\":\"%s\",\"options\":[%s]}", type, type, options);
	if (!s->o->own_limits || oci_shares_mounts(s))
		return (PIN_OK);
	if (mkdir(OCI_CGROUP_VIEW, 0755) != 0 && errno != EEXIST)
		return (pin_err_os(err, PIN_EIO, errno, OCI_CGROUP_VIEW));
	for (uint32_t i = 0; i < s->limits.n; i++)
		put_v1_group(s->limits.join[i], options, out);
	return (PIN_OK);
}

static int
put_mounts(const struct oci_start *s, const char *dir, struct pin_out *out,
    struct pin_err *err)
{
	int rc;

	pin_out_cstr(out, ",\"mounts\":[");
	for (size_t i = 0; i < PIN_LEN(mounts); i++)
		pin_out_printf(out, "%s{\"destination\":\"%s\",\"type\":\"%s\","
		    "\"source\":\"%s\",\"options\":[%s]}", i > 0 ? "," : "",
		    mounts[i].target, mounts[i].type, mounts[i].source,
		    mounts[i].options);
	put_shm(s, out);
	put_sysfs(s, out);
	rc = put_cgroups(s, out, err);
	if (rc == PIN_OK)
		rc = put_image_volumes(s, dir, out, err);
	put_volumes(s, out);
	pin_out_char(out, ']');
	return (rc);
}

/* What the root is to the node, if a volume is to see more than that. */
static const char *
propagation(const struct oci_start *s)
{
	uint32_t asks = 0;

	for (uint32_t i = 0; i < s->c->nmounts; i++)
		asks |= runtime_mount_asks(s->c, i);
	return (asks & RUNTIME_SHARED ? "rshared" : asks & RUNTIME_SLAVE ?
	    "rslave" : NULL);
}

static void
put_joined(const char *type, const char *path, struct pin_out *out)
{
	pin_out_printf(out, ",{\"type\":\"%s\",\"path\":", type);
	pin_json_quote(out, pin_str(path));
	pin_out_char(out, '}');
}

/* The namespace has them already; runc 1.1 cannot read them from it. */
static void
put_id_mappings(const struct pin_userns *userns, struct pin_out *out)
{
	static const char *const keys[] = { "uidMappings", "gidMappings" };

	for (size_t i = 0; i < PIN_LEN(keys); i++)
		pin_out_printf(out, ",\"%s\":[{\"containerID\":0,\"hostID\":%u,"
		    "\"size\":%u}]", keys[i], userns->first_id, userns->count);
}

static void
put_namespaces(const struct oci_start *s, struct pin_out *out)
{
	pin_out_cstr(out, "\"namespaces\":[{\"type\":\"mount\"}");
	if (!oci_pod_says(s, "hostPID")) {
		pin_out_cstr(out, ",{\"type\":\"pid\"");
		if (s->target > 0)
			pin_out_printf(out, ",\"path\":\"/proc/%ld/ns/pid\"",
			    s->target);
		pin_out_char(out, '}');
	}
	if (s->userns != NULL)
		put_joined("user", s->userns->path, out);
	if (s->ipc[0] != '\0')
		put_joined("ipc", s->ipc, out);
	else if (!oci_pod_says(s, "hostIPC"))
		pin_out_cstr(out, ",{\"type\":\"ipc\"}");
	if (!oci_pod_says(s, "hostNetwork"))
		pin_out_cstr(out, ",{\"type\":\"uts\"}");
	if (s->c->netns != NULL && !s->c->host_network)
		put_joined("network", s->c->netns, out);
	if (s->o->cgroups.kind == CGROUP_V2)
		pin_out_cstr(out, ",{\"type\":\"cgroup\"}");
	pin_out_char(out, ']');
}

static void
put_sysctls(const struct oci_start *s, struct pin_out *out)
{
	const struct pin_obj *o = s->c->pod;
	uint32_t n = 0;
	pin_node at;

	at = o != NULL ? pin_obj_first(o, pin_obj_get(o, s->pod_sec,
	    "sysctls")) : 0;
	if (at == 0)
		return;
	pin_out_cstr(out, ",\"sysctl\":{");
	for (; at != 0; at = pin_obj_next(o, at)) {
		if (n++ > 0)
			pin_out_char(out, ',');
		pin_json_quote(out, pin_obj_str(o, pin_obj_get(o, at,
		    "name")));
		pin_out_char(out, ':');
		pin_json_quote(out, pin_obj_str(o, pin_obj_get(o, at,
		    "value")));
	}
	pin_out_char(out, '}');
}

/* The nodes every container has, and terminals; nothing else. */
#define RULE(t, major, minor, acc)					\
	",{\"allow\":true,\"type\":\"" t "\",\"major\":" major		\
	",\"minor\":" minor ",\"access\":\"" acc "\"}"

/* "c 10:229 rw" for each device that the agent gives, as cgroups take it. */
int
oci_os_more_devices(const struct pin_container *c, struct cgroup_limits *l,
    struct pin_err *err)
{
	struct stat st;

	for (uint32_t i = 0; PIN_HAS(c, devices) && i < c->ndevices; i++) {
		const struct pin_device *d = &c->devices[i];

		if (stat(d->source, &st) != 0)
			return (pin_err_os(err, PIN_ENOTFOUND, errno,
			    "device %s", d->source));
		if ((!S_ISCHR(st.st_mode) && !S_ISBLK(st.st_mode)) ||
		    l->nmore == CGROUP_MORE_MAX)
			return (pin_err_set(err, PIN_EINVALID, "device %s: %s",
			    d->source, l->nmore == CGROUP_MORE_MAX ?
			    "too many" : "it is none"));
		snprintf(l->more[l->nmore++], sizeof(l->more[0]),
		    "%c %u:%u %.3s", S_ISCHR(st.st_mode) ? 'c' : 'b',
		    major(st.st_rdev), minor(st.st_rdev), d->access);
	}
	return (PIN_OK);
}

static void
put_more_rules(const struct oci_start *s, struct pin_out *out)
{
	unsigned major_no, minor_no;
	char type, access[4];

	for (uint32_t i = 0; i < s->limits.nmore; i++)
		if (sscanf(s->limits.more[i], "%c %u:%u %3s", &type, &major_no,
		    &minor_no, access) == 4)
			pin_out_printf(out, ",{\"allow\":true,\"type\":\"%c\","
			    "\"major\":%u,\"minor\":%u,\"access\":\"%s\"}",
			    type, major_no, minor_no, access);
}

static void
put_device_rules(const struct oci_start *s, struct pin_out *out)
{
	if (s->c->privileged) {
		pin_out_cstr(out, "\"devices\":[{\"allow\":true,\"access\":"
		    "\"rwm\"}]");
		return;
	}
	pin_out_cstr(out, "\"devices\":[{\"allow\":false,\"access\":"
		    "\"rwm\"},{\"allow\":true,\"type\":\"c\",\"access\":\"m\"}"
		    ",{\"allow\":true,\"type\":\"b\",\"access\":\"m\"}"
		    RULE("c", "1", "3", "rwm") RULE("c", "1", "5", "rwm")
		    RULE("c", "1", "7", "rwm") RULE("c", "1", "8", "rwm")
		    RULE("c", "1", "9", "rwm") RULE("c", "5", "0", "rwm")
		    RULE("c", "5", "2", "rwm") ",{\"allow\":true,\"type\":"
		    "\"c\",\"major\":136,\"access\":\"rwm\"}");
	put_more_rules(s, out);
	pin_out_char(out, ']');
}

static void
put_cpu(const struct oci_start *s, struct pin_out *out)
{
	const struct pin_container *c = s->c;
	int weight = (s->limits.set & CGROUP_WEIGHT) != 0;

	if (!weight && c->cpu_milli == 0)
		return;
	pin_out_cstr(out, ",\"cpu\":{");
	if (weight)
		pin_out_printf(out, "\"shares\":%lld%s", (long long)
		    cgroups_shares(c->cpu_request), c->cpu_milli > 0 ? "," :
		    "");
	if (c->cpu_milli > 0)
		pin_out_printf(out, "\"quota\":%lld,\"period\":%d",
		    (long long)cgroups_quota(c->cpu_milli), CGROUP_PERIOD);
	pin_out_char(out, '}');
}

/* The groups that the program is to make as they are. */
static void
put_resources(const struct oci_start *s, struct pin_out *out)
{
	const struct pin_container *c = s->c;

	if (s->o->own_limits || s->o->cgroups.kind == CGROUP_NONE)
		return;
	pin_out_cstr(out, ",\"resources\":{");
	if (s->o->devices)
		put_device_rules(s, out);
	else
		pin_out_cstr(out, "\"devices\":[]");
	if (c->memory > 0) {
		pin_out_printf(out, ",\"memory\":{\"limit\":%lld",
		    (long long)c->memory);
		if (s->limits.set & CGROUP_SWAP)
			pin_out_printf(out, ",\"swap\":%lld",
			    (long long)c->memory + s->limits.swap);
		pin_out_char(out, '}');
	}
	put_cpu(s, out);
	pin_out_char(out, '}');
}

static void
put_device(const char *path, const struct stat *st, struct pin_out *out,
    uint32_t n)
{
	pin_out_cstr(out, n > 0 ? ",{\"path\":" : "{\"path\":");
	pin_json_quote(out, pin_str(path));
	pin_out_printf(out, ",\"type\":\"%s\",\"major\":%u,\"minor\":%u,"
	    "\"fileMode\":%u,\"uid\":%u,\"gid\":%u}", S_ISCHR(st->st_mode) ?
	    "c" : "b", major(st->st_rdev), minor(st->st_rdev),
	    (unsigned)st->st_mode & 0777, (unsigned)st->st_uid,
	    (unsigned)st->st_gid);
}

/* What a container has of its own, or is no device. */
static int
is_own(const char *name, int depth)
{
	static const char *const names[] = { "console", "pts", "shm", "fd",
	    "mqueue", "hugepages" };

	for (size_t i = 0; i < PIN_LEN(names) && depth == 0; i++)
		if (strcmp(name, names[i]) == 0)
			return (1);
	return (name[0] == '.');
}

static void
put_devices_of(const char *dir, struct pin_out *out, uint32_t *n, int depth)
{
	DIR *d = opendir(dir);
	struct dirent *e;
	struct stat st;
	char path[512];

	while (d != NULL && *n < OCI_DEVICES_MAX && (e = readdir(d)) != NULL) {
		if (is_own(e->d_name, depth) || snprintf(path, sizeof(path),
		    "%s/%s", dir, e->d_name) >= (int)sizeof(path) ||
		    lstat(path, &st) != 0)
			continue;
		if (S_ISDIR(st.st_mode) && depth < OCI_DEVICES_DEPTH)
			put_devices_of(path, out, n, depth + 1);
		else if (S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode))
			put_device(path, &st, out, (*n)++);
	}
	if (d != NULL)
		closedir(d);
}

/* A privileged container sees the nodes the machine has, any other what the
 * agent gives it. */
static void
put_devices(const struct pin_container *c, struct pin_out *out)
{
	struct stat st;
	uint32_t n = 0;

	pin_out_cstr(out, ",\"devices\":[");
	if (c->privileged)
		put_devices_of("/dev", out, &n, 0);
	for (uint32_t i = 0; PIN_HAS(c, devices) && i < c->ndevices; i++)
		if (stat(c->devices[i].source, &st) == 0 && (!c->privileged ||
		    strcmp(c->devices[i].source, c->devices[i].target) != 0))
			put_device(c->devices[i].target, &st, out, n++);
	pin_out_char(out, ']');
}

int
oci_os_config(const struct oci_start *s, const char *dir, struct pin_out *out,
    struct pin_err *err)
{
	const struct pin_obj *o = s->c->pod;
	int unmasked = s->c->privileged || (o != NULL && pin_str_is(
	    pin_obj_str(o, pin_obj_get(o, s->sec, "procMount")), "Unmasked"));
	const char *how = propagation(s);
	int rc;

	rc = put_mounts(s, dir, out, err);
	pin_out_cstr(out, ",\"linux\":{");
	if (how != NULL)
		pin_out_printf(out, "\"rootfsPropagation\":\"%s\",", how);
	put_namespaces(s, out);
	pin_out_cstr(out, ",\"cgroupsPath\":");
	pin_out_char(out, '"');
	pin_out_printf(out, "%s/%s\"", s->o->cgroups.name, s->limits.group);
	put_sysctls(s, out);
	if (s->userns != NULL)
		put_id_mappings(s->userns, out);
	put_resources(s, out);
	put_devices(s->c, out);
	if (!unmasked) {
		pin_out_cstr(out, ",\"maskedPaths\":");
		oci_put_strings(out, runtime_masked_paths);
		pin_out_cstr(out, ",\"readonlyPaths\":");
		oci_put_strings(out, runtime_read_only_paths);
	}
	oci_os_put_seccomp(s, out);
	pin_out_char(out, '}');
	return (rc);
}
