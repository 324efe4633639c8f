/* SPDX-License-Identifier: BSD-2-Clause
 *
 * machine.c -- this machine as the API shows it: what it is, what it has, how
 * it is.
 * Work pool, since it reads files. Contract: core/v1 NodeStatus as kubelet 1.35
 * fills it. */
#include <sys/statvfs.h>
#include <sys/utsname.h>

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/host/addrs.h"
#include "core/kubelet/images.h"
#include "core/kubelet/resources/resources.h"
#include "core/kubelet/shutdown.h"
#include "core/kubelet/pressure.h"
#include "core/kubelet/userns.h"
#include "core/kubelet/usage.h"
#include "core/kubelet/version.h"
#include "core/os.h"
#include "lib/timefmt/timefmt.h"

#define NS	INT64_C(1000000000)

static const char *
arch(const char *machine)
{
	static const char *const map[][2] = {
		{ "x86_64", "amd64" }, { "amd64", "amd64" },
		{ "aarch64", "arm64" }, { "arm64", "arm64" },
		{ "i686", "386" }, { "i386", "386" }, { "armv7l", "arm" },
		{ "armv6l", "arm" }, { "riscv64", "riscv64" },
		{ "ppc64le", "ppc64le" }, { "s390x", "s390x" } };
	size_t i;

	for (i = 0; i < PIN_LEN(map); i++)
		if (strcmp(map[i][0], machine) == 0)
			return (map[i][1]);
	return (machine);
}

void
machine_labels(const struct kubelet *k, struct pin_out *o)
{
	struct utsname u;
	char os[64];
	size_t i;

	if (uname(&u) < 0)
		return;
	snprintf(os, sizeof(os), "%s", u.sysname);
	for (i = 0; os[i] != '\0'; i++)
		os[i] = (char)tolower((unsigned char)os[i]);
	pin_out_printf(o, "\"labels\":{\"beta.kubernetes.io/arch\":\"%s\","
	    "\"beta.kubernetes.io/os\":\"%s\",\"kubernetes.io/arch\":\"%s\","
	    "\"kubernetes.io/hostname\":\"%s\",\"kubernetes.io/os\":\"%s\"}",
	    arch(u.machine), os, arch(u.machine), k->node, os);
}

/* First line of a small file, or what follows key= in it. */
static void
line_of(const struct kubelet *k, const char *path, const char *key, char *out,
    size_t size)
{
	char *text, *p, *end;
	size_t len;

	out[0] = '\0';
	if (pin_path_slurp(k->host, path, 65536, &text, &len, NULL) !=
	    PIN_OK)
		return;
	p = key == NULL ? text : strstr(text, key);
	if (p != NULL) {
		p += key == NULL ? 0 : strlen(key);
		p += *p == '"';
		end = p + strcspn(p, "\"\n");
		*end = '\0';
		snprintf(out, size, "%s", p);
	}
	free(text);
}

static void
write_swap(struct pin_out *o)
{
	struct usage usage;

	usage_os_read(&usage);
	if (usage.swap_total > 0)
		pin_out_printf(o, ",\"swap\":{\"capacity\":%lld}",
		    (long long)usage.swap_total);
	else
		pin_out_cstr(o, ",\"swap\":null");
}

static void
info(const struct kubelet *k, struct pin_out *o)
{
	char machine[64], boot[64], image[128], os[64];
	struct utsname u;
	size_t i;

	if (uname(&u) < 0)
		return;
	line_of(k, "/etc/machine-id", NULL, machine, sizeof(machine));
	line_of(k, "/proc/sys/kernel/random/boot_id", NULL, boot,
	    sizeof(boot));
	line_of(k, "/etc/os-release", "PRETTY_NAME=", image, sizeof(image));
	snprintf(os, sizeof(os), "%s", u.sysname);
	for (i = 0; os[i] != '\0'; i++)
		os[i] = (char)tolower((unsigned char)os[i]);
	pin_out_printf(o, ",\"nodeInfo\":{\"machineID\":\"%s\",\"systemUUID\":"
	    "\"%s\",\"bootID\":\"%s\",\"kernelVersion\":\"%s\",\"osImage\":",
	    machine, machine, boot, u.release);
	pin_json_quote(o, (struct pin_str){ image[0] != '\0' ? image :
	    u.sysname, strlen(image[0] != '\0' ? image : u.sysname) });
	write_swap(o);
	pin_out_printf(o, ",\"containerRuntimeVersion\":\"%s://1.0\","
	    "\"kubeletVersion\":\"%s\",\"kubeProxyVersion\":\"\","
	    "\"operatingSystem\":\"%s\",\"architecture\":\"%s\"}",
	    k->rt[0].name, KUBELET_VERSION, os, arch(u.machine));
}

/* Memory and disk as they are told: whole KiB. */
void
machine_has(const struct kubelet *k, int64_t out[KRES__COUNT])
{
	long cpus = pin_os_cores(), pages = sysconf(_SC_PHYS_PAGES), page =
	    sysconf(_SC_PAGESIZE);
	struct statvfs v;

	out[KRES_CPU] = (cpus > 0 ? cpus : 1) * INT64_C(1000);
	out[KRES_MEMORY] = pages > 0 ? (int64_t)pages * page / 1024 * 1024 :
	    0;
	out[KRES_STORAGE] = statvfs(k->data, &v) == 0 ? (int64_t)v.f_blocks *
	    (int64_t)v.f_frsize / 1024 * 1024 : 0;
}

static void
condition(struct pin_out *o, const char *type, int status, int64_t now_s,
    int64_t since_s, const char *reason, const char *message)
{
	char now[PIN_TIME_TEXT_MAX], since[PIN_TIME_TEXT_MAX];

	pin_time_format(now_s, now);
	pin_time_format(since_s, since);
	pin_out_printf(o, "%s{\"type\":\"%s\",\"status\":\"%s\","
	    "\"lastHeartbeatTime\":\"%s\",\"lastTransitionTime\":\"%s\","
	    "\"reason\":\"%s\",\"message\":\"%s\"}", strcmp(type,
	    "MemoryPressure") != 0 ? "," : "", type, status ? "True" :
	    "False", now, since, reason, message);
}

static const struct {
	const char	*type, *reason[2], *message[2];
} pressures[PRESSURE__COUNT] = {
	[PRESSURE_MEMORY] = { "MemoryPressure",
	    { "KubeletHasSufficientMemory", "KubeletHasInsufficientMemory" },
	    { "kubelet has sufficient memory available",
	    "kubelet has insufficient memory available" } },
	[PRESSURE_DISK] = { "DiskPressure",
	    { "KubeletHasNoDiskPressure", "KubeletHasDiskPressure" },
	    { "kubelet has no disk pressure", "kubelet has disk pressure" } },
	[PRESSURE_PID] = { "PIDPressure",
	    { "KubeletHasSufficientPID", "KubeletHasInsufficientPID" },
	    { "kubelet has sufficient PID available",
	    "kubelet has insufficient PID available" } },
};

static void
conditions(const struct kubelet *k, int64_t ready_since_s, struct pin_out *o)
{
	int64_t now_s = pin_host_wall(k->host) / NS, since_s;
	int kind, is_on;

	for (kind = 0; kind < PRESSURE__COUNT; kind++) {
		since_s = pressure_since(k, kind, &is_on);
		condition(o, pressures[kind].type, is_on, now_s, since_s > 0 ?
		    since_s : ready_since_s, pressures[kind].reason[is_on],
		    pressures[kind].message[is_on]);
	}
	is_on = !shutdown_has_begun(k);
	condition(o, "Ready", is_on, now_s, ready_since_s, is_on ?
	    "KubeletReady" : "KubeletNotReady", is_on ?
	    "kubelet is posting ready status" : "node is shutting down");
}

void
machine_status(const struct kubelet *k, int64_t ready_since_s,
    struct pin_out *o)
{
	char ip[64];
	uint32_t i;

	resources_write(k, o);
	pin_out_cstr(o, ",\"addresses\":[");
	for (i = 0; i < k->nips && i < 1; i++) {
		pin_addr_ip(&k->ips[i], ip);
		pin_out_printf(o, "{\"type\":\"InternalIP\",\"address\":"
		    "\"%s\"},", ip);
	}
	pin_out_printf(o, "{\"type\":\"Hostname\",\"address\":\"%s\"}],"
	    "\"conditions\":[", k->node);
	conditions(k, ready_since_s, o);
	pin_out_printf(o, "],\"daemonEndpoints\":{\"kubeletEndpoint\":"
	    "{\"Port\":%u}}", k->log_port);
	info(k, o);
	images_write(k, o);
	userns_write_handlers(k, o);
}
