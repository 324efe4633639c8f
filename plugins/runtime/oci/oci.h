/* SPDX-License-Identifier: BSD-2-Clause
 *
 * oci.h -- between the files of the runtime plugin `oci`.
 * Threads: shims.h; what is here is set by open and read afterwards.
 * Contract: pintle/runtime.h; the OCI runtime specification 1.0. */
#ifndef OCI_H
#define OCI_H

#include "plugins/runtime/common/cgroup.h"
#include "plugins/runtime/common/confine.h"
#include "plugins/runtime/common/pod.h"

#define OCI_CONFIG_MAX	((size_t)4 << 20)	/* bytes of config.json */
#define OCI_RUN_MS	20000			/* of `crun delete` */
#define OCI_OUTPUT_MAX	1024			/* what it says, kept */
#define OCI_ARGS_MAX	32
#define OCI_DEVICES_MAX	1024			/* of a privileged container */
#define OCI_DEVICES_DEPTH	4			/* folders below /dev */
#define OCI_PATH_MAX	SHIMS_PATH_MAX

enum { OCI_CRUN = 1, OCI_RUNC = 2, OCI_OTHER = 3 };

struct oci_program {
	char		*path;		/* NULL: none */
	uint32_t	 kind;
	int		 seccomp;	/* it can filter system calls */
};

struct oci {
	struct pin_env	*env;
	const char	*data;
	struct shims	 shims;		/* below DATA/run/oci */
	char		*state;		/* the program's, DATA/run/oci.state */
	struct oci_program program;
	struct cgroups	 cgroups;
	/* crun does not do v1 beside v2: on such a node it sees v2 alone, and
	 * what v1 limits is ours to set, by groups it is started in. */
	int		 own_limits;
	int		 devices;	/* rules for devices can be set */
	int		 seccomp_default; /* for pods that do not say */
	const char	*apparmor_default; /* for RuntimeDefault; or NULL */
};

/* With own_limits, where crun alone still finds the v1 hierarchies. */
#define OCI_CGROUP_VIEW	"/run/pintle-cgroups"

/* One start, from open to running. */
struct oci_start {
	struct oci	*o;
	const struct pin_container *c;
	struct pin_arena *arena;
	struct image_info image;
	struct image_user user;
	const char *const *argv, *const *env;
	struct cgroup_limits limits;
	uint32_t	 ngroups;
	uint32_t	 groups[RUNTIME_GROUPS_MAX];
	const char *const *volumes;	/* of the image */
	pin_node	 pod_sec, sec;	/* securityContexts */
	long		 target;	/* whose processes it sees; 0: own */
	const struct pin_userns *userns; /* NULL: the node's users */
	/* What it shares with its pod, as paths; "": it has its own. */
	char		 ipc[OCI_PATH_MAX], shm[OCI_PATH_MAX];
	struct pin_obj	*profile;	/* seccomp, of the node; or NULL */
	char		 apparmor[256];	/* profile; "": none */
};

/* share.c: who keeps the processes of a pod together whose containers share
 * them is a container like the others, but of no image and with a name that
 * none can have. */
int	oci_share(struct oci_start *, struct pin_err *);
/* Ends what the pod shares when id was its last container. */
void	oci_share_leave(struct oci *, const char *id);
/* The same for all pods without containers. */
void	oci_share_sweep(struct oci *);
int	oci_is_shared(const struct oci *, const char *id);

/* ipc_linux.c, oci_bsd.c: a pod's IPC namespace and /dev/shm, mounted below
 * DATA/OCI_PODS/UID. The first container makes them. Sets s->ipc and s->shm. */
#define OCI_PODS	"run/oci.pods"
int	oci_os_ipc_join(struct oci_start *, struct pin_err *);
void	oci_os_ipc_remove(const struct oci *, const char *pod_uid);

/* idmap_linux.c, oci_bsd.c: the files of a container in a user namespace. They
 * are mounted below DIR/OCI_MAPPED while it is created. The pod's root may not
 * enter DATA, so the shim shows that directory to the OCI runtime, and to
 * nobody else, at OCI_MAPPED_VIEW. */
#define OCI_MAPPED	"mapped"
#define OCI_MAPPED_VIEW	"/run/pintle-mapped"
/* Instead of oci_os_mount. PIN_EINVALID names what cannot be mapped. */
int	oci_os_mount_mapped(const struct oci_start *, const char *dir,
	    struct pin_err *);
void	oci_os_unmount_mapped(const char *dir);

/* profile.c: profiles of the node for s: DATA/seccomp/NAME, and what AppArmor
 * has loaded. */
int	oci_profiles(struct oci_start *, struct pin_err *);

/* apparmor.c: sets s->apparmor from the members of an appArmorProfile, which
 * are empty when the pod has none. */
int	oci_apparmor(struct oci_start *, struct pin_str type,
	    struct pin_str name, struct pin_err *);

/* bundle.c: DIR/config.json. */
int	oci_bundle(const struct oci_start *, const char *dir,
	    struct pin_err *);

/* exec.c: a command in a container, by the program that made it. */
int	oci_exec(struct oci *, const char *id, struct pin_run *,
	    struct pin_err *);
int	oci_exec_session(struct oci *, const char *id, struct pin_session *,
	    struct pin_err *);

/* A list that ends in NULL, as an array of JSON. */
void	oci_put_strings(struct pin_out *, const char *const *);
/* Whether it has a volume with Bidirectional propagation. */
int	oci_shares_mounts(const struct oci_start *);
int	oci_has_terminal(const struct oci_start *);
int	oci_pod_says(const struct oci_start *, const char *key);
int	oci_has_cap(const struct oci_start *, const char *cap);

/* run.c: a short command to its end. PIN_EIO: it failed, with its words. */
int	oci_run(const struct oci *, const char *const *argv,
	    struct pin_err *);
/* 1: it ends well and says `what`. */
int	oci_says(const struct oci *, const char *const *argv,
	    const char *what);
uint32_t oci_kind(const char *path);	/* OCI_CRUN... */
/* In PATH, or the path itself; heap; NULL: not there. */
char	*oci_find(const char *name);
/* Its lines "error ..." of a log, cut to one line; 0: none. */
int	oci_log_text(const char *path, char *out, size_t size);

/* oci_linux.c, oci_bsd.c */
/* Can rules for devices be set? */
int	oci_os_devices(uint32_t cgroups);
/* Can this process hand the capability of that number on? */
int	oci_os_has_cap(uint32_t number);
/* dir/root shows the image, written to dir/upper. */
int	oci_os_mount(const char *image, const char *dir, int read_only,
	    struct pin_err *);
void	oci_os_unmount(const char *dir);
int	oci_os_more_devices(const struct pin_container *,
	    struct cgroup_limits *, struct pin_err *);
/* After fork, before exec: cgroup v2 where crun looks for it. */
void	oci_os_cgroup_view(void);
enum { OCI_SECCOMP_NONE, OCI_SECCOMP_DEFAULT, OCI_SECCOMP_ASKED };
int	oci_os_seccomp(const struct oci_start *);
/* seccomp_linux.c: the member "seccomp" of "linux", or nothing. */
void	oci_os_put_seccomp(const struct oci_start *, struct pin_out *);
/* Namespaces, mounts, masks, devices: the members of config.json but for
 * root, process, hostname. */
int	oci_os_config(const struct oci_start *, const char *dir,
	    struct pin_out *, struct pin_err *);

#endif
