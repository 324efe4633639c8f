/* SPDX-License-Identifier: BSD-2-Clause
 *
 * hardware.h -- the machine's huge pages and its layout of CPUs and memory.
 * `sys` is where sysfs is mounted; tests pass a folder of their own.
 * Any thread; reads files. Contract: below. */
#ifndef PINTLE_KUBELET_HARDWARE_H
#define PINTLE_KUBELET_HARDWARE_H

#include "core/kubelet/numa/numa.h"

#define HARDWARE_SYS	"/sys"

/* Every page size that the kernel has, with the size of its pool as `limit`. */
void	hardware_hugepages(struct pin_host *, const char *sys,
	    struct pin_hugepages *);
/* Fills in a zeroed machine, with nothing reserved. `memory` is the machine's
 * total, for kernels that are built without NUMA. */
int	hardware_layout(struct pin_host *, const char *sys, int64_t memory,
	    struct numa_machine *, struct pin_err *);

#endif
