/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sandbox.c -- the life of a pod's sandbox, which holds its namespaces and its
 * addresses. One that has died is replaced, but stays in the runtime for as
 * long as it holds ended containers, whose exit codes the agent still needs.
 * Work pool, one call at a time for a pod. Contract: pintle/runtime.h. */
#include "cri.h"

#include <stdlib.h>

/* ---- ending ----------------------------------------------------------- */

static int
remove_sandbox(struct cri *cri, const char *cri_id, struct pin_err *err)
{
	struct cri_records all;
	int rc;

	rc = cri_call_on(cri, RUNTIME_SERVICE "RemovePodSandbox", cri_id, err);
	if (rc != PIN_OK && rc != PIN_ENOTFOUND)
		return (rc);
	all = cri_records_copy(cri);
	for (size_t i = 0; i < all.n; i++)
		if (strcmp(all.at[i].sandbox, cri_id) == 0)
			cri_record_drop(cri, all.at[i].cri_id);
	free(all.at);
	cri_record_drop(cri, cri_id);
	return (PIN_OK);
}

/* Stopping kills its containers and releases its addresses. */
static int
end_sandbox(struct cri *cri, const char *cri_id, int is_orphan,
    struct pin_err *err)
{
	int rc;

	rc = cri_call_on(cri, RUNTIME_SERVICE "StopPodSandbox", cri_id, err);
	if (rc != PIN_OK && rc != PIN_ENOTFOUND)
		return (rc);
	if (!is_orphan && cri_count_containers(cri, cri_id, PHASE_ENDED) > 0)
		return (PIN_OK);
	return (remove_sandbox(cri, cri_id, err));
}

static int
end_sandboxes(struct cri *cri, const char *uid, int is_orphan,
    struct pin_err *err)
{
	struct cri_records all = cri_records_copy(cri);
	int rc = PIN_OK;

	for (size_t i = 0; i < all.n && rc == PIN_OK; i++) {
		const struct cri_record *r = &all.at[i];

		if (r->is_sandbox && strcmp(r->state.id, uid) == 0)
			rc = end_sandbox(cri, r->cri_id, is_orphan, err);
	}
	free(all.at);
	return (rc);
}

int
cri_sandbox_end(void *self, const char *uid, struct pin_err *err)
{
	/* A request that failed half-way may have left one unrecorded. */
	int rc = cri_relist(self, err);

	return (rc == PIN_OK ? end_sandboxes(self, uid, 0, err) : rc);
}

/* ---- pods that were deleted while no agent ran ------------------------ */

static int
is_among(const char *uid, const char *const *uids, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (strcmp(uids[i], uid) == 0)
			return (1);
	return (0);
}

int
cri_known(void *self, const char *const *uids, uint32_t n, struct pin_err *err)
{
	int rc = cri_records_complete(self, err);
	struct cri_records all = cri_records_copy(self);

	for (size_t i = 0; i < all.n && rc == PIN_OK; i++) {
		const char *uid = all.at[i].state.id;

		if (all.at[i].is_inherited && !is_among(uid, uids, n))
			rc = end_sandboxes(self, uid, 1, err);
	}
	free(all.at);
	return (rc);
}

/* ---- making ----------------------------------------------------------- */

/* containerd fills them into its CNI template, if it has one. */
static int
send_pod_cidrs(struct cri *cri, const char *cidrs, struct pin_err *err)
{
	struct cri_call call;
	size_t runtime, network;
	int rc;

	cri_call_init(&call, cri, RUNTIME_SERVICE "UpdateRuntimeConfig", NULL);
	runtime = wire_begin(&call.request, CRI_FIRST);
	network = wire_begin(&call.request, CRI_FIRST);
	wire_put_text(&call.request, CRI_FIRST, pin_str(cidrs));
	wire_end(&call.request, network);
	wire_end(&call.request, runtime);
	rc = cri_call_run(&call, err);
	cri_call_fini(&call);
	return (rc);
}

/* Without a network a sandbox can be neither made nor cleaned up. */
static int
check_network(struct cri *cri, struct pin_err *err)
{
	struct cri_call call;
	struct wire w;
	int rc;

	cri_call_init(&call, cri, RUNTIME_SERVICE "Status", NULL);
	rc = cri_call_run(&call, err);
	w = wire_of(wire_get_text(call.reply, RUNTIME_STATUS));
	while (wire_seek(&w, CRI_FIRST)) {
		struct pin_str type = wire_get_text(w.text, CONDITION_TYPE);
		struct pin_str why = wire_get_text(w.text, CONDITION_MESSAGE);

		if (pin_str_is(type, "NetworkReady") &&
		    wire_get_number(w.text, CONDITION_STATUS) == 0)
			rc = pin_err_set(err, PIN_EAGAIN, "the runtime's "
			    "network is not ready: " PIN_SFMT, PIN_SARG(why));
	}
	cri_call_fini(&call);
	return (rc);
}

static int
prepare_network(struct cri *cri, const char *cidrs, struct pin_err *err)
{
	int rc = check_network(cri, err);

	if (rc != PIN_EAGAIN || cidrs[0] == '\0')
		return (rc);
	rc = send_pod_cidrs(cri, cidrs, err);
	return (rc == PIN_OK ? check_network(cri, err) : rc);
}

static int
run_sandbox(struct cri *cri, const struct pin_sandbox *pod, uint32_t attempt,
    struct cri_record *made, struct pin_err *err)
{
	struct cri_call call;
	size_t config;
	int rc;

	cri_call_init(&call, cri, RUNTIME_SERVICE "RunPodSandbox", NULL);
	config = wire_begin(&call.request, RUN_CONFIG);
	cri_put_sandbox(cri, pod, attempt, &call.request);
	wire_end(&call.request, config);
	wire_put_text(&call.request, RUN_HANDLER, pin_str(cri->handler));
	rc = cri_call_run(&call, err);
	*made = (struct cri_record){ .is_sandbox = 1, .attempt = attempt };
	COPY_TEXT(made->cri_id, wire_get_text(call.reply, CRI_FIRST));
	COPY_TEXT(made->state.id, pin_str(pod->uid));
	cri_call_fini(&call);
	if (rc != PIN_OK) {
		cri_monitor_wake(cri);		/* it may exist all the same */
		return (rc);
	}
	pthread_mutex_lock(&cri->lock);
	(void)cri_record_add(cri, made);
	pthread_mutex_unlock(&cri->lock);
	rc = cri_inspect(cri, made, err);
	if (rc == PIN_OK && made->phase != PHASE_RUNNING)
		rc = pin_err_set(err, PIN_EIO, "the sandbox exited at once");
	return (rc);
}

/* The agent has to see the containers' exits before it asks again: they may
 * finish the pod, which then needs no new sandbox. */
static int
retire_sandbox(struct cri *cri, const struct cri_record *dead,
    struct pin_err *err)
{
	size_t running = cri_count_containers(cri, dead->cri_id, PHASE_RUNNING);
	int rc = end_sandboxes(cri, dead->state.id, 0, err);

	if (rc == PIN_OK && running > 0)
		rc = pin_err_set(err, PIN_EAGAIN, "the pod's sandbox has died");
	return (rc);
}

static int
ensure_sandbox(struct cri *cri, const struct pin_sandbox *pod,
    struct cri_record *sandbox, struct pin_err *err)
{
	uint32_t attempt = 0;
	int rc = PIN_OK;

	if (cri_find_sandbox(cri, pod->uid, sandbox)) {
		if (sandbox->phase == PHASE_NEW)
			rc = cri_inspect(cri, sandbox, err);
		if (rc != PIN_OK || sandbox->phase == PHASE_RUNNING)
			return (rc);
		attempt = sandbox->attempt + 1;
		rc = retire_sandbox(cri, sandbox, err);
	}
	if (rc == PIN_OK)
		rc = cri_refuse_pod(pod->pod, err);
	if (rc == PIN_OK && !pod_says(pod->pod, "hostNetwork"))
		rc = prepare_network(cri, pod->pod_cidrs, err);
	if (rc == PIN_OK)
		rc = run_sandbox(cri, pod, attempt, sandbox, err);
	return (rc);
}

int
cri_sandbox(void *self, const struct pin_sandbox *pod,
    struct pin_pod_net_result *net, struct pin_err *err)
{
	struct cri_record sandbox;
	int rc = cri_records_complete(self, err);

	if (rc == PIN_OK)
		rc = ensure_sandbox(self, pod, &sandbox, err);
	if (rc == PIN_OK)
		*net = sandbox.net;
	return (rc);
}
