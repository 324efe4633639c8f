/* SPDX-License-Identifier: BSD-2-Clause
 *
 * bundle.c -- config.json of one container: what is the same on every OS.
 * Work pool. Contract: OCI runtime specification 1.0, config.md. */
#include "oci.h"

#include <stdio.h>
#include <string.h>

/* What containerd gives a container that asks for nothing. */
static const char *const caps_default[] = {
	"CHOWN", "DAC_OVERRIDE", "FSETID", "FOWNER", "MKNOD", "NET_RAW",
	"SETGID", "SETUID", "SETFCAP", "SETPCAP", "NET_BIND_SERVICE",
	"SYS_CHROOT", "KILL", "AUDIT_WRITE",
};

/* Is cap in a list of the pod, or "ALL"? */
static int
listed(const struct pin_obj *o, pin_node list, const char *cap, int *all)
{
	struct pin_str s;
	pin_node n;
	int found = 0;

	*all = 0;
	for (n = pin_obj_first(o, list); n != 0; n = pin_obj_next(o, n)) {
		s = runtime_cap_name(pin_obj_str(o, n));
		*all |= runtime_cap_is(s, "ALL");
		found |= runtime_cap_is(s, cap);
	}
	return (found);
}

static int
is_default(const char *cap)
{
	for (size_t i = 0; i < PIN_LEN(caps_default); i++)
		if (strcmp(caps_default[i], cap) == 0)
			return (1);
	return (0);
}

/* All is what this agent has itself: a machine may keep some from it. */
static int
is_among_all(const char *cap)
{
	uint32_t i = 0;

	while (i < RUNTIME_CAPS && strcmp(runtime_caps[i], cap) != 0)
		i++;
	return (oci_os_has_cap(i));
}

/* As containerd reads add and drop: a named one wins over ALL. */
int
oci_has_cap(const struct oci_start *s, const char *cap)
{
	const struct pin_obj *o = s->c->pod;
	pin_node caps = o != NULL ? pin_obj_get(o, s->sec, "capabilities") : 0;
	int add_all = 0, drop_all = 0, add = 0, drop = 0;

	if (s->c->privileged)
		return (is_among_all(cap));
	if (o != NULL) {
		add = listed(o, pin_obj_get(o, caps, "add"), cap, &add_all);
		drop = listed(o, pin_obj_get(o, caps, "drop"), cap,
		    &drop_all);
	}
	/* Device nodes nobody restricts would open the node's disks. */
	if (strcmp(cap, "MKNOD") == 0 && !s->o->devices)
		return (0);
	if (drop)
		return (0);
	return (add || (add_all && is_among_all(cap)) || (is_default(cap) &&
	    !drop_all));
}

int
oci_has_terminal(const struct oci_start *s)
{
	const struct pin_obj *o = s->c->pod;

	return (o != NULL && pin_obj_true(o, pin_obj_get(o, s->c->spec,
	    "tty")));
}

/* Is spec.KEY true? */
int
oci_pod_says(const struct oci_start *s, const char *key)
{
	const struct pin_obj *o = s->c->pod;

	return (o != NULL && pin_obj_true(o, pin_obj_at(o, pin_obj_root(o),
	    "spec", key, NULL)));
}

static void
put_caps(const struct oci_start *s, struct pin_out *out, const char *set)
{
	uint32_t n = 0;

	pin_out_printf(out, "\"%s\":[", set);
	for (size_t i = 0; i < RUNTIME_CAPS; i++)
		if (oci_has_cap(s, runtime_caps[i]))
			pin_out_printf(out, "%s\"CAP_%s\"", n++ > 0 ? "," : "",
			    runtime_caps[i]);
	pin_out_char(out, ']');
}

void
oci_put_strings(struct pin_out *out, const char *const *v)
{
	pin_out_char(out, '[');
	for (size_t i = 0; v[i] != NULL; i++) {
		if (i > 0)
			pin_out_char(out, ',');
		pin_json_quote(out, pin_str(v[i]));
	}
	pin_out_char(out, ']');
}

static void
put_process(const struct oci_start *s, struct pin_out *out)
{
	const struct pin_container *c = s->c;
	const struct pin_obj *config = s->image.config;
	struct pin_str dir = pin_obj_str(config, pin_obj_get(config,
	    s->image.run, "WorkingDir"));
	pin_node esc = c->pod != NULL ? pin_obj_get(c->pod, s->sec,
	    "allowPrivilegeEscalation") : 0;

	pin_out_printf(out, "\"process\":{\"terminal\":%s,\"user\":{"
	    "\"uid\":%u,\"gid\":%u,\"additionalGids\":[",
	    oci_has_terminal(s) ? "true" : "false", s->user.uid, s->user.gid);
	for (uint32_t i = 0; i < s->ngroups; i++)
		pin_out_printf(out, "%s%u", i > 0 ? "," : "", s->groups[i]);
	pin_out_cstr(out, "]},\"args\":");
	oci_put_strings(out, s->argv);
	pin_out_cstr(out, ",\"env\":");
	oci_put_strings(out, s->env);
	pin_out_cstr(out, ",\"cwd\":");
	pin_json_quote(out, c->workdir != NULL && c->workdir[0] != '\0' ?
	    pin_str(c->workdir) : dir.len > 0 && dir.p[0] == '/' ? dir :
	    PIN_STR("/"));
	pin_out_cstr(out, ",\"capabilities\":{");
	put_caps(s, out, "bounding");
	pin_out_char(out, ',');
	put_caps(s, out, "effective");
	pin_out_char(out, ',');
	put_caps(s, out, "permitted");
	pin_out_char(out, '}');
	if (s->apparmor[0] != '\0') {
		pin_out_cstr(out, ",\"apparmorProfile\":");
		pin_json_quote(out, pin_str(s->apparmor));
	}
	pin_out_printf(out, ",\"noNewPrivileges\":%s}", esc != 0 &&
	    pin_obj_type(c->pod, esc) == PIN_FALSE ? "true" : "false");
}

int
oci_bundle(const struct oci_start *s, const char *dir, struct pin_err *err)
{
	struct pin_out out;
	int rc;

	pin_out_init(&out, NULL, OCI_CONFIG_MAX);
	pin_out_cstr(&out, "{\"ociVersion\":\"1.0.0\",");
	put_process(s, &out);
	pin_out_printf(&out, ",\"root\":{\"path\":\"%s\",\"readonly\":%s}",
	    s->userns != NULL ? OCI_MAPPED_VIEW "/root" : "root",
	    s->c->read_only_root ? "true" : "false");
	if (s->c->hostname != NULL && !oci_pod_says(s, "hostNetwork")) {
		pin_out_cstr(&out, ",\"hostname\":");
		pin_json_quote(&out, pin_str(s->c->hostname));
	}
	rc = oci_os_config(s, dir, &out, err);
	pin_out_cstr(&out, "}\n");
	pin_out_char(&out, '\0');
	if (rc == PIN_OK && out.failed != PIN_OK)
		rc = pin_err_set(err, out.failed, "command and environment "
		    "are too long");
	if (rc == PIN_OK)
		rc = runtime_note(&s->o->shims, s->c->id, "config.json", out.p,
		    err);
	pin_out_fini(&out);
	return (rc);
}

int
oci_shares_mounts(const struct oci_start *s)
{
	for (uint32_t i = 0; i < s->c->nmounts; i++)
		if ((runtime_mount_asks(s->c, i) & RUNTIME_SHARED) != 0)
			return (1);
	return (0);
}
