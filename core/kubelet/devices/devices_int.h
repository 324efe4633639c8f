/* SPDX-License-Identifier: BSD-2-Clause
 *
 * devices_int.h -- between the files that deal with device plugins.
 * Threads, contract: devices.h. */
#ifndef PINTLE_KUBELET_DEVICES_INT_H
#define PINTLE_KUBELET_DEVICES_INT_H

#include "core/kubelet/devices/devices.h"
#include "core/kubelet/grpc_socket.h"
#include "core/net/grpc/wire.h"

#define DEVICE_API		"v1beta1"
#define DEVICE_METHOD(name)	"/" DEVICE_API ".DevicePlugin/" name
#define DEVICE_CALL_MS		30000
#define DEVICE_RESOURCE_MAX	320	/* "DOMAIN/NAME" with NUL */

/* Lives as long as the agent. */
struct plugin {
	struct plugin	*next;
	struct devices	*all;
	char		 resource[DEVICE_RESOURCE_MAX];
	/* loop */
	struct http_place place;
	struct grpc_call *call;		/* for its options, then its devices */
	/* k->lock */
	int		 is_running;
	int		 needs_pre_start, has_preference;
	uint32_t	 n;
	struct device	*device;
};

/* The calls that precede the start of a container, in their order. */
enum { STEP_PREFER, STEP_ALLOCATE, STEP_PRE_START, STEP_READY };
enum { CALL_NONE, CALL_PENDING, CALL_ANSWERED, CALL_FAILED };

/* The devices of one resource that one container holds. */
struct grant {
	struct pin_msg	 msg;
	struct grant	*next;
	struct plugin	*plugin;
	char		 pod[64], container[64];
	const struct numa_machine *machine;
	uint32_t	 affinity;
	/* k->lock */
	uint32_t	 n;
	char		(*id)[DEVICE_ID_MAX];
	int		 call_state;	/* CALL_... */
	/* The pod's worker, or the loop while a call is pending. */
	int		 step;		/* STEP_... */
	uint32_t	 attempt;	/* of the container that is prepared */
	struct grpc_call *call;
	struct pin_buf	*request, *reply, *allocation;
	char		 failure[256];
	uint64_t	 retry_at;
};

struct devices {
	struct kubelet	*k;
	const struct pin_conf *conf;
	struct grpc_socket socket;
	struct http_pool *pool;
	struct plugin	*plugins;
	struct grant	*grants;
	struct pin_work	 save;		/* of the resources' names; loop: */
	int		 is_saving, has_unsaved;
};

/* plugins.c, with k->lock held. plugin_add returns the one that exists, or NULL
 * if there are too many or the name is invalid. */
struct plugin *plugin_named(const struct devices *, struct pin_str resource);
struct plugin *plugin_add(struct devices *, struct pin_str resource);
const struct device *plugin_device(const struct plugin *, const char *id);

/* grants.c, with k->lock held. */
struct grant *grant_new(struct plugin *, const char *pod,
	    const char *container);
struct grant *grant_of(const struct plugin *, const char *pod,
	    struct pin_str container);
void	grant_add(struct grant *, struct pin_str id);
int	grant_has(const struct grant *, const char *id);
void	grant_free(struct grant *);
/* May the grant have this device in place of one of its own? */
int	grant_may_take(const struct grant *, const struct device *);
/* Does another container hold this device of the grant as well? */
int	grant_shares(const struct grant *, const char *id);

/* notes.c: what the next agent has to know. */
void	notes_load(struct devices *);
void	notes_save_resources(struct devices *);		/* loop */
int	notes_save_container(const struct grant *, struct pin_err *);

#endif
