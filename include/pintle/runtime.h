/* SPDX-License-Identifier: BSD-2-Clause
 *
 * runtime.h -- how a container runs: as processes of the node (process), by
 * an OCI runtime (oci), by a daemon such as containerd (cri).
 * Threads: start, kill, remove, image and list on the work pool, several at
 * once for different containers, may block until their deadline; `run`, `exec`,
 * `talk` and `stats` on other threads of the agent's, several at once also for
 * one container; `exited` of the sink from any.
 * Contract: at most one running instance of a container id (K1); what runs
 * goes on when the node agent stops, and `list` finds it again; nothing is
 * left after `remove` (K3). */
#ifndef PINTLE_RUNTIME_H
#define PINTLE_RUNTIME_H

#include <pintle/network.h>
#include <pintle/object.h>
#include <pintle/plugin.h>

#define PIN_RUNTIME_ABI		PIN_ABI(1, 8) /* history: docs/abi/runtime.md */

#define PIN_MOUNTS_MAX		64

struct pin_mount {
	const char	*source;	/* absolute, on the node */
	const char	*target;	/* absolute, in the container */
	uint32_t	 read_only;
	/* 1: what the agent adds. Where the container has no files of its
	 * own, or nothing to mount it on can be made, it is left out. */
	uint32_t	 own_files;
};

/* A device node of the node, and where the container has it. access: "rwm" or
 * less, as cgroups say it. */
struct pin_device {
	const char	*source, *target, *access;
};

#define PIN_HUGEPAGE_SIZES_MAX	8

/* Limits on huge pages, in bytes. A limit of 0 forbids pages of that size; a
 * size that is not listed is not limited. Since 1.8. */
struct pin_hugepages {
	uint32_t	 n;
	uint32_t	 pad;
	struct {
		int64_t	 page_size, limit;
	} of[PIN_HUGEPAGE_SIZES_MAX];
};

enum {
	PIN_QOS_GUARANTEED = 0,
	PIN_QOS_BURSTABLE = 1,
	PIN_QOS_BEST_EFFORT = 2,
};

/* What the containers of a pod may use together, including the pod's overhead.
 * Since 1.8. */
struct pin_pod_limits {
	uint32_t	 size;
	uint32_t	 qos;		/* PIN_QOS_... */
	int64_t		 cpu_milli, memory, pids;	/* 0: no limit */
	int64_t		 cpu_request;
	struct pin_hugepages hugepages;
};

/* The user namespace of a pod with hostUsers: false. Its users and groups 0 to
 * count - 1 are the node's from first_id on. Since 1.8. */
struct pin_userns {
	const char	*path;
	uint32_t	 first_id, count;
};

/* Strings end in NUL; lists end in NULL. */
struct pin_container {
	uint32_t	 size;
	uint32_t	 attempt;	/* restarts so far */
	const char	*id;		/* ours: unique, [a-z0-9-] */
	const char	*pod_uid, *pod_namespace, *pod_name, *name;
	const char	*image;		/* as in the pod */
	const char	*dir;		/* private directory of this instance */
	const char	*log;		/* file: CRI log format lines */
	const char *const *command;	/* NULL: the image's entry point */
	const char *const *args;	/* NULL: the image's, unless command */
	const char *const *env;		/* "A=1", after the image's own */
	const char	*workdir;	/* NULL: the image's */
	const char	*hostname;
	const struct pin_mount *mounts;
	uint32_t	 nmounts;
	uint32_t	 host_network;
	int64_t		 uid, gid;	/* -1: the image's */
	int64_t		 cpu_milli;	/* limit; 0: none */
	int64_t		 memory;	/* limit in bytes; 0: none */
	const char	*netns;		/* path, or NULL: the node's */
	uint32_t	 read_only_root, privileged;
	/* The container as the pod has it, for what has no member here: what
	 * the runtime cannot honour it refuses by name. */
	const struct pin_obj *pod;
	pin_node	 spec;
	uint32_t	 pad;
	/* Since 1.4. */
	int64_t		 cpu_request;	/* thousandths; 0: the least weight */
	int32_t		 oom_score;	/* -1000 to 1000: who dies first */
	/* Since 1.6: devices that the agent has given it. */
	uint32_t	 ndevices;
	const struct pin_device *devices;
	/* Since 1.8. */
	const struct pin_pod_limits *pod_limits;	/* NULL: none */
	const struct pin_hugepages *hugepages;		/* NULL: no limits */
	/* The CPUs and NUMA nodes it may use, as in "0-3,8"; NULL: all. */
	const char	*cpus, *memory_nodes;
	int64_t		 swap;		/* bytes it may swap out; 0: none */
	const struct pin_userns *userns;	/* NULL: the node's users */
};

struct pin_container_state {
	uint32_t	 size;
	uint32_t	 running;	/* else it has ended */
	int32_t		 exit_code;
	int32_t		 signal;
	int64_t		 started_ns, finished_ns;	/* UNIX time */
	uint32_t	 oom_killed;
	uint32_t	 pad;
	char		 id[128];
};

struct pin_runtime_sink {
	uint32_t	 size;
	uint32_t	 pad;
	void		(*exited)(void *arg,
			    const struct pin_container_state *);
	void		*arg;
	/* NULL, or: the container runs, but not quite as asked; the text
	 * names the field. Only while start runs, in its thread. */
	void		(*warned)(void *arg, const char *id,
			    const char *text);
};

/* Before anything else; also finds what ran before (then `exited` comes for
 * what has ended meanwhile). */
typedef int pin_runtime_attach_fn(void *self, const struct pin_runtime_sink *,
    struct pin_err *);
/* Makes the image usable. pull: "Always", "IfNotPresent", "Never".
 * PIN_ENOTFOUND: it is not there and cannot be got. resolved, of size bytes,
 * gets the image's digest. */
typedef int pin_runtime_image_fn(void *self, const char *image,
    const char *pull, char *resolved, size_t size, struct pin_err *);
/* PIN_EINVALID: the pod asks for something by name that cannot be honoured. */
typedef int pin_runtime_start_fn(void *self, const struct pin_container *,
    struct pin_err *);
/* SIGKILL: of all its processes; any other: of its first one, as upstream's
 * runtimes do. SIGTERM asks it to end: it is the signal that the pod's
 * lifecycle.stopSignal names, else the image's. Gone: PIN_OK. */
typedef int pin_runtime_kill_fn(void *self, const char *id, int signal,
    struct pin_err *);
typedef int pin_runtime_remove_fn(void *self, const char *id,
    struct pin_err *);		/* kills what still runs */
typedef int pin_runtime_list_fn(void *self,
    int (*emit)(void *arg, const struct pin_container_state *), void *arg,
    struct pin_err *);

/* A command inside a running container: as its user, in its folder, with its
 * environment. There is no shell but the one the command names. */
struct pin_run {
	uint32_t	 size;
	uint32_t	 timeout_ms;	/* then all that it started is killed */
	const char *const *command;	/* ends in NULL */
	/* Room of the caller for the last output_size bytes of what it writes
	 * to standard output and error; what came before them is dropped. */
	char		*output;
	size_t		 output_size;
	/* Filled in. */
	size_t		 output_len;
	int32_t		 exit_code;	/* 128 + signal, when one ended it */
	uint32_t	 timed_out;
};

/* Blocks until the command has ended or its time is over; several at once,
 * also in one container. PIN_ENOTFOUND: the container does not run. Any other
 * error: the command could not be started. */
typedef int pin_runtime_run_fn(void *self, const char *id, struct pin_run *,
    struct pin_err *);

/* ---- talking with what runs; since 1.5 ------------------------------- */

/* What somebody who talks wants. */
enum {
	PIN_SESSION_IN = 1,
	PIN_SESSION_OUT = 2,
	PIN_SESSION_ERR = 4,
	PIN_SESSION_TERMINAL = 8,	/* of exec: instead of three files */
};

/* Nothing waits for a session: it is descriptors for poll(2), which never block
 * and are the caller's to close. */
struct pin_session {
	uint32_t	 size;
	uint32_t	 wants;
	const char *const *command;	/* of exec; ends in NULL */
	uint16_t	 rows, columns;	/* of a terminal; 0: not known */
	/* Filled in; -1: there is none. */
	int32_t		 in;		/* written; closed: the end of input */
	int32_t		 out, err;	/* read; a terminal has no err */
	/* Written: "ROWS COLUMNS\n", the terminal's size from now on. */
	int32_t		 resize;
	/* Read: "exit CODE\n" (128 + signal, when one ended it) once the
	 * command has ended and all it wrote can be read, or "error WHAT\n";
	 * the end of it alone: the container has ended. Closed: nobody listens
	 * any more, and all that the command started is killed. */
	int32_t		 end;
};

/* Begins a command inside a running container, as `run` does, for somebody who
 * talks with it. PIN_OK: it runs. PIN_ENOTFOUND: the container does not. Any
 * other error: the command could not be started, in the words of the OCI
 * runtimes. May block until then, and not longer. */
typedef int pin_runtime_exec_fn(void *self, const char *id,
    struct pin_session *, struct pin_err *);
/* The same with the container's own first process: its input, if the pod has
 * `stdin`, its output from now on, its terminal, if it has `tty`. Several at
 * once; when one goes, nothing is killed. */
typedef int pin_runtime_talk_fn(void *self, const char *id,
    struct pin_session *, struct pin_err *);

/* What a container uses; -1: not known here. */
struct pin_container_stats {
	uint32_t	 size;
	uint32_t	 pad;
	int64_t		 cpu_ns;	/* since its start */
	int64_t		 memory;	/* bytes, with what is cached */
	int64_t		 working_set;	/* without what is easily dropped */
	int64_t		 rss;
	int64_t		 processes;
	/* Since 1.7. */
	int64_t		 pid;		/* of its first process, as the node
					 * sees it */
	int64_t		 threads;
	int64_t		 cpu_user_ns, cpu_system_ns;
	int64_t		 periods, throttled;	/* with a limit: all, and
						 * those cut short */
	int64_t		 throttled_ns;
	int64_t		 cache, mapped, swap;	/* bytes of memory */
	int64_t		 memory_peak, limit_hits;
	int64_t		 faults, major_faults;	/* of pages */
	int64_t		 read_bytes, written_bytes;	/* of disks */
	int64_t		 reads, writes;
	/* The directory with what it has written beside its volumes; "": it
	 * has none of its own. */
	char		 layer[512];
	/* Since 1.8: its size, from a runtime that does not show it. */
	int64_t		 layer_bytes, layer_inodes;
};
/* PIN_ENOTFOUND: it does not run. */
typedef int pin_runtime_stats_fn(void *self, const char *id,
    struct pin_container_stats *, struct pin_err *);

/* ---- images from registries; since 1.6 -------------------------------- */

struct pin_image_pull {
	uint32_t	 size;
	uint32_t	 pad;
	const char	*image;		/* as in the pod */
	/* Of the pod: texts of docker's config.json or .dockercfg, tried in
	 * this order and before the node's own. Ends in NULL; may be NULL. */
	const char *const *credentials;
	/* NULL, or: called now and then, also when nothing comes. total grows
	 * as more is known. Not 0: give up. */
	int		(*progress)(void *arg, uint64_t done, uint64_t total);
	void		*arg;
	/* Filled in. */
	uint64_t	 image_size;	/* bytes of its layers as they came */
	/* What users shall know though it went well: an Event of the pod; "":
	 * nothing. */
	char		 warning[512];
};

/* Brings the newest of what the registry has under that name; `image` with
 * "Never" then finds it. Blocks for as long as that takes, on threads of its
 * own, several at once. PIN_EUNAUTH, PIN_ENOTFOUND, ...: the text is shown to
 * users. */
typedef int pin_runtime_pull_fn(void *self, struct pin_image_pull *,
    struct pin_err *);
/* ---- changing what runs; since 1.6 ------------------------------------ */

/* As of pin_container. */
struct pin_container_limits {
	uint32_t	 size;
	uint32_t	 pad;
	int64_t		 cpu_milli;	/* 0: none any more */
	int64_t		 memory;
	int64_t		 cpu_request;
	int64_t		 swap;		/* since 1.8 */
};
/* They hold when it returns, all or none of them; the container runs on.
 * PIN_EAGAIN: it uses more memory than that now. PIN_EINVALID: this node cannot
 * change it, and a new start would have to. PIN_ENOTFOUND: it does not run. */
typedef int pin_runtime_update_fn(void *self, const char *id,
    const struct pin_container_limits *, struct pin_err *);

/* ---- runtimes with their own sandboxes and images; since 1.8 ----------- */

struct pin_sandbox {
	uint32_t	 size;
	uint32_t	 pad;
	const char	*uid, *namespace, *name;
	const char	*hostname;
	const char	*dir;		/* the parent of its containers' */
	const char	*pod_cidrs;	/* the node's, with commas; or "" */
	const struct pin_obj *pod;
};

/* Makes sure that the pod has a live sandbox and reports its network, which is
 * ignored for hostNetwork. Called whenever the agent looks at the pod, so it
 * must be cheap while the sandbox lives. When one dies, `exited` comes with the
 * pod's uid as id. PIN_EINVALID: as of `start`; else as a network's `setup`. */
typedef int pin_runtime_sandbox_fn(void *self, const struct pin_sandbox *,
    struct pin_pod_net_result *, struct pin_err *);
/* Releases the pod's network; `list` still shows its ended containers. Called
 * again after these have been removed, and then leaves nothing. */
typedef int pin_runtime_sandbox_end_fn(void *self, const char *pod_uid,
    struct pin_err *);
/* As a network's `known`: sandboxes of other pods are removed. Repeated until
 * it succeeds. */
typedef int pin_runtime_known_fn(void *self, const char *const *uids,
    uint32_t n, struct pin_err *);

/* Emits every name of every image, for the Node's status. */
typedef void pin_image_emit_fn(void *arg, const char *id, const char *name,
    uint64_t bytes);
typedef int pin_runtime_images_fn(void *self, pin_image_emit_fn *, void *arg,
    struct pin_err *);

struct pin_image_collect {
	uint32_t	 size;
	uint32_t	 pad;
	uint32_t	 high, low;	/* per cent of the disk; low <= high */
	uint64_t	 min_age_ns;	/* younger images stay */
	uint64_t	 wanted, freed;	/* filled in: bytes */
};
/* If disk usage has reached `high`, removes unused images down to `low`. */
typedef int pin_runtime_collect_fn(void *self, struct pin_image_collect *,
    struct pin_err *);

/* ---- limits above the container, and CPU pinning; since 1.8 ----------- */

/* Replaces the pod_limits that the pod's containers were started with. Errors
 * are those of `update`; a pod without containers is PIN_OK. */
typedef int pin_runtime_update_pod_fn(void *self, const char *pod_uid,
    const struct pin_pod_limits *, struct pin_err *);

/* What all pods of the node may use together. */
struct pin_node_limits {
	uint32_t	 size;
	uint32_t	 pad;
	int64_t		 memory, pids;	/* 0: no limit */
	int64_t		 cpu_request;	/* weight against the rest of the OS */
	int64_t		 burstable_cpu_request;	/* sum over that class */
};
/* Called after every start and whenever the limits change, never twice at
 * once. A runtime need not remember them while it has no containers. */
typedef int pin_runtime_update_node_fn(void *self,
    const struct pin_node_limits *, struct pin_err *);

/* Moves a running container to other CPUs. PIN_ENOTFOUND: it does not run. */
typedef int pin_runtime_set_cpus_fn(void *self, const char *id,
    const char *cpus, struct pin_err *);

/* ---- optional features; since 1.8 ------------------------------------- */

enum {
	PIN_RUNTIME_RECURSIVE_READ_ONLY = 1,
	PIN_RUNTIME_USER_NAMESPACES = 2,	/* only then is userns given */
};
/* Which of them it has on this node. Any thread. */
typedef uint32_t pin_runtime_features_fn(void *self);

struct pin_runtime_ops {
	uint32_t		 size;
	uint32_t		 pad;
	pin_runtime_attach_fn	*attach;
	pin_runtime_image_fn	*image;
	pin_runtime_start_fn	*start;
	pin_runtime_kill_fn	*kill;
	pin_runtime_remove_fn	*remove;
	pin_runtime_list_fn	*list;
	/* Since 1.3; without it a pod with probes or hooks by exec waits. */
	pin_runtime_run_fn	*run;
	/* Since 1.5; each may be missing, and is then refused by name. */
	pin_runtime_exec_fn	*exec;
	pin_runtime_talk_fn	*talk;
	pin_runtime_stats_fn	*stats;
	/* Since 1.6. Without it `image` is asked for everything, with the pod's
	 * policy; with it only, by "Never", for what is here. An image whose
	 * `resolved` is its name comes from no registry. */
	pin_runtime_pull_fn	*pull;
	/* Since 1.6; without it the pod keeps what it has, and says why. */
	pin_runtime_update_fn	*update;
	/* Since 1.8, all three or none. With them, the network plugin is not
	 * asked about this runtime's pods. */
	pin_runtime_sandbox_fn	*sandbox;
	pin_runtime_sandbox_end_fn *sandbox_end;
	pin_runtime_known_fn	*known;
	/* Since 1.8, for images that are not in the node's store. */
	pin_runtime_images_fn	*images;
	pin_runtime_collect_fn	*collect;
	/* Since 1.8. Having update_pod promises that pod_limits is honoured,
	 * having set_cpus that cpus and memory_nodes are. Otherwise a pod that
	 * depends on them waits, and says why. */
	pin_runtime_update_pod_fn *update_pod;
	pin_runtime_update_node_fn *update_node;
	pin_runtime_set_cpus_fn	*set_cpus;
	/* Since 1.8; without it the runtime has none of them. */
	pin_runtime_features_fn	*features;
};

#endif
