/* SPDX-License-Identifier: BSD-2-Clause
 *
 * security.c -- the securityContext of a container and of its pod as a
 * LinuxContainerSecurityContext.
 * Pure. Contract: cri.h. */
#include "cri.h"

#include "plugins/runtime/common/confine.h"

/* The container's setting, else the pod's. */
static pin_node
setting(const struct pin_container *c, const char *key)
{
	const struct pin_obj *o = c->pod;
	pin_node own = pin_obj_at(o, c->spec, "securityContext", key, NULL);

	if (own != 0)
		return (own);
	return (pin_obj_get(o, pod_spec(o, "securityContext"), key));
}

static void
put_id(struct pin_out *out, uint32_t number, int64_t id)
{
	size_t wrapper = wire_begin(out, number);

	wire_put_number(out, CRI_FIRST, (uint64_t)id);
	wire_end(out, wrapper);
}

/* CRI takes a group only together with a user. With neither, the runtime
 * applies both from the image. */
static int
put_user(const struct cri_start *s, struct pin_out *out, struct pin_err *err)
{
	const struct pin_container *c = s->container;
	struct pin_str name = wire_get_text(s->image, IMAGE_USER_NAME);
	struct pin_str number = wire_get_text(s->image, IMAGE_UID);
	int64_t image_uid = (int64_t)wire_get_number(number, CRI_FIRST);

	if (c->gid >= 0)
		put_id(out, SECURITY_GID, c->gid);
	if (c->uid >= 0) {
		put_id(out, SECURITY_UID, c->uid);
		return (PIN_OK);
	}
	if (name.len == 0) {
		if (c->gid >= 0)
			put_id(out, SECURITY_UID, image_uid);
		/* The kernel sees 32 bits: 4294967296 is root as well. */
		return (runtime_refuse_root(c, (uint32_t)image_uid, err));
	}
	if (c->gid >= 0)
		wire_put_text(out, SECURITY_USER_NAME, name);
	if (!pin_obj_true(c->pod, setting(c, "runAsNonRoot")))
		return (PIN_OK);
	return (pin_err_set(err, PIN_ENOTFOUND, "runAsNonRoot cannot be "
	    "checked: the image's user \"" PIN_SFMT "\" is not a number",
	    PIN_SARG(name)));
}

static int
put_groups(const struct pin_container *c, struct pin_out *out,
    struct pin_err *err)
{
	static const struct image_user left_to_runtime;
	uint32_t groups[RUNTIME_GROUPS_MAX], n;
	int rc = runtime_groups(c, &left_to_runtime, groups, &n, err);

	for (uint32_t i = 0; i < n; i++)
		wire_put_number(out, SECURITY_GROUPS, groups[i]);
	return (rc);
}

static void
put_capabilities(const struct pin_container *c, struct pin_out *out)
{
	const struct pin_obj *o = c->pod;
	pin_node lists = setting(c, "capabilities");
	size_t message = wire_begin(out, SECURITY_CAPABILITIES);

	FOR_EACH(n, o, pin_obj_get(o, lists, "add"))
		wire_put_text(out, CAPABILITY_ADD,
		    runtime_cap_name(pin_obj_str(o, n)));
	FOR_EACH(n, o, pin_obj_get(o, lists, "drop"))
		wire_put_text(out, CAPABILITY_DROP,
		    runtime_cap_name(pin_obj_str(o, n)));
	wire_end(out, message);
}

/* An absent profile is written as RuntimeDefault. */
static void
put_profile(const struct pin_obj *o, pin_node profile, const char *name_prefix,
    uint32_t number, struct pin_out *out)
{
	struct pin_str type = member_text(o, profile, "type");
	size_t message = wire_begin(out, number), name;

	if (pin_str_is(type, "Unconfined")) {
		wire_put_number(out, PROFILE_TYPE, PROFILE_UNCONFINED);
	} else if (pin_str_is(type, "Localhost")) {
		wire_put_number(out, PROFILE_TYPE, PROFILE_LOCALHOST);
		name = wire_begin(out, PROFILE_NAME);
		pin_out_cstr(out, name_prefix);
		pin_out_str(out, member_text(o, profile, "localhostProfile"));
		wire_end(out, name);
	}
	wire_end(out, message);
}

static void
put_profiles(const struct cri_start *s, struct pin_out *out)
{
	const struct pin_container *c = s->container;
	pin_node seccomp = setting(c, "seccompProfile");
	pin_node apparmor = setting(c, "appArmorProfile");
	char dir[CRI_PATH_MAX];

	snprintf(dir, sizeof(dir), "%s/seccomp/", pin_env_data(s->cri->env));
	if (seccomp != 0 || s->cri->seccomp_default)
		put_profile(c->pod, seccomp, dir, SECURITY_SECCOMP, out);
	if (apparmor != 0)
		put_profile(c->pod, apparmor, "", SECURITY_APPARMOR, out);
}

int
cri_put_security(const struct cri_start *s, struct pin_out *out,
    struct pin_err *err)
{
	const struct pin_container *c = s->container;
	pin_node escalation = setting(c, "allowPrivilegeEscalation");
	struct pin_str proc = pin_obj_str(c->pod, setting(c, "procMount"));
	int rc = runtime_check_caps(c, err);

	if (rc == PIN_OK)
		rc = put_user(s, out, err);
	if (rc == PIN_OK)
		rc = put_groups(c, out, err);
	put_capabilities(c, out);
	put_profiles(s, out);
	cri_put_namespaces(c->pod, s->target, SECURITY_NAMESPACES, out);
	wire_put_number(out, SECURITY_PRIVILEGED, c->privileged);
	wire_put_number(out, SECURITY_READ_ONLY_ROOT, c->read_only_root);
	if (pin_obj_type(c->pod, escalation) == PIN_FALSE)
		wire_put_number(out, SECURITY_NO_NEW_PRIVILEGES, 1);
	if (!c->privileged && !pin_str_is(proc, "Unmasked")) {
		cri_put_strings(out, SECURITY_MASKED_PATHS,
		    runtime_masked_paths);
		cri_put_strings(out, SECURITY_READ_ONLY_PATHS,
		    runtime_read_only_paths);
	}
	return (rc);
}
