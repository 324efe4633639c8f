/* SPDX-License-Identifier: BSD-2-Clause
 *
 * cri.h -- what the files of the plugin share.
 * Threads: the agent's threads make blocking calls, which the plugin's own loop
 * carries out; the monitor thread keeps the records up to date.
 * Contract: pintle/runtime.h. All lasting state is the runtime's: the records
 * are a cache that a new agent rebuilds from labels. */
#ifndef RUNTIME_CRI_H
#define RUNTIME_CRI_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "api.h"
#include "core/net/grpc/grpc.h"
#include "core/net/grpc/wire.h"
#include "plugins/runtime/common/pod.h"

#define CRI_ID_MAX	128		/* with NUL */
#define CRI_PATH_MAX	4096
#define CRI_MESSAGE_MAX	(16u << 20)	/* as the kubelet */

#define LABEL_OWNER	"pintle.owner"	/* tells agents on one socket apart */
#define LABEL_ID	"pintle.id"	/* the agent's id of a container */
#define LABEL_TTY	"pintle.tty"	/* Attach must match these two */
#define LABEL_STDIN	"pintle.stdin"

#define FOR_EACH(n, obj, list)						\
	for (pin_node n = pin_obj_first(obj, list); (n) != 0;		\
	    (n) = pin_obj_next(obj, n))

#define OWNER_OF(p, type, member)					\
	((type *)(void *)((char *)(p) - offsetof(type, member)))

/* A record's phase only moves forward. */
enum { PHASE_NEW, PHASE_RUNNING, PHASE_ENDED };

/* A sandbox or a container, as last seen. */
struct cri_record {
	char		 cri_id[CRI_ID_MAX];	/* the runtime's name for it */
	int		 is_sandbox;
	int		 phase;
	long		 pid;			/* 0: not known */
	/* Of a sandbox only the id is set, to its pod's uid. */
	struct pin_container_state state;
	/* Containers. */
	char		 sandbox[CRI_ID_MAX];	/* its cri_id */
	char		 log[1024];
	int		 has_tty, has_stdin;
	int		 is_stopping;
	/* Sandboxes. */
	uint32_t	 attempt;
	int		 is_inherited;		/* from an earlier agent */
	struct pin_pod_net_result net;
};

struct cri_records {
	struct cri_record *at;
	size_t		 n;
};

struct cri {
	/* Set by open and attach. */
	struct pin_env	*env;
	struct pin_host	*host;
	struct http_place socket;
	const char	*handler, *cgroup_parent;
	char		 owner[CRI_PATH_MAX];
	uint64_t	 timeout_ms, pull_timeout_ms, check_ms;
	int		 seccomp_default;
	struct cgroups	 cgroups;
	struct pin_runtime_sink sink;
	struct pin_loop	*loop;
	pthread_t	 monitor;
	int		 has_monitor;
	int		 wake[2];		/* the monitor reads [0] */
	/* Any thread. */
	atomic_int	 is_closing;
	atomic_int	 was_interrupted;	/* a call lost its connection */
	/* The loop's. */
	struct http_pool *pool;			/* NULL: closed */
	struct cri_call	*calls;
	struct cri_session *sessions;
	struct pin_msg	 stop;
	/* Under the lock. */
	pthread_mutex_t	 lock;
	pthread_cond_t	 changed;
	struct cri_records records;
	uint64_t	 removals;		/* of records, so far */
	int		 is_listed;		/* the records are complete */
	int		 is_hung;		/* a listing has timed out */
	struct pin_err	 outage;		/* of the last listing */
	/* Under collect_lock. */
	pthread_mutex_t	 collect_lock;
	struct image_use *uses;
	size_t		 nuses;
};

/* ---- call.c: one request and its reply -------------------------------- */

struct cri_call {
	struct pin_out	 request;
	uint64_t	 timeout_ms;
	int		 is_listing;		/* sent even while is_hung */
	const struct pin_image_pull *pull;	/* whose owner may give up */
	struct pin_str	 reply;			/* until cri_call_fini */
	/* Private. */
	struct cri	*cri;
	const char	*method;
	struct cri_call	*next;
	struct pin_msg	 begin;
	struct pin_timer tick;
	struct grpc_call *grpc;
	struct pin_out	 received;
	struct pin_err	 err;
	int		 is_done, is_detached;
};

/* cri_id, unless NULL, becomes the first field of the request. */
void	cri_call_init(struct cri_call *, struct cri *, const char *method,
	    const char *cri_id);
/* Blocks. PIN_EUNAVAIL: the runtime is away; PIN_ENOTFOUND, PIN_ETIMEOUT;
 * PIN_EIO for any other status. */
int	cri_call_run(struct cri_call *, struct pin_err *);
void	cri_call_fini(struct cri_call *);
/* Sends a call that lies on the heap, without waiting for its reply. */
void	cri_call_detach(PIN_OWN struct cri_call *);
/* A whole call that has only an id and no reply. */
int	cri_call_on(struct cri *, const char *method, const char *cri_id,
	    struct pin_err *);
void	cri_calls_cancel(struct cri *);				/* loop */
/* Parses one JSON value of a verbose status reply; NULL: there is none. */
struct pin_obj *cri_verbose_info(struct pin_str reply, const char *key);

/* ---- records.c -------------------------------------------------------- */

/* With the lock held. cri_record_add keeps a record that exists already. */
struct cri_record *cri_record(struct cri *, const char *cri_id);
struct cri_record *cri_record_add(struct cri *, const struct cri_record *);
/* The others take the lock themselves and hand out copies. */
void	cri_record_drop(struct cri *, const char *cri_id);
struct cri_records cri_records_copy(struct cri *);	/* free `at` */
int	cri_find_container(struct cri *, const char *id, struct cri_record *);
int	cri_find_running(struct cri *, const char *id, struct cri_record *,
	    struct pin_err *);
/* The newest sandbox of a pod. */
int	cri_find_sandbox(struct cri *, const char *uid, struct cri_record *);
/* Started containers of a sandbox whose phase is at most this one. */
size_t	cri_count_containers(struct cri *, const char *sandbox, int phase);
/* PIN_EUNAVAIL until the runtime has been listed once. */
int	cri_records_complete(struct cri *, struct pin_err *);
pin_runtime_list_fn cri_list;

/* ---- inspect.c: from the runtime to the records ----------------------- */

/* Updates a record and this copy of it, and reports an exit to the agent. */
int	cri_inspect(struct cri *, struct cri_record *, struct pin_err *);
int	cri_relist(struct cri *, struct pin_err *);

/* ---- monitor.c -------------------------------------------------------- */

pin_runtime_attach_fn cri_attach;
void	cri_monitor_wake(struct cri *);

/* ---- sandbox.c, sandbox_config.c -------------------------------------- */

pin_runtime_sandbox_fn cri_sandbox;
pin_runtime_sandbox_end_fn cri_sandbox_end;
pin_runtime_known_fn cri_known;
/* Writes the fields of a PodSandboxConfig. */
void	cri_put_sandbox(const struct cri *, const struct pin_sandbox *,
	    uint32_t attempt, struct pin_out *);
void	cri_put_labels(const struct cri *, const struct pin_sandbox *,
	    uint32_t number, struct pin_out *);
/* target: the cri_id of a container whose processes are shared, or "". */
void	cri_put_namespaces(const struct pin_obj *pod, const char *target,
	    uint32_t number, struct pin_out *);

/* ---- container.c, container_config.c, security.c, resources.c --------- */

struct cri_start {
	struct cri	*cri;
	const struct pin_container *container;
	struct pin_sandbox pod;
	struct pin_str	 image;			/* an Image message */
	char		 target[CRI_ID_MAX];	/* for cri_put_namespaces */
};

pin_runtime_start_fn cri_start;
pin_runtime_kill_fn cri_kill;
pin_runtime_remove_fn cri_remove;
void	cri_send_stop(struct cri *, const char *cri_id, int is_graceful);
/* Each writes the fields of the message that it is named after. */
int	cri_put_container(const struct cri_start *, struct pin_out *,
	    struct pin_err *);
int	cri_put_security(const struct cri_start *, struct pin_out *,
	    struct pin_err *);
void	cri_put_resources(const struct cri_start *, struct pin_out *);
void	cri_put_strings(struct pin_out *, uint32_t number, const char *const *);
pin_runtime_update_fn cri_update;
pin_runtime_set_cpus_fn cri_set_cpus;
pin_runtime_stats_fn cri_stats;

/* ---- refuse.c: PIN_EINVALID names the field --------------------------- */

int	cri_refuse_pod(const struct pin_obj *pod, struct pin_err *);
int	cri_refuse_container(const struct pin_container *, struct pin_err *);

/* ---- exec.c, session.c ------------------------------------------------ */

pin_runtime_run_fn cri_run;
pin_runtime_exec_fn cri_exec;
pin_runtime_talk_fn cri_talk;
/* Connects the descriptors that `wants` names to a streaming URL. */
int	cri_session_open(struct cri *, struct pin_str url, uint32_t wants,
	    struct pin_session *, struct pin_err *);
void	cri_sessions_close(struct cri *);			/* loop */

/* ---- images.c, collect.c ---------------------------------------------- */

/* *image, an Image message, lives in the call, which the caller finishes. */
int	cri_image_status(struct cri *, struct pin_str name, struct cri_call *,
	    struct pin_str *image, struct pin_err *);
void	cri_put_image_spec(struct pin_out *, uint32_t number, struct pin_str);
pin_runtime_image_fn cri_image;
pin_runtime_pull_fn cri_pull;
pin_runtime_images_fn cri_images;
pin_runtime_collect_fn cri_collect;

/* ---- os_linux.c: descriptors that close on exec; -1 and errno --------- */

int	cri_os_socketpair(int fds[2]);		/* both non-blocking */
int	cri_os_watch_process(long pid);		/* readable once it has ended */

/* A container that has only been created does not exist for the agent. */
static inline int
cri_has_started(const struct cri_record *record)
{
	return (record->state.started_ns != 0);
}

static inline pin_node
pod_spec(const struct pin_obj *pod, const char *key)
{
	return (pin_obj_at(pod, pin_obj_root(pod), "spec", key, NULL));
}

static inline int
pod_says(const struct pin_obj *pod, const char *key)
{
	return (pin_obj_true(pod, pod_spec(pod, key)));
}

static inline struct pin_str
member_text(const struct pin_obj *o, pin_node parent, const char *key)
{
	return (pin_obj_str(o, pin_obj_get(o, parent, key)));
}

static inline int
member_true(const struct pin_obj *o, pin_node parent, const char *key)
{
	return (pin_obj_true(o, pin_obj_get(o, parent, key)));
}

#define COPY_TEXT(array, text)	cri_copy_text(array, sizeof(array), text)

static inline void
cri_copy_text(char *out, size_t size, struct pin_str text)
{
	(void)snprintf(out, size, PIN_SFMT, PIN_SARG(text));
}

#endif
