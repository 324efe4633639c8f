/* SPDX-License-Identifier: BSD-2-Clause
 *
 * resources_int.h -- between the files that divide the machine among pods.
 * Threads: as marked. `applying` is taken before k->lock.
 * Contract: resources.h. */
#ifndef PINTLE_KUBELET_RESOURCES_INT_H
#define PINTLE_KUBELET_RESOURCES_INT_H

#include "core/kubelet/devices/devices.h"
#include "core/kubelet/grpc_socket.h"
#include "core/kubelet/resources/hardware.h"
#include "core/kubelet/resources/resources.h"
#include "lib/quantity/quantity.h"
#include "lib/resources/request.h"

#define HUGEPAGES_NAME_MAX	(sizeof("hugepages-") + PIN_QUANTITY_TEXT_MAX)

/* What a pod requests in total. */
struct demand {
	struct names	 names;		/* of all but cpu, memory and storage */
	struct amounts	 amounts;
};

/* A pod from its admission to its end. Only its own worker changes it, under
 * k->lock, so that worker may read it without. */
struct tenant {
	struct tenant	*next;
	char		 uid[64];
	int		 is_admitted;	/* else only a checkpoint is known */
	int		 is_unsaved;	/* its checkpoint has to be written */
	uint32_t	 qos;
	struct demand	 demand;
	struct numa_pod	 placement;	/* empty if nothing is pinned */
};

struct resources {
	struct kubelet	*k;
	const struct pin_conf *conf;
	struct resources_config config;
	struct pin_node_limits node_limits;
	struct numa_machine *machine;	/* NULL: no manager is enabled */
	struct grpc_socket podresources;
	/* Orders writes to cgroups that all pods share, and guards: */
	pthread_mutex_t	 applying;
	struct cpulist	 applied_pool;
	/* k->lock */
	struct tenant	*tenants;
	struct pin_obj	*node_lists;	/* capacity, allocatable; or NULL */
};

/* resources.c. The tenant_ functions need k->lock. */
struct tenant *tenant_of(const struct resources *, const char *uid);
struct tenant *tenant_add(struct resources *, const char *uid);
/* Is its pod being deleted, or not known to this agent? */
int	tenant_is_leaving(const struct resources *, const struct tenant *);
void	demand_read(struct demand *, const struct pin_obj *pod);
struct pin_str demand_name(const struct demand *, uint32_t index);
int64_t	demand_for(const struct demand *, struct pin_str resource);
void	demand_fini(struct demand *);
uint32_t pod_qos(const struct kpod *);
/* Tells the runtimes the limits and weights above the pods. */
void	node_limits_apply(struct resources *);

/* allocatable.c. What is kept from pods, not counting huge pages. */
int64_t	withheld(const struct resources *, int resource, int64_t capacity);

/* extended.c, with k->lock held. Negative if the Node does not list it. */
int64_t	extended_capacity(const struct resources *, struct pin_str resource);
void	extended_write(const struct resources *, struct pin_out *);

/* limits.c */
int	has_pod_level_resources(const struct kpod *);

/* hugepages.c */
void	hugepages_name(int64_t page_size, char out[HUGEPAGES_NAME_MAX]);
/* Negative if the machine has no pages of that name. */
int64_t	hugepages_capacity(const struct pin_hugepages *, struct pin_str name);
/* The limits of a container, or of the pod if that is NULL. */
void	hugepages_limits(const struct kpod *, const struct kcontainer *,
	    struct pin_hugepages *);

#endif
