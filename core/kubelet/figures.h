/* SPDX-License-Identifier: BSD-2-Clause
 *
 * figures.h -- what the node, its pods and their containers are and use, at one
 * moment: what every page of figures is written from, and what evictions are
 * decided by.
 * Threads: figures_new on the loop, the rest on any one thread.
 * Contract: -1 is what nobody knows. What has ended meanwhile is left out. */
#ifndef PINTLE_KUBELET_FIGURES_H
#define PINTLE_KUBELET_FIGURES_H

#include "core/kubelet/disk.h"
#include "core/kubelet/kubelet_int.h"
#include "core/kubelet/usage.h"

#define FIGURES_MAX	4096		/* containers of a node */
#define NS		INT64_C(1000000000)

struct figure_container {
	uint32_t	 pod, rt;
	char		 name[64], id[128];
	int64_t		 started_ns;
	int64_t		 nano_cores;	/* used now; -1: asked for the first
					 * time */
	struct pin_container_stats now;
	/* Of FIGURES_DISKS. */
	struct disk_use	 layer, logs;
	/* Of FIGURES_SPECS. */
	struct pin_str	 image;
	int64_t		 cpu_request, cpu_limit; /* thousandths; 0: none */
	int64_t		 memory_request, memory_limit;
	int64_t		 storage_request, storage_limit;
};

struct figure_volume {
	struct pin_str	 name, claim;
	struct disk_use	 use;
	struct disk_space space;
	int64_t		 limit;		/* emptyDir's sizeLimit; 0: none */
	uint32_t	 is_empty_dir;
	uint32_t	 is_memory;
	uint32_t	 is_csi;
};

struct figure_pod {
	char		 ns[64], name[256], uid[64];
	struct pin_buf	*bytes;		/* as the API server told it */
	struct pin_obj	*object;	/* of FIGURES_SPECS; or NULL */
	uint32_t	 ncontainers, nvolumes, nlinks, pad;
	struct usage_link *links;	/* of a network of its own */
	struct figure_volume *volumes;	/* of FIGURES_DISKS */
};

enum { FIGURES_SPECS = 1, FIGURES_DISKS = 2, FIGURES_LINKS = 4 };

struct figures {
	struct kubelet	*k;
	uint32_t	 npods, ncontainers;
	struct figure_pod *pods;
	struct figure_container *containers;
	struct usage	 node;
	int64_t		 node_nano_cores;
	int64_t		 now_ns;	/* UNIX */
	uint32_t	 rt;		/* that is being listed */
	uint32_t	 nsessions;
	struct kcounts	 counts;
};

struct figures *figures_new(struct kubelet *);
void	figures_gather(struct figures *, uint32_t what);
void	figures_free(struct figures **);

/* Two looks at a container, as processor time a second. */
struct rates;
struct rates *rates_open(void);
void	rates_close(struct rates **);

#endif
