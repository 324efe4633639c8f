/* SPDX-License-Identifier: BSD-2-Clause
 *
 * confine.c -- see confine.h. */
#include "confine.h"

#include <strings.h>

const char *const runtime_masked_paths[] = {
	"/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore",
	"/proc/keys", "/proc/latency_stats", "/proc/timer_list",
	"/proc/timer_stats", "/proc/sched_debug", "/proc/scsi", "/sys/firmware",
	"/sys/devices/virtual/powercap", NULL
};

const char *const runtime_read_only_paths[] = {
	"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys",
	"/proc/sysrq-trigger", NULL
};

const char *const runtime_caps[RUNTIME_CAPS] = {
	"CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "FOWNER", "FSETID",
	"KILL", "SETGID", "SETUID", "SETPCAP", "LINUX_IMMUTABLE",
	"NET_BIND_SERVICE", "NET_BROADCAST", "NET_ADMIN", "NET_RAW",
	"IPC_LOCK", "IPC_OWNER", "SYS_MODULE", "SYS_RAWIO", "SYS_CHROOT",
	"SYS_PTRACE", "SYS_PACCT", "SYS_ADMIN", "SYS_BOOT", "SYS_NICE",
	"SYS_RESOURCE", "SYS_TIME", "SYS_TTY_CONFIG", "MKNOD", "LEASE",
	"AUDIT_WRITE", "AUDIT_CONTROL", "SETFCAP", "MAC_OVERRIDE",
	"MAC_ADMIN", "SYSLOG", "WAKE_ALARM", "BLOCK_SUSPEND", "AUDIT_READ",
	"PERFMON", "BPF", "CHECKPOINT_RESTORE",
};

struct pin_str
runtime_cap_name(struct pin_str s)
{
	if (s.len > 4 && strncasecmp(s.p, "CAP_", 4) == 0) {
		s.p += 4;
		s.len -= 4;
	}
	return (s);
}

int
runtime_cap_is(struct pin_str s, const char *cap)
{
	return (s.len == strlen(cap) && strncasecmp(s.p, cap, s.len) == 0);
}

/* A name nobody knows would be passed over in silence. */
static int
check_caps(const struct pin_obj *o, pin_node caps, const char *what,
    struct pin_err *err)
{
	pin_node n = pin_obj_first(o, pin_obj_get(o, caps, what));
	struct pin_str s;
	size_t i;

	for (; n != 0; n = pin_obj_next(o, n)) {
		s = runtime_cap_name(pin_obj_str(o, n));
		for (i = 0; i < RUNTIME_CAPS; i++)
			if (runtime_cap_is(s, runtime_caps[i]))
				break;
		if (i == RUNTIME_CAPS && !runtime_cap_is(s, "ALL"))
			return (pin_err_set(err, PIN_EINVALID, "security"
			    "Context.capabilities.%s: " PIN_SFMT " is no "
			    "capability", what, PIN_SARG(pin_obj_str(o, n))));
	}
	return (PIN_OK);
}

int
runtime_check_caps(const struct pin_container *c, struct pin_err *err)
{
	const struct pin_obj *o = c->pod;
	pin_node caps;
	int rc;

	if (o == NULL)
		return (PIN_OK);
	caps = pin_obj_at(o, c->spec, "securityContext", "capabilities", NULL);
	rc = check_caps(o, caps, "add", err);
	return (rc == PIN_OK ? check_caps(o, caps, "drop", err) : rc);
}
