/* SPDX-License-Identifier: BSD-2-Clause
 *
 * pull.c -- see pull.h. */
#include "core/kubelet/pull.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/image/image.h"
#include "core/kubelet/pulls.h"
#include "core/kubelet/source.h"
#include "lib/timefmt/timefmt.h"

#define IMAGE_MAX	512		/* of a name in a pod */
#define SAY_NEXT_MS	1000		/* from ErrImagePull to the back-off */
#define PROGRESS_MS	5000		/* until the first report; doubles */

struct kpull {
	struct pulling	*way;		/* NULL: nothing is on its way */
	uint32_t	 is_ready;	/* for the next start */
	uint32_t	 is_missing;	/* a Secret; said once */
	uint64_t	 asked_ns;
	uint64_t	 report_at, report_ms;	/* of progress */
	uint64_t	 again_at, wait_ms;	/* back-off */
	char		*why;		/* it failed last */
};

/* ---- words ----------------------------------------------------------- */

/* NULL: a volume of the pod. */
static const char *
who(const struct kcontainer *c)
{
	return (c->name[0] != '\0' ? c->name : NULL);
}

/* The container waits; what is told again and again is told once. */
static int
hold(struct kpod *pod, struct kcontainer *c, const char *reason,
    const char *text)
{
	if (strcmp(c->waiting, reason) != 0)
		event_pod(pod, who(c), 1, "Failed", "Error: %s", reason);
	container_wait(c, reason, text);
	return (0);
}

static int
bad_name(struct kpod *pod, struct kcontainer *c, const char *image,
    const struct pin_err *err)
{
	char text[PIN_ERR_TEXT_MAX + IMAGE_MAX];

	snprintf(text, sizeof(text), "Failed to apply default image tag "
	    "\"%s\": %s", image, err->text);
	if (strcmp(c->waiting, "InvalidImageName") != 0)
		event_pod(pod, who(c), 1, "InspectFailed", "%s", text);
	return (hold(pod, c, "InvalidImageName", text));
}

static int
never(struct kpod *pod, struct kcontainer *c, const char *image)
{
	static const char reason[] = "ErrImageNeverPull";
	char text[IMAGE_MAX + 128];

	snprintf(text, sizeof(text), "Container image \"%s\" is not present "
	    "with pull policy of Never", image);
	if (strcmp(c->waiting, reason) != 0)
		event_pod(pod, who(c), 1, reason, "%s", text);
	pod_wake_in(pod, KUBELET_BACKOFF_MS);	/* somebody may bring it */
	return (hold(pod, c, reason, text));
}

static int
backed_off(struct kpod *pod, struct kcontainer *c, const char *image)
{
	const struct kpull *p = c->pull;
	char text[IMAGE_MAX + PIN_ERR_TEXT_MAX + 64];

	snprintf(text, sizeof(text), "Back-off pulling image \"%s\": "
	    "ErrImagePull: %s", image, p->why);
	if (strcmp(c->waiting, "ImagePullBackOff") != 0)
		event_pod(pod, who(c), 0, "BackOff", "Back-off pulling image "
		    "\"%s\"", image);
	pod_wake_at(pod, p->again_at);
	return (hold(pod, c, "ImagePullBackOff", text));
}

static int
failed(struct kpod *pod, struct kcontainer *c, const char *image,
    const char *why)
{
	struct kpull *p = c->pull;

	event_pod(pod, who(c), 1, "Failed", "Failed to pull image \"%s\": %s",
	    image, why);
	p->wait_ms = backoff_next(p->wait_ms);
	p->again_at = pin_host_now(pod->k->host) + p->wait_ms * MS_NS;
	free(p->why);
	p->why = pin_xstrdup(why);
	pod_wake_in(pod, SAY_NEXT_MS);
	return (hold(pod, c, "ErrImagePull", why));
}

static int
ready(struct kcontainer *c)
{
	struct kpull *p = c->pull;

	if (p != NULL) {
		p->is_ready = 1;
		p->wait_ms = p->again_at = 0;
		free(p->why);
		p->why = NULL;
	}
	return (1);
}

/* ---- credentials ----------------------------------------------------- */

/* PIN_OK and its text, PIN_ENOTFOUND, or PIN_EAGAIN: it is not told yet. */
static int
credential(struct kpod *pod, struct pin_str name, char **out)
{
	struct pin_str value = PIN_STR_NONE;
	struct pin_err err = PIN_ERR_INIT;
	struct source s;
	int rc = source_get(pod, 1, name, &s, &err);

	if (rc != PIN_OK)
		return (rc == PIN_EAGAIN ? rc : PIN_ENOTFOUND);
	if (source_find(&s, PIN_STR(".dockerconfigjson"), &value) ||
	    source_find(&s, PIN_STR(".dockercfg"), &value))
		*out = pin_xstrndup(value.p, value.len);
	source_fini(&s);
	return (PIN_OK);
}

static int
credentials(struct kpod *pod, struct kcontainer *c, char ***out)
{
	pin_node s = pin_obj_first(pod->obj, pin_obj_at(pod->obj,
	    pin_obj_root(pod->obj), "spec", "imagePullSecrets", NULL));
	char **list = pin_xcalloc(PULL_CREDENTIALS_MAX + 1, sizeof(*list));
	char missing[KUBELET_NAME_MAX * 2] = "";
	uint32_t n = 0;
	int rc;

	for (; s != 0 && n < PULL_CREDENTIALS_MAX / 2;
	    s = pin_obj_next(pod->obj, s)) {
		struct pin_str name = pin_obj_str(pod->obj,
		    pin_obj_get(pod->obj, s, "name"));
		size_t len = strlen(missing);

		rc = credential(pod, name, &list[n]);
		if (rc == PIN_EAGAIN) {
			while (n > 0)
				free(list[--n]);
			free(list);
			return (rc);
		}
		if (rc != PIN_OK)
			snprintf(missing + len, sizeof(missing) - len, "%s"
			    PIN_SFMT, len > 0 ? ", " : "", PIN_SARG(name));
		n += list[n] != NULL;
	}
	if (missing[0] != '\0' && !c->pull->is_missing)
		event_pod(pod, NULL, 1, "FailedToRetrieveImagePullSecret",
		    "Unable to retrieve some image pull secrets (%s); "
		    "attempting to pull the image may not succeed.", missing);
	c->pull->is_missing = missing[0] != '\0';
	*out = list;
	return (PIN_OK);
}

/* ---- on its way ------------------------------------------------------ */

static int
is_here(struct kpod *pod, struct kcontainer *c, const char *image,
    struct pin_err *err)
{
	return (pod->rt->image(pod->rt_self, image, "Never", c->image_id,
	    sizeof(c->image_id), err) == PIN_OK);
}

static void
schedule_report(struct kpod *pod, struct kpull *p, uint64_t ms)
{
	p->report_ms = ms;
	p->report_at = pin_host_now(pod->k->host) + ms * MS_NS;
	pod_wake_at(pod, p->report_at);
}

static void
report_progress(struct kpod *pod, struct kcontainer *c, const char *image,
    const struct pull_result *r)
{
	struct kpull *p = c->pull;
	char detail[64] = "";

	if (pin_host_now(pod->k->host) < p->report_at) {
		pod_wake_at(pod, p->report_at);
		return;
	}
	if (r->is_queued)
		snprintf(detail, sizeof(detail), ": queued behind other pulls");
	else if (r->bytes_total > 0)
		snprintf(detail, sizeof(detail), ": %llu of %llu bytes",
		    (unsigned long long)r->bytes_done,
		    (unsigned long long)r->bytes_total);
	event_pod(pod, who(c), 0, "Pulling", "Still pulling image \"%s\"%s",
	    image, detail);
	schedule_report(pod, p, backoff_next(p->report_ms));
}

static int
begin(struct kpod *pod, struct kcontainer *c, const char *image)
{
	struct kpull *p = c->pull;
	char **list = NULL;

	if (credentials(pod, c, &list) != PIN_OK) {
		pod_wake_in(pod, KUBELET_RETRY_MS);
		return (0);
	}
	p->asked_ns = pin_host_now(pod->k->host);
	p->way = pulls_ask(pod, image, list);
	if (p->way == NULL)
		return (failed(pod, c, image, "too many images are being "
		    "pulled"));
	event_pod(pod, who(c), 0, "Pulling", "Pulling image \"%s\"", image);
	schedule_report(pod, p, PROGRESS_MS);
	if (p->why == NULL)		/* else that is still what is known */
		c->waiting[0] = c->message[0] = '\0';
	return (0);
}

static int
arrived(struct kpod *pod, struct kcontainer *c, const char *image,
    const struct pull_result *r)
{
	struct pin_err err = PIN_ERR_INIT;
	char took[PIN_DURATION_TEXT_MAX], all[PIN_DURATION_TEXT_MAX];
	uint64_t since = pin_host_now(pod->k->host) - c->pull->asked_ns;

	if (r->warning[0] != '\0')
		event_pod(pod, who(c), 1, "NotPulled", "%s", r->warning);
	else {
		(void)pin_duration_format((int64_t)(r->took_ms * MS_NS),
		    took);
		(void)pin_duration_format((int64_t)(since / MS_NS * MS_NS),
		    all);
		event_pod(pod, who(c), 0, "Pulled", "Successfully pulled "
		    "image \"%s\" in %s (%s including waiting). Image size: "
		    "%llu bytes.", image, took, all,
		    (unsigned long long)r->size);
	}
	if (!is_here(pod, c, image, &err))	/* taken away at once */
		return (failed(pod, c, image, err.text));
	return (ready(c));
}

static int
look(struct kpod *pod, struct kcontainer *c, const char *image)
{
	struct pull_result r;
	int usable;

	if (!pulls_over(c->pull->way, &r)) {
		report_progress(pod, c, image, &r);
		return (0);
	}
	usable = r.rc == PIN_OK ? arrived(pod, c, image, &r) :
	    failed(pod, c, image, r.why);
	pulls_leave(pod, &c->pull->way);
	return (usable);
}

/* ---- the whole ------------------------------------------------------- */

/* A runtime that is asked for everything, and pulls in that call if at all. */
static int
ask_runtime(struct kpod *pod, struct kcontainer *c, const char *image,
    const char *policy)
{
	struct pin_err err = PIN_ERR_INIT;

	if (pod->rt->image(pod->rt_self, image, policy, c->image_id,
	    sizeof(c->image_id), &err) == PIN_OK)
		return (ready(c));
	return (strcmp(policy, "Never") == 0 ? never(pod, c, image) :
	    failed(pod, c, image, err.text));
}

static int
decide(struct kpod *pod, struct kcontainer *c, const char *image,
    const char *policy)
{
	char name[IMAGE_NAME_MAX];
	struct pin_err err = PIN_ERR_INIT;
	int here;

	if (c->pull->way == NULL && pin_host_now(pod->k->host) <
	    c->pull->again_at)
		return (backed_off(pod, c, image));
	if (!PIN_HAS(pod->rt, pull))
		return (ask_runtime(pod, c, image, policy));
	if (c->pull->way != NULL)
		return (look(pod, c, image));
	if (image_name(image, name, &err) != PIN_OK)
		return (bad_name(pod, c, image, &err));
	here = is_here(pod, c, image, &err);
	if (!here && err.code == PIN_EUNAVAIL) {
		pod_wake_in(pod, KUBELET_RETRY_MS);
		return (hold(pod, c, "ImageInspectError", err.text));
	}
	if (here && strcmp(c->image_id, image) == 0)
		return (ready(c));		/* of no registry */
	if (here && strcmp(policy, "Always") != 0) {
		event_pod(pod, who(c), 0, "Pulled", "Container image \"%s\" "
		    "already present on machine and can be accessed by the "
		    "pod", image);
		return (ready(c));
	}
	if (strcmp(policy, "Never") == 0)
		return (never(pod, c, image));
	return (begin(pod, c, image));
}

static int
look_for(struct kpod *pod, struct kcontainer *c, struct pin_str name,
    struct pin_str when)
{
	struct pin_err err = PIN_ERR_INIT;
	char image[IMAGE_MAX], policy[32];

	if (c->pull == NULL)
		c->pull = pin_xcalloc(1, sizeof(*c->pull));
	str_copy(image, sizeof(image), name);
	str_copy(policy, sizeof(policy), when);
	/* What was here may have gone again before the container started. */
	if (c->pull->is_ready && (!PIN_HAS(pod->rt, pull) || is_here(pod, c,
	    image, &err)))
		return (1);
	c->pull->is_ready = 0;
	return (decide(pod, c, image, policy));
}

int
pull_image(struct kpod *pod, struct kcontainer *c)
{
	const struct pin_obj *o = pod->obj;

	return (look_for(pod, c, pin_obj_str(o, pin_obj_get(o, c->spec,
	    "image")), pin_obj_str(o, pin_obj_get(o, c->spec,
	    "imagePullPolicy"))));
}

void
pull_used(struct kcontainer *c)
{
	if (c->pull != NULL)
		c->pull->is_ready = 0;
}

void
pull_leave(struct kpod *pod, struct kcontainer *c)
{
	if (c->pull == NULL)
		return;
	pulls_leave(pod, &c->pull->way);
	free(c->pull->why);
	free(c->pull);
	c->pull = NULL;
}

/* ---- volumes --------------------------------------------------------- */

struct pull_volume {
	struct pull_volume *next;
	char		 name[64];
	struct kcontainer as;	/* one that is nothing but its image */
};

int
pull_volume(struct kpod *pod, struct pin_str volume, struct pin_str image,
    struct pin_str policy, struct pin_err *err)
{
	struct pull_volume *v = pod->pull_volumes;

	while (v != NULL && !pin_str_is(volume, v->name))
		v = v->next;
	if (v == NULL) {
		v = pin_xcalloc(1, sizeof(*v));
		str_copy(v->name, sizeof(v->name), volume);
		v->next = pod->pull_volumes;
		pod->pull_volumes = v;
	}
	if (look_for(pod, &v->as, image, policy)) {
		pull_used(&v->as);
		return (PIN_OK);
	}
	if (v->as.waiting[0] == '\0')
		return (pin_err_set(err, PIN_EAGAIN, "image \"" PIN_SFMT "\" "
		    "is on its way", PIN_SARG(image)));
	return (pin_err_set(err, PIN_ENOTFOUND, "%s: %s", v->as.waiting,
	    v->as.message));
}

void
pull_volumes_leave(struct kpod *pod)
{
	struct pull_volume *v;

	while ((v = pod->pull_volumes) != NULL) {
		pod->pull_volumes = v->next;
		pull_leave(pod, &v->as);
		free(v);
	}
}
