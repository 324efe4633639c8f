/* SPDX-License-Identifier: BSD-2-Clause
 *
 * serve_facts.c -- pages about the node and what runs here; pages.h writes
 * them.
 * Loop; figures are gathered by a thread, which has the pods' names with it.
 * Contract: serve.h. */
#include "core/kubelet/serve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/pages.h"
#include "core/kubelet/resources/resources.h"
#include "lib/metrics/metrics.h"

#define PAGE_MAX	((size_t)64 << 20)
#define JSON		"application/json"

static const struct page {
	const char	*path, *type;
	void		(*write)(struct figures *, struct pin_out *);
	uint32_t	 needs;		/* FIGURES_... */
} pages[] = {
	{ "/stats/summary", JSON, page_summary, FIGURES_SPECS |
	    FIGURES_DISKS | FIGURES_LINKS },
	{ "/metrics", METRIC_TYPE, page_own, FIGURES_SPECS | FIGURES_DISKS },
	{ "/metrics/resource", METRIC_TYPE, page_resource, 0 },
	{ "/metrics/cadvisor", METRIC_TYPE, page_containers, FIGURES_SPECS |
	    FIGURES_DISKS | FIGURES_LINKS },
	{ "/runningpods", JSON, page_running, FIGURES_SPECS },
};

struct inquiry {
	struct serve_answer head;
	struct task	 task;
	struct exchange	*ex;
	const struct page *page;
	struct figures	*figures;
	struct pin_out	 out;
};

static struct inquiry *
inquiry_of(struct task *t)
{
	return ((struct inquiry *)(void *)((char *)t - offsetof(struct
	    inquiry, task)));
}

static void
inquiry_run(struct task *t)
{
	struct inquiry *q = inquiry_of(t);

	figures_gather(q->figures, q->page->needs);
	q->page->write(q->figures, &q->out);
}

static void
reply_out(struct exchange *ex, const char *type, struct pin_out *o)
{
	if (o->failed == PIN_OK)
		serve_reply(ex, 200, type, (struct pin_str){ o->p, o->len });
	else
		serve_text(ex, 500, "not enough memory\n");
	pin_out_fini(o);
}

static void
inquiry_done(struct task *t)
{
	struct inquiry *q = inquiry_of(t);

	if (t->no_thread)
		serve_text(q->ex, 500, "no thread could be made\n");
	else
		reply_out(q->ex, q->page->type, &q->out);
	figures_free(&q->figures);
	free(q);
}

static void
inquire(struct serve *sv, struct exchange *ex, const struct page *page)
{
	struct inquiry *q = pin_xcalloc(1, sizeof(*q));

	q->ex = ex;
	q->page = page;
	q->figures = figures_new(sv->k);
	q->figures->nsessions = sv->nsessions;
	pin_out_init(&q->out, NULL, PAGE_MAX);
	ex->data = q;
	q->task.fn = inquiry_run;
	q->task.done = inquiry_done;
	tasks_start(sv->tasks, &q->task);
}

/* ---- pages of the loop's own ------------------------------------------- */

/* As kubelet has it: name to value, without the comparison. */
static void
say_thresholds(const struct kubelet *k, int is_soft, struct pin_out *o)
{
	const struct pin_threshold *t = k->conf.thresholds;
	uint32_t i, n = 0;

	for (i = 0; i < k->conf.nthresholds; i++, t++) {
		if ((int)t->is_soft != is_soft)
			continue;
		pin_out_printf(o, "%s\"%s\":\"", n++ > 0 ? "," : "",
		    pin_signal_name(t->signal));
		if (t->below.percent > 0)
			pin_out_printf(o, "%g%%\"", t->below.percent);
		else
			pin_out_printf(o, "%lld\"", (long long)t->below.value);
	}
}

static void
say_config(const struct serve *sv, struct exchange *ex)
{
	const struct kubelet *k = sv->k;
	struct pin_out o;

	pin_out_init(&o, NULL, PAGE_MAX);
	pin_out_cstr(&o, "{\"kubeletconfig\":{");
	resources_write_config(k, &o);
	pin_out_printf(&o, "\"port\":%u,"
	    "\"authentication\":{\"x509\":{},\"webhook\":{\"enabled\":true,"
	    "\"cacheTTL\":\"2m0s\"},\"anonymous\":{\"enabled\":false}},"
	    "\"authorization\":{\"mode\":\"Webhook\",\"webhook\":{"
	    "\"cacheAuthorizedTTL\":\"5m0s\",\"cacheUnauthorizedTTL\":"
	    "\"30s\"}},\"nodeStatusReportFrequency\":\"%ds\","
	    "\"nodeLeaseDurationSeconds\":%d,\"containerLogMaxSize\":\"10Mi\","
	    "\"containerLogMaxFiles\":2,\"evictionHard\":{", k->log_port,
	    KUBELET_STATUS_MS / 1000, KUBELET_LEASE_S);
	say_thresholds(k, 0, &o);
	pin_out_cstr(&o, "},\"evictionSoft\":{");
	say_thresholds(k, 1, &o);
	pin_out_printf(&o, "},\"evictionPressureTransitionPeriod\":\"%llus\","
	    "\"evictionMaxPodGracePeriod\":%llu}}\n",
	    (unsigned long long)k->conf.pressure_ms / 1000,
	    (unsigned long long)k->conf.grace_max_ms / 1000);
	reply_out(ex, JSON, &o);
}

static void
say_pods(struct serve *sv, struct exchange *ex)
{
	struct pin_out o;

	pin_out_init(&o, NULL, PAGE_MAX);
	pods_write(sv->k, &o);
	reply_out(ex, JSON, &o);
}

static void
say_probes(struct serve *sv, struct exchange *ex)
{
	struct pin_out o;

	pin_out_init(&o, NULL, PAGE_MAX);
	page_probes(sv->k, &o);
	reply_out(ex, METRIC_TYPE, &o);
}

int
serve_facts(struct serve *sv, struct exchange *ex)
{
	struct pin_str path = ex->head.path;
	size_t i;

	if (path.len > 1 && path.p[path.len - 1] == '/')
		path.len--;
	for (i = 0; i < PIN_LEN(pages); i++)
		if (pin_str_is(path, pages[i].path)) {
			inquire(sv, ex, &pages[i]);
			return (1);
		}
	if (pin_str_is(path, "/healthz") ||
	    pin_str_is(path, "/healthz/ping") ||
	    pin_str_is(path, "/healthz/log") ||
	    pin_str_is(path, "/healthz/syncloop"))
		serve_text(ex, 200, "ok");
	else if (pin_str_is(path, "/configz"))
		say_config(sv, ex);
	else if (pin_str_is(path, "/pods"))
		say_pods(sv, ex);
	else if (pin_str_is(path, "/metrics/probes"))
		say_probes(sv, ex);
	else
		return (0);
	return (1);
}
