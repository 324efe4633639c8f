/* SPDX-License-Identifier: BSD-2-Clause
 *
 * exec.c -- commands in a running container, and attaching to it.
 * The agent's task threads. Contract: pintle/runtime.h. */
#include "cri.h"

/* Keeps the last output_size bytes. */
static void
append_output(struct pin_run *run, struct pin_str text)
{
	size_t room = run->output_size, kept = run->output_len;
	size_t added = text.len < room ? text.len : room;

	if (added == 0)
		return;
	if (kept > room - added)
		kept = room - added;
	memmove(run->output, run->output + run->output_len - kept, kept);
	memcpy(run->output + kept, text.p + text.len - added, added);
	run->output_len = kept + added;
}

int
cri_run(void *self, const char *id, struct pin_run *run, struct pin_err *err)
{
	uint64_t seconds = ((uint64_t)run->timeout_ms + 999) / 1000;
	struct cri_record container;
	struct cri *cri = self;
	struct cri_call call;
	int rc = cri_find_running(cri, id, &container, err);

	if (rc != PIN_OK)
		return (rc);
	cri_call_init(&call, cri, RUNTIME_SERVICE "ExecSync", container.cri_id);
	cri_put_strings(&call.request, SYNC_COMMAND, run->command);
	wire_put_number(&call.request, SYNC_TIMEOUT, seconds);
	call.timeout_ms += seconds * 1000;
	rc = cri_call_run(&call, err);

	run->output_len = 0;
	append_output(run, wire_get_text(call.reply, SYNC_STDOUT));
	append_output(run, wire_get_text(call.reply, SYNC_STDERR));
	run->exit_code = (int32_t)wire_get_number(call.reply, SYNC_EXIT_CODE);
	/* A runtime that hangs says nothing about the container's health. */
	pthread_mutex_lock(&cri->lock);
	run->timed_out = rc == PIN_ETIMEOUT && !cri->is_hung;
	pthread_mutex_unlock(&cri->lock);
	cri_call_fini(&call);
	return (run->timed_out ? PIN_OK : rc);
}

/* A terminal has a single output. */
static uint32_t
merge_outputs(uint32_t wants)
{
	if ((wants & PIN_SESSION_TERMINAL) != 0)
		wants &= ~(uint32_t)PIN_SESSION_ERR;
	return (wants);
}

static void
put_flag(struct cri_call *call, uint32_t number, uint32_t flag)
{
	wire_put_number(&call->request, number, flag != 0);
}

/* Exec and Attach answer with the URL at which the streams are served. */
static int
open_streams(struct cri_call *call, uint32_t wants, struct pin_session *session,
    struct pin_err *err)
{
	int rc = cri_call_run(call, err);
	struct pin_str url = wire_get_text(call->reply, CRI_FIRST);

	if (rc == PIN_OK)
		rc = cri_session_open(call->cri, url, wants, session, err);
	cri_call_fini(call);
	return (rc);
}

int
cri_exec(void *self, const char *id, struct pin_session *session,
    struct pin_err *err)
{
	uint32_t wants = merge_outputs(session->wants);
	struct cri_record container;
	struct cri_call call;
	int rc = cri_find_running(self, id, &container, err);

	if (rc != PIN_OK)
		return (rc);
	cri_call_init(&call, self, RUNTIME_SERVICE "Exec", container.cri_id);
	cri_put_strings(&call.request, EXEC_COMMAND, session->command);
	put_flag(&call, EXEC_TTY, wants & PIN_SESSION_TERMINAL);
	put_flag(&call, EXEC_STDIN, wants & PIN_SESSION_IN);
	put_flag(&call, EXEC_STDOUT, wants & PIN_SESSION_OUT);
	put_flag(&call, EXEC_STDERR, wants & PIN_SESSION_ERR);
	return (open_streams(&call, wants, session, err));
}

int
cri_talk(void *self, const char *id, struct pin_session *session,
    struct pin_err *err)
{
	uint32_t wants = session->wants & ~(uint32_t)PIN_SESSION_TERMINAL;
	struct cri_record container;
	struct cri_call call;
	int rc = cri_find_running(self, id, &container, err);

	if (rc != PIN_OK)
		return (rc);
	if (container.has_tty)
		wants = merge_outputs(wants | PIN_SESSION_TERMINAL);
	if (!container.has_stdin)
		wants &= ~(uint32_t)PIN_SESSION_IN;
	cri_call_init(&call, self, RUNTIME_SERVICE "Attach", container.cri_id);
	put_flag(&call, ATTACH_TTY, wants & PIN_SESSION_TERMINAL);
	put_flag(&call, ATTACH_STDIN, wants & PIN_SESSION_IN);
	put_flag(&call, ATTACH_STDOUT, wants & PIN_SESSION_OUT);
	put_flag(&call, ATTACH_STDERR, wants & PIN_SESSION_ERR);
	return (open_streams(&call, wants, session, err));
}
