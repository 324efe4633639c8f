/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pod.h -- what runtimes share but for their shims: what no runtime here can
 * honour, and the image a container holds.
 * Threads: work pool; nothing is kept.
 * Contract: pintle/runtime.h. */
#ifndef RUNTIME_POD_H
#define RUNTIME_POD_H

#include "core/image/image.h"
#include "core/shim/shim.h"
#include "plugins/runtime/common/shims.h"

/* refuse.c. PIN_EINVALID names the field and says `runtime` cannot. */
int	runtime_refuse(const struct pin_container *, const char *runtime,
	    struct pin_err *);
/* PIN_ENOTFOUND, which the agent knows as a mistake of the configuration:
 * uid is 0 and the pod says runAsNonRoot. */
int	runtime_refuse_root(const struct pin_container *, int64_t uid,
	    struct pin_err *);

/* pull.c: the op `pull` of every runtime here. */
int	runtime_pull(const struct shims *, struct pin_image_pull *,
	    struct pin_err *);

/* ask.c: what a pod asks for beyond the members of pin_container. The groups
 * of the container besides its own: the image's of the user unless the pod is
 * strict, fsGroup, supplementalGroups. */
#define RUNTIME_GROUPS_MAX	SHIM_GROUPS_MAX
int	runtime_groups(const struct pin_container *, const struct image_user *,
	    uint32_t out[RUNTIME_GROUPS_MAX], uint32_t *n, struct pin_err *);
/* How mount i is asked for. */
enum {
	RUNTIME_SLAVE = 1,		/* sees what the node mounts later */
	RUNTIME_SHARED = 2,		/* and the node sees the container's */
	RUNTIME_READ_ALL = 4,		/* read-only with what is below */
	RUNTIME_READ_ALL_IF = 8,	/* the same where it can be */
};
uint32_t runtime_mount_asks(const struct pin_container *, uint32_t i);
/* The container is asked to end by this signal; 0: nobody says. */
int	runtime_stop_signal(const struct pin_container *,
	    const struct image_info *);
/* Volumes of the image where the pod mounts nothing; NULL ends the list. */
int	runtime_image_volumes(const struct pin_container *,
	    const struct image_info *, struct pin_arena *,
	    const char *const **out, struct pin_err *);

/* The shim's records for `stdin` and `tty` of the pod. */
void	runtime_standard_files(const struct pin_container *,
	    struct pin_out *spec);

/* held.c: the first process of a container that runs; 0: it does not. */
long	runtime_process_of(const struct shims *, const char *pod_uid,
	    const char *container);
/* update.c: as `update` of pintle/runtime.h. */
int	runtime_update(const struct shims *, const struct cgroups *,
	    const char *id, const struct pin_container_limits *,
	    struct pin_err *);
/* stats_linux.c, stats_bsd.c: of its cgroups, else of its processes. */
int	runtime_stats(const struct shims *, const struct cgroups *,
	    const char *id, struct pin_container_stats *, struct pin_err *);

/* propagate_linux.c, propagate_bsd.c: PIN_EINVALID when the node's mounts at
 * source reach no other namespace, so that a mount could not be as asked. */
int	runtime_os_shared(const char *source, struct pin_err *);

/* features_linux.c, features_bsd.c: the PIN_RUNTIME_... that the kernel has. */
uint32_t runtime_os_features(void);

/* held.c. In ROOT/ID, from start to remove. */
int	runtime_image_hold(const struct shims *, const char *id,
	    const struct image_info *, struct pin_err *);
void	runtime_image_release(const struct shims *, const char *id);
/* For kill: SIGTERM is the signal of runtime_stop_signal, which start noted. */
int	runtime_note_stop(const struct shims *, const char *id, int signal,
	    struct pin_err *);
int	runtime_signal(const struct shims *, const char *id, int signal);
/* Writes a file in ROOT/ID, before the container is started. */
int	runtime_note(const struct shims *, const char *id, const char *file,
	    const char *text, struct pin_err *);

#endif
