/* SPDX-License-Identifier: BSD-2-Clause
 *
 * inspect.c -- brings the records in line with the runtime. A listing shows
 * what has changed; the status of each changed item gives the details.
 * Any thread but the loop, several at once. Contract: cri.h. */
#include "cri.h"

#include <stdlib.h>

#include "core/net/ip.h"

#define LIST_MS		20000	/* then the runtime counts as hung */
#define EXIT_CODE_LOST	137

static int
sandbox_phase(struct pin_str sandbox)
{
	uint64_t state = wire_get_number(sandbox, SANDBOX_STATE);

	return (state == SANDBOX_READY ? PHASE_RUNNING : PHASE_ENDED);
}

static int
container_phase(uint64_t state)
{
	if (state == STATE_RUNNING)
		return (PHASE_RUNNING);
	return (state == STATE_EXITED ? PHASE_ENDED : PHASE_NEW);
}

/* ---- one item --------------------------------------------------------- */

static void
add_address(struct pin_pod_net_result *net, struct pin_str text)
{
	if (text.len > 0 && net->nips < PIN_POD_IPS_MAX &&
	    ip_parse(text, &net->ips[net->nips]))
		net->nips++;
}

/* Without a path in the OCI configuration, the process leads to the namespace.
 * If that is unknown too, the path cannot be opened, which is what is wanted:
 * an empty one would stand for the node's network. */
static void
read_netns(struct cri_record *r, const struct pin_obj *info)
{
	pin_node list;

	snprintf(r->net.netns, sizeof(r->net.netns), "/proc/%ld/ns/net",
	    r->pid);
	if (info == NULL)
		return;
	list = pin_obj_at(info, pin_obj_root(info), "runtimeSpec", "linux",
	    "namespaces", NULL);
	FOR_EACH(n, info, list) {
		struct pin_str type = member_text(info, n, "type");
		struct pin_str path = member_text(info, n, "path");

		if (pin_str_is(type, "network") && path.len > 0 &&
		    path.len < sizeof(r->net.netns))
			COPY_TEXT(r->net.netns, path);
	}
}

static void
read_sandbox(struct cri_record *r, struct pin_str status,
    const struct pin_obj *info)
{
	struct pin_str network = wire_get_text(status, SANDBOX_NETWORK);
	struct wire more = wire_of(network);

	r->net = (struct pin_pod_net_result){ .size = sizeof(r->net) };
	add_address(&r->net, wire_get_text(network, NETWORK_IP));
	while (wire_seek(&more, NETWORK_MORE_IPS))
		add_address(&r->net, wire_get_text(more.text, CRI_FIRST));
	read_netns(r, info);
}

static void
read_container(struct cri_record *r, struct pin_str status)
{
	struct pin_container_state *state = &r->state;
	struct pin_str reason = wire_get_text(status, STATUS_REASON);

	state->running = r->phase == PHASE_RUNNING;
	state->started_ns = (int64_t)wire_get_number(status, STATUS_STARTED);
	state->finished_ns = (int64_t)wire_get_number(status, STATUS_FINISHED);
	/* A start that was aborted counts as a run: the program may have begun,
	 * so only the restart policy may run it again. */
	if (state->started_ns == 0)
		state->started_ns = state->finished_ns;
	state->exit_code = (int32_t)wire_get_number(status, STATUS_EXIT_CODE);
	state->oom_killed = state->exit_code != 0 &&
	    pin_str_is(reason, "OOMKilled");
	COPY_TEXT(r->log, wire_get_text(status, STATUS_LOG));
	r->has_tty = wire_get_entry(status, STATUS_LABELS, LABEL_TTY).len > 0;
	r->has_stdin =
	    wire_get_entry(status, STATUS_LABELS, LABEL_STDIN).len > 0;
}

/* Returns whether the status was news: another thread may have been faster. */
static int
apply_status(struct cri_record *r, struct pin_str status,
    const struct pin_obj *info)
{
	int phase = r->is_sandbox ? sandbox_phase(status) :
	    container_phase(wire_get_number(status, STATUS_STATE));
	int64_t pid = 0;

	if (phase <= r->phase)
		return (0);
	r->phase = phase;
	if (info != NULL) {
		pin_node node = pin_obj_get(info, pin_obj_root(info), "pid");

		(void)pin_obj_i64(info, node, &pid);
	}
	r->pid = (long)pid;
	if (r->is_sandbox)
		read_sandbox(r, status, info);
	else
		read_container(r, status);
	return (1);
}

/* Somebody else has removed it, and its exit code with it. */
static int
apply_loss(struct cri *cri, struct cri_record *r)
{
	if (r->phase == PHASE_ENDED)
		return (0);
	r->phase = PHASE_ENDED;
	r->state.running = 0;
	r->state.exit_code = EXIT_CODE_LOST;
	r->state.finished_ns = pin_host_wall(cri->host);
	return (1);
}

int
cri_inspect(struct cri *cri, struct cri_record *copy, struct pin_err *err)
{
	const char *method = copy->is_sandbox ?
	    RUNTIME_SERVICE "PodSandboxStatus" :
	    RUNTIME_SERVICE "ContainerStatus";
	struct cri_record *record;
	struct cri_call call;
	struct pin_str status;
	struct pin_obj *info;
	int rc, is_news = 0;

	cri_call_init(&call, cri, method, copy->cri_id);
	wire_put_number(&call.request, CRI_VERBOSE, 1);
	rc = cri_call_run(&call, err);
	if (rc == PIN_EIO || rc == PIN_ENOTFOUND) {
		/* It may be only the verbose part that is missing. */
		cri_call_fini(&call);
		cri_call_init(&call, cri, method, copy->cri_id);
		rc = cri_call_run(&call, err);
	}
	status = wire_get_text(call.reply, CRI_FIRST);
	info = cri_verbose_info(call.reply, "info");

	pthread_mutex_lock(&cri->lock);
	record = cri_record(cri, copy->cri_id);
	if (record != NULL) {
		if (rc == PIN_OK)
			is_news = apply_status(record, status, info);
		else if (rc == PIN_ENOTFOUND)
			is_news = apply_loss(cri, record);
		*copy = *record;
	}
	pthread_mutex_unlock(&cri->lock);

	pin_obj_free(&info);
	cri_call_fini(&call);
	if (is_news && copy->phase == PHASE_ENDED)
		cri->sink.exited(cri->sink.arg, &copy->state);
	if (is_news && copy->phase == PHASE_RUNNING)
		cri_monitor_wake(cri);		/* one more process to watch */
	return (rc == PIN_ENOTFOUND ? PIN_OK : rc);
}

/* ---- all items -------------------------------------------------------- */

static void
add_listed(struct cri *cri, int is_sandbox, struct pin_str item)
{
	struct cri_record r = { .is_sandbox = is_sandbox };

	COPY_TEXT(r.cri_id, wire_get_text(item, CRI_FIRST));
	if (is_sandbox) {
		struct pin_str metadata = wire_get_text(item, SANDBOX_METADATA);

		COPY_TEXT(r.state.id, wire_get_text(metadata, POD_UID));
		r.attempt = (uint32_t)wire_get_number(metadata, POD_ATTEMPT);
		r.is_inherited = !cri->is_listed;
	} else {
		COPY_TEXT(r.state.id,
		    wire_get_entry(item, CONTAINER_LABELS, LABEL_ID));
		COPY_TEXT(r.sandbox, wire_get_text(item, CONTAINER_SANDBOX));
	}
	(void)cri_record_add(cri, &r);
}

static int
listed_phase(struct pin_str listing, const struct cri_record *r)
{
	struct wire w = wire_of(listing);
	struct pin_str cri_id = pin_str(r->cri_id);

	while (wire_seek(&w, CRI_FIRST)) {
		if (!pin_str_eq(wire_get_text(w.text, CRI_FIRST), cri_id))
			continue;
		return (r->is_sandbox ? sandbox_phase(w.text) :
		    container_phase(wire_get_number(w.text, CONTAINER_STATE)));
	}
	return (PHASE_ENDED);
}

/* One item whose status fails does not hide what happens to the others. */
static int
inspect_changed(struct cri *cri, int is_sandbox, struct pin_str listing,
    struct pin_err *err)
{
	struct cri_records all = cri_records_copy(cri);
	int rc = PIN_OK;

	for (size_t i = 0; i < all.n && rc == PIN_OK; i++) {
		struct cri_record *r = &all.at[i];

		if (r->is_sandbox != is_sandbox ||
		    listed_phase(listing, r) <= r->phase)
			continue;
		rc = cri_inspect(cri, r, err);
		if (rc == PIN_EIO) {
			pin_env_log(cri->env, PIN_LOG_WARN, "%s: %s",
			    r->state.id, err->text);
			rc = PIN_OK;
		}
	}
	free(all.at);
	return (rc);
}

static int
relist_kind(struct cri *cri, int is_sandbox, struct pin_err *err)
{
	const char *method = is_sandbox ? RUNTIME_SERVICE "ListPodSandbox" :
	    RUNTIME_SERVICE "ListContainers";
	uint32_t labels = is_sandbox ? FILTER_SANDBOX_LABELS :
	    FILTER_CONTAINER_LABELS;
	struct cri_call call;
	struct wire w;
	uint64_t removals;
	size_t filter;
	int rc;

	cri_call_init(&call, cri, method, NULL);
	call.timeout_ms = cri->timeout_ms < LIST_MS ? cri->timeout_ms : LIST_MS;
	call.is_listing = 1;
	filter = wire_begin(&call.request, CRI_FIRST);
	wire_put_entry(&call.request, labels, PIN_STR(LABEL_OWNER),
	    pin_str(cri->owner));
	wire_end(&call.request, filter);

	pthread_mutex_lock(&cri->lock);
	removals = cri->removals;
	pthread_mutex_unlock(&cri->lock);
	rc = cri_call_run(&call, err);

	pthread_mutex_lock(&cri->lock);
	cri->is_hung = rc == PIN_ETIMEOUT;
	/* A listing from before a removal would bring the record back. */
	w = wire_of(call.reply);
	while (removals == cri->removals && wire_seek(&w, CRI_FIRST))
		add_listed(cri, is_sandbox, w.text);
	pthread_mutex_unlock(&cri->lock);

	if (rc == PIN_OK)
		rc = inspect_changed(cri, is_sandbox, call.reply, err);
	cri_call_fini(&call);
	return (rc);
}

int
cri_relist(struct cri *cri, struct pin_err *err)
{
	int rc = relist_kind(cri, 1, err);

	return (rc == PIN_OK ? relist_kind(cri, 0, err) : rc);
}
