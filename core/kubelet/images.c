/* SPDX-License-Identifier: BSD-2-Clause
 *
 * images.c -- see images.h. Looks each IMAGES_MS and when an image has come;
 * the work is done on the work pool. */
#include "core/kubelet/images.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/image/image.h"

#define IMAGES_MS	300000		/* as upstream */
#define IMAGES_SOON_MS	1000		/* several come at once */
#define IMAGES_TOLD	50		/* the largest, in the Node's status */

struct images {
	struct kubelet	*k;
	struct pin_timer timer;
	struct pin_work	 work;
	uint32_t	 is_busy;
	uint32_t	 has_failed;	/* the last time; once says nothing */
	uint32_t	 is_news, pad;	/* for the Node's status */
};

/* ---- collecting ------------------------------------------------------ */

static void
on_line(void *arg, const char *line)
{
	pin_log(arg, PIN_LOG_INFO, "%s", line);
}

/* The node's store, then those that runtimes keep themselves. */
static int
collect_everywhere(struct kubelet *k, struct image_collect *c,
    struct pin_err *err)
{
	int rc = image_collect(k->host, k->data, c, err);

	for (uint32_t i = 0; i < k->nrt; i++) {
		struct pin_image_collect own = { .size = sizeof(own),
		    .high = c->high, .low = c->low,
		    .min_age_ns = c->min_age_ns };

		if (PIN_HAS(k->rt[i].ops, collect) &&
		    k->rt[i].ops->collect(k->rt[i].self, &own, err) != PIN_OK)
			rc = err->code;
		c->wanted += own.wanted;
		c->freed += own.freed;
	}
	return (rc);
}

static void
collect(struct pin_work *w)
{
	struct images *im = (struct images *)(void *)((char *)w -
	    offsetof(struct images, work));
	struct image_collect c = { .said = on_line, .arg = im->k->host };
	struct pin_err err = PIN_ERR_INIT;
	struct pin_images_config config;
	int rc;

	pin_config_images(pin_plugins_config(im->k->plugins), &config);
	c.high = config.high;
	c.low = config.low;
	c.min_age_ns = config.min_age_ms * MS_NS;
	rc = collect_everywhere(im->k, &c, &err);
	if (rc == PIN_OK && c.freed < c.wanted) {
		rc = pin_err_set(&err, PIN_ENOSPACE, "Failed to garbage "
		    "collect required amount of images. Attempted to free "
		    "%llu bytes, but only found %llu bytes eligible to free.",
		    (unsigned long long)c.wanted, (unsigned long long)c.freed);
		event_node(im->k, 1, "FreeDiskSpaceFailed", "%s", err.text);
	}
	if (rc != PIN_OK && im->has_failed)
		event_node(im->k, 1, "ImageGCFailed", "%s", err.text);
	else if (rc != PIN_OK)
		pin_log(im->k->host, PIN_LOG_WARN, "images: %s", err.text);
	im->has_failed = rc != PIN_OK;
	im->is_news |= c.freed > 0;
}

void
images_free_disk(struct kubelet *k)
{
	struct image_collect all = { .said = on_line, .arg = k->host };
	struct pin_err err = PIN_ERR_INIT;

	if (collect_everywhere(k, &all, &err) != PIN_OK)
		pin_log(k->host, PIN_LOG_WARN, "images: %s", err.text);
}

static void
collected(struct pin_work *w)
{
	struct images *im = (struct images *)(void *)((char *)w -
	    offsetof(struct images, work));

	im->is_busy = 0;
	if (atomic_load(&im->k->stopping))
		return;
	if (im->timer.due_ns == 0)
		pin_timer_start(&im->timer, IMAGES_MS);
	if (im->is_news)
		node_tell(im->k);
	im->is_news = 0;
}

static void
on_timer(struct pin_timer *t)
{
	struct images *im = (struct images *)(void *)((char *)t -
	    offsetof(struct images, timer));

	if (im->is_busy) {
		pin_timer_start(t, IMAGES_SOON_MS);
		return;
	}
	im->is_busy = 1;
	im->work.loop = im->k->loop;
	im->work.fn = collect;
	im->work.done = collected;
	pin_work_start(&im->work);
}

void
images_start(struct kubelet *k)
{
	struct images *im = pin_xcalloc(1, sizeof(*im));

	k->images = im;
	im->k = k;
	pin_timer_init(&im->timer, k->loop, on_timer);
	pin_timer_start(&im->timer, IMAGES_MS);
}

void
images_stop(struct kubelet *k)
{
	if (k->images != NULL)
		pin_timer_stop(&k->images->timer);
}

void
images_changed(struct kubelet *k)
{
	if (k->images == NULL)
		return;
	k->images->is_news = 1;
	pin_timer_start(&k->images->timer, IMAGES_SOON_MS);
}

/* ---- telling --------------------------------------------------------- */

struct told {
	char		 id[IMAGE_ID_MAX];
	uint64_t	 size;
	struct pin_out	 names;
};

struct list {
	struct told	*image;
	uint32_t	 n, cap;
};

static void
put_name(struct pin_out *o, const char *name)
{
	if (o->len > 0)
		pin_out_char(o, ',');
	pin_json_quote(o, pin_str(name));
}

static void
on_image(void *arg, const struct image_row *row)
{
	struct list *l = arg;
	struct told *t;
	uint32_t i;

	for (i = 0; i < l->n && strcmp(l->image[i].id, row->id) != 0; i++)
		;
	if (i == l->cap) {
		l->cap = l->cap == 0 ? 16 : l->cap * 2;
		l->image = pin_xrealloc(l->image, l->cap * sizeof(*t));
	}
	t = &l->image[i];
	if (i == l->n) {
		l->n++;
		memset(t, 0, sizeof(*t));
		snprintf(t->id, sizeof(t->id), "%s", row->id);
		t->size = row->size;
		pin_out_init(&t->names, NULL, KUBELET_TEXT_MAX);
	}
	if (row->resolved[0] != '\0' && strcmp(row->resolved, row->name) != 0)
		put_name(&t->names, row->resolved);
	put_name(&t->names, row->name);
}

static void
on_runtime_image(void *arg, const char *id, const char *name, uint64_t bytes)
{
	struct image_row row = { .name = name, .id = id, .resolved = "",
	    .size = bytes };

	on_image(arg, &row);
}

static int
by_size(const void *a, const void *b)
{
	const struct told *x = a, *y = b;

	return (x->size > y->size ? -1 : x->size < y->size);
}

void
images_write(const struct kubelet *k, struct pin_out *o)
{
	struct list l = { 0 };

	(void)image_list(k->host, k->data, on_image, &l, NULL);
	for (uint32_t i = 0; i < k->nrt; i++)
		if (PIN_HAS(k->rt[i].ops, images))
			(void)k->rt[i].ops->images(k->rt[i].self,
			    on_runtime_image, &l, NULL);
	if (l.n > 0)
		qsort(l.image, l.n, sizeof(*l.image), by_size);
	pin_out_cstr(o, ",\"images\":[");
	for (uint32_t i = 0; i < l.n; i++) {
		if (i < IMAGES_TOLD) {
			pin_out_cstr(o, i > 0 ? ",{\"names\":[" :
			    "{\"names\":[");
			pin_out_put(o, l.image[i].names.p,
			    l.image[i].names.len);
			pin_out_printf(o, "],\"sizeBytes\":%llu}",
			    (unsigned long long)l.image[i].size);
		}
		pin_out_fini(&l.image[i].names);
	}
	pin_out_char(o, ']');
	free(l.image);
}
