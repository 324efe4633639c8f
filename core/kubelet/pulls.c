/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pulls.c -- see pulls.h.
 *
 *	WAITS -> RUNS -> OVER		freed when the last pod has left
 *
 * What runs and is wanted by nobody any more goes on: it will be there when
 * somebody wants it. But it is abandoned when another pull waits for its place.
 * Contract: pulls.h. */
#include "core/kubelet/pulls.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/image/image.h"
#include "core/kubelet/images.h"
#include "core/kubelet/providers.h"
#include "core/kubelet/tasks.h"

enum { WAITS, RUNS, OVER };

struct user {
	struct user	*next;
	char		 uid[64];
};

struct pulling {
	struct task	 task;		/* first: cast back */
	struct pulling	*next;
	struct pulls	*pulls;
	const struct pin_runtime_ops *rt;
	void		*rt_self;
	char		*image;
	char		**credentials;
	uint32_t	 ngiven;	/* of the pod; more may follow */
	uint32_t	 state;		/* under the lock, as users */
	struct user	*users;
	int		 is_abandoned;	/* under the lock, as the next two */
	uint64_t	 bytes_done, bytes_total;
	uint64_t	 began_ns, ended_ns;
	struct pin_image_pull pull;
	int		 rc;
	struct pin_err	 err;
};

struct pulls {
	struct kubelet	*k;		/* the loop's */
	struct pin_host	*host;
	struct providers *providers;	/* NULL: none */
	_Atomic(int)	 is_over;
	pthread_mutex_t	 lock;
	struct pulling	*first, **last;	/* not those that are OVER */
	uint32_t	 n, running, at_once;
	uint32_t	 is_posted;
	struct pin_msg	 msg;
};

/* ---- one ------------------------------------------------------------- */

static void
credentials_free(char **list)
{
	for (size_t i = 0; list != NULL && list[i] != NULL; i++) {
		memset(list[i], 0, strlen(list[i]));
		free(list[i]);
	}
	free(list);
}

static void
pulling_free(struct pulling *p)
{
	struct user *u;

	while ((u = p->users) != NULL) {
		p->users = u->next;
		free(u);
	}
	credentials_free(p->credentials);
	free(p->image);
	free(p);
}

static int
on_progress(void *arg, uint64_t done, uint64_t total)
{
	struct pulling *p = arg;
	struct pulls *ps = p->pulls;
	int is_abandoned;

	(void)pthread_mutex_lock(&ps->lock);
	p->bytes_done = done;
	p->bytes_total = total;
	if (p->users == NULL && ps->n > ps->at_once)
		p->is_abandoned = 1;
	is_abandoned = p->is_abandoned;
	(void)pthread_mutex_unlock(&ps->lock);
	return (is_abandoned || atomic_load(&ps->is_over));
}

static void
run(struct task *t)
{
	struct pulling *p = (struct pulling *)(void *)t;
	char name[IMAGE_NAME_MAX];
	uint32_t n = p->ngiven;

	p->began_ns = pin_host_now(p->pulls->host);
	if (image_name(p->image, name, NULL) == PIN_OK)
		providers_ask(p->pulls->providers, name, p->credentials, &n,
		    PULL_CREDENTIALS_MAX);
	p->pull = (struct pin_image_pull){ .size = sizeof(p->pull),
	    .image = p->image, .progress = on_progress, .arg = p,
	    .credentials = (const char *const *)p->credentials };
	p->rc = p->rt->pull(p->rt_self, &p->pull, &p->err);
	p->ended_ns = pin_host_now(p->pulls->host);
}

/* ---- all of them; the loop ------------------------------------------- */

static void	turn(struct pulls *);

/* With the lock. */
static void
unlink_one(struct pulls *ps, struct pulling *p)
{
	struct pulling **at = &ps->first;

	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	if (ps->last == &p->next)
		ps->last = at;
	ps->n--;
}

static void
done(struct task *t)
{
	struct pulling *p = (struct pulling *)(void *)t;
	struct pulls *ps = p->pulls;
	struct kpod *pod;
	int is_unwanted;

	if (t->no_thread)
		p->rc = pin_err_set(&p->err, PIN_EBUSY, "there is no thread "
		    "to pull it with");
	(void)pthread_mutex_lock(&ps->lock);
	unlink_one(ps, p);
	ps->running--;
	p->state = OVER;
	for (struct user *u = p->users; u != NULL; u = u->next) {
		pod = pods_find(ps->k, u->uid, strlen(u->uid));
		if (pod == NULL)
			continue;
		/* It may be a volume's. */
		atomic_store(&pod->is_stale, 1);
		pods_kick(pod);
	}
	is_unwanted = p->users == NULL;
	(void)pthread_mutex_unlock(&ps->lock);
	if (is_unwanted)
		pulling_free(p);
	images_changed(ps->k);
	turn(ps);
}

static void
turn(struct pulls *ps)
{
	struct pulling *p;

	if (atomic_load(&ps->is_over))
		return;
	(void)pthread_mutex_lock(&ps->lock);
	for (p = ps->first; p != NULL && ps->running < ps->at_once;
	    p = p->next) {
		if (p->state != WAITS)
			continue;
		p->state = RUNS;
		ps->running++;
		p->task.fn = run;
		p->task.done = done;
		tasks_start(ps->k->tasks, &p->task);
	}
	(void)pthread_mutex_unlock(&ps->lock);
}

static void
on_asked(struct pin_msg *m)
{
	struct pulls *ps = (struct pulls *)(void *)((char *)m -
	    offsetof(struct pulls, msg));

	(void)pthread_mutex_lock(&ps->lock);
	ps->is_posted = 0;
	(void)pthread_mutex_unlock(&ps->lock);
	turn(ps);
}

int
pulls_open(struct kubelet *k, const struct pin_images_config *config,
    struct pin_err *err)
{
	struct pulls *ps = pin_xcalloc(1, sizeof(*ps));

	k->pulls = ps;

	ps->k = k;
	ps->host = k->host;
	ps->at_once = config->pulls;
	ps->last = &ps->first;
	ps->msg.fn = on_asked;
	(void)pthread_mutex_init(&ps->lock, NULL);
	return (config->providers == NULL ? PIN_OK : providers_open(k->host,
	    config->providers, config->provider_dir, &ps->providers, err));
}

void
pulls_stop(struct pulls *ps)
{
	if (ps != NULL)
		atomic_store(&ps->is_over, 1);
}

void
pulls_free(struct pulls **out)
{
	struct pulls *ps = *out;
	struct pulling *p;

	*out = NULL;
	if (ps == NULL)
		return;
	while ((p = ps->first) != NULL) {
		ps->first = p->next;
		pulling_free(p);
	}
	providers_free(&ps->providers);
	(void)pthread_mutex_destroy(&ps->lock);
	free(ps);
}

/* ---- the workers ----------------------------------------------------- */

/* More is added to the list behind those that were given, meanwhile. */
static int
is_same(const struct pulling *p, char *const *given)
{
	uint32_t i = 0;

	while (i < p->ngiven && given[i] != NULL && strcmp(p->credentials[i],
	    given[i]) == 0)
		i++;
	return (i == p->ngiven && given[i] == NULL);
}

/* With the lock. */
static void
join(struct pulling *p, const struct kpod *pod)
{
	struct user *u = pin_xcalloc(1, sizeof(*u));

	snprintf(u->uid, sizeof(u->uid), "%s", pod->uid);
	u->next = p->users;
	p->users = u;
}

static struct pulling *
add(struct pulls *ps, const struct kpod *pod, const char *image,
    char **credentials)
{
	struct pulling *p = pin_xcalloc(1, sizeof(*p));

	p->pulls = ps;
	p->rt = pod->rt;
	p->rt_self = pod->rt_self;
	p->image = pin_xstrdup(image);
	p->credentials = credentials;
	while (credentials[p->ngiven] != NULL)
		p->ngiven++;
	*ps->last = p;
	ps->last = &p->next;
	ps->n++;
	return (p);
}

struct pulling *
pulls_ask(struct kpod *pod, const char *image, char **credentials)
{
	struct pulls *ps = pod->k->pulls;
	struct pulling *p;
	int post = 0;

	(void)pthread_mutex_lock(&ps->lock);
	for (p = ps->first; p != NULL; p = p->next)
		if (p->rt == pod->rt && p->rt_self == pod->rt_self &&
		    strcmp(p->image, image) == 0 &&
		    !p->is_abandoned && is_same(p, credentials))
			break;
	if (p != NULL || ps->n == PULLS_MAX)
		credentials_free(credentials);
	else {
		p = add(ps, pod, image, credentials);
		post = !ps->is_posted;
		ps->is_posted = 1;
	}
	if (p != NULL)
		join(p, pod);
	(void)pthread_mutex_unlock(&ps->lock);
	if (post)
		pin_loop_post(pod->k->loop, &ps->msg);
	return (p);
}

int
pulls_over(struct pulling *p, struct pull_result *r)
{
	struct pulls *ps = p->pulls;
	int is_over;

	(void)pthread_mutex_lock(&ps->lock);
	is_over = p->state == OVER;
	r->is_queued = p->state == WAITS;
	r->bytes_done = p->bytes_done;
	r->bytes_total = p->bytes_total;
	(void)pthread_mutex_unlock(&ps->lock);
	if (!is_over)
		return (0);
	r->rc = p->rc;
	r->why = p->err.text;
	r->warning = p->pull.warning;
	r->took_ms = (p->ended_ns - p->began_ns) / MS_NS;
	r->size = p->pull.image_size;
	return (1);
}

void
pulls_leave(struct kpod *pod, struct pulling **pp)
{
	struct pulling *p = *pp;
	struct user **at, *u;
	struct pulls *ps;
	int is_free;

	*pp = NULL;
	if (p == NULL)
		return;
	ps = p->pulls;
	(void)pthread_mutex_lock(&ps->lock);
	at = &p->users;
	while (strcmp((*at)->uid, pod->uid) != 0)
		at = &(*at)->next;
	u = *at;
	*at = u->next;
	free(u);
	is_free = p->users == NULL && p->state != RUNS;
	if (is_free && p->state == WAITS)
		unlink_one(ps, p);
	(void)pthread_mutex_unlock(&ps->lock);
	if (is_free)
		pulling_free(p);
}
