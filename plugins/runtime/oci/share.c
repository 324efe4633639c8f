/* SPDX-License-Identifier: BSD-2-Clause
 *
 * share.c -- what the containers of a pod share, from the start of the first to
 * the removal of the last: IPC always, processes with shareProcessNamespace.
 * For the latter `pintle hold` is the first process of them all, so that
 * containers may come and go.
 * Work pool, one start or removal a pod at a time.
 * Contract: oci.h; core/shim/shim.h, shim_hold. */
#include "oci.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define HOLD	"-hold"		/* no container is called so */
#define NOTE	"shared"	/* in the directory of one that shares */
#define UID_LEN	36

/* The agent's ids are "UID-NAME-ATTEMPT". Any other belongs to no pod. */
static int
has_pod(const char *id)
{
	return (strlen(id) > UID_LEN && id[UID_LEN] == '-');
}

static void
hold_id(const char *pod_uid, char out[128])
{
	snprintf(out, 128, "%s-" HOLD "-0", pod_uid);
}

static void
record(struct pin_out *out, char what, const char *value)
{
	pin_out_char(out, what);
	pin_out_put(out, value, strlen(value) + 1);
}

static int
hold_start(struct oci *o, const char *id, const struct pin_userns *userns,
    struct pin_err *err)
{
	char dir[OCI_PATH_MAX], path[OCI_PATH_MAX + 8];
	struct pin_out spec;
	int rc = shims_forget(&o->shims, id, err);

	if (rc == PIN_OK)
		rc = shims_erase(&o->shims, id, err);
	if (rc == PIN_OK)
		rc = shims_make(&o->shims, id, err);
	if (rc != PIN_OK || shims_path(&o->shims, dir, id, NULL) != PIN_OK)
		return (rc);
	pin_out_init(&spec, NULL, SHIM_SPEC_MAX);
	record(&spec, 'a', o->shims.shim);
	record(&spec, 'a', "hold");
	snprintf(path, sizeof(path), "%s/init", dir);
	record(&spec, 'a', path);
	if (userns != NULL)
		record(&spec, 'a', userns->path);
	record(&spec, 'p', path);
	record(&spec, 'd', dir);
	snprintf(path, sizeof(path), "%s/log", dir);
	record(&spec, 'l', path);
	record(&spec, 'O', "-998");
	rc = shims_run(&o->shims, id, &spec, err);
	pin_out_fini(&spec);
	if (rc != PIN_OK)
		(void)shims_erase(&o->shims, id, NULL);
	return (rc);
}

int
oci_share(struct oci_start *s, struct pin_err *err)
{
	const char *uid = s->c->pod_uid;
	char id[128];
	int rc = has_pod(s->c->id) ? oci_os_ipc_join(s, err) : PIN_OK;

	if (rc != PIN_OK || !oci_pod_says(s, "shareProcessNamespace"))
		return (rc);
	s->target = runtime_process_of(&s->o->shims, uid, HOLD);
	if (s->target <= 0) {
		hold_id(uid, id);
		rc = hold_start(s->o, id, s->userns, err);
		s->target = runtime_process_of(&s->o->shims, uid, HOLD);
	}
	if (rc == PIN_OK && s->target <= 0)
		rc = pin_err_set(err, PIN_EIO, "shareProcessNamespace: the "
		    "first process of the pod has ended");
	return (rc != PIN_OK ? rc : runtime_note(&s->o->shims, s->c->id, NOTE,
	    "", err));
}

int
oci_is_shared(const struct oci *o, const char *id)
{
	char path[OCI_PATH_MAX];

	return (shims_path(&o->shims, path, id, NOTE) == PIN_OK &&
	    access(path, F_OK) == 0);
}

struct others {
	const char	*pod;		/* its uid and the '-' behind it */
	size_t		 len;
	uint32_t	 n;
	const char	*hold;
	int		 held;
};

static int
count(void *arg, const char *id)
{
	struct others *q = arg;

	if (strcmp(id, q->hold) == 0)
		q->held = 1;
	else if (strncmp(id, q->pod, q->len) == 0)
		q->n++;
	return (0);
}

void
oci_share_leave(struct oci *o, const char *id)
{
	struct others q = { .pod = id, .len = UID_LEN + 1 };
	char uid[UID_LEN + 1], hold[128];

	if (!has_pod(id))
		return;
	memcpy(uid, id, UID_LEN);
	uid[UID_LEN] = '\0';
	hold_id(uid, hold);
	q.hold = hold;
	if (pin_path_list(pin_env_host(o->env), o->shims.root, count, &q,
	    NULL) != PIN_OK || q.n > 0)
		return;
	oci_os_ipc_remove(o, uid);
	if (!q.held)
		return;
	(void)shims_forget(&o->shims, hold, NULL);
	(void)shims_erase(&o->shims, hold, NULL);
}

static int
sweep_pod(void *arg, const char *uid)
{
	char id[128];

	hold_id(uid, id);
	oci_share_leave(arg, id);
	return (0);
}

void
oci_share_sweep(struct oci *o)
{
	char dir[OCI_PATH_MAX];

	snprintf(dir, sizeof(dir), "%s/" OCI_PODS, o->data);
	(void)pin_path_list(pin_env_host(o->env), dir, sweep_pod, o, NULL);
}
