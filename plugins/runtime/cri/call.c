/* SPDX-License-Identifier: BSD-2-Clause
 *
 * call.c -- unary gRPC calls for threads that may block. The call is posted to
 * the plugin's loop, and its thread waits until the loop marks it done.
 * Contract: cri.h. Every call has a deadline. */
#include "cri.h"

#include <stdlib.h>

#define PULL_TICK_MS	250	/* how often a pull's owner may give up */

/* containerd answers this, with code Unknown, while it loads its state. */
#define STARTING_UP	"server is not initialized yet"

/* ---- on the loop ------------------------------------------------------ */

static void
complete(struct cri_call *call)
{
	struct cri *cri = call->cri;
	struct cri_call **link = &cri->calls;

	while (*link != call)
		link = &(*link)->next;
	*link = call->next;
	pin_timer_stop(&call->tick);
	grpc_close(&call->grpc);
	if (call->is_detached) {
		if (call->err.code == PIN_EIO)
			pin_env_log(cri->env, PIN_LOG_WARN, "%s: %s",
			    call->method, call->err.text);
		cri_call_fini(call);
		free(call);
		return;
	}
	pthread_mutex_lock(&cri->lock);
	call->is_done = 1;
	pthread_cond_broadcast(&cri->changed);
	pthread_mutex_unlock(&cri->lock);
}

static void
cancel(struct cri_call *call)
{
	(void)pin_err_set(&call->err, PIN_ECANCELED, "the call was canceled");
	complete(call);
}

void
cri_calls_cancel(struct cri *cri)
{
	struct cri_call *call, *next;

	for (call = cri->calls; call != NULL; call = next) {
		next = call->next;
		cancel(call);
	}
}

static void
on_message(void *arg, struct grpc_call *grpc, struct pin_str message)
{
	struct cri_call *call = arg;

	(void)grpc;
	pin_out_str(&call->received, message);
}

static int
is_whole(const struct pin_out *message)
{
	struct wire w = wire_of((struct pin_str){ message->p, message->len });
	int rc;

	while ((rc = wire_next(&w)) > 0)
		continue;
	return (rc == 0 && message->failed == PIN_OK);
}

static void
on_status(void *arg, struct grpc_call *grpc, int code, const char *text)
{
	struct cri_call *call = arg;
	struct pin_err *err = &call->err;
	const char *name = strrchr(call->method, '/') + 1;
	const char *path = call->cri->socket.addr.path;

	(void)grpc;
	if (code == GRPC_OK) {
		if (!is_whole(&call->received))
			(void)pin_err_set(err, PIN_EIO,
			    "%s at %s: malformed reply", name, path);
	} else if (code == GRPC_UNAVAILABLE || strcmp(text, STARTING_UP) == 0) {
		(void)pin_err_set(err, PIN_EUNAVAIL, "the container runtime "
		    "at %s is unavailable: %s", path, text);
		atomic_store(&call->cri->was_interrupted, 1);
		if (!call->is_listing)
			cri_monitor_wake(call->cri);
	} else if (code == GRPC_UNIMPLEMENTED) {
		(void)pin_err_set(err, PIN_EIO,
		    "%s does not serve %s of CRI v1: %s", path, name, text);
	} else if (code == GRPC_DEADLINE_EXCEEDED) {
		(void)pin_err_set(err, PIN_ETIMEOUT,
		    "%s at %s timed out: %s", name, path, text);
	} else {
		int rc = code == GRPC_NOT_FOUND ? PIN_ENOTFOUND : PIN_EIO;

		(void)pin_err_set(err, rc, "%s", text);
	}
	complete(call);
}

/* CRI does not say how far a pull has come. */
static void
on_tick(struct pin_timer *timer)
{
	struct cri_call *call = OWNER_OF(timer, struct cri_call, tick);

	if (call->pull->progress(call->pull->arg, 0, 0) != 0)
		cancel(call);
	else
		pin_timer_start(timer, PULL_TICK_MS);
}

static void
on_begin(struct pin_msg *msg)
{
	static const struct grpc_hear hear = { on_message, on_status, NULL };
	struct cri_call *call = OWNER_OF(msg, struct cri_call, begin);
	struct cri *cri = call->cri;
	struct grpc_request request = {
		.to = &cri->socket,
		.method = call->method,
		.first = { call->request.p, call->request.len },
		.is_last = 1,
		.timeout_ms = call->timeout_ms,
		.message_max = CRI_MESSAGE_MAX,
		.hear = &hear,
		.arg = call,
	};

	call->next = cri->calls;
	cri->calls = call;
	pin_timer_init(&call->tick, cri->loop, on_tick);
	if (cri->pool == NULL) {
		cancel(call);
		return;
	}
	call->grpc = grpc_ask(cri->pool, &request);
	if (call->pull != NULL && call->pull->progress != NULL)
		pin_timer_start(&call->tick, PULL_TICK_MS);
}

/* ---- other threads ---------------------------------------------------- */

void
cri_call_init(struct cri_call *call, struct cri *cri, const char *method,
    const char *cri_id)
{
	memset(call, 0, sizeof(*call));
	call->cri = cri;
	call->method = method;
	call->timeout_ms = cri->timeout_ms;
	call->begin.fn = on_begin;
	pin_out_init(&call->request, NULL, CRI_MESSAGE_MAX);
	pin_out_init(&call->received, NULL, CRI_MESSAGE_MAX);
	if (cri_id != NULL)
		wire_put_text(&call->request, CRI_FIRST, pin_str(cri_id));
}

int
cri_call_run(struct cri_call *call, struct pin_err *err)
{
	struct cri *cri = call->cri;

	if (call->request.failed != PIN_OK)
		return (pin_err_set(err, PIN_ELIMIT, "%s: the request exceeds "
		    "%u bytes", call->method, CRI_MESSAGE_MAX));
	pthread_mutex_lock(&cri->lock);
	/* A runtime that hangs must not tie up the agent's few workers. */
	if (cri->is_hung && !call->is_listing) {
		(void)pin_err_set(&call->err, PIN_EUNAVAIL, "the container "
		    "runtime at %s does not answer", cri->socket.addr.path);
	} else {
		pin_loop_post(cri->loop, &call->begin);
		while (!call->is_done)
			pthread_cond_wait(&cri->changed, &cri->lock);
	}
	pthread_mutex_unlock(&cri->lock);
	if (call->err.code != PIN_OK)
		return (pin_err_set(err, call->err.code, "%s", call->err.text));
	call->reply = (struct pin_str){ call->received.p, call->received.len };
	return (PIN_OK);
}

void
cri_call_fini(struct cri_call *call)
{
	pin_out_fini(&call->request);
	pin_out_fini(&call->received);
}

void
cri_call_detach(struct cri_call *call)
{
	call->is_detached = 1;
	pin_loop_post(call->cri->loop, &call->begin);
}

int
cri_call_on(struct cri *cri, const char *method, const char *cri_id,
    struct pin_err *err)
{
	struct cri_call call;
	int rc;

	cri_call_init(&call, cri, method, cri_id);
	rc = cri_call_run(&call, err);
	cri_call_fini(&call);
	return (rc);
}

struct pin_obj *
cri_verbose_info(struct pin_str reply, const char *key)
{
	struct pin_str json = wire_get_entry(reply, CRI_INFO, key);
	struct pin_obj *info = NULL;

	if (json.len > 0)
		(void)pin_obj_parse(NULL, json.p, json.len, &info, NULL);
	return (info);
}
