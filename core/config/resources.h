/* SPDX-License-Identifier: BSD-2-Clause
 *
 * resources.h -- the options of the `kubelet` block that divide the machine's
 * resources, with their types.
 * Any thread. Contract: docs/resources.md. */
#ifndef PINTLE_CONFIG_RESOURCES_H
#define PINTLE_CONFIG_RESOURCES_H

#include "core/config/config.h"
#include "lib/resources/cpulist.h"

#define RESERVED_MEMORY_MAX	72	/* each kind of memory on each node */

enum {
	RESERVED_CPU, RESERVED_MEMORY, RESERVED_STORAGE, RESERVED_PIDS,
	RESERVED__COUNT
};

enum {
	TOPOLOGY_NONE, TOPOLOGY_BEST_EFFORT, TOPOLOGY_RESTRICTED,
	TOPOLOGY_SINGLE_NODE
};

/* The policies of the CPU, memory and topology managers. */
struct manager_policy {
	int		 static_cpus, full_cores_only, strict_reservation;
	int		 static_memory;
	int		 topology;	/* TOPOLOGY_... */
	int		 pod_scope;
};

struct reserved_memory {
	int64_t		 node;
	int64_t		 page_size;	/* 0: ordinary memory */
	int64_t		 bytes;
};

struct resources_config {
	/* system-reserved plus kube-reserved; cpu in thousandths. */
	int64_t		 reserved[RESERVED__COUNT];
	struct cpulist	 reserved_cpus;
	uint32_t	 max_pods;
	int64_t		 pod_pids;	/* 0: no limit */
	int		 limited_swap;
	struct manager_policy policy;
	uint32_t	 nmemory;
	struct reserved_memory memory[RESERVED_MEMORY_MAX];
};

/* Mistakes are added to the report. */
void	resources_config_read(const struct pin_conf *kubelet,
	    struct resources_config *, struct pin_report *);
/* The page size in a name such as "hugepages-2Mi"; 0 for any other name. */
int64_t	hugepages_size(struct pin_str resource);

#endif
