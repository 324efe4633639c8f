/* SPDX-License-Identifier: BSD-2-Clause
 *
 * hardware_bsd.c -- no pools of huge pages, and no runtime that could pin.
 * Any thread. Contract: hardware.h. */
#include "core/kubelet/resources/hardware.h"

void
hardware_hugepages(struct pin_host *host, const char *sys,
    struct pin_hugepages *pools)
{
	(void)host;
	(void)sys;
	pools->n = 0;
}

int
hardware_layout(struct pin_host *host, const char *sys, int64_t memory,
    struct numa_machine *machine, struct pin_err *err)
{
	(void)host;
	(void)sys;
	(void)memory;
	(void)machine;
	return (pin_err_set(err, PIN_ECONFIG,
	    "the CPU, memory and topology managers need Linux"));
}
