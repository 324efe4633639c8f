/* SPDX-License-Identifier: BSD-2-Clause
 *
 * figures.c -- see figures.h.
 * Contract: figures.h. */
#include "core/kubelet/figures.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/claim.h"
#include "core/kubelet/csi/csi.h"
#include "lib/quantity/quantity.h"

#define RATE_MIN_NS	(NS / 2)	/* between two looks that count */

/* ---- processor time a second ------------------------------------------- */

struct rate {
	struct rate	*next;
	char		 id[128];
	int64_t		 cpu_ns, at_ns, nano_cores;
};

struct rates {
	pthread_mutex_t	 lock;
	struct rate	*all;
};

struct rates *
rates_open(void)
{
	struct rates *r = pin_xcalloc(1, sizeof(*r));

	pthread_mutex_init(&r->lock, NULL);
	return (r);
}

void
rates_close(struct rates **rp)
{
	struct rates *r = *rp;
	struct rate *one;

	*rp = NULL;
	if (r == NULL)
		return;
	while ((one = r->all) != NULL) {
		r->all = one->next;
		free(one);
	}
	pthread_mutex_destroy(&r->lock);
	free(r);
}

static struct rate *
rate_of(struct rates *r, const char *id)
{
	struct rate *one = r->all;

	while (one != NULL && strcmp(one->id, id) != 0)
		one = one->next;
	if (one == NULL) {
		one = pin_xcalloc(1, sizeof(*one));
		snprintf(one->id, sizeof(one->id), "%s", id);
		one->nano_cores = one->cpu_ns = -1;
		one->next = r->all;
		r->all = one;
	}
	return (one);
}

static int64_t
rate_now(struct rate *one, int64_t cpu_ns, int64_t at_ns)
{
	int64_t passed = at_ns - one->at_ns;

	if (one->cpu_ns >= 0 && passed >= 0 && passed < RATE_MIN_NS)
		return (one->nano_cores);
	if (one->cpu_ns >= 0 && passed > 0 && cpu_ns >= one->cpu_ns)
		one->nano_cores = (int64_t)((double)(cpu_ns - one->cpu_ns) /
		    (double)passed * (double)NS);
	one->cpu_ns = cpu_ns;
	one->at_ns = at_ns;
	return (one->nano_cores);
}

/* Who was not seen this time has ended. */
static void
rate_all(struct figures *f)
{
	struct rates *r = f->k->rates;
	struct rate **at, *one, *kept = NULL;
	uint32_t i;

	pthread_mutex_lock(&r->lock);
	for (i = 0; i <= f->ncontainers; i++) {
		if (i == f->ncontainers) {	/* the node, behind all */
			one = rate_of(r, "");
			f->node_nano_cores = rate_now(one, f->node.cpu_ns,
			    f->now_ns);
		} else {
			one = rate_of(r, f->containers[i].id);
			f->containers[i].nano_cores = rate_now(one,
			    f->containers[i].now.cpu_ns, f->now_ns);
		}
		for (at = &r->all; *at != one; at = &(*at)->next)
			;
		*at = one->next;
		one->next = kept;
		kept = one;
	}
	while ((one = r->all) != NULL) {
		r->all = one->next;
		free(one);
	}
	r->all = kept;
	pthread_mutex_unlock(&r->lock);
}

/* ---- containers -------------------------------------------------------- */

/* "UID-NAME-ATTEMPT" */
static int
note_container(void *arg, const struct pin_container_state *s)
{
	struct figures *f = arg;
	struct figure_container *c;
	const char *cut = strrchr(s->id, '-');
	size_t n = 0;
	uint32_t i;

	if (!s->running || cut == NULL || f->ncontainers == FIGURES_MAX)
		return (PIN_OK);
	for (i = 0; i < f->npods; i++) {
		n = strlen(f->pods[i].uid);
		if (strncmp(s->id, f->pods[i].uid, n) == 0 &&
		    s->id[n] == '-' && cut > s->id + n)
			break;
	}
	if (i == f->npods)
		return (PIN_OK);
	f->containers = pin_xrealloc(f->containers, (f->ncontainers + 1) *
	    sizeof(*c));
	c = &f->containers[f->ncontainers++];
	memset(c, 0, sizeof(*c));
	c->pod = i;
	c->rt = f->rt;
	c->started_ns = s->started_ns;
	snprintf(c->id, sizeof(c->id), "%s", s->id);
	snprintf(c->name, sizeof(c->name), "%.*s", (int)(cut - s->id - (long)n
	    - 1), s->id + n + 1);
	return (PIN_OK);
}

static int
measure(struct figures *f, struct figure_container *c)
{
	const struct pin_runtime_ops *rt = f->k->rt[c->rt].ops;
	struct pin_err err = PIN_ERR_INIT;

	/* One of an earlier version leaves the rest alone. */
	memset(&c->now, 0xff, sizeof(c->now));
	c->now.size = sizeof(c->now);
	c->now.layer[0] = '\0';
	return (PIN_HAS(rt, stats) && rt->stats(f->k->rt[c->rt].self, c->id,
	    &c->now, &err) == PIN_OK);
}

/* ---- what was asked for ------------------------------------------------ */

static int64_t
quantity(const struct pin_obj *o, pin_node n, int milli)
{
	struct pin_str s = pin_obj_str(o, n);
	struct pin_quantity q;

	if (s.len == 0 || pin_quantity_parse(s, &q, NULL) != PIN_OK)
		return (0);
	return (milli ? pin_quantity_milli(&q) : pin_quantity_value(&q));
}

static pin_node
container_spec(const struct pin_obj *o, const char *name)
{
	static const char *const lists[] = { "containers", "initContainers",
	    "ephemeralContainers" };
	pin_node c = 0;
	size_t i;

	for (i = 0; i < PIN_LEN(lists) && c == 0; i++)
		for (c = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o),
		    "spec", lists[i], NULL)); c != 0; c = pin_obj_next(o, c))
			if (pin_str_is(pin_obj_str(o, pin_obj_get(o, c,
			    "name")), name))
				break;
	return (c);
}

static void
read_spec(struct figures *f, struct figure_container *c)
{
	const struct pin_obj *o = f->pods[c->pod].object;
	pin_node spec, asks, may;

	if (o == NULL)
		return;
	spec = container_spec(o, c->name);
	asks = pin_obj_at(o, spec, "resources", "requests", NULL);
	may = pin_obj_at(o, spec, "resources", "limits", NULL);
	c->image = pin_obj_str(o, pin_obj_get(o, spec, "image"));
	c->cpu_request = quantity(o, pin_obj_get(o, asks, "cpu"), 1);
	c->cpu_limit = quantity(o, pin_obj_get(o, may, "cpu"), 1);
	c->memory_request = quantity(o, pin_obj_get(o, asks, "memory"), 0);
	c->memory_limit = quantity(o, pin_obj_get(o, may, "memory"), 0);
	c->storage_request = quantity(o, pin_obj_get(o, asks,
	    "ephemeral-storage"), 0);
	c->storage_limit = quantity(o, pin_obj_get(o, may,
	    "ephemeral-storage"), 0);
}

/* ---- disks ------------------------------------------------------------- */

static void
measure_volume(struct figures *f, struct figure_pod *p, pin_node volume)
{
	const struct pin_obj *o = p->object;
	pin_node empty = pin_obj_get(o, volume, "emptyDir");
	struct figure_volume *v;
	char path[KUBELET_PATH_MAX], target[KUBELET_PATH_MAX];

	p->volumes = pin_xrealloc(p->volumes, (p->nvolumes + 1) *
	    sizeof(*v));
	v = &p->volumes[p->nvolumes];
	memset(v, 0, sizeof(*v));
	v->name = pin_obj_str(o, pin_obj_get(o, volume, "name"));
	v->claim = pin_obj_str(o, pin_obj_at(o, volume,
	    "persistentVolumeClaim", "claimName", NULL));
	v->is_empty_dir = empty != 0;
	v->is_memory = pin_obj_str(o, pin_obj_get(o, empty, "medium")).len > 0;
	v->limit = quantity(o, pin_obj_get(o, empty, "sizeLimit"), 0);
	snprintf(path, sizeof(path), "%s/pods/%s/volumes/" PIN_SFMT,
	    f->k->data, p->uid, PIN_SARG(v->name));
	v->is_csi = claim_path(path, target) == 0 && csi_is_target(target);
	if (v->is_csi) {
		if (csi_usage(f->k, target, &v->space, &v->use))
			p->nvolumes++;
		return;
	}
	disk_space(path, &v->space);
	if (v->space.capacity < 0)	/* none of the node's making */
		return;
	disks_use(f->k->disks, path, &v->use);
	p->nvolumes++;
}

static void
measure_disks(struct figures *f)
{
	char path[KUBELET_PATH_MAX];
	pin_node v;
	uint32_t i;

	for (i = 0; i < f->ncontainers; i++) {
		struct figure_container *c = &f->containers[i];

		if (c->now.layer[0] != '\0')
			disks_use(f->k->disks, c->now.layer, &c->layer);
		else if (c->now.layer_bytes > 0)
			c->layer = (struct disk_use){ c->now.layer_bytes,
			    c->now.layer_inodes };
		snprintf(path, sizeof(path), "%s/pods/%s/%s", f->k->data,
		    f->pods[c->pod].uid, c->name);
		disks_use(f->k->disks, path, &c->logs);
	}
	for (i = 0; i < f->npods; i++) {
		const struct pin_obj *o = f->pods[i].object;

		if (o == NULL || f->pods[i].ncontainers == 0)
			continue;
		for (v = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o),
		    "spec", "volumes", NULL)); v != 0; v = pin_obj_next(o, v))
			measure_volume(f, &f->pods[i], v);
	}
}

/* ---- all of it --------------------------------------------------------- */

static void
count_links(struct figures *f, const struct figure_container *c)
{
	struct figure_pod *p = &f->pods[c->pod];

	if (p->links != NULL || c->now.pid <= 0)
		return;
	p->links = pin_xcalloc(USAGE_LINKS_MAX, sizeof(*p->links));
	p->nlinks = usage_os_links(c->now.pid, p->links);
}

void
figures_gather(struct figures *f, uint32_t what)
{
	struct kubelet *k = f->k;
	struct pin_err err = PIN_ERR_INIT;
	uint32_t i, kept = 0;

	for (f->rt = 0; f->rt < k->nrt; f->rt++)
		(void)k->rt[f->rt].ops->list(k->rt[f->rt].self,
		    note_container, f, &err);
	for (i = 0; i < f->npods && what != 0; i++)
		if (f->pods[i].bytes != NULL)
			(void)pin_obj_parse(NULL, (const char *)
			    f->pods[i].bytes->data, f->pods[i].bytes->len,
			    &f->pods[i].object, NULL);
	for (i = 0; i < f->ncontainers; i++) {
		if (!measure(f, &f->containers[i]))
			continue;
		f->containers[kept] = f->containers[i];
		f->pods[f->containers[kept].pod].ncontainers++;
		read_spec(f, &f->containers[kept]);
		if ((what & FIGURES_LINKS) != 0)
			count_links(f, &f->containers[kept]);
		kept++;
	}
	f->ncontainers = kept;
	usage_os_read(&f->node);
	f->now_ns = pin_host_wall(k->host);
	rate_all(f);
	if ((what & FIGURES_DISKS) != 0)
		measure_disks(f);
}

struct figures *
figures_new(struct kubelet *k)
{
	struct figures *f = pin_xcalloc(1, sizeof(*f));
	const struct kpod *pod;
	struct figure_pod *p;

	f->k = k;
	f->counts = k->counts;
	pthread_mutex_lock(&k->lock);
	for (pod = k->pods; pod != NULL; pod = pod->next)
		f->npods++;
	f->pods = pin_xcalloc(f->npods + 1, sizeof(*f->pods));
	for (pod = k->pods, p = f->pods; pod != NULL; pod = pod->next, p++) {
		memcpy(p->ns, pod->ns, sizeof(p->ns));
		memcpy(p->name, pod->name, sizeof(p->name));
		memcpy(p->uid, pod->uid, sizeof(p->uid));
		if (pod->newest != NULL)
			p->bytes = pin_buf_get(pod->newest);
	}
	pthread_mutex_unlock(&k->lock);
	return (f);
}

void
figures_free(struct figures **fp)
{
	struct figures *f = *fp;
	uint32_t i;

	*fp = NULL;
	if (f == NULL)
		return;
	for (i = 0; i < f->npods; i++) {
		pin_obj_free(&f->pods[i].object);
		pin_buf_put(&f->pods[i].bytes);
		free(f->pods[i].links);
		free(f->pods[i].volumes);
	}
	free(f->pods);
	free(f->containers);
	free(f);
}
