/* SPDX-License-Identifier: BSD-2-Clause
 *
 * container.c -- starting, stopping and removing a container.
 * Work pool. Contract: pintle/runtime.h. */
#include "cri.h"

#include <signal.h>
#include <stdlib.h>

/* StopContainer kills after a timeout. The grace period is the agent's to keep,
 * so the runtime gets one that outlasts it. */
#define GRACE_S		(UINT64_C(365) * 86400)

/* ---- stopping --------------------------------------------------------- */

/* The reply comes only when the container has ended, so nobody waits for it. */
void
cri_send_stop(struct cri *cri, const char *cri_id, int is_graceful)
{
	struct cri_call *call = pin_xmalloc(sizeof(*call));

	cri_call_init(call, cri, RUNTIME_SERVICE "StopContainer", cri_id);
	if (is_graceful) {
		wire_put_number(&call->request, STOP_TIMEOUT, GRACE_S);
		call->timeout_ms = GRACE_S * 1000;
	}
	cri_call_detach(call);
}

int
cri_kill(void *self, const char *id, int signal, struct pin_err *err)
{
	struct cri_record container, *record;
	struct cri *cri = self;

	if (signal != SIGTERM && signal != SIGKILL)
		return (pin_err_set(err, PIN_EINVALID,
		    "CRI cannot send signal %d", signal));
	if (cri_find_running(cri, id, &container, NULL) != PIN_OK)
		return (PIN_OK);
	pthread_mutex_lock(&cri->lock);
	record = cri_record(cri, container.cri_id);
	if (record != NULL)
		record->is_stopping = 1;
	pthread_mutex_unlock(&cri->lock);
	cri_send_stop(cri, container.cri_id, signal == SIGTERM);
	return (PIN_OK);
}

int
cri_remove(void *self, const char *id, struct pin_err *err)
{
	struct cri_record container;
	int rc = cri_records_complete(self, err);

	if (rc != PIN_OK || !cri_find_container(self, id, &container))
		return (rc);
	rc = cri_call_on(self, RUNTIME_SERVICE "RemoveContainer",
	    container.cri_id, err);
	if (rc != PIN_OK && rc != PIN_ENOTFOUND)
		return (rc);
	cri_record_drop(self, container.cri_id);
	return (PIN_OK);
}

/* ---- starting --------------------------------------------------------- */

/* The container whose processes an ephemeral container wants to see. */
static int
find_target(struct cri_start *s, struct pin_err *err)
{
	const struct pin_container *c = s->container;
	struct pin_str name =
	    member_text(c->pod, c->spec, "targetContainerName");
	struct cri_records all;
	char prefix[CRI_ID_MAX];

	if (name.len == 0)
		return (PIN_OK);
	snprintf(prefix, sizeof(prefix), "%s-" PIN_SFMT "-", c->pod_uid,
	    PIN_SARG(name));
	all = cri_records_copy(s->cri);
	for (size_t i = 0; i < all.n; i++) {
		const char *id = all.at[i].state.id;

		if (all.at[i].phase == PHASE_RUNNING &&
		    pin_str_prefix(pin_str(id), prefix) &&
		    strchr(id + strlen(prefix), '-') == NULL)
			COPY_TEXT(s->target, pin_str(all.at[i].cri_id));
	}
	free(all.at);
	if (s->target[0] != '\0')
		return (PIN_OK);
	return (pin_err_set(err, PIN_ENOTFOUND, "targetContainerName: "
	    "container " PIN_SFMT " is not running", PIN_SARG(name)));
}

static int
send_create(const struct cri_start *s, const struct cri_record *sandbox,
    struct cri_record *made, struct pin_err *err)
{
	struct cri_call call;
	size_t config;
	int rc;

	cri_call_init(&call, s->cri, RUNTIME_SERVICE "CreateContainer",
	    sandbox->cri_id);
	config = wire_begin(&call.request, CREATE_CONFIG);
	rc = cri_put_container(s, &call.request, err);
	wire_end(&call.request, config);
	config = wire_begin(&call.request, CREATE_SANDBOX_CONFIG);
	cri_put_sandbox(s->cri, &s->pod, sandbox->attempt, &call.request);
	wire_end(&call.request, config);
	if (rc == PIN_OK)
		rc = cri_call_run(&call, err);
	if (rc == PIN_OK) {
		memset(made, 0, sizeof(*made));
		COPY_TEXT(made->cri_id, wire_get_text(call.reply, CRI_FIRST));
		COPY_TEXT(made->sandbox, pin_str(sandbox->cri_id));
		COPY_TEXT(made->state.id, pin_str(s->container->id));
		pthread_mutex_lock(&s->cri->lock);
		(void)cri_record_add(s->cri, made);
		pthread_mutex_unlock(&s->cri->lock);
	}
	cri_call_fini(&call);
	return (rc);
}

static int
create_container(struct cri *cri, const struct pin_container *c,
    struct cri_record *made, struct pin_err *err)
{
	struct cri_start s = { .cri = cri, .container = c };
	struct pin_str pod_dir = { c->dir, 0 };
	struct cri_record sandbox;
	struct cri_call image;
	char dir[CRI_PATH_MAX];
	int rc;

	if (!cri_find_sandbox(cri, c->pod_uid, &sandbox) ||
	    sandbox.phase != PHASE_RUNNING)
		return (pin_err_set(err, PIN_EAGAIN, "the pod has no sandbox"));
	pod_dir.len = (size_t)(strrchr(c->dir, '/') - c->dir);
	COPY_TEXT(dir, pod_dir);
	s.pod = (struct pin_sandbox){
		.uid = c->pod_uid,
		.namespace = c->pod_namespace,
		.name = c->pod_name,
		.hostname = c->hostname,
		.dir = dir,
		.pod = c->pod,
	};
	rc = cri_image_status(cri, pin_str(c->image), &image, &s.image, err);
	if (rc == PIN_OK)
		rc = find_target(&s, err);
	if (rc == PIN_OK)
		rc = send_create(&s, &sandbox, made, err);
	cri_call_fini(&image);
	return (rc);
}

/* An earlier attempt may have been cut off at any point. A container that did
 * start must not run a second time; one that did not is made anew. */
static int
prepare_container(struct cri *cri, const struct pin_container *c,
    struct cri_record *container, struct pin_err *err)
{
	int rc = cri_refuse_container(c, err);

	if (rc == PIN_OK && cri_find_container(cri, c->id, container)) {
		rc = cri_inspect(cri, container, err);
		if (rc != PIN_OK || cri_has_started(container))
			return (rc);
		rc = cri_remove(cri, c->id, err);
	}
	return (rc == PIN_OK ? create_container(cri, c, container, err) : rc);
}

int
cri_start(void *self, const struct pin_container *c, struct pin_err *err)
{
	struct cri_record container = { 0 };
	int rc = prepare_container(self, c, &container, err);

	if (rc == PIN_OK && !cri_has_started(&container)) {
		rc = cri_call_on(self, RUNTIME_SERVICE "StartContainer",
		    container.cri_id, err);
		if (rc == PIN_EIO) {
			(void)cri_remove(self, c->id, NULL);
			return (rc);
		}
		if (rc == PIN_OK)
			rc = cri_inspect(self, &container, err);
	}
	if (rc == PIN_OK || rc == PIN_EINVALID || rc == PIN_EAGAIN)
		return (rc);
	/* The program is not at fault: the container waits instead of failing,
	 * and the monitor finds out how far the request came. */
	cri_monitor_wake(self);
	err->code = PIN_ENOTFOUND;
	return (PIN_ENOTFOUND);
}
