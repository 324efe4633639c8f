/* SPDX-License-Identifier: BSD-2-Clause
 *
 * apparmor.c -- chooses a container's AppArmor profile, and loads the built-in
 * one when the first container needs it.
 * Work pool. Contract: oci.h; apparmor.d(5). */
#include "oci.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/program.h"

#define ENABLED_FILE	"/sys/module/apparmor/parameters/enabled"
#define LOADED_FILE	"/sys/kernel/security/apparmor/profiles"
#define FIELD		"securityContext.appArmorProfile"
#define BUILT_IN	"pintle-default"
#define PARSER_MS	60000

/* What is not allowed here is forbidden: mounts, and signalling or tracing
 * processes with another profile. It includes no file of the distribution. */
static const char built_in_profile[] =
    "profile " BUILT_IN " flags=(attach_disconnected,mediate_deleted) {\n"
    "  capability, file, network, unix, umount,\n"
    "  signal (receive),\n"
    "  ptrace (readby, tracedby),\n"
    /* The pattern also matches when it is stacked on the OCI runtime's. */
    "  signal (send) peer=" BUILT_IN "{,//&*},\n"
    "  ptrace (read, trace) peer=" BUILT_IN "{,//&*},\n"
    "  deny /proc/{kcore,sysrq-trigger} rw,\n"
    "  deny /proc/{acpi,bus,fs,irq,scsi}/** w,\n"
    "  deny /proc/sys/{abi,debug,dev,fs,vm}/** w,\n"
    "  deny /proc/sys/kernel/{[^s],s[^h]}** w,\n"	/* all but shm* */
    "  deny /sys/{block,bus,class,devices,kernel,module,power}/** w,\n"
    "  deny /sys/{firmware,kernel/security}/** rw,\n"
    "}\n";

/* Containers that start together wait for one parser. */
static pthread_mutex_t load_lock = PTHREAD_MUTEX_INITIALIZER;

static int
is_enabled(void)
{
	FILE *f = fopen(ENABLED_FILE, "re");
	int on = f != NULL && fgetc(f) == 'Y';

	if (f != NULL)
		(void)fclose(f);
	return (on);
}

/* A line is "NAME (enforce)". */
static int
is_loaded(const char *name)
{
	FILE *f = fopen(LOADED_FILE, "re");
	size_t len = strlen(name);
	char line[1024];
	int found = 0;

	if (f == NULL)
		return (0);
	while (!found && fgets(line, sizeof(line), f) != NULL)
		found = strncmp(line, name, len) == 0 &&
		    strncmp(line + len, " (", 2) == 0;
	(void)fclose(f);
	return (found);
}

static int
load_built_in(struct pin_err *err)
{
	char *path = program_find("apparmor_parser");
	const char *argv[] = { path, "--replace", "--skip-cache", "--quiet",
	    NULL };
	struct program parser = {
		.argv = argv,
		.input = built_in_profile,
		.input_len = sizeof(built_in_profile) - 1,
		.timeout_ms = PARSER_MS,
	};
	int rc;

	if (path == NULL)
		return (pin_err_set(err, PIN_ENOTFOUND, "apparmor_parser is "
		    "not installed"));
	rc = program_run(&parser, err);
	free(path);
	return (rc);
}

/* A pod that has not asked for it runs unconfined when it cannot be loaded. */
static int
use_built_in(struct oci_start *s, int is_required, struct pin_err *err)
{
	struct pin_err why = PIN_ERR_INIT;
	int rc;

	pthread_mutex_lock(&load_lock);
	rc = is_loaded(BUILT_IN) ? PIN_OK : load_built_in(&why);
	pthread_mutex_unlock(&load_lock);
	if (rc == PIN_OK)
		snprintf(s->apparmor, sizeof(s->apparmor), BUILT_IN);
	else if (is_required)
		return (pin_err_set(err, PIN_ENOTFOUND, FIELD ": cannot load "
		    "the profile " BUILT_IN ": %s", why.text));
	else if (rc != PIN_ENOTFOUND)
		pin_env_log(s->o->env, PIN_LOG_WARN, "container %s runs "
		    "without AppArmor: %s", s->c->id, why.text);
	return (PIN_OK);
}

int
oci_apparmor(struct oci_start *s, struct pin_str type, struct pin_str name,
    struct pin_err *err)
{
	int is_required = type.len > 0;

	if (pin_str_is(type, "Unconfined") || s->c->privileged)
		return (PIN_OK);
	if (!is_enabled()) {
		if (!is_required)
			return (PIN_OK);
		return (pin_err_set(err, PIN_EINVALID, FIELD ": AppArmor is "
		    "not enabled on the host"));
	}
	if (!pin_str_is(type, "Localhost")) {
		if (s->o->apparmor_default == NULL)
			return (use_built_in(s, is_required, err));
		name = pin_str(s->o->apparmor_default);
	}
	if (name.len >= sizeof(s->apparmor))
		return (pin_err_set(err, PIN_EINVALID, FIELD ": its name is "
		    "too long"));
	snprintf(s->apparmor, sizeof(s->apparmor), PIN_SFMT, PIN_SARG(name));
	if (!is_loaded(s->apparmor))
		return (pin_err_set(err, PIN_ENOTFOUND, FIELD ": profile "
		    "\"%s\" is not loaded", s->apparmor));
	return (PIN_OK);
}
