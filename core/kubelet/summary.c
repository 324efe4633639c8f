/* SPDX-License-Identifier: BSD-2-Clause
 *
 * summary.c -- the page /stats/summary.
 * Any thread. Contract: kubelet's stats/v1alpha1 Summary. */
#include "core/kubelet/pages.h"

#include <stdlib.h>

#include "lib/timefmt/timefmt.h"

/* A member of an object: the first of it follows its brace. */
static void
put_key(struct pin_out *o, const char *key)
{
	if (o->len > 0 && o->p[o->len - 1] != '{')
		pin_out_char(o, ',');
	pin_out_printf(o, "\"%s\":", key);
}

static void
put_time(struct pin_out *o, const char *key, int64_t ns)
{
	char text[PIN_TIME_TEXT_MAX];

	(void)pin_time_format(ns / NS, text);
	put_key(o, key);
	pin_out_printf(o, "\"%s\"", text);
}

static void
put_known(struct pin_out *o, const char *key, int64_t v)
{
	if (v < 0)
		return;
	put_key(o, key);
	pin_out_i64(o, v);
}

static void
put_text(struct pin_out *o, const char *key, struct pin_str v)
{
	put_key(o, key);
	pin_json_quote(o, v);
}

static void
open_part(struct pin_out *o, const char *key, int64_t now_ns)
{
	put_key(o, key);
	pin_out_char(o, '{');
	put_time(o, "time", now_ns);
}

/* ---- parts ------------------------------------------------------------- */

struct load {
	int64_t	nano_cores, cpu_ns;
	int64_t	available, memory, working_set, rss, faults, major_faults;
	int64_t	swap, swap_available;
};

static void
put_load(struct pin_out *o, int64_t now_ns, const struct load *l)
{
	open_part(o, "cpu", now_ns);
	put_known(o, "usageNanoCores", l->nano_cores);
	put_known(o, "usageCoreNanoSeconds", l->cpu_ns);
	pin_out_char(o, '}');
	open_part(o, "memory", now_ns);
	put_known(o, "availableBytes", l->available);
	put_known(o, "usageBytes", l->memory);
	put_known(o, "workingSetBytes", l->working_set);
	put_known(o, "rssBytes", l->rss);
	put_known(o, "pageFaults", l->faults);
	put_known(o, "majorPageFaults", l->major_faults);
	pin_out_char(o, '}');
	if (l->swap < 0)
		return;
	open_part(o, "swap", now_ns);
	put_known(o, "swapAvailableBytes", l->swap_available);
	put_known(o, "swapUsageBytes", l->swap);
	pin_out_char(o, '}');
}

static void
put_space(struct pin_out *o, const struct disk_space *s, int64_t used,
    int64_t inodes_used)
{
	put_known(o, "availableBytes", s->available);
	put_known(o, "capacityBytes", s->capacity);
	put_known(o, "usedBytes", used);
	put_known(o, "inodesFree", s->inodes_free);
	put_known(o, "inodes", s->inodes);
	put_known(o, "inodesUsed", inodes_used);
}

static void
put_disk(struct pin_out *o, const char *key, int64_t now_ns,
    const struct disk_space *s, int64_t used, int64_t inodes_used)
{
	open_part(o, key, now_ns);
	put_space(o, s, used, inodes_used);
	pin_out_char(o, '}');
}

static void
put_link(struct pin_out *o, const struct usage_link *l)
{
	put_text(o, "name", pin_str(l->name));
	put_known(o, "rxBytes", l->in[0]);
	put_known(o, "rxErrors", l->in[2]);
	put_known(o, "txBytes", l->out[0]);
	put_known(o, "txErrors", l->out[2]);
}

/* The first one is the one that speaks for all. */
static void
put_links(struct pin_out *o, int64_t now_ns, const struct usage_link *l,
    uint32_t n)
{
	uint32_t i;

	if (n == 0)
		return;
	open_part(o, "network", now_ns);
	put_link(o, &l[0]);
	put_key(o, "interfaces");
	pin_out_char(o, '[');
	for (i = 0; i < n; i++) {
		pin_out_cstr(o, i > 0 ? ",{" : "{");
		put_link(o, &l[i]);
		pin_out_char(o, '}');
	}
	pin_out_cstr(o, "]}");
}

/* ---- pods -------------------------------------------------------------- */

static void
add_known(int64_t *sum, int64_t v)
{
	if (v >= 0)
		*sum = (*sum < 0 ? 0 : *sum) + v;
}

static void
put_container(const struct figures *f, const struct figure_container *c,
    const struct disk_space *disk, struct pin_out *o)
{
	const struct load l = { .nano_cores = c->nano_cores,
	    .cpu_ns = c->now.cpu_ns, .memory = c->now.memory,
	    .working_set = c->now.working_set, .rss = c->now.rss,
	    .available = c->memory_limit > 0 ? c->memory_limit -
	    c->now.working_set : -1, .faults = c->now.faults,
	    .major_faults = c->now.major_faults, .swap = c->now.swap,
	    .swap_available = -1 };

	pin_out_char(o, '{');
	put_text(o, "name", pin_str(c->name));
	put_time(o, "startTime", c->started_ns);
	put_load(o, f->now_ns, &l);
	put_disk(o, "rootfs", f->now_ns, disk, c->layer.bytes,
	    c->layer.inodes);
	put_disk(o, "logs", f->now_ns, disk, c->logs.bytes, c->logs.inodes);
	pin_out_char(o, '}');
}

static void
put_volumes(const struct figures *f, const struct figure_pod *p,
    struct pin_out *o)
{
	uint32_t i;

	if (p->nvolumes == 0)
		return;
	put_key(o, "volume");
	pin_out_char(o, '[');
	for (i = 0; i < p->nvolumes; i++) {
		const struct figure_volume *v = &p->volumes[i];

		pin_out_cstr(o, i > 0 ? ",{" : "{");
		put_time(o, "time", f->now_ns);
		put_space(o, &v->space, v->use.bytes, v->use.inodes);
		put_text(o, "name", v->name);
		if (v->claim.len > 0) {
			put_key(o, "pvcRef");
			pin_out_char(o, '{');
			put_text(o, "name", v->claim);
			put_text(o, "namespace", pin_str(p->ns));
			pin_out_char(o, '}');
		}
		pin_out_char(o, '}');
	}
	pin_out_char(o, ']');
}

/* What the pod takes of the node's own disk. */
static struct disk_use
ephemeral(const struct figures *f, uint32_t pod)
{
	const struct figure_pod *p = &f->pods[pod];
	struct disk_use sum = { 0, 0 };
	uint32_t i;

	for (i = 0; i < f->ncontainers; i++)
		if (f->containers[i].pod == pod) {
			sum.bytes += f->containers[i].layer.bytes +
			    f->containers[i].logs.bytes;
			sum.inodes += f->containers[i].layer.inodes +
			    f->containers[i].logs.inodes;
		}
	for (i = 0; i < p->nvolumes; i++)
		if (p->volumes[i].claim.len == 0 && !p->volumes[i].is_memory &&
		    !p->volumes[i].is_csi) {
			sum.bytes += p->volumes[i].use.bytes;
			sum.inodes += p->volumes[i].use.inodes;
		}
	return (sum);
}

static void
put_pod(const struct figures *f, uint32_t pod, const struct disk_space *disk,
    struct pin_out *o)
{
	const struct figure_pod *p = &f->pods[pod];
	struct disk_use use = ephemeral(f, pod);
	struct load sum = { -1, -1, -1, -1, -1, -1, -1, -1, -1, -1 };
	int64_t processes = -1, since = f->now_ns;
	uint32_t i, n = 0;

	pin_out_char(o, '{');
	put_key(o, "podRef");
	pin_out_char(o, '{');
	put_text(o, "name", pin_str(p->name));
	put_text(o, "namespace", pin_str(p->ns));
	put_text(o, "uid", pin_str(p->uid));
	pin_out_char(o, '}');
	put_key(o, "containers");
	pin_out_char(o, '[');
	for (i = 0; i < f->ncontainers; i++) {
		const struct figure_container *c = &f->containers[i];

		if (c->pod != pod)
			continue;
		if (n++ > 0)
			pin_out_char(o, ',');
		put_container(f, c, disk, o);
		add_known(&sum.nano_cores, c->nano_cores);
		add_known(&sum.cpu_ns, c->now.cpu_ns);
		add_known(&sum.memory, c->now.memory);
		add_known(&sum.working_set, c->now.working_set);
		add_known(&sum.rss, c->now.rss);
		add_known(&sum.faults, c->now.faults);
		add_known(&sum.major_faults, c->now.major_faults);
		add_known(&sum.swap, c->now.swap);
		add_known(&processes, c->now.processes);
		since = c->started_ns < since ? c->started_ns : since;
	}
	pin_out_char(o, ']');
	put_time(o, "startTime", since);
	put_load(o, f->now_ns, &sum);
	put_links(o, f->now_ns, p->links, p->nlinks);
	put_volumes(f, p, o);
	put_disk(o, "ephemeral-storage", f->now_ns, disk, use.bytes,
	    use.inodes);
	if (processes >= 0) {
		put_key(o, "process_stats");
		pin_out_printf(o, "{\"process_count\":%lld}",
		    (long long)processes);
	}
	pin_out_char(o, '}');
}

/* ---- the node ---------------------------------------------------------- */

static void
put_node(const struct figures *f, const struct disk_space *disk,
    struct pin_out *o)
{
	const struct usage *u = &f->node;
	const struct load l = { .nano_cores = f->node_nano_cores,
	    .cpu_ns = u->cpu_ns, .available = u->available,
	    .memory = u->memory, .working_set = u->working_set,
	    .rss = u->rss, .faults = -1, .major_faults = -1,
	    .swap = u->swap_total > 0 ? u->swap_total - u->swap_free : -1,
	    .swap_available = u->swap_free };
	struct usage_link *links = pin_xcalloc(USAGE_LINKS_MAX,
	    sizeof(*links));

	pin_out_char(o, '{');
	put_text(o, "nodeName", pin_str(f->k->node));
	put_time(o, "startTime", u->booted_s > 0 ? u->booted_s * NS :
	    f->now_ns);
	put_load(o, f->now_ns, &l);
	put_links(o, f->now_ns, links, usage_os_links(0, links));
	put_disk(o, "fs", f->now_ns, disk, disk->used, disk->inodes -
	    disk->inodes_free);
	put_key(o, "runtime");
	pin_out_char(o, '{');
	put_disk(o, "imageFs", f->now_ns, disk, disk->used, disk->inodes -
	    disk->inodes_free);
	put_disk(o, "containerFs", f->now_ns, disk, disk->used, disk->inodes -
	    disk->inodes_free);
	pin_out_char(o, '}');
	open_part(o, "rlimit", f->now_ns);
	put_known(o, "maxpid", u->threads_max);
	put_known(o, "curproc", u->threads);
	pin_out_cstr(o, "}}");
	free(links);
}

void
page_summary(struct figures *f, struct pin_out *o)
{
	struct disk_space disk;
	uint32_t i, n = 0;

	disk_space(f->k->data, &disk);
	pin_out_char(o, '{');
	put_key(o, "node");
	put_node(f, &disk, o);
	put_key(o, "pods");
	pin_out_char(o, '[');
	for (i = 0; i < f->npods; i++) {
		if (f->pods[i].ncontainers == 0)
			continue;
		if (n++ > 0)
			pin_out_char(o, ',');
		put_pod(f, i, &disk, o);
	}
	pin_out_cstr(o, "]}\n");
}
