/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pressure.c -- see pressure.h.
 *
 *	look (work pool) -> judge (loop) -> relieve (a task) -> evict (loop)
 *	      ^---- 10 s ------+------------------------------------'
 *
 * Contract: pressure.h. */
#include "core/kubelet/pressure.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/figures.h"
#include "core/kubelet/images.h"
#include "core/kubelet/tasks.h"

#define EVICTIONS_MAX	110	/* of one look at limits; the next goes on */

struct pressure {
	struct kubelet	*k;
	struct pin_timer timer;
	struct pin_work	 work;
	struct pressure_seen seen;
	uint64_t	 met_ns[PIN_THRESHOLDS_MAX];	/* since; 0: it is
							 * not */
	uint64_t	 until_ns[PRESSURE__COUNT];	/* at least so long */
	/* UNIX, s: since it is under pressure; negative: since it is not. */
	_Atomic(int64_t) since_s[PRESSURE__COUNT];
	/* A task, while it is under way. */
	struct task	 task;
	struct figures	*figures;	/* NULL: none is */
	const struct pin_threshold *because;	/* NULL: of limits */
	struct eviction	*found;
	uint32_t	 nfound, is_looking;
	char		 leaving[64];	/* uid of the last one evicted */
	uint64_t	 leaving_ns, limits_ns;
};

static const struct {
	int		 kind;
	const char	*resource;
} signals[PIN_SIGNAL__COUNT] = {
	[PIN_SIGNAL_MEMORY] = { PRESSURE_MEMORY, "memory" },
	[PIN_SIGNAL_NODEFS] = { PRESSURE_DISK, "ephemeral-storage" },
	[PIN_SIGNAL_NODEFS_INODES] = { PRESSURE_DISK, "inodes" },
	[PIN_SIGNAL_IMAGEFS] = { PRESSURE_DISK, "ephemeral-storage" },
	[PIN_SIGNAL_IMAGEFS_INODES] = { PRESSURE_DISK, "inodes" },
	[PIN_SIGNAL_PID] = { PRESSURE_PID, "pids" },
};

static const struct {
	const char	*name, *on, *off;
} kinds[PRESSURE__COUNT] = {
	[PRESSURE_MEMORY] = { "MemoryPressure", "NodeHasInsufficientMemory",
	    "NodeHasSufficientMemory" },
	[PRESSURE_DISK] = { "DiskPressure", "NodeHasDiskPressure",
	    "NodeHasNoDiskPressure" },
	[PRESSURE_PID] = { "PIDPressure", "NodeHasInsufficientPID",
	    "NodeHasSufficientPID" },
};

/* ---- what there is ----------------------------------------------------- */

static void
look_at_disk(struct pressure_seen *s, const char *path, int bytes, int inodes)
{
	struct disk_space space;

	disk_space(path, &space);
	s->available[bytes] = space.available;
	s->capacity[bytes] = space.capacity;
	/* Filesystems that count no files say 0. */
	s->available[inodes] = space.inodes > 0 ? space.inodes_free : -1;
	s->capacity[inodes] = space.inodes;
}

void
pressure_look(const struct kubelet *k, struct pressure_seen *s)
{
	char images[KUBELET_PATH_MAX];
	struct usage u;

	usage_os_read(&u);
	s->available[PIN_SIGNAL_MEMORY] = u.working_set < 0 ? -1 : u.total -
	    u.working_set;
	s->capacity[PIN_SIGNAL_MEMORY] = u.total;
	s->available[PIN_SIGNAL_PID] = u.threads < 0 || u.threads_max < 0 ?
	    -1 : u.threads_max - u.threads;
	s->capacity[PIN_SIGNAL_PID] = u.threads_max;
	look_at_disk(s, k->data, PIN_SIGNAL_NODEFS, PIN_SIGNAL_NODEFS_INODES);
	snprintf(images, sizeof(images), "%s/images", k->data);
	look_at_disk(s, images, PIN_SIGNAL_IMAGEFS,
	    PIN_SIGNAL_IMAGEFS_INODES);
}

int64_t
pressure_amount(const struct pin_amount *a, int64_t capacity)
{
	return (a->percent > 0 ? (int64_t)(a->percent / 100 *
	    (double)capacity) : a->value);
}

/* Once met it holds until there is so much more. */
static int
is_met(const struct pin_threshold *t, const struct pressure_seen *s,
    int was_met)
{
	int64_t there = s->available[t->signal], all =
	    s->capacity[t->signal], need = pressure_amount(&t->below, all);

	return (there >= 0 && there < need + (was_met ?
	    pressure_amount(&t->reclaim, all) : 0));
}

/* ---- what the Node says ------------------------------------------------ */

static void
say(struct pressure *p, int kind, int is_on)
{
	struct kubelet *k = p->k;
	int64_t now_s = pin_host_wall(k->host) / NS;

	atomic_store(&p->since_s[kind], is_on ? now_s : -now_s);
	event_node(k, 0, is_on ? kinds[kind].on : kinds[kind].off,
	    "Node %s status is now: %s", k->node, is_on ? kinds[kind].on :
	    kinds[kind].off);
	node_tell(k);
}

int64_t
pressure_since(const struct kubelet *k, int kind, int *is_on)
{
	int64_t since = k->pressure != NULL ?
	    atomic_load(&k->pressure->since_s[kind]) : 0;

	*is_on = since > 0;
	return (since < 0 ? -since : since);
}

/* ---- relief: a task ---------------------------------------------------- */

static struct pressure *
of_task(struct task *t)
{
	return ((struct pressure *)(void *)((char *)t - offsetof(struct
	    pressure, task)));
}

/* Images that nobody uses go first. */
static int
is_relieved(struct pressure *p)
{
	const struct pin_threshold *t = p->because;

	if (signals[t->signal].kind != PRESSURE_DISK)
		return (0);
	images_free_disk(p->k);
	pressure_look(p->k, &p->seen);
	return (!is_met(t, &p->seen, 1));
}

static void
relieve(struct task *task)
{
	struct pressure *p = of_task(task);

	p->nfound = 0;
	if (p->because != NULL && is_relieved(p))
		return;
	figures_gather(p->figures, FIGURES_SPECS | FIGURES_DISKS);
	if (p->because != NULL)
		p->nfound = (uint32_t)evict_choose(p->figures, p->because,
		    &p->seen, p->found);
	else
		p->nfound = evict_beyond_limits(p->figures, p->found,
		    EVICTIONS_MAX);
}

static uint64_t
grace_of(const struct pressure *p, const struct eviction *e)
{
	uint64_t max_s = p->k->conf.grace_max_ms / 1000;

	if (p->because == NULL || !p->because->is_soft)
		return (0);
	return (e->own_grace_s >= 0 && (uint64_t)e->own_grace_s < max_s ?
	    (uint64_t)e->own_grace_s : max_s);
}

static void
relieved(struct task *task)
{
	struct pressure *p = of_task(task);
	struct kubelet *k = p->k;
	struct kpod *pod;
	uint32_t i;

	for (i = 0; i < p->nfound && !task->no_thread; i++) {
		const struct eviction *e = &p->found[i];

		pod = pods_find(k, e->uid, strlen(e->uid));
		if (pod == NULL)
			continue;
		if (p->because != NULL)
			k->counts.evictions[p->because->signal]++;
		memcpy(p->leaving, e->uid, sizeof(p->leaving));
		p->leaving_ns = pin_host_now(k->host);
		evict_pod(pod, e, grace_of(p, e));
	}
	figures_free(&p->figures);
	free(p->found);
	p->found = NULL;
}

static void
begin(struct pressure *p, const struct pin_threshold *because)
{
	p->because = because;
	p->figures = figures_new(p->k);
	p->found = pin_xcalloc(because != NULL ? 1 : EVICTIONS_MAX,
	    sizeof(*p->found));
	p->task.fn = relieve;
	p->task.done = relieved;
	tasks_start(p->k->tasks, &p->task);
}

/* ---- judgement --------------------------------------------------------- */

/* The last one has its time to go. */
static int
somebody_leaves(struct pressure *p, uint64_t now)
{
	const struct kpod *pod;

	if (p->leaving[0] == '\0')
		return (0);
	pod = pods_find(p->k, p->leaving, strlen(p->leaving));
	if (pod != NULL && now - p->leaving_ns < PRESSURE_CLEAN_MS * MS_NS &&
	    (pod->busy || !pod->removed))
		return (1);
	p->leaving[0] = '\0';
	return (0);
}

/* NULL: none asks for evictions now. Signals stand in the order of urgency. */
static const struct pin_threshold *
judge(struct pressure *p, uint64_t now)
{
	const struct pin_kubelet_config *c = &p->k->conf;
	const struct pin_threshold *worst = NULL, *t = c->thresholds;
	uint32_t i;
	int kind, is_on;

	for (i = 0; i < c->nthresholds; i++, t++) {
		if (!is_met(t, &p->seen, p->met_ns[i] != 0)) {
			p->met_ns[i] = 0;
			continue;
		}
		if (p->met_ns[i] == 0)
			p->met_ns[i] = now;
		p->until_ns[signals[t->signal].kind] = now + c->pressure_ms *
		    MS_NS + PRESSURE_LOOK_MS / 2 * MS_NS;
		if (t->is_soft && now - p->met_ns[i] < t->grace_ms * MS_NS)
			continue;
		if (worst == NULL || t->signal < worst->signal)
			worst = t;
	}
	for (kind = 0; kind < PRESSURE__COUNT; kind++) {
		(void)pressure_since(p->k, kind, &is_on);
		if (is_on != (p->until_ns[kind] > now))
			say(p, kind, !is_on);
	}
	return (worst);
}

static int
has_limits(const struct kubelet *k)
{
	const struct kpod *pod = k->pods;

	while (pod != NULL && !atomic_load(&pod->has_disk_limits))
		pod = pod->next;
	return (pod != NULL);
}

static void
looked(struct pin_work *w)
{
	struct pressure *p = (struct pressure *)(void *)((char *)w -
	    offsetof(struct pressure, work));
	struct kubelet *k = p->k;
	uint64_t now = pin_host_now(k->host);
	const struct pin_threshold *worst;

	p->is_looking = 0;
	if (atomic_load(&k->stopping))
		return;
	pin_timer_start(&p->timer, PRESSURE_LOOK_MS);
	worst = judge(p, now);
	if (worst != NULL && !somebody_leaves(p, now)) {
		event_node(k, 1, "EvictionThresholdMet", "Attempting to "
		    "reclaim %s", signals[worst->signal].resource);
		begin(p, worst);
	} else if (worst == NULL && now - p->limits_ns >= PRESSURE_LIMITS_MS *
	    MS_NS && has_limits(k)) {
		p->limits_ns = now;
		begin(p, NULL);
	}
}

static void
look(struct pin_work *w)
{
	struct pressure *p = (struct pressure *)(void *)((char *)w -
	    offsetof(struct pressure, work));

	pressure_look(p->k, &p->seen);
}

static void
on_time(struct pin_timer *t)
{
	struct pressure *p = (struct pressure *)(void *)((char *)t -
	    offsetof(struct pressure, timer));

	if (p->figures != NULL) {	/* it is being seen to */
		pin_timer_start(t, PRESSURE_LOOK_MS);
		return;
	}
	p->is_looking = 1;
	p->work.loop = p->k->loop;
	p->work.fn = look;
	p->work.done = looked;
	pin_work_start(&p->work);
}

/* ---- newcomers --------------------------------------------------------- */

static int
tolerates_memory(const struct pin_obj *o)
{
	static const char key[] = "node.kubernetes.io/memory-pressure";
	pin_node t = pin_obj_first(o, pin_obj_at(o, pin_obj_root(o), "spec",
	    "tolerations", NULL));

	for (; t != 0; t = pin_obj_next(o, t)) {
		struct pin_str name = pin_obj_str(o, pin_obj_get(o, t, "key")),
		    effect = pin_obj_str(o, pin_obj_get(o, t, "effect"));

		if ((name.len == 0 || pin_str_is(name, key)) &&
		    (effect.len == 0 || pin_str_is(effect, "NoSchedule")))
			return (1);
	}
	return (0);
}

int
pressure_admits(const struct kpod *pod, char reason[64], struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	struct pin_str class = pin_obj_str(o, pin_obj_at(o, pin_obj_root(o),
	    "status", "qosClass", NULL));
	int64_t priority = 0;
	char names[96] = "";
	int kind, is_on, others = 0;

	for (kind = 0; kind < PRESSURE__COUNT; kind++) {
		(void)pressure_since(pod->k, kind, &is_on);
		if (!is_on)
			continue;
		others |= kind != PRESSURE_MEMORY;
		snprintf(names + strlen(names), sizeof(names) - strlen(names),
		    "%s%s", names[0] != '\0' ? " " : "", kinds[kind].name);
	}
	(void)pin_obj_i64(o, pin_obj_at(o, pin_obj_root(o), "spec", "priority",
	    NULL), &priority);
	if (names[0] == '\0' || priority >= PRESSURE_CRITICAL || (!others &&
	    (!pin_str_is(class, "BestEffort") || tolerates_memory(o))))
		return (PIN_OK);
	snprintf(reason, 64, "Evicted");
	return (pin_err_set(err, PIN_EINVALID, "The node had condition: [%s]. ",
	    names));
}

/* ---- life -------------------------------------------------------------- */

void
pressure_start(struct kubelet *k)
{
	struct pressure *p = pin_xcalloc(1, sizeof(*p));

	p->k = k;
	k->pressure = p;
	pin_timer_init(&p->timer, k->loop, on_time);
	pin_timer_start(&p->timer, 0);
}

void
pressure_stop(struct kubelet *k)
{
	if (k->pressure != NULL)
		pin_timer_stop(&k->pressure->timer);
}

void
pressure_free(struct kubelet *k)
{
	struct pressure *p = k->pressure;

	k->pressure = NULL;
	if (p == NULL)
		return;
	figures_free(&p->figures);
	free(p->found);
	free(p);
}
