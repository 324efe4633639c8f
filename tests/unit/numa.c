/* SPDX-License-Identifier: BSD-2-Clause
 *
 * numa.c -- the CPU, memory and topology managers on made-up machines.
 * Contract: core/kubelet/numa/numa.h, lib/resources/cpulist.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/numa/numa.h"
#include "tap.h"

#define NODE_MEMORY	100
#define CONTAINERS	4
#define DEVICES		4
#define ADMITTED	"admitted"

static struct numa_machine machine;
static struct manager_policy policy;
static struct numa_free supply;
static struct numa_container container[CONTAINERS];
static struct numa_device device[DEVICES];
static struct numa_pool pool;
static struct numa_pod pod;
static struct pin_err err;

static const char *
text_of(const struct cpulist *cpus)
{
	static char text[256];
	char *list = cpulist_format(cpus);

	snprintf(text, sizeof(text), "%s", list);
	free(list);
	return (text);
}

/* Nodes of four cores with two threads, numbered as Linux does on x86: with two
 * nodes, node 0 has 0-3,8-11, and CPUs 0 and 8 share a core. Only the last node
 * has huge pages. Devices 0 and 1 are on node 0, the others on node 1. */
static void
boot(uint32_t nodes, uint32_t nodes_per_socket, const char *reserved,
    int topology)
{
	memset(&machine, 0, sizeof(machine));
	machine.nnodes = nodes;
	machine.nkinds = 2;
	for (uint32_t cpu = 0; cpu < nodes * 8; cpu++) {
		uint32_t core = cpu % (nodes * 4), node = core / 4;
		uint32_t first_node = node - node % nodes_per_socket;

		cpulist_add(&machine.online, cpu);
		cpulist_add(&machine.node[node].cpus, cpu);
		machine.domain[NUMA_CORE][cpu] = (uint16_t)core;
		machine.domain[NUMA_NODE][cpu] = (uint16_t)(node * 4);
		machine.domain[NUMA_SOCKET][cpu] = (uint16_t)(first_node * 4);
		machine.allocatable.bytes[node][0] = NODE_MEMORY;
	}
	machine.allocatable.bytes[nodes - 1][1] = 10;
	CHECK_INT(cpulist_parse(reserved, &machine.reserved), PIN_OK);
	numa_free_init(&supply, &machine);
	policy = (struct manager_policy){ .topology = topology };
	for (uint32_t i = 0; i < DEVICES; i++)
		device[i] = (struct numa_device){ i < 2 ? 1 : 2, 1, 0 };
	pool = (struct numa_pool){ "example.com/gpu", DEVICES, device, { 0 } };
	pod = (struct numa_pod){ 0, 1, container, &pool };
}

static struct numa_container *
add(int64_t cpus, int64_t memory, int64_t devices)
{
	pool.wants[pod.n] = devices;
	container[pod.n] = (struct numa_container){ .wants_cpus = cpus,
	    .wants_memory = { memory } };
	return (&container[pod.n++]);
}

/* Places the containers added so far as one pod. */
static const char *
admit(void)
{
	const char *reason;

	for (uint32_t i = 0; i < DEVICES; i++)
		device[i].holders = 0;
	reason = numa_place(&machine, &policy, &supply, &pod, &err);
	if (reason == NULL) {
		numa_free_deduct(&supply, &pod);
		for (uint32_t i = 0; i < DEVICES; i++)
			device[i].is_available &= device[i].holders == 0;
	}
	pod.n = 0;
	return (reason != NULL ? reason : ADMITTED);
}

/* A pod of one container: its CPUs, or the reason for its rejection. */
static const char *
place(int64_t cpus, int64_t memory, int64_t devices)
{
	const struct numa_container *c = add(cpus, memory, devices);
	const char *result = admit();

	return (strcmp(result, ADMITTED) == 0 ? text_of(&c->cpus) : result);
}

static void
test_lists(void)
{
	static const char *const malformed[] = { "a", "1,", ",1", "3-1", "1-",
	    "-1", "1 2", "4096", "1-2-3", "99999999999999999999" };
	struct cpulist list;

	CASE("lists of CPUs are read, and written in their shortest form") {
		CHECK_INT(cpulist_parse("4095, 3,0-2,63-64,7\n", &list), 0);
		CHECK_STR(text_of(&list), "0-3,7,63-64,4095");
		CHECK_INT(cpulist_parse("\n", &list), PIN_OK);
		CHECK_STR(text_of(&list), "");
	}
	CASE("malformed lists are refused")
		for (size_t i = 0; i < PIN_LEN(malformed); i++)
			CHECK(cpulist_parse(malformed[i], &list) == PIN_EINVAL);
}

static void
test_cpus(void)
{
	CASE("CPUs are packed: whole cores, broken cores, whole sockets") {
		boot(2, 1, "0", TOPOLOGY_NONE);
		CHECK_STR(place(2, 0, 0), "1,9");
		CHECK_STR(place(1, 0, 0), "8");
		CHECK_STR(place(8, 0, 0), "4-7,12-15");
		CHECK_STR(place(3, 0, 0), "2-3,10");
		CHECK_STR(place(2, 0, 0), NUMA_EXHAUSTED);
		CHECK(strstr(err.text, "requested=2, available=1") != NULL);
	}
	CASE("a node is taken from the socket that is already in use") {
		boot(4, 2, "8", TOPOLOGY_NONE);
		CHECK_STR(place(8, 0, 0), "12-15,28-31");
		CHECK_STR(place(16, 0, 0), "0-7,16-23");
	}
	CASE("full-pcpus-only never shares a core") {
		boot(1, 1, "0-1", TOPOLOGY_NONE);
		policy.full_cores_only = 1;
		CHECK_STR(place(3, 0, 0), NUMA_SPLITS_CORE);
		CHECK_STR(place(6, 0, 0), NUMA_SPLITS_CORE);
		CHECK_STR(place(4, 0, 0), "2-3,6-7");
	}
	CASE("what an init container had is reused, a sidecar's is not") {
		boot(1, 1, "0,4", TOPOLOGY_SINGLE_NODE);
		add(2, 10, 1);
		add(2, 90, 1)->is_transient = 1;
		add(2, 50, 1);
		CHECK_STR(admit(), ADMITTED);
		CHECK_STR(text_of(&container[1].cpus), "2,6");
		CHECK_STR(text_of(&container[2].cpus), "2,6");
		CHECK_STR(text_of(&supply.cpus), "3,7");
		CHECK_INT(supply.memory.bytes[0][0], 0);
		CHECK_UINT(device[0].holders, 1);
		CHECK_UINT(device[1].holders, 2 | 4);
	}
}

static void
test_memory(void)
{
	CASE("memory comes from the first node that has room") {
		boot(2, 1, "0", TOPOLOGY_NONE);
		CHECK_STR(place(0, 70, 0), "");
		CHECK_UINT(container[0].memory_nodes, 1);
		CHECK_STR(place(0, 70, 0), "");
		CHECK_UINT(container[0].memory_nodes, 2);
	}
	CASE("nodes that are used singly are not combined")
		CHECK_STR(place(0, 50, 0), NUMA_EXHAUSTED);
	CASE("nodes that are combined are not used singly") {
		boot(2, 1, "0", TOPOLOGY_NONE);
		CHECK_STR(place(0, 150, 0), "");
		CHECK_INT(container[0].memory.bytes[1][0], 50);
		CHECK_STR(place(0, 10, 0), "");
		CHECK_UINT(container[0].memory_nodes, 3);
	}
	CASE("huge pages draw memory and CPUs to their node") {
		boot(2, 1, "0", TOPOLOGY_SINGLE_NODE);
		add(2, 10, 0)->wants_memory[1] = 10;
		CHECK_STR(admit(), ADMITTED);
		CHECK_STR(text_of(&container[0].cpus), "4,12");
		CHECK_INT(supply.memory.bytes[1][1], 0);
	}
}

static void
test_policies(void)
{
	static const char *const expected[][4] = {
		[TOPOLOGY_NONE] = { "none", "1,9", "1,4-7,9,12-15",
		    "3,7,11,15" },
		[TOPOLOGY_BEST_EFFORT] = { "best-effort", "4,12",
		    "1,4-7,9,12-15", "3,7,11,15" },
		[TOPOLOGY_RESTRICTED] = { "restricted", "4,12",
		    "1,4-7,9,12-15", NUMA_UNALIGNED },
		[TOPOLOGY_SINGLE_NODE] = { "single-numa-node", "4,12",
		    NUMA_UNALIGNED, NUMA_UNALIGNED },
	};

	for (int i = 0; i < (int)PIN_LEN(expected); i++) {
		const char *name = expected[i][0];

		CASE("%s: devices are free on the second node only", name) {
			boot(2, 1, "0", i);
			device[0].is_available = device[1].is_available = 0;
			CHECK_STR(place(2, 10, 1), expected[i][1]);
		}
		CASE("%s: more CPUs than one node has", name) {
			boot(2, 1, "0", i);
			CHECK_STR(place(10, 0, 0), expected[i][2]);
		}
		CASE("%s: the free CPUs are scattered", name) {
			boot(2, 1, "0-2,4-6,8-10,12-14", i);
			CHECK_STR(place(4, 0, 0), expected[i][3]);
			CHECK_STR(place(0, 0, 0), "");
		}
	}
	CASE("restricted: all resources must need as many nodes") {
		boot(2, 1, "0", TOPOLOGY_RESTRICTED);
		CHECK_STR(place(10, 10, 0), NUMA_UNALIGNED);
		CHECK_STR(place(10, 150, 3), "1,4-7,9,12-15");
	}
	CASE("devices follow the CPUs, unless they have no topology") {
		boot(2, 1, "0", TOPOLOGY_SINGLE_NODE);
		CHECK_STR(place(8, 0, 1), "4-7,12-15");
		CHECK_UINT(device[2].holders, 1);
		CHECK_STR(place(2, 0, 3), NUMA_UNALIGNED);
		for (uint32_t i = 0; i < DEVICES; i++)
			device[i].nodes = 0;
		CHECK_STR(place(2, 0, 3), "1,9");
	}
}

static const char *
admit_pair(int pod_scope, int64_t cpus)
{
	boot(2, 1, "0,8", TOPOLOGY_SINGLE_NODE);
	policy.pod_scope = pod_scope;
	add(cpus, 10, 0);
	add(cpus, 10, 0);
	return (admit());
}

static void
test_scopes(void)
{
	CASE("container scope aligns each container by itself") {
		CHECK_STR(admit_pair(0, 6), ADMITTED);
		CHECK_UINT(container[0].memory_nodes, 1);
		CHECK_UINT(container[1].memory_nodes, 2);
	}
	CASE("pod scope keeps them together, or rejects the pod") {
		CHECK_STR(admit_pair(1, 4), ADMITTED);
		CHECK_STR(text_of(&container[0].cpus), "4-5,12-13");
		CHECK_STR(text_of(&container[1].cpus), "6-7,14-15");
		CHECK_STR(admit_pair(1, 6), NUMA_UNALIGNED);
	}
}

static uint32_t
random_below(uint32_t n)
{
	static uint32_t state = 1;

	state = state * 1664525 + 1013904223;
	return ((state >> 16) % n);
}

/* Checks a container against what was free, and takes its share from that. */
static void
check_container(const struct numa_container *c, struct numa_free *before)
{
	struct cpulist local = { { 0 } };
	int64_t memory = 0;

	CHECK_INT(cpulist_count(&c->cpus), c->wants_cpus);
	CHECK(cpulist_contains(&before->cpus, &c->cpus));
	if (!c->is_transient)
		cpulist_subtract(&before->cpus, &c->cpus);
	for (uint32_t node = 0; node < machine.nnodes; node++) {
		int64_t part = c->memory.bytes[node][0];

		CHECK(part <= before->memory.bytes[node][0]);
		if (!c->is_transient)
			before->memory.bytes[node][0] -= part;
		if (c->affinity != 0 && (c->affinity >> node & 1) == 0)
			continue;
		memory += part;
		cpulist_unite(&local, &machine.node[node].cpus);
	}
	CHECK_INT(memory, c->wants_memory[0]);
	CHECK(cpulist_contains(&local, &c->cpus));
}

static int
admit_random_pod(void)
{
	uint32_t n = 1 + random_below(CONTAINERS);
	struct numa_free before = supply;

	for (uint32_t i = 0; i < n; i++) {
		int64_t cpus = random_below(6), memory = random_below(60);

		add(cpus, memory, 0);
		container[i].is_transient = i + 1 < n && random_below(2);
	}
	if (strcmp(admit(), ADMITTED) != 0)
		return (0);
	for (uint32_t i = 0; i < n; i++)
		check_container(&container[i], &before);
	CHECK(cpulist_contains(&before.cpus, &supply.cpus));
	return (1);
}

static void
test_random_pods(void)
{
	int admitted = 0;

	CASE("random pods get what they ask for, aligned and not shared") {
		for (int round = 0; round < 64; round++) {
			boot(UINT32_C(1) << random_below(4), 2, "0", round % 4);
			policy.pod_scope = round / 4 % 2;
			for (int i = 0; i < 12; i++)
				admitted += admit_random_pod();
		}
		CHECK(admitted > 100);
	}
}

int
main(void)
{
	test_lists();
	test_cpus();
	test_memory();
	test_policies();
	test_scopes();
	test_random_pods();
	return (tap_done());
}
