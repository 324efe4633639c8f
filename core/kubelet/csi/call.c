/* SPDX-License-Identifier: BSD-2-Clause
 *
 * call.c -- blocking calls to a driver or the API server. The calling task
 * sleeps while the agent's loop does the I/O.
 * Contract: every call ends by its deadline, or when the agent stops. */
#include <stdio.h>

#include "core/kubelet/csi/csi_int.h"

/* On the caller's stack; the loop owns it until is_done. */
struct csi_call {
	struct csi_call	*next;
	struct csi	*csi;
	struct pin_msg	 msg;
	struct pin_timer end;
	uint64_t	 timeout_ms;
	struct grpc_request *rpc;	/* one of these two */
	const struct api_request *request;
	struct http_pool *pool;
	struct grpc_call *grpc;
	struct api_call	 api;
	int		 is_done;
	int		 status;	/* gRPC's, or a PIN_E code */
	char		 why[PIN_ERR_TEXT_MAX];
	struct pin_buf	*answer;
};

static void
call_end(struct csi_call *call)
{
	struct csi *csi = call->csi;
	struct csi_call **at = &csi->calls;

	while (*at != call)
		at = &(*at)->next;
	*at = call->next;
	pin_timer_stop(&call->end);
	grpc_close(&call->grpc);
	http_pool_free(&call->pool);
	api_stop(&call->api);
	pthread_mutex_lock(&csi->lock);
	call->is_done = 1;
	pthread_cond_broadcast(&csi->call_ended);
	pthread_mutex_unlock(&csi->lock);
}

static void
on_end(struct pin_timer *timer)
{
	call_end(CSI_OWNER(timer, struct csi_call, end));
}

/* The caller wakes in a later turn of the loop, when the transport no longer
 * refers to its stack. */
static void
call_answered(struct csi_call *call, int status, const char *why)
{
	call->status = status;
	snprintf(call->why, sizeof(call->why), "%s", why);
	pin_timer_start(&call->end, 0);
}

static void
on_rpc_message(void *arg, struct grpc_call *grpc, struct pin_str message)
{
	struct csi_call *call = arg;

	(void)grpc;
	pin_buf_put(&call->answer);
	call->answer = pin_buf_copy(message.p, message.len);
}

static void
on_rpc_status(void *arg, struct grpc_call *grpc, int code, const char *text)
{
	(void)grpc;
	call_answered(arg, code, text);
}

static void
on_api_answer(struct api_call *api, const struct api_answer *answer)
{
	struct csi_call *call = api->arg;

	call->answer = pin_buf_copy(answer->body.p, answer->body.len);
	call_answered(call, answer->rc, answer->why);
}

static void
call_begin(struct pin_msg *msg)
{
	static const struct grpc_hear hear = {
		.message = on_rpc_message, .over = on_rpc_status
	};
	struct csi_call *call = CSI_OWNER(msg, struct csi_call, msg);
	struct csi *csi = call->csi;

	call->next = csi->calls;
	csi->calls = call;
	pin_timer_init(&call->end, csi->k->loop, on_end);
	pin_timer_start(&call->end, call->timeout_ms);
	if (csi->is_stopping) {
		call_end(call);
	} else if (call->rpc != NULL) {
		/* A connection for each call, since another process may have
		 * taken over the socket from one that hangs. */
		call->pool = http_pool_new(csi->k->loop);
		call->rpc->hear = &hear;
		call->rpc->arg = call;
		call->grpc = grpc_ask(call->pool, call->rpc);
	} else {
		call->api.done = on_api_answer;
		call->api.arg = call;
		call->api.flags = API_ANY;
		api_send(&csi->k->api, &call->api, call->request);
	}
}

/* Without an answer, the status stays as the caller has set it. */
static void
call_and_wait(struct csi_call *call)
{
	struct csi *csi = call->csi;

	snprintf(call->why, sizeof(call->why), "no answer within %u s",
	    (unsigned)(call->timeout_ms / 1000));
	call->msg.fn = call_begin;
	pthread_mutex_lock(&csi->lock);
	if (!csi->is_stopping) {
		pin_loop_post(csi->k->loop, &call->msg);
		while (!call->is_done)
			pthread_cond_wait(&csi->call_ended, &csi->lock);
	}
	pthread_mutex_unlock(&csi->lock);
}

void
csi_calls_cancel(struct csi *csi)
{
	while (csi->calls != NULL)
		call_end(csi->calls);
}

static int
is_well_formed(const struct pin_buf *message)
{
	struct wire field;
	int more;

	if (message == NULL)
		return (0);
	field = wire_of(csi_bytes(message));
	while ((more = wire_next(&field)) > 0)
		;
	return (more == 0);
}

int
csi_rpc(struct csi *csi, const struct pin_addr *to, const char *method,
    struct pin_out *message, uint64_t timeout_ms, struct pin_buf **answer,
    struct pin_err *err)
{
	struct http_place place = { .addr = *to, .host = "localhost",
	    .is_h2 = 1 };
	struct grpc_request rpc = { .to = &place, .method = method,
	    .first = PIN_STR(""), .is_last = 1, .timeout_ms = timeout_ms };
	struct csi_call call = { .csi = csi, .rpc = &rpc,
	    .timeout_ms = timeout_ms, .status = GRPC_DEADLINE_EXCEEDED };
	const char *why = call.why;

	if (message != NULL)
		rpc.first = (struct pin_str){ message->p, message->len };
	if (message != NULL && message->failed != PIN_OK) {
		call.status = GRPC_INVALID_ARGUMENT;
		why = "the request is too large";
	} else
		call_and_wait(&call);
	if (message != NULL)
		pin_out_fini(message);
	if (call.status == GRPC_OK && answer != NULL &&
	    !is_well_formed(call.answer)) {
		call.status = GRPC_INTERNAL;
		why = "the answer is malformed";
	}
	if (call.status != GRPC_OK)
		(void)pin_err_set(err, PIN_EUNAVAIL,
		    "%s: rpc error: code = %s desc = %s",
		    strrchr(method, '/') + 1, grpc_code_name(call.status), why);
	else if (answer != NULL)
		*answer = pin_buf_get(call.answer);
	pin_buf_put(&call.answer);
	return (call.status);
}

int
csi_api(struct csi *csi, const char *method, const char *target,
    struct pin_out *body, struct pin_obj **answer, struct pin_err *err)
{
	struct api_request request = { .method = method, .target = target };
	struct csi_call call = { .csi = csi, .request = &request,
	    .timeout_ms = CSI_QUERY_MS, .status = PIN_ETIMEOUT };
	int rc;

	if (body != NULL) {
		request.body = (struct pin_str){ body->p, body->len };
		request.type = strcmp(method, "PATCH") == 0 ?
		    API_STRATEGIC : API_JSON;
	}
	call_and_wait(&call);
	if (body != NULL)
		pin_out_fini(body);
	rc = call.status;
	if (rc == PIN_OK && call.answer == NULL)
		rc = PIN_ENOMEM;
	if (rc != PIN_OK)
		(void)pin_err_set(err, rc, "%s %s: %s", method, target,
		    call.why);
	else if (answer != NULL)
		rc = pin_obj_parse(NULL, csi_bytes(call.answer).p,
		    call.answer->len, answer, err);
	pin_buf_put(&call.answer);
	return (rc);
}
