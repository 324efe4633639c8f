/* SPDX-License-Identifier: BSD-2-Clause
 *
 * kubelet_int.h -- between the files of the node agent.
 * Threads: what is marked loop belongs to the agent's loop; a pod's inner
 * state belongs to its worker while `busy`, one worker a pod at a time; the
 * rest is set before the loop starts and stays.
 * Contract: core/kubelet/README.md. */
#ifndef PINTLE_KUBELET_INT_H
#define PINTLE_KUBELET_INT_H

#include <pintle/network.h>
#include <pintle/object.h>
#include <pintle/runtime.h>

#include <pthread.h>
#include <string.h>

#include "core/client/cache.h"
#include "core/client/client.h"
#include "core/client/informer.h"
#include "core/net/http/exchange.h"
#include "core/kubelet/api.h"
#include "core/kubelet/counts.h"
#include "core/kubelet/kubelet.h"
#include "core/loader/loader.h"
#include "core/pki/kubeconfig.h"

#define KUBELET_CONTAINERS_MAX	64	/* of one pod */
#define KUBELET_RUNTIMES_MAX	8
#define KUBELET_IPS_MAX		4
#define KUBELET_PATH_MAX	4096
#define KUBELET_TEXT_MAX	((size_t)4 << 20)
#define KUBELET_LEASE_S		40
#define KUBELET_LEASE_MS	10000
#define KUBELET_STATUS_MS	300000
#define KUBELET_SILENT_S	15	/* without a Lease renewed: everything
					 * is told again */
#define KUBELET_TAINT_MS	1000	/* for a controller to take it off */
#define KUBELET_REFRESH_MS	3600000	/* volumes are looked at again, also
					 * when nothing is known to change */
#define KUBELET_TOLD_MS		10000	/* for the API server to tell what a
					 * pod needs; then an Event */
#define KUBELET_DEAF_MS		5000	/* without a server: what was heard
					 * through may be cut off unseen */
#define KUBELET_AWAY_MS		500	/* until it is asked again whether it
					 * is there */
#define KUBELET_BACKOFF_MS	10000	/* doubles */
#define KUBELET_BACKOFF_MAX_MS	300000
#define KUBELET_GRACE_MIN_S	2	/* SIGTERM shall be seen */
#define KUBELET_MOUNT_MS	500	/* volumes not there: doubles */
#define KUBELET_MOUNT_MAX_MS	122000
#define KUBELET_RETRY_MS	2000	/* after an error of a pod's worker */
#define KUBELET_EVENTS_MAX	256	/* waiting; more are dropped, counted */
#define KUBELET_MESSAGE_MAX	4096	/* of a container that ended */
#define KUBELET_COND_MAX	1024	/* message of a condition */
#define KUBELET_NAME_MAX	256	/* of a host */
#define KUBELET_REFUSED		"Unsupported" /* reason: not on this node */
#define KUBELET_PORT		10250	/* for logs; taken: any */
#define MS_NS			UINT64_C(1000000)

struct kubelet;
struct csi;
struct folder;
struct identity;
struct images;
struct disks;
struct kcare;
struct devices;
struct kresize;
struct manifests;
struct mirrors;
struct shutdown;
struct knode;
struct kpull;
struct ktold;
struct need;
struct need_ref;
struct node_view;
struct pull_volume;
struct pulls;
struct pressure;
struct rates;
struct resources;
struct serve;
struct tasks;
struct token;

/* identity.c: what a transport to the API server needs, but for its loop. */
int	kubelet_remote(struct kubelet *, const struct kubelet_opts *,
	    const char *context, struct tls_client **,
	    struct transport_remote_opts *, struct pin_err *);

/* ---- containers and pods --------------------------------------------- */

enum { KC_NONE, KC_RUNNING, KC_EXITED };

struct kcontainer {
	char		 name[64];
	char		 id[128];	/* of the newest instance */
	pin_node	 spec;		/* in the pod's object */
	uint32_t	 init, sidecar;
	uint32_t	 guest, pad;	/* ephemeral: came to look around */
	uint32_t	 state;		/* KC_... */
	uint32_t	 attempt;	/* of the newest; also restarts */
	uint32_t	 tried;
	/* As the agent before this one saw the instance that still runs. */
	uint32_t	 ready, started;
	uint32_t	 unhealthy;	/* ended for that: it runs again */
	uint64_t	 end_at;	/* then SIGKILL; 0: it may run on */
	uint64_t	 termed_at;	/* SIGTERM was sent */
	char		 waiting[48], message[512];
	char		 image_id[256];
	char		 reason[48];	/* of the end, when no exit code says */
	struct pin_container_state now;	/* of the newest */
	uint32_t	 has_last, pad2;
	struct pin_container_state last; /* of the one before */
	char		 last_reason[48];
	uint64_t	 backoff_ms;
	/* Of the newest instance, in host time; 0: not seen yet. */
	int64_t		 started_at, ended_at;
	struct kpull	*pull;		/* pull.h; NULL: none was needed */
	uint64_t	 refused_at;	/* not before: refused by the runtime */
	uint64_t	 refused_ms;
	struct kcare	*care;		/* care.h; NULL: none is needed */
	/* resize.c. Resources, as JSON, that the instance `holds_of` still has
	 * while its spec says others; NULL: it has those of its spec. */
	char		*holds;
	uint32_t	 holds_of, pad3;
};

enum { KCOND_SANDBOX, KCOND_INIT, KCOND_READY, KCOND_CONTAINERS,
    KCOND_SCHEDULED, KCOND__COUNT };

struct kcond {
	int	status;			/* -1: not known */
	char	reason[48], message[KUBELET_COND_MAX];
	int64_t	since_s;
};

enum { KRES_CPU, KRES_MEMORY, KRES_STORAGE, KRES__COUNT };

struct kport {
	char		 ip[64], protocol[8];
	int64_t		 port;
};

struct kpod {
	/* loop */
	struct kpod	*next;
	struct pin_work	 work;
	struct pin_timer timer;
	uint32_t	 busy, dirty;
	struct api_call	 status_call, delete_call;	/* tell.c */
	struct kubelet	*k;
	char		 uid[64], ns[64], name[256];
	/* under k->lock */
	struct pin_buf	*newest;	/* as the API server told it */
	struct pin_buf	*pending;	/* the same; NULL: no news */
	struct need_ref	*needs;		/* needs.h */
	uint32_t	 gone;		/* no longer in the API */
	uint32_t	 is_static, pad7; /* of a file: manifests.h */
	char		 mirror[64];	/* uid by which the API knows that */
	char		*runs;		/* names, each between two '/';
					 * NULL: nobody looked yet */
	uint32_t	 counted;	/* what it uses (admit.c): */
	int64_t		 uses[KRES__COUNT];
	uint32_t	 nports, pad1;
	struct kport	*ports;
	/* worker, and the loop when it has looked */
	struct token	*tokens;	/* tokens.h */
	struct kresize	*resize;	/* resize.c; NULL: there was none */
	char		*say;		/* status to be written */
	uint32_t	 is_over;	/* to be deleted, after its status */
	_Atomic(int)	 is_stale;	/* its volumes are to be looked at */
	/* worker */
	struct pin_obj	*obj;
	uint32_t	 known;		/* containers are filled in */
	uint32_t	 rt_known, pad5; /* rt is the one it asks for */
	uint32_t	 admitted;	/* looked at what it asks for */
	uint32_t	 networked, mounted;
	uint32_t	 killing;	/* SIGTERM was sent */
	uint32_t	 killed;	/* SIGKILL too */
	uint32_t	 warned, pad4;	/* by the runtime, once */
	uint32_t	 finished;	/* phase is final */
	uint32_t	 removed;	/* nothing is left here; DELETE said */
	uint64_t	 kill_at;
	uint64_t	 refresh_at;
	uint64_t	 refresh_ms;	/* from now, what is being made says */
	uint64_t	 mount_ms;	/* until volumes are tried again */
	uint64_t	 awaits_at;	/* waits for the API server since */
	uint64_t	 net_awaits_at;	/* the same for its network */
	char		 failed[64], failed_message[512]; /* reason: pod */
	/* Why it has to wait, though nothing failed: what it asks for cannot
	 * be honoured here. */
	char		 refused[512];
	uint64_t	 refused_at, refused_ms;	/* tried again */
	int64_t		 start_s;
	int64_t		 start_at;	/* the same in host time */
	const struct pin_runtime_ops *rt;
	void		*rt_self;
	const char	*rt_name;
	struct pin_pod_net_result net;
	struct pin_userns *userns;	/* userns.h; NULL: the node's users */
	struct kcond	 cond[KCOND__COUNT];
	char		*status;	/* last said */
	_Atomic(int)	 tell_again;	/* also when it is the same */
	uint64_t	*wrote;		/* of each volume: payload_hash */
	uint32_t	 n;		/* those that make the pod */
	uint32_t	 nall;		/* and those that came to look around:
					 * what follows counts without them */
	struct kcontainer *c;		/* init containers first, guests last */
	uint64_t	 next_ms;	/* when to look again; 0: on news */
	uint64_t	 seen_ns;	/* first, in host time */
	uint64_t	 worked_ns;	/* the worker's last look took that */
	uint32_t	 has_run;	/* counted as started */
	_Atomic(int)	 has_disk_limits; /* pressure.h */
	char		*evicted;	/* under k->lock: why; NULL: it is not,
					 * or its worker knows */
	uint64_t	 evict_grace_s;
	struct pull_volume *pull_volumes;	/* pull.h */
	uint32_t	 is_evicted, pad8; /* worker */
};

/* An Event that waits to be told (event.c). */
struct kevent {
	struct kevent	*next;
	char		 ns[64], name[256], uid[64], path[128];
	char		 version[64], kind[64], reason[64], text[1024];
	char		 component[64];
	int		 warning;
	int64_t		 at_s;
};

struct kubelet {
	struct pin_host	*host;
	struct pin_loop	*loop;
	struct client	*client;
	struct tls_client *tls;
	struct pin_addr	 server;	/* the API server, as we reach it */
	struct proxy	*proxy;		/* NULL: Services are not served */
	struct tls_client *proxy_tls;
	_Atomic(int)	 proxy_late;	/* did not come in time: no waiting */
	struct pin_plugins *plugins;
	const struct kubelet_opts *opts;
	struct identity	*identity;	/* identity.h */
	const char	*data, *node;
	struct pin_addr	 ips[KUBELET_IPS_MAX];
	uint32_t	 nips;
	uint32_t	 nrt;
	struct {
		const char	*name;
		const struct pin_runtime_ops *ops;
		void		*self;
	} rt[KUBELET_RUNTIMES_MAX];
	const struct pin_network_ops *net;
	void		*net_self;
	pthread_mutex_t	 lock;
	pthread_cond_t	 ended;		/* with lock: gone */
	_Atomic(int)	 stopping;
	uint64_t	 born_ns;	/* in host time */
	/* loop */
	struct kpod	*pods;
	struct kcare	*cares;		/* containers with probes or hooks */
	struct tasks	*tasks;		/* for their commands */
	struct pulls	*pulls;		/* pulls.h */
	struct images	*images;	/* images.h */
	struct tls_client *probe_tls;	/* NULL: no HTTPS yet */
	struct informers *informers;
	struct informer_user pods_user, services_user, node_user;
	struct folder	*folders;	/* folders.h */
	struct informer_user folders_user;
	struct csi	*csi;		/* csi/csi.h; NULL: not configured */
	struct api	 api;
	struct api_call	 endpoints_call;	/* links.c */
	uint32_t	 nbusy, pad_busy;
	struct pin_work	 orphan_work;
	struct pin_timer orphan_timer;
	int		 orphans_remain;	/* a runtime was away */
	struct knode	*self;		/* node.c */
	struct manifests *manifests;	/* manifests.h; NULL: no folder */
	struct mirrors	*mirrors;
	struct shutdown	*shutdown;	/* shutdown.h */
	struct devices	*devices;	/* devices.h */
	struct resources *resources;	/* resources/resources.h */
	struct pin_msg	 start, stop;
	uint32_t	 running, gone;
	struct serve	*serve;
	uint32_t	 log_port, pad_log; /* of serve.c; 0: UNIX socket */
	struct pin_env_services lends;	/* to plugins: views.c */
	/* under lock */
	struct node_view *views;	/* views.c */
	uint32_t	 nviews;
	uint32_t	 views_run, views_over, pad_views;
	struct need	*needs;		/* needs.c */
	uint32_t	 nneeds;
	uint32_t	 services_known;	/* links.c, as what follows */
	struct cache	 services;
	uint32_t	 server_is_fresh, server_missed;
	char		 server_ip[64];	/* where pods find the API server */
	int64_t		 server_port;	/* 0: not known */
	/* event.c, under lock */
	struct kevent	*events, **events_tail;
	uint32_t	 nevents, events_busy;
	struct pin_msg	 event_msg;
	/* loop */
	struct kevent	*event;		/* being told */
	struct ktold	*told;
	struct api_call	 event_call;
	struct kcounts	 counts;	/* loop */
	struct disks	*disks;		/* disk.h */
	struct rates	*rates;		/* figures.h */
	struct pin_kubelet_config conf;
	struct pressure	*pressure;	/* pressure.h */
};

/* node.c: loop */
void	node_start(struct kubelet *);
void	node_stop(struct kubelet *);
void	node_free(struct kubelet *);	/* the loop is gone */
void	node_tell(struct kubelet *);	/* its status, soon */
const char *node_uid(const struct kubelet *);	/* "": not known yet */
/* Nobody answers: the Lease is tried until somebody does. */
void	node_scout(void *kubelet);

/* machine.c: any thread. This node as the API shows it: members of a Node's
 * metadata and status. */
void	machine_labels(const struct kubelet *, struct pin_out *);
void	machine_status(const struct kubelet *, int64_t ready_since_s,
	    struct pin_out *);
/* Thousandths of cores, bytes. */
void	machine_has(const struct kubelet *, int64_t out[KRES__COUNT]);

/* pods.c: loop */
void	pods_start(struct kubelet *);
void	pods_stop(struct kubelet *);
void	pods_exited(void *arg, const struct pin_container_state *);
void	pods_warned(void *arg, const char *id, const char *text); /* a worker */
void	pods_tell_again(struct kubelet *);
void	pods_static_begin(struct kubelet *, const char *uid, const char *ns,
	    const char *name, struct pin_buf *);
void	pods_static_end(struct kpod *);
struct kpod *pods_find(struct kubelet *, const char *uid, size_t len);
void	pods_kick(struct kpod *);	/* its worker looks at it soon */
void	pod_free(struct kpod *);
/* A PodList of what the API server told last. Any thread. */
void	pods_write(struct kubelet *, struct pin_out *);

/* sync.c: work pool */
void	pod_sync(struct kpod *);
void	pod_fini(struct kpod *);
/* The worker comes back by then at the latest. */
void	pod_wake_in(struct kpod *, uint64_t ms);
void	pod_wake_at(struct kpod *, uint64_t at_ns);
/* Its volumes are to be looked at again by then. */
void	pod_refresh_in(struct kpod *, uint64_t ms);
void	pod_fail(struct kpod *, const char *reason, const char *message);
/* It runs, and its first hook and its startup probe are done. */
int	container_started(const struct kcontainer *);
/* A container that is no init container was begun once. */
int	pod_initialized(const struct kpod *);
void	pod_path(const struct kpod *, char out[KUBELET_PATH_MAX],
	    const char *rest);

/* net.c: work pool. pod_net_make: 0: not yet, and it says when to come back.
 * pod_net_leave: the pod has ended, its addresses may be another's. */
int	pod_net_make(struct kpod *);
int	pod_net_end(struct kpod *, struct pin_err *);
void	pod_net_leave(struct kpod *);
uint32_t node_ips(const struct kubelet *, struct pin_ip out[KUBELET_IPS_MAX]);

/* recall.c: work pool */
void	pod_look(struct kpod *);
/* Who runs, for other threads; starting: one that is about to. */
void	pod_say_runs(struct kpod *, const struct kcontainer *starting);
int	pod_runs(struct kpod *, const char *name);	/* any thread */
void	pod_remember(struct kpod *);
/* A past time of day in host time, which does not jump when the clock is set.
 * Negative if it was before the machine started. */
int64_t	host_time_of(struct pin_host *, int64_t wall_ns);

/* restart.c: what follows from an end. */
int	container_restarts(const struct kpod *, const struct kcontainer *);
int	container_final(const struct kpod *, const struct kcontainer *);
/* 0: not yet; why, it says in `waiting`. */
int	container_backed_off(struct kpod *, struct kcontainer *);
void	container_wait(struct kcontainer *, const char *reason,
	    const char *text);
uint64_t backoff_next(uint64_t ms);

/* end.c: preStop, SIGTERM, SIGKILL, and what is left of a pod. */
void	container_end(struct kpod *, struct kcontainer *, uint64_t grace_s,
	    const char *message);
/* The next step for one that container_end was called for. */
void	container_ending(struct kpod *, struct kcontainer *);
void	pod_end(struct kpod *);
void	pod_sweep(struct kpod *);	/* nothing of it runs: nothing stays */
uint32_t pod_running(const struct kpod *);
uint64_t pod_grace_s(const struct kpod *);
void	pod_terminate(struct kpod *, int gone);

/* start.c */
int	container_start(struct kpod *, struct kcontainer *, struct pin_err *);
void	container_id(const struct kpod *, const struct kcontainer *,
	    uint32_t attempt, char out[128]);
void	container_log(const struct kpod *, const char *container,
	    uint32_t attempt, char out[KUBELET_PATH_MAX]);

/* etc.c: work pool. The pod's host name; PIN_ENOTFOUND when it would be too
 * long. etc_make says where the files are. */
int	etc_hostname(const struct kpod *, char out[KUBELET_NAME_MAX],
	    struct pin_err *);
int	etc_make(struct kpod *, char hosts[KUBELET_PATH_MAX],
	    char resolv[KUBELET_PATH_MAX], char hostname[KUBELET_PATH_MAX],
	    struct pin_err *);

/* message.c: work pool. Where the newest instance may leave its last words;
 * what it left, as bytes, or the end of its log. */
int	message_make(const struct kpod *, const struct kcontainer *,
	    char path[KUBELET_PATH_MAX], struct pin_err *);
size_t	message_read(const struct kpod *, const struct kcontainer *,
	    uint32_t attempt, int failed, char out[KUBELET_MESSAGE_MAX]);
void	message_path(const struct kpod *, const struct kcontainer *,
	    uint32_t attempt, char out[KUBELET_PATH_MAX]);

/* admit.c: is there room for it on this node? A pod may come here without a
 * scheduler. PIN_OK and counted, or what is short: reason as upstream's. From
 * pod_leave on it is not counted. */
int	pod_admit(struct kpod *, char reason[64], struct pin_err *);
void	pod_leave(struct kpod *);
/* Is there room for it as `want` has it? PIN_OK: that is what it uses now.
 * PIN_ELIMIT: not on this node; PIN_EAGAIN: not now. */
int	pod_admit_resize(struct kpod *, const struct pin_obj *want,
	    struct pin_err *);

/* sysctl.c: may it set these settings of the kernel? As pod_admit. */
int	sysctl_admit(const struct kpod *, char reason[64], struct pin_err *);

/* resize.c: other resources for what runs. pod->obj has what the pod was given;
 * take puts that into the newest object, and remembers what it asks for. */
void	resize_take(struct kpod *, struct pin_obj *newest);
void	pod_resize(struct kpod *);		/* the next step of it */
void	resize_free(struct kpod *);
/* Members of the status, each after a comma. */
void	resize_conditions(const struct kpod *, struct pin_out *,
	    int64_t generation);
void	resize_status(const struct kpod *, const struct kcontainer *,
	    struct pin_out *);

/* refuse.c: names what this node cannot honour */
int	pod_refuse(const struct kpod *, struct pin_err *);

/* volume.c. 1: the volume is there, path in out; errors are named. */
int	volumes_make(struct kpod *, struct pin_err *);
int	volume_path(const struct kpod *, struct pin_str name,
	    char out[KUBELET_PATH_MAX]);
/* Does this node write it? Containers see such a one read-only. */
int	volume_written(const struct kpod *, struct pin_str name);
int	volume_read_only(const struct kpod *, struct pin_str name);
/* A hostPath source, of a pod or a PersistentVolume: made or checked as its
 * type says. */
int	volume_host_path(const struct pin_obj *, pin_node, struct pin_err *);
int	tree_remove(const char *path, struct pin_err *);
int	dirs_make(const char *path, uint32_t mode, struct pin_err *);

/* field.c: downward API. Quantities: 0 when there is none. */
int64_t	pod_quantity(const struct kpod *, pin_node, int milli);
int64_t	container_limit(const struct kpod *, const struct kcontainer *,
	    const char *what, int milli);
int64_t	container_request(const struct kpod *, const struct kcontainer *,
	    const char *what, int milli);
void	pod_ip(const struct kpod *, uint32_t i, char out[64]);
int	field_value(const struct kpod *, pin_node ref, struct pin_out *,
	    struct pin_err *);
int	resource_value(const struct kpod *, pin_node ref,
	    const struct kcontainer *, struct pin_out *, struct pin_err *);

/* qos.c: -997 to 1000, the higher the sooner killed when memory is short. */
int32_t	container_oom_score(const struct kpod *, const struct kcontainer *);

/* env.c. A list that ends in NULL; one heap block an entry. */
int	env_make(struct kpod *, struct kcontainer *, char ***out,
	    struct pin_err *);
/* Unless it is there: last, for it counts in no $(NAME). */
void	env_add_missing(char ***, const char *name, const char *value);
void	env_free(char ***);
char	*env_expand(char *const *env, struct pin_str);

/* status.c: work pool. Says it when it has changed. */
void	status_write(struct kpod *);
const char *pod_phase(const struct kpod *);

/* tell.c: loop. What the worker has said goes to the API server. */
void	tell_follow(struct kpod *);
void	tell_leave(struct kpod *);

/* event.c: any thread; kept short of a limit. container may be NULL. */
void	event_pod(struct kpod *, const char *container, int warning,
	    const char *reason, const char *fmt, ...) PIN_PRINTF(5, 6);
void	event_node(struct kubelet *, int warning, const char *reason,
	    const char *fmt, ...) PIN_PRINTF(4, 5);
/* who: the plugin. about: an object, or NULL: the node. */
void	event_plugin(struct kubelet *, const char *who,
	    const struct pin_obj *about, int warning, const char *reason,
	    const char *text);
void	event_stop(struct kubelet *);		/* loop */
void	event_drain(struct kubelet *);		/* at the end: drops */

/* services.c: how this node serves Services; control thread */
int	services_open(struct kubelet *, const struct kubelet_opts *,
	    struct pin_err *);
void	services_close(struct kubelet *);

/* serve.c: control thread. close: nobody is answered any more; 1: something
 * still uses the plugins. free: after the loop. */
int	serve_open(struct kubelet *, const struct kubelet_opts *,
	    struct pin_err *);
int	serve_close(struct kubelet *);
void	serve_free(struct kubelet *);

/* ---- small things ---------------------------------------------------- */

static inline int
str_copy(char *out, size_t size, struct pin_str s)
{
	size_t n = s.len < size ? s.len : size - 1;

	memcpy(out, s.p != NULL ? s.p : "", n);
	out[n] = '\0';
	return (s.len < size);
}

#endif
