/* SPDX-License-Identifier: BSD-2-Clause
 *
 * oci -- runtime plugin: a container of an imported image, made by an OCI
 * runtime (crun, runc, ocijail) and watched by a shim (`pintle shim`), which
 * is its parent once the runtime has gone.
 *
 *	DATA/run/oci/ID/	the shim's files, config.json, overlay
 *	DATA/run/oci.state/	what the runtime itself keeps
 *	DATA/run/oci.pods/UID/	what the containers of a pod share
 *
 * Threads: shims.h. Contract: pintle/runtime.h. */
#include "oci.h"

#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shim/shim.h"

#define ARENA_MAX	((size_t)16 << 20)	/* of one start */
#define CONSOLE		"console"	/* socket, in the shim's directory */

static pin_open_fn oci_open;
static pin_close_fn oci_close;
static pin_runtime_attach_fn oci_attach;
static pin_runtime_image_fn oci_image;
static pin_runtime_start_fn oci_start;
static pin_runtime_kill_fn oci_kill;
static pin_runtime_remove_fn oci_remove;
static pin_runtime_list_fn oci_list;
static pin_runtime_run_fn oci_command;
static pin_runtime_exec_fn oci_session;
static pin_runtime_talk_fn oci_talk;
static pin_runtime_features_fn oci_features;
static pin_runtime_stats_fn oci_stats;
static pin_runtime_pull_fn oci_pull;
static pin_runtime_update_fn oci_update;
static pin_runtime_update_pod_fn oci_update_pod;
static pin_runtime_update_node_fn oci_update_node;
static pin_runtime_set_cpus_fn oci_set_cpus;

static const struct pin_runtime_ops oci_ops = {
	.size = sizeof(oci_ops),
	.attach = oci_attach,
	.image = oci_image,
	.start = oci_start,
	.kill = oci_kill,
	.remove = oci_remove,
	.list = oci_list,
	.run = oci_command,
	.exec = oci_session,
	.talk = oci_talk,
	.features = oci_features,
	.stats = oci_stats,
	.pull = oci_pull,
	.update = oci_update,
	.update_pod = oci_update_pod,
	.update_node = oci_update_node,
	.set_cpus = oci_set_cpus,
};

static const struct pin_option oci_options[] = {
	{ "program", PIN_OPT_STRING, 0, NULL, "the OCI runtime, a name or a "
	    "path; default: the first of crun, runc, ocijail in PATH", 0, 0 },
	{ "seccomp-default", PIN_OPT_BOOL, 0, "true", "the profile "
	    "RuntimeDefault also for pods that name none", 0, 0 },
	{ "apparmor-default", PIN_OPT_STRING, 0, NULL, "the loaded profile "
	    "of AppArmor that RuntimeDefault means; default: pintle-default, "
	    "which is built in", 0, 0 },
	{ "shim", PIN_OPT_PATH, PIN_OPTF_EXISTS, NULL,
	    "program that stands above a container; default: this one", 0,
	    0 },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

const struct pin_plugin pin_plugin = {
	PIN_PLUGIN_HEAD(RUNTIME),
	.flags = PIN_PLUGIN_BLOCKING | PIN_PLUGIN_RESIDENT,
	.name = "oci", .version = "1.0",
	.summary = "containers of imported images, by crun, runc or ocijail",
	.ops = &oci_ops, .options = oci_options,
	.open = oci_open, .close = oci_close,
};

/* ---- open, close ------------------------------------------------------- */

/* A filter is made by libseccomp, which a runtime may be built without. */
static void
look_at(const struct oci *o, struct oci_program *p, uint32_t kind)
{
	const char *argv[] = { p->path, "--version", NULL };

	p->kind = kind;
	if (p->path != NULL)
		p->seccomp = oci_says(o, argv, kind == OCI_CRUN ?
		    "+SECCOMP" : "libseccomp");
}

static int
programs_find(struct oci *o, const char *given, struct pin_err *err)
{
	static const char *const names[] = { "crun", "runc", "ocijail" };

	if (given != NULL)
		o->program.path = oci_find(given);
	for (size_t i = 0; given == NULL && i < PIN_LEN(names) &&
	    o->program.path == NULL; i++)
		o->program.path = oci_find(names[i]);
	if (o->program.path == NULL)
		return (pin_err_set(err, PIN_ECONFIG, "no %s in PATH",
		    given != NULL ? given : "crun, runc or ocijail"));
	look_at(o, &o->program, oci_kind(o->program.path));
	o->own_limits = o->cgroups.kind == CGROUP_HYBRID &&
	    o->program.kind == OCI_CRUN;
	return (PIN_OK);
}

static void oci_ended(void *arg, struct pin_container_state *);
static void oci_lost(void *arg, const char *id);

static int
oci_open(struct pin_env *env, const struct pin_conf *conf, void **self,
    struct pin_err *err)
{
	struct oci *o = pin_xcalloc(1, sizeof(*o));
	char root[OCI_PATH_MAX - 512], state[OCI_PATH_MAX - 512];
	const char *data = pin_env_data(env);
	int n, rc = PIN_OK;

	o->env = env;
	o->data = data;
	o->seccomp_default = pin_conf_bool(conf, "seccomp-default");
	o->apparmor_default = pin_conf_string(conf, "apparmor-default");
	cgroups_open(&o->cgroups, data);
	n = snprintf(root, sizeof(root), "%s/run", data);
	(void)snprintf(state, sizeof(state), "%s/run/oci.state", data);
	if (geteuid() != 0)
		rc = pin_err_set(err, PIN_ECONFIG, "the runtime oci takes "
		    "root; without, there is the runtime process");
	else if (n < 0 || n + 16 > (int)sizeof(root))
		rc = pin_err_set(err, PIN_ELIMIT, "%s: path too long", data);
	if (rc == PIN_OK)
		rc = programs_find(o, pin_conf_string(conf, "program"), err);
	if (rc == PIN_OK)
		rc = pin_path_mkdir(pin_env_host(env), root, err);
	if (rc == PIN_OK) {
		memcpy(root + n, "/oci", 5);
		rc = pin_path_mkdir(pin_env_host(env), root, err);
	}
	if (rc == PIN_OK)
		rc = pin_path_mkdir(pin_env_host(env), state, err);
	if (rc == PIN_OK) {
		o->state = pin_xstrdup(state);
		o->devices = oci_os_devices(o->cgroups.kind);
		o->shims.ended_fn = oci_ended;
		o->shims.lost_fn = oci_lost;
		o->shims.arg = o;
		rc = shims_open(&o->shims, env, root, pin_conf_string(conf,
		    "shim"), err);
		if (rc != PIN_OK)
			shims_close(&o->shims);
	}
	if (rc != PIN_OK) {
		free(o->program.path);
		free(o->state);
		free(o);
		return (rc);
	}
	pin_env_log(env, PIN_LOG_INFO, "containers by %s%s",
	    o->program.path, o->program.seccomp ? "" : ", without seccomp");
	*self = o;
	return (PIN_OK);
}

static void
oci_close(void *self)
{
	struct oci *o = self;

	shims_close(&o->shims);
	free(o->program.path);
	free(o->state);
	free(o);
}

static int
oci_attach(void *self, const struct pin_runtime_sink *sink,
    struct pin_err *err)
{
	struct oci *o = self;
	int rc = shims_attach(&o->shims, sink, err);

	if (rc == PIN_OK)
		oci_share_sweep(o);
	return (rc);
}

static uint32_t
oci_features(void *self)
{
	(void)self;
	return (runtime_os_features());
}

/* ---- images ------------------------------------------------------------ */

static int
no_host(struct pin_err *err)
{
	return (pin_err_set(err, PIN_ENOTFOUND, "image \"host\" is for the "
	    "runtime process only"));
}

static int
oci_pull(void *self, struct pin_image_pull *p, struct pin_err *err)
{
	struct oci *o = self;

	return (strcmp(p->image, "host") == 0 ? no_host(err) :
	    runtime_pull(&o->shims, p, err));
}

static int
oci_image(void *self, const char *image, const char *pull, char *resolved,
    size_t size, struct pin_err *err)
{
	struct oci *o = self;
	struct image_info info;
	int rc;

	(void)pull;			/* that is oci_pull's */
	if (strcmp(image, "host") == 0)
		return (no_host(err));
	rc = image_find(pin_env_host(o->env), o->data, image, &info, err);
	if (rc != PIN_OK)
		return (rc);
	snprintf(resolved, size, "%s", info.resolved);
	image_info_fini(&info);
	return (PIN_OK);
}

/* ---- start ------------------------------------------------------------- */

/* Of the network it has: the node's own are not a pod's to set. */
static int
check_sysctls(const struct oci_start *s, struct pin_err *err)
{
	const struct pin_obj *o = s->c->pod;
	pin_node n = o == NULL || s->c->netns != NULL ? 0 : pin_obj_first(o,
	    pin_obj_get(o, s->pod_sec, "sysctls"));
	struct pin_str name = { NULL, 0 };

	while (n != 0 && !pin_str_prefix(name = pin_obj_str(o, pin_obj_get(o,
	    n, "name")), "net"))
		n = pin_obj_next(o, n);
	return (n == 0 ? PIN_OK : pin_err_set(err, PIN_EINVALID, "spec."
	    "securityContext.sysctls: " PIN_SFMT ": this pod shares the "
	    "network of the node", PIN_SARG(name)));
}

static int
refuse(const struct oci_start *s, struct pin_err *err)
{
	const struct pin_container *c = s->c;
	int rc = PIN_OK;

	if (oci_os_seccomp(s) == OCI_SECCOMP_ASKED &&
	    !s->o->program.seccomp)
		rc = pin_err_set(err, PIN_EINVALID, "securityContext."
		    "seccompProfile.type: RuntimeDefault: %s is built without "
		    "seccomp", s->o->program.path);
	for (uint32_t i = 0; i < c->nmounts && rc == PIN_OK; i++)
		if ((runtime_mount_asks(c, i) & (RUNTIME_SLAVE |
		    RUNTIME_SHARED)) != 0)
			rc = runtime_os_shared(c->mounts[i].source, err);
	if (rc == PIN_OK)
		rc = check_sysctls(s, err);
	if (rc == PIN_OK)
		rc = runtime_check_caps(c, err);
	if (rc == PIN_OK)
		rc = runtime_refuse(c, "oci", err);
	return (rc == PIN_OK ? runtime_refuse_root(c, s->user.uid, err) : rc);
}

/* The first process of the container that this one came to look at. */
static int
find_target(struct oci_start *s, struct pin_err *err)
{
	const struct pin_container *c = s->c;
	char name[128];
	struct pin_str target = { NULL, 0 };

	if (c->pod != NULL)
		target = pin_obj_str(c->pod, pin_obj_get(c->pod, c->spec,
		    "targetContainerName"));
	if (target.len == 0)
		return (PIN_OK);
	snprintf(name, sizeof(name), PIN_SFMT, PIN_SARG(target));
	s->target = runtime_process_of(&s->o->shims, c->pod_uid, name);
	return (s->target > 0 ? PIN_OK : pin_err_set(err, PIN_ENOTFOUND,
	    "targetContainerName: container %s does not run", name));
}

static int
start_prepare(struct oci_start *s, struct pin_err *err)
{
	const struct pin_container *c = s->c;
	int rc;

	if (PIN_HAS(c, userns))
		s->userns = c->userns;
	if (c->pod != NULL) {
		s->pod_sec = pin_obj_at(c->pod, pin_obj_root(c->pod), "spec",
		    "securityContext", NULL);
		s->sec = pin_obj_get(c->pod, c->spec, "securityContext");
	}
	rc = image_find(pin_env_host(s->o->env), s->o->data, c->image,
	    &s->image, err);
	if (rc == PIN_OK)
		rc = image_user(&s->image, c->uid, c->gid, &s->user, err);
	if (rc == PIN_OK)
		rc = refuse(s, err);
	if (rc == PIN_OK)
		rc = oci_profiles(s, err);
	if (rc == PIN_OK)
		rc = find_target(s, err);
	if (rc == PIN_OK)
		rc = runtime_groups(c, &s->user, s->groups, &s->ngroups, err);
	if (rc == PIN_OK)
		rc = runtime_image_volumes(c, &s->image, s->arena,
		    &s->volumes, err);
	if (rc == PIN_OK)
		rc = image_argv(s->arena, &s->image, c->command, c->args,
		    &s->argv, err);
	return (rc == PIN_OK ? image_env(s->arena, &s->image, s->user.home,
	    c->env, &s->env, err) : rc);
}

static void
record(struct pin_out *out, char what, const char *value)
{
	pin_out_char(out, what);
	pin_out_put(out, value, strlen(value) + 1);
}

static void
spec_add_userns(const struct oci_start *s, const char *dir, struct pin_out *out)
{
	char text[OCI_PATH_MAX];

	snprintf(text, sizeof(text), "%s/" OCI_MAPPED, dir);
	record(out, 'm', text);
	record(out, 't', OCI_MAPPED_VIEW);
	record(out, 's', "");
	/* From inside, the OCI runtime may not give the node's pipes away. */
	snprintf(text, sizeof(text), "%u", s->userns->first_id + s->user.uid);
	record(out, 'w', text);
}

static void
spec_make(const struct oci_start *s, const char *dir, struct pin_out *out)
{
	const char *path = getenv("PATH");
	char text[OCI_PATH_MAX];

	record(out, 'a', s->o->program.path);
	record(out, 'a', "--root");
	record(out, 'a', s->o->state);
	record(out, 'a', "--log");
	snprintf(text, sizeof(text), "%s/runtime.log", dir);
	record(out, 'a', text);
	record(out, 'a', "run");
	record(out, 'a', "--detach");
	record(out, 'a', "--pid-file");
	snprintf(text, sizeof(text), "%s/init", dir);
	record(out, 'a', text);
	record(out, 'p', text);
	record(out, 'a', "--bundle");
	record(out, 'a', dir);
	if (oci_has_terminal(s)) {
		record(out, 'a', "--console-socket");
		record(out, 'a', CONSOLE);
		record(out, 'C', CONSOLE);
	}
	record(out, 'a', s->c->id);
	snprintf(text, sizeof(text), "PATH=%s", path != NULL ? path :
	    "/usr/sbin:/usr/bin:/sbin:/bin");
	record(out, 'e', text);
	record(out, 'l', s->c->log);
	runtime_standard_files(s->c, out);
	record(out, 'd', dir);
	if (s->userns != NULL)
		spec_add_userns(s, dir, out);
	snprintf(text, sizeof(text), "%d", (int)s->c->oom_score);
	record(out, 'O', text);
	if (!s->o->own_limits)
		return;
	/* With shared mounts the view would show up on the node. */
	if (oci_shares_mounts(s)) {
		record(out, 'B', "");
	} else {
		record(out, 'm', CGROUP_DIR);
		record(out, 't', OCI_CGROUP_VIEW);
	}
	record(out, 'm', CGROUP_DIR "/unified");
	record(out, 't', CGROUP_DIR);
	for (uint32_t i = 0; i < s->limits.n; i++)
		record(out, 'c', s->limits.join[i]);
}

/* The group is there before the program: whether it takes the limits, and
 * whether there is swap to be kept from, shows in it; that all end when one
 * does is said on v2 only. */
static int
limit(struct oci_start *s, struct pin_err *err)
{
	const struct pin_container *c = s->c;
	struct cgroup_limits *l = &s->limits;
	char names[256];

	cgroups_wanted(c, l);
	l->program = s->o->own_limits ? CGROUP_PROGRAM_UNIFIED :
	    CGROUP_PROGRAM_ALL;
	l->devices = s->o->own_limits && !c->privileged;
	if (oci_os_more_devices(c, l, err) != PIN_OK)
		return (err->code);
	cgroups_limit(&s->o->cgroups, c->id, l);
	if (!cgroups_unenforced(l, names, sizeof(names)))
		return (PIN_OK);
	return (pin_err_set(err, PIN_EINVALID,
	    "%s: the cgroups of this node do not take it (no controller of "
	    "that name, or not handed down)", names));
}

static int
start_run(struct oci_start *s, const char *dir, struct pin_err *err)
{
	char path[OCI_PATH_MAX], text[OCI_OUTPUT_MAX / 2];
	const char *id = s->c->id;
	struct pin_out spec;
	int rc;

	rc = oci_share(s, err);
	if (rc == PIN_OK)
		rc = runtime_note(&s->o->shims, id, "program",
		    s->o->program.path, err);
	if (rc == PIN_OK)
		rc = runtime_image_hold(&s->o->shims, id, &s->image, err);
	if (rc == PIN_OK)
		rc = runtime_note_stop(&s->o->shims, id, runtime_stop_signal(
		    s->c, &s->image), err);
	if (rc == PIN_OK && s->userns != NULL)
		rc = oci_os_mount_mapped(s, dir, err);
	else if (rc == PIN_OK)
		rc = oci_os_mount(s->image.root, dir, (int)
		    s->c->read_only_root, err);
	if (rc == PIN_OK)
		rc = limit(s, err);
	if (rc == PIN_OK)
		rc = oci_bundle(s, dir, err);
	if (rc != PIN_OK)
		return (rc);
	pin_out_init(&spec, NULL, SHIM_SPEC_MAX);
	spec_make(s, dir, &spec);
	rc = shims_run(&s->o->shims, id, &spec, err);
	pin_out_fini(&spec);
	if (s->userns != NULL)
		oci_os_unmount_mapped(dir);
	if (rc == PIN_OK)
		return (rc);
	snprintf(path, sizeof(path), "%s/runtime.log", dir);
	if (oci_log_text(path, text, sizeof(text)))
		rc = pin_err_set(err, PIN_EIO, "failed to create container: "
		    "%s", text);
	return (rc);
}

static int
oci_start(void *self, const struct pin_container *c, struct pin_err *err)
{
	struct oci_start s = { .o = self, .c = c };
	char dir[OCI_PATH_MAX];
	int rc;

	s.arena = pin_arena_new(ARENA_MAX);
	rc = s.arena != NULL ? start_prepare(&s, err) : pin_err_set(err,
	    PIN_ENOMEM, "out of memory");
	if (rc == PIN_OK && shims_alive(&s.o->shims, c->id))
		rc = pin_err_set(err, PIN_EEXISTS, "container %s runs",
		    c->id);
	else if (rc == PIN_OK) {
		rc = oci_remove(self, c->id, err);	/* what was left */
		if (rc == PIN_OK)
			rc = shims_make(&s.o->shims, c->id, err);
		if (rc == PIN_OK && shims_path(&s.o->shims, dir, c->id,
		    NULL) == PIN_OK)
			rc = start_run(&s, dir, err);
		if (rc != PIN_OK)
			(void)oci_remove(self, c->id, NULL);
	}
	image_info_fini(&s.image);
	pin_obj_free(&s.profile);
	if (s.arena != NULL)
		pin_arena_free(&s.arena);
	return (rc);
}

/* ---- kill, end, remove ------------------------------------------------- */

static int
oci_kill(void *self, const char *id, int sig, struct pin_err *err)
{
	struct oci *o = self;

	return (shims_signal(&o->shims, id, runtime_signal(&o->shims, id,
	    sig), err));
}

static void
oci_ended(void *arg, struct pin_container_state *state)
{
	const struct oci *o = arg;

	if (cgroups_oom(&o->cgroups, state))
		state->oom_killed = 1;
	/* Elsewhere they end with the first process of their namespace. */
	if (oci_is_shared(o, state->id))
		cgroups_kill(&o->cgroups, state->id);
}

/* The runtime's record of it and its cgroups. */
static void
runtime_delete(struct oci *o, const char *id)
{
	char program[OCI_PATH_MAX], path[OCI_PATH_MAX];
	const char *argv[] = { program, "--root", o->state, "delete",
	    "--force", id, NULL };
	struct pin_err err = PIN_ERR_INIT;

	/* Whoever removed that file left the container's other traces. */
	if (!shims_text(&o->shims, id, "program", program, sizeof(program)))
		snprintf(program, sizeof(program), "%s", o->program.path);
	if (snprintf(path, sizeof(path), "%s/%s", o->state, id) <
	    (int)sizeof(path) && access(path, F_OK) == 0 &&
	    oci_run(o, argv, &err) != PIN_OK)
		pin_env_log(o->env, PIN_LOG_WARN, "%s: %s", id, err.text);
	cgroups_remove(&o->cgroups, id);
	(void)image_tree_remove(o->state, id, NULL);
}

static void
oci_lost(void *arg, const char *id)
{
	struct oci *o = arg;

	runtime_delete(o, id);
	runtime_image_release(&o->shims, id);
}

static int
oci_remove(void *self, const char *id, struct pin_err *err)
{
	struct oci *o = self;
	int rc = shims_forget(&o->shims, id, err);
	char dir[OCI_PATH_MAX];

	if (rc != PIN_OK)
		return (rc);
	if (shims_path(&o->shims, dir, id, NULL) == PIN_OK &&
	    access(dir, F_OK) == 0) {
		runtime_delete(o, id);
		oci_os_unmount_mapped(dir);
		oci_os_unmount(dir);
		runtime_image_release(&o->shims, id);
	}
	rc = shims_erase(&o->shims, id, err);
	oci_share_leave(o, id);
	return (rc);
}

static int
oci_list(void *self, int (*emit)(void *, const struct pin_container_state *),
    void *arg, struct pin_err *err)
{
	struct oci *o = self;

	(void)err;
	return (shims_list(&o->shims, emit, arg));
}

static int
oci_command(void *self, const char *id, struct pin_run *r,
    struct pin_err *err)
{
	return (oci_exec(self, id, r, err));
}

static int
oci_session(void *self, const char *id, struct pin_session *s,
    struct pin_err *err)
{
	return (oci_exec_session(self, id, s, err));
}

static int
oci_talk(void *self, const char *id, struct pin_session *s,
    struct pin_err *err)
{
	struct oci *o = self;

	return (shims_session_talk(&o->shims, id, s, err));
}

static int
oci_stats(void *self, const char *id, struct pin_container_stats *s,
    struct pin_err *err)
{
	struct oci *o = self;

	return (runtime_stats(&o->shims, &o->cgroups, id, s, err));
}

static int
oci_update(void *self, const char *id, const struct pin_container_limits *l,
    struct pin_err *err)
{
	struct oci *o = self;

	return (runtime_update(&o->shims, &o->cgroups, id, l, err));
}

static int
oci_update_pod(void *self, const char *uid, const struct pin_pod_limits *l,
    struct pin_err *err)
{
	const struct oci *o = self;

	return (cgroups_change_pod(&o->cgroups, uid, l, err));
}

static int
oci_update_node(void *self, const struct pin_node_limits *l,
    struct pin_err *err)
{
	const struct oci *o = self;

	return (cgroups_change_node(&o->cgroups, l, err));
}

static int
oci_set_cpus(void *self, const char *id, const char *cpus,
    struct pin_err *err)
{
	const struct oci *o = self;

	return (cgroups_set_cpus(&o->cgroups, id, cpus, err));
}
