/* SPDX-License-Identifier: BSD-2-Clause
 *
 * hardware_linux.c -- reads made-up machines from a folder laid out as sysfs.
 * Contract: core/kubelet/resources/hardware.h. */
#include <stdio.h>

#include "core/host/real.h"
#include "core/kubelet/kubelet_int.h"
#include "core/kubelet/resources/hardware.h"
#include "tap.h"

#define MIB	(INT64_C(1) << 20)
#define CPU	"devices/system/cpu"
#define NODE	"devices/system/node"
#define POOL	"/hugepages/hugepages-2048kB"

static struct numa_machine machine;

static void
write_file(const char *dir, const char *name, const char *line)
{
	char path[KUBELET_PATH_MAX];
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", tap_tmp(), dir);
	CHECK_INT(dirs_make(path, 0755, NULL), PIN_OK);
	snprintf(path, sizeof(path), "%s/%s/%s", tap_tmp(), dir, name);
	f = fopen(path, "w");
	if (f == NULL || fprintf(f, "%s\n", line) < 0 || fclose(f) != 0)
		BAIL("cannot write %s", path);
}

static int
read_machine(void)
{
	memset(&machine, 0, sizeof(machine));
	return (hardware_layout(pin_host_real(), tap_tmp(), 64 * MIB, &machine,
	    NULL));
}

int
main(void)
{
	CASE("without a list of CPUs there is no machine")
		CHECK_INT(read_machine(), PIN_ECONFIG);
	CASE("a kernel without NUMA has one node") {
		write_file(CPU, "online", "0-3,5");
		write_file(CPU "/cpu5/topology", "thread_siblings_list", "3,5");
		write_file(CPU "/cpu5/topology", "core_siblings_list", "2-3,5");
		write_file("kernel/mm" POOL, "nr_hugepages", "3");
		CHECK_INT(read_machine(), PIN_OK);
		CHECK_UINT(machine.nnodes, 1);
		CHECK_UINT(machine.domain[NUMA_CORE][5], 3);
		CHECK_UINT(machine.domain[NUMA_SOCKET][5], 2);
		CHECK_INT(machine.page_size[1], 2 * MIB);
		CHECK_INT(machine.allocatable.bytes[0][0], 58 * MIB);
	}
	CASE("nodes may have gaps in their ids, and offline CPUs") {
		write_file(NODE, "online", "0,252");
		write_file(NODE "/node0", "cpulist", "0-1");
		write_file(NODE "/node252", "cpulist", "2-5");
		write_file(NODE "/node252", "meminfo",
		    "Node 252 MemTotal:   32768 kB");
		write_file(NODE "/node252" POOL, "nr_hugepages", "2");
		CHECK_INT(read_machine(), PIN_OK);
		CHECK_UINT(machine.nnodes, 2);
		CHECK_UINT(machine.node[1].id, 252);
		CHECK_UINT(cpulist_count(&machine.node[1].cpus), 3);
		CHECK_INT(machine.allocatable.bytes[1][0], 28 * MIB);
		CHECK_INT(machine.allocatable.bytes[1][1], 4 * MIB);
	}
	CASE("with too many nodes to align, CPUs can still be packed") {
		write_file(NODE, "online", "0-8,252");
		CHECK_INT(read_machine(), PIN_OK);
		CHECK_UINT(machine.nnodes, 0);
		CHECK_UINT(machine.domain[NUMA_NODE][5], 2);
	}
	return (tap_done());
}
