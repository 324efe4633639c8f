/* SPDX-License-Identifier: BSD-2-Clause
 *
 * probe.c -- when a container is asked, and what its answers mean.
 * Contract: care.h; Kubernetes' probes. */
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/care.h"

static const char *const members[PROBE__COUNT] = { "startupProbe",
    "livenessProbe", "readinessProbe" };
static const char *const titles[PROBE__COUNT] = { "Startup", "Liveness",
    "Readiness" };

/* ---- pure ------------------------------------------------------------ */

static int64_t
number(const struct pin_obj *o, pin_node probe, const char *member,
    int64_t least, int64_t none)
{
	int64_t n = none;

	(void)pin_obj_i64(o, pin_obj_get(o, probe, member), &n);
	return (n < least ? none : n);
}

void
probe_rule_read(const struct pin_obj *o, pin_node probe,
    struct probe_rule *rule)
{
	rule->delay_s = number(o, probe, "initialDelaySeconds", 0, 0);
	rule->period_s = number(o, probe, "periodSeconds", 1, 10);
	rule->timeout_s = number(o, probe, "timeoutSeconds", 1, 1);
	rule->successes = number(o, probe, "successThreshold", 1, 1);
	rule->failures = number(o, probe, "failureThreshold", 1, 3);
	rule->grace_s = number(o, probe, "terminationGracePeriodSeconds", 1,
	    -1);
}

uint32_t
probe_count(const struct probe_rule *rule, struct probe_row *row, int good)
{
	uint32_t now = good ? PROBE_PASSED : PROBE_FAILED;

	if (row->last == now) {
		row->length++;
	} else {
		row->last = now;
		row->length = 1;
	}
	return (row->length >= (good ? rule->successes : rule->failures) ?
	    now : PROBE_OPEN);
}

/* ---- the loop -------------------------------------------------------- */

static void	probe_timer(struct pin_timer *);
static void	probe_done(struct action_run *, int result, const char *text);

void
probe_init(struct kprobe *p, const struct pin_obj *o, pin_node container)
{
	pin_node probe = pin_obj_get(o, container, members[p->type]);

	action_read(o, container, probe, 0, &p->action);
	if (probe != 0)
		probe_rule_read(o, probe, &p->rule);
	p->run.action = &p->action;
	p->run.place = &p->care->place;
	p->run.done = probe_done;
	p->run.arg = p;
}

static uint64_t
random_below(struct pin_host *host, uint64_t max)
{
	uint64_t n;

	pin_host_random(host, &n, sizeof(n));
	return (max > 0 ? n % max : 0);
}

static void
probe_result_set(struct kprobe *p, uint32_t result)
{
	uint64_t now = (uint64_t)(p->care->attempt - 1) << 2 | result;

	if (atomic_exchange(&p->result, now) != now && result != PROBE_OPEN)
		pods_kick(p->care->pod);
}

static void
probe_at(struct kprobe *p, uint64_t due_ns)
{
	uint64_t now = pin_host_now(p->care->pod->k->host);

	p->due_ns = due_ns;
	pin_timer_start(&p->timer, due_ns > now ? (due_ns - now) / MS_NS : 0);
}

/* The first question, after initialDelaySeconds of the container's life. What
 * an earlier agent has started is not to be asked all at once. */
static void
probe_first(struct kprobe *p)
{
	struct pin_host *host = p->care->pod->k->host;
	uint64_t delay = (uint64_t)p->rule.delay_s * 1000 * MS_NS;
	uint64_t period = (uint64_t)p->rule.period_s * 1000 * MS_NS;
	uint64_t moment = PROBE_FIRST_MS / 2 * MS_NS, now, due;

	moment += random_below(host, moment);
	now = pin_host_now(host);
	due = p->care->since_ns + (delay > moment ? delay : moment);
	if (due < now)
		due = now;
	if (p->care->is_older || p->type == PROBE_LIVENESS)
		due += random_below(host, period);
	probe_at(p, due);
}

/* What comes after the startup probe, or without one. */
static void
probes_go_on(struct kcare *care)
{
	uint32_t i;

	for (i = PROBE_LIVENESS; i <= PROBE_READINESS; i++)
		if (care->probe[i].action.kind != ACTION_NONE)
			probe_first(&care->probe[i]);
}

void
probes_begin(struct kcare *care, const struct kcontainer *c)
{
	struct kprobe *startup = &care->probe[PROBE_STARTUP];
	uint32_t i;

	care->attempt = c->attempt + 1;
	care->since_ns = c->started_at > 0 ? (uint64_t)c->started_at :
	    pin_host_now(care->pod->k->host);
	care->is_older = care->since_ns < care->pod->k->born_ns;
	for (i = 0; i < PROBE__COUNT; i++) {
		struct kprobe *p = &care->probe[i];

		if (p->action.kind == ACTION_NONE)
			continue;
		probe_stop(p);
		pin_timer_init(&p->timer, care->place.loop, probe_timer);
		p->row = (struct probe_row){ 0 };
		p->tries = 0;
		atomic_store(&p->result, (uint64_t)c->attempt << 2);
	}
	if (startup->action.kind == ACTION_NONE || c->started) {
		if (startup->action.kind != ACTION_NONE)
			probe_result_set(startup, PROBE_PASSED);
		probes_go_on(care);
	} else
		probe_first(startup);
}

void
probe_stop(struct kprobe *p)
{
	if (p->timer.loop != NULL)
		pin_timer_stop(&p->timer);
	action_stop(&p->run);
}

static void
probe_ask(struct kprobe *p)
{
	action_start(&p->run, (uint64_t)p->rule.timeout_s * 1000);
}

static void
probe_timer(struct pin_timer *t)
{
	probe_ask((struct kprobe *)(void *)((char *)t - offsetof(struct
	    kprobe, timer)));
}

static void
probe_tell(struct kprobe *p, int result, const char *text)
{
	struct kpod *pod = p->care->pod;
	const char *title = titles[p->type];

	if (result == ACTION_WARNING)
		event_pod(pod, p->care->name, 1, "ProbeWarning", "%s probe "
		    "warning: %s", title, text);
	else if (result == ACTION_BAD)
		event_pod(pod, p->care->name, 1, "Unhealthy", "%s probe "
		    "failed: %s", title, text);
	else if (result == ACTION_BROKEN)
		event_pod(pod, p->care->name, 1, "Unhealthy", "%s probe "
		    "errored and resulted in unknown state: %s", title, text);
}

static void
probe_done(struct action_run *run, int result, const char *text)
{
	struct kprobe *p = run->arg;
	uint64_t now = pin_host_now(p->care->pod->k->host);
	uint64_t next = p->due_ns + (uint64_t)p->rule.period_s * 1000 * MS_NS;
	uint32_t verdict = PROBE_OPEN;

	if (result == ACTION_BROKEN && ++p->tries < PROBE_TRIES) {
		probe_ask(p);
		return;
	}
	p->tries = 0;
	p->told[result == ACTION_BAD ? PROBE_TOLD_BAD : result ==
	    ACTION_BROKEN ? PROBE_TOLD_UNKNOWN : PROBE_TOLD_GOOD]++;
	probe_tell(p, result, text);
	if (result != ACTION_BROKEN)
		verdict = probe_count(&p->rule, &p->row, result !=
		    ACTION_BAD);
	if (verdict != PROBE_OPEN)
		probe_result_set(p, verdict);
	if (verdict == PROBE_PASSED && p->type == PROBE_STARTUP)
		probes_go_on(p->care);
	/* Nothing more is asked of one that has started, or has to end. */
	if (verdict != PROBE_OPEN && (p->type == PROBE_STARTUP ||
	    (p->type == PROBE_LIVENESS && verdict == PROBE_FAILED)))
		return;
	probe_at(p, next > now ? next : now);
}

/* ---- the worker ------------------------------------------------------ */

static uint32_t
result_of(const struct kcontainer *c, int type)
{
	uint64_t result = atomic_load(&c->care->probe[type].result);

	return (result >> 2 == c->attempt ? (uint32_t)(result & 3) :
	    PROBE_OPEN);
}

static int
has_probe(const struct kcontainer *c, int type)
{
	return (c->care != NULL && c->care->probe[type].action.kind !=
	    ACTION_NONE);
}

int
probe_started(const struct kcontainer *c)
{
	return (!has_probe(c, PROBE_STARTUP) || c->started ||
	    result_of(c, PROBE_STARTUP) == PROBE_PASSED);
}

int
probe_ready(const struct kcontainer *c)
{
	uint32_t result;

	if (!probe_started(c))
		return (0);
	if (!has_probe(c, PROBE_READINESS))
		return (1);
	result = result_of(c, PROBE_READINESS);
	return (result == PROBE_PASSED || (result == PROBE_OPEN && c->ready));
}

int
probe_failed(const struct kcontainer *c, int *type)
{
	for (*type = PROBE_STARTUP; *type <= PROBE_LIVENESS; ++*type)
		if (has_probe(c, *type) && result_of(c, *type) ==
		    PROBE_FAILED)
			return (1);
	return (0);
}

int64_t
probe_grace_s(const struct kcontainer *c, int type)
{
	return (c->care->probe[type].rule.grace_s);
}
