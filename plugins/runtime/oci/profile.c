/* SPDX-License-Identifier: BSD-2-Clause
 *
 * profile.c -- profiles that a pod names and the node has: filters of system
 * calls (DATA/seccomp/NAME, in the form of the OCI specification) and what
 * AppArmor has loaded.
 * Work pool. Contract: oci.h. What may be put there later is PIN_ENOTFOUND. */
#include "oci.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROFILE_MAX	((size_t)1 << 20)

/* The container's, else the pod's; 0: neither says. */
static pin_node
profile_of(const struct oci_start *s, const char *kind)
{
	pin_node n = pin_obj_get(s->c->pod, s->sec, kind);

	return (n != 0 && pin_obj_type(s->c->pod, n) != PIN_NULL ? n :
	    pin_obj_get(s->c->pod, s->pod_sec, kind));
}

static int
load_filter(struct oci_start *s, struct pin_str name, struct pin_err *err)
{
	char path[OCI_PATH_MAX];
	char *text = NULL;
	int rc;

	if (!s->o->program.seccomp)
		return (pin_err_set(err, PIN_EINVALID, "securityContext."
		    "seccompProfile.type: Localhost: %s is built without "
		    "seccomp", s->o->program.path));
	snprintf(path, sizeof(path), "%s/seccomp/" PIN_SFMT, s->o->data,
	    PIN_SARG(name));
	rc = pin_path_text(pin_env_host(s->o->env), path, PROFILE_MAX, &text,
	    err);
	if (rc == PIN_OK)
		rc = pin_obj_parse(NULL, text, strlen(text), &s->profile,
		    err);
	free(text);
	if (rc == PIN_OK && pin_obj_str(s->profile, pin_obj_get(s->profile,
	    pin_obj_root(s->profile), "defaultAction")).len == 0)
		rc = pin_err_set(err, PIN_EINVAL, "it has no defaultAction");
	if (rc != PIN_OK) {
		pin_err_wrap(err, "cannot load seccomp profile \"%s\"", path);
		err->code = PIN_ENOTFOUND;
	}
	return (rc == PIN_OK ? rc : PIN_ENOTFOUND);
}

int
oci_profiles(struct oci_start *s, struct pin_err *err)
{
	const struct pin_obj *o = s->c->pod;
	pin_node n;
	int rc = PIN_OK;

	if (o == NULL)
		return (PIN_OK);
	n = profile_of(s, "seccompProfile");
	if (!s->c->privileged && pin_str_is(pin_obj_str(o, pin_obj_get(o, n,
	    "type")), "Localhost"))
		rc = load_filter(s, pin_obj_str(o, pin_obj_get(o, n,
		    "localhostProfile")), err);
	n = profile_of(s, "appArmorProfile");
	return (rc != PIN_OK ? rc : oci_apparmor(s, pin_obj_str(o, pin_obj_get(
	    o, n, "type")), pin_obj_str(o, pin_obj_get(o, n,
	    "localhostProfile")), err));
}
