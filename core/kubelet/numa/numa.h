/* SPDX-License-Identifier: BSD-2-Clause
 *
 * numa.h -- the decisions of the CPU, memory and topology managers: which
 * CPUs, memory and devices the containers of a new pod get.
 *
 * A `mask` is a set of NUMA nodes, bit i standing for node[i] of the machine.
 * Pure: resources/pinning.h keeps the state and applies the results.
 * Contract: docs/resources.md, "CPU manager" and the two sections after it. */
#ifndef PINTLE_KUBELET_NUMA_H
#define PINTLE_KUBELET_NUMA_H

#include <pintle/runtime.h>

#include "core/config/resources.h"

#define NUMA_NODES_MAX		8	/* every subset of them is tried */
#define NUMA_CONTAINERS_MAX	64	/* bits of numa_device.holders */
/* Ordinary memory is kind 0; each size of huge pages is another kind. */
#define NUMA_KINDS_MAX		(1 + PIN_HUGEPAGE_SIZES_MAX)

/* Reasons for rejecting a pod. */
#define NUMA_UNALIGNED		"TopologyAffinityError"
#define NUMA_SPLITS_CORE	"SMTAlignmentError"
#define NUMA_EXHAUSTED		"UnexpectedAdmissionError"

enum { NUMA_SOCKET, NUMA_NODE, NUMA_CORE, NUMA_LEVELS };

struct numa_memory {
	int64_t		 bytes[NUMA_NODES_MAX][NUMA_KINDS_MAX];
};

struct numa_machine {
	struct cpulist	 online, reserved;
	/* The socket, node and core of each CPU, named by their lowest CPU. */
	uint16_t	 domain[NUMA_LEVELS][CPULIST_MAX];
	uint32_t	 nnodes;	/* 0 if there are too many */
	uint32_t	 nkinds;
	struct {
		uint32_t	 id;
		struct cpulist	 cpus;
	} node[NUMA_NODES_MAX];
	int64_t		 page_size[NUMA_KINDS_MAX];
	struct numa_memory allocatable;
};

/* What has not been given to any pod. */
struct numa_free {
	struct cpulist	 cpus;
	struct numa_memory memory;
	/* The mask that containers with memory on each node have; 0: none. */
	uint32_t	 group[NUMA_NODES_MAX];
};

struct numa_container {
	char		 name[64];
	/* An init container other than a sidecar: later containers of the pod
	 * reuse what it gets. */
	int		 is_transient;
	int64_t		 wants_cpus;		/* 0: the shared pool */
	int64_t		 wants_memory[NUMA_KINDS_MAX];	/* 0: not pinned */
	/* The result. */
	uint32_t	 affinity;		/* mask; 0: no preference */
	uint32_t	 memory_nodes;		/* mask */
	struct cpulist	 cpus;
	struct numa_memory memory;
};

struct numa_device {
	uint32_t	 nodes;			/* mask; 0: unknown */
	int		 is_available;		/* healthy, not another pod's */
	uint64_t	 holders;		/* result: a bit a container */
};

/* The devices of one resource, and how many each container wants. */
struct numa_pool {
	const char	*resource;
	uint32_t	 n;
	struct numa_device *device;
	int64_t		 wants[NUMA_CONTAINERS_MAX];
};

struct numa_pod {
	uint32_t	 n, npools;
	struct numa_container *container;	/* in their starting order */
	struct numa_pool *pool;
};

/* place.c */
void	numa_free_init(struct numa_free *, const struct numa_machine *);
/* Accounts for a pod that has been placed. */
void	numa_free_deduct(struct numa_free *, const struct numa_pod *);
/* Fills in the pod's results and returns NULL, or returns the reason for
 * rejecting it, with the message in err. */
const char *numa_place(const struct numa_machine *,
	    const struct manager_policy *, const struct numa_free *,
	    struct numa_pod *, struct pin_err *);
/* The same for devices alone, near each container's present affinity. */
const char *numa_place_devices(struct numa_pod *, struct pin_err *);

/* cpus.c. Adds CPUs of `from` to `taken` until that has `total` or none are
 * left, keeping as many sockets, nodes and cores whole as possible. */
void	numa_take_cpus(const struct numa_machine *, const struct cpulist *from,
	    int64_t total, struct cpulist *taken);

#endif
