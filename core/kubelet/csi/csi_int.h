/* SPDX-License-Identifier: BSD-2-Clause
 *
 * csi_int.h -- shared by the files of this folder.
 * Threads: members marked "lock" are guarded by csi->lock. Those marked "job"
 * belong to the volume's running job, and to the loop between jobs.
 * Contract: README.md. */
#ifndef PINTLE_KUBELET_CSI_INT_H
#define PINTLE_KUBELET_CSI_INT_H

#include "core/kubelet/csi/csi.h"
#include "core/kubelet/tasks.h"
#include "core/net/grpc/grpc.h"
#include "core/net/grpc/wire.h"
#include "lib/resources/attachment.h"

#define CSI_TICK_MS		1000	/* looks for sockets and due jobs */
#define CSI_OPERATION_MS	120000	/* a call that changes a volume */
#define CSI_QUERY_MS		30000	/* any other call */
#define CSI_BACKOFF_MS		500	/* after a failure; doubles */
#define CSI_BACKOFF_MAX_MS	120000
#define CSI_REFRESH_MS		60000	/* statistics, requiresRepublish */
#define CSI_SOCKETS_MAX		128	/* in the registration folder */
#define CSI_DRIVER_NAME_MAX	63
#define CSI_NODE_ID_MAX		256
#define CSI_REQUEST_MAX		((size_t)16 << 20)

/* Below csi-root. */
#define CSI_REGISTRY_DIR	"/plugins_registry"
#define CSI_STAGING_DIR		"/plugins/kubernetes.io/csi/"
#define CSI_DEVICES_DIR		CSI_STAGING_DIR "volumeDevices/"
#define CSI_POD_VOLUMES_DIR	"/volumes/kubernetes.io~csi/" /* in pods/UID */

#define CSI_NODE_SERVICE	"/csi.v1.Node/"
#define CSI_REGISTRATION_FAILED	"FailedCSIRegistration"
#define CSI_NO_THREAD		"cannot start a thread"

#define CSI_OWNER(pointer, type, member)				\
	((type *)(void *)((char *)(pointer) - offsetof(type, member)))

/* When something is to be tried next. */
struct csi_retry {
	uint64_t	 due_ns;	/* 0: never */
	uint64_t	 backoff_ms;	/* 0: the last attempt did not fail */
};

#define CSI_AT_ONCE	((struct csi_retry){ .due_ns = 1 })

/* ---- drivers ---------------------------------------------------------- */

/* One bit for each NodeServiceCapability.RPC.Type. */
enum {
	CSI_CAN_STAGE = 1 << 1,
	CSI_CAN_STATS = 1 << 2,
	CSI_CAN_EXPAND = 1 << 3,
	CSI_CAN_MULTI_WRITER = 1 << 5,
	CSI_CAN_MOUNT_GROUP = 1 << 6,
};

struct csi_driver {
	char		 name[CSI_DRIVER_NAME_MAX + 1];
	char		 node_id[CSI_NODE_ID_MAX + 1];
	struct pin_addr	 endpoint;
	uint32_t	 capabilities;
	int64_t		 max_volumes;	/* 0: no limit */
};

/* A socket in the registration folder. */
struct csi_plugin {
	struct csi_plugin *next;	/* lock */
	struct csi	*csi;
	char		*path;
	uint64_t	 inode;
	struct timespec	 created;
	/* lock */
	int		 is_busy, is_registered;
	uint64_t	 scan;		/* the last one that found it */
	struct csi_retry retry;
	/* The handshake's; constant while is_registered. */
	struct task	 task;
	struct csi_driver driver;
	struct pin_obj	*topology;	/* labels */
	struct pin_err	 err;
};

/* ---- volumes ---------------------------------------------------------- */

struct csi_pair {
	struct csi_pair	*next;
	struct pin_str	 key, value;
};

/* What a driver is told about a mount. Its members live in the arena. */
struct csi_request {
	struct pin_arena *arena;
	const struct pin_obj *claim, *pv;	/* NULL: an inline volume */
	struct pin_str	 fs_type;
	struct csi_pair	*stage_attributes, *publish_attributes;
	struct csi_pair	*stage_secrets, *publish_secrets, *expand_secrets;
	int64_t		 fs_group;	/* -1: none */
	int		 may_chown, chown_on_mismatch_only;
	int		 is_read_only, requires_attach, requires_republish;
};

/* What identifies a mount, and is needed to undo it. */
struct csi_record {
	const char	*driver, *handle, *pod_uid;
	const char	*name;		/* of the PV or of the inline volume */
	const char	*target;
	const char	*staging;	/* "": an inline volume */
	int		 is_block, is_read_only;
};

/* In order of priority. */
enum { CSI_UNPUBLISH, CSI_PUBLISH, CSI_EXPAND, CSI_STATS, CSI_JOBS };

struct csi_mount {
	struct csi_mount *next;		/* lock */
	struct csi_volume *volume;
	char		*pod_uid, *name, *target;
	int		 is_read_only;
	/* lock */
	struct csi_request *submitted;	/* newer than `request` */
	struct csi_retry retry[CSI_JOBS];
	int		 is_ready;	/* containers may use it */
	int		 is_released;
	char		*problem;	/* why it is not ready, or NULL */
	int		 has_usage;
	struct disk_space space;
	struct disk_use	 use;
	/* job */
	struct csi_request *request;
	int		 is_recorded;
	int		 is_published;	/* confirmed to this process */
	int		 may_be_published;
};

struct csi_volume {
	struct csi_volume *next;	/* lock */
	struct csi	*csi;
	char		*driver, *handle, *staging;
	char		*unique_name;	/* in the Node's status */
	int		 is_block;
	/* lock */
	struct csi_mount *mounts;
	int		 is_busy;
	int		 is_hurried;	/* since its job started */
	int		 is_in_use;	/* belongs into volumesInUse */
	/* job */
	struct task	 task;
	struct csi_mount *job_mount;
	int		 job;
	struct pin_err	 err;
	struct pin_obj	*attachment;
	int		 is_staged, may_be_staged;
	int		 may_be_reported;	/* in volumesInUse */
	int64_t		 size;		/* on this node; 0: not known */
	int		 has_grown;	/* in this job */
};

struct csi {
	struct kubelet	*k;
	char		*root;
	pthread_mutex_t	 lock;
	pthread_cond_t	 call_ended;
	/* Held while volumesInUse is written, so that an older list cannot
	 * overtake a newer one. Taken before `lock`, never by the loop. */
	pthread_mutex_t	 in_use_lock;
	/* lock */
	struct csi_plugin *plugins;	/* newest first */
	struct csi_volume *volumes;
	struct pin_obj	*node;		/* NULL: it does not exist */
	int		 is_settled;	/* every socket has been tried */
	int		 is_stopping, is_wake_posted;
	struct pin_msg	 wake;
	/* loop */
	struct csi_call	*calls;
	struct pin_timer tick;
	struct informer_user node_user;
	struct pin_work	 scan_work;
	uint64_t	 scans;
	int		 is_scanning, has_warned_of_limit;
	struct task	 report_task;
	struct csi_retry report_retry;
	struct pin_err	 report_err;
	int		 is_reporting;
};

/* csi.c */
int	csi_is_due(const struct csi *, const struct csi_retry *);
void	csi_back_off(const struct csi *, struct csi_retry *);

/* call.c: from a task. csi_rpc returns the gRPC status; answers are optional
 * and the caller's to free. Both free the message that they are given. */
int	csi_rpc(struct csi *, const struct pin_addr *, const char *method,
	    struct pin_out *message, uint64_t timeout_ms,
	    struct pin_buf **answer, struct pin_err *);
int	csi_api(struct csi *, const char *method, const char *target,
	    struct pin_out *body, struct pin_obj **answer, struct pin_err *);
void	csi_calls_cancel(struct csi *);		/* loop */

/* registry.c: loop, except for the lookups. */
void	csi_registry_scan(struct csi *);
void	csi_registry_reset(struct csi *);	/* all register again; lock */
void	csi_registry_free(struct csi *);
const struct csi_plugin *csi_plugin_of(const struct csi *,
	    const char *driver);		/* lock */
int	csi_driver_of(const struct csi_volume *, struct csi_driver *,
	    struct pin_err *);
/* handshake.c: from a task. */
int	csi_handshake(struct csi_plugin *, struct pin_err *);

/* report.c: from a task, except for the first. */
void	csi_report_if_due(struct csi *);
int	csi_report_topology(struct csi *, const struct pin_obj *labels,
	    struct pin_err *);
int	csi_report_in_use(struct csi *, struct pin_obj **node,
	    struct pin_err *);

/* request.c: the pod's worker. csi_source: a member of the volume's `csi`. */
struct pin_str csi_source(const struct csi_use *, const char *member);
int	csi_request_new(const struct csi_use *, struct csi_request **,
	    struct pin_err *);
void	csi_request_free(struct csi_request **);

/* mounts.c: with the lock. A volume is freed with its last mount. */
struct csi_mount *csi_mount_at(const struct csi *, const char *target);
struct csi_mount *csi_mount_new(struct csi *, const struct csi_record *);
void	csi_mount_free(struct csi_mount *);
struct kpod *csi_mount_pod(const struct csi_mount *);	/* loop; or NULL */

/* jobs.c. With the lock: csi_jobs_wake makes the loop call csi_jobs_start;
 * csi_jobs_hurry ends the back-off of the volume's jobs. */
void	csi_jobs_start(struct csi *);		/* loop */
void	csi_jobs_wake(struct csi *);
void	csi_jobs_hurry(struct csi_volume *);

/* The jobs. PIN_EAGAIN is an ordinary wait, which gives no Event. */
typedef int csi_job_fn(struct csi_mount *, struct pin_err *);
csi_job_fn csi_publish, csi_unpublish, csi_expand, csi_stats;
/* Has the resizer left the rest of an expansion to a node? */
int	csi_expansion_is_pending(const struct pin_obj *claim);

/* message.c */
void	csi_message_begin(struct pin_out *, const struct csi_volume *);
void	csi_put_map(struct pin_out *, uint32_t field, const struct csi_pair *);
void	csi_put_capability(struct pin_out *, uint32_t field,
	    const struct csi_mount *, const struct csi_driver *);

/* record.c */
int	csi_record_write(const struct csi_mount *, struct pin_err *);
int	csi_record_remove(const struct csi_mount *, struct pin_err *);
int	csi_records_load(struct csi *, struct pin_err *);

static inline pin_node
csi_member(const struct pin_obj *o, const char *part, const char *name)
{
	return (pin_obj_at(o, pin_obj_root(o), part, name, NULL));
}

static inline struct pin_str
csi_text(const struct pin_obj *o, const char *part, const char *name)
{
	return (pin_obj_str(o, csi_member(o, part, name)));
}

static inline struct pin_str
csi_bytes(const struct pin_buf *buf)
{
	return ((struct pin_str){ (const char *)buf->data, buf->len });
}

#endif
