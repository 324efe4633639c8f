/* SPDX-License-Identifier: BSD-2-Clause
 *
 * collect.c -- room for others: images that no container uses are taken away
 * when the disk is full.
 * With the store's lock. Contract: image.h. An image was used last when its
 * last container let go of it: held/HEX changed then. */
#include "core/image/image_int.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NS	INT64_C(1000000000)

struct candidate {
	char		 id[IMAGE_ID_MAX];
	const char	*name;		/* one of them; of the refs */
	int64_t		 since_ns;	/* here */
	int64_t		 used_ns;	/* last */
};

struct disk {
	uint64_t	 size, left;
};

static int
disk_read(const char *dir, struct disk *d, struct pin_err *err)
{
	struct statvfs v;

	if (statvfs(dir, &v) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "%s", dir));
	d->size = (uint64_t)v.f_blocks * v.f_frsize;
	d->left = (uint64_t)v.f_bavail * v.f_frsize;
	return (d->size > 0 ? PIN_OK : pin_err_set(err, PIN_EIO,
	    "invalid capacity 0 on image filesystem"));
}

static int64_t
last_use(const struct image__store *s, const char *hex)
{
	char path[IMAGE_PATH_MAX];
	struct stat st;

	if (image__path(path, NULL, "%s/held/%s", s->dir, hex) != PIN_OK ||
	    stat(path, &st) != 0)
		return (0);
	return ((int64_t)st.st_mtime * NS);
}

static int
by_use(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;

	if (x->used_ns != y->used_ns)
		return (x->used_ns < y->used_ns ? -1 : 1);
	return (x->since_ns < y->since_ns ? -1 : x->since_ns > y->since_ns);
}

/* Each image once, whatever its names; the newest of them counts. */
static uint32_t
candidates(const struct image__store *s, const struct image__refs *refs,
    const struct image_collect *c, struct candidate *out)
{
	int64_t now = pin_host_wall(s->host);
	const struct image__ref *r;
	char holder[256];
	uint32_t n = 0, i, kept = 0;

	for (uint32_t k = 0; k < refs->n; k++) {
		r = &refs->ref[k];
		for (i = 0; i < n && strcmp(out[i].id, r->id) != 0; i++)
			;
		if (i == n) {
			memset(&out[n], 0, sizeof(*out));
			snprintf(out[n].id, sizeof(out[n].id), "%s", r->id);
			out[n++].name = r->name;
		}
		if (r->imported_ns > out[i].since_ns)
			out[i].since_ns = r->imported_ns;
	}
	for (i = 0; i < n; i++) {
		image__holder(s, out[i].id + 7, holder);
		if (holder[0] != '\0' ||
		    now - out[i].since_ns < (int64_t)c->min_age_ns)
			continue;
		out[i].used_ns = last_use(s, out[i].id + 7);
		if (out[i].used_ns < out[i].since_ns)
			out[i].used_ns = out[i].since_ns;
		out[kept++] = out[i];
	}
	qsort(out, kept, sizeof(*out), by_use);
	return (kept);
}

static int
is_shared(const struct image__refs *refs, const char *id, struct pin_str blob)
{
	const struct image__ref *r;
	pin_node n;

	for (uint32_t i = 0; i < refs->n; i++) {
		r = &refs->ref[i];
		n = strcmp(r->id, id) == 0 ? 0 : pin_obj_first(r->blobs,
		    pin_obj_get(r->blobs, pin_obj_root(r->blobs), "blobs"));
		for (; n != 0; n = pin_obj_next(r->blobs, n))
			if (pin_str_eq(pin_obj_str(r->blobs, n), blob))
				return (1);
	}
	return (0);
}

/* On a disk that is full to the last byte not even the list can be written. The
 * layers as they came are needed by nobody but the next pull: they go first. */
static void
make_room(const struct image__store *s, const struct image__refs *refs,
    const char *id)
{
	char path[IMAGE_PATH_MAX];
	const struct image__ref *r;
	struct pin_str blob;
	pin_node n;

	for (uint32_t i = 0; i < refs->n; i++) {
		r = &refs->ref[i];
		if (strcmp(r->id, id) != 0)
			continue;
		n = pin_obj_first(r->blobs, pin_obj_get(r->blobs,
		    pin_obj_root(r->blobs), "blobs"));
		for (; n != 0; n = pin_obj_next(r->blobs, n)) {
			blob = pin_obj_str(r->blobs, n);
			if (blob.len == 71 && !pin_str_is(blob, id) &&
			    !is_shared(refs, id, blob) && image__path(path,
			    NULL, "%s/blobs/sha256/%.64s", s->dir, blob.p +
			    7) == PIN_OK)
				(void)unlink(path);
		}
	}
}

/* All its names, and then what only it needed. */
static int
drop(struct image__store *s, struct image__refs *refs,
    const struct candidate *one, const struct image_collect *c,
    struct pin_err *err)
{
	char line[IMAGE_NAME_MAX + 64];
	uint32_t kept = 0;
	int rc;

	snprintf(line, sizeof(line), "removed %s: the disk is full",
	    one->name);
	make_room(s, refs, one->id);
	for (uint32_t i = 0; i < refs->n; i++)
		if (strcmp(refs->ref[i].id, one->id) != 0)
			refs->ref[kept++] = refs->ref[i];
		else
			image__ref_fini(&refs->ref[i]);
	refs->n = kept;
	rc = image__refs_write(s->host, s->dir, refs, err);
	if (rc == PIN_OK)
		rc = image__sweep(s, refs, err);
	if (rc == PIN_OK && c->said != NULL)
		c->said(c->arg, line);
	return (rc);
}

static int
collect(struct image__store *s, struct image_collect *c, struct disk *disk,
    struct pin_err *err)
{
	uint64_t left = disk->left;
	struct candidate *list;
	struct image__refs refs;
	uint32_t n;
	int rc = image__refs_read(s->host, s->dir, &refs, err);

	if (rc != PIN_OK)
		return (rc);
	list = pin_xcalloc(refs.n + 1, sizeof(*list));
	n = candidates(s, &refs, c, list);
	for (uint32_t i = 0; i < n && rc == PIN_OK && c->freed < c->wanted;
	    i++) {
		rc = drop(s, &refs, &list[i], c, err);
		if (rc == PIN_OK)
			rc = disk_read(s->dir, disk, err);
		c->freed = disk->left > left ? disk->left - left : 0;
	}
	free(list);
	image__refs_fini(&refs);
	return (rc);
}

int
image_collect(struct pin_host *host, const char *data,
    struct image_collect *c, struct pin_err *err)
{
	char dir[IMAGE_PATH_MAX];
	struct image__store s;
	struct disk disk = { 0, 0 };
	uint64_t keep;
	int rc = image__path(dir, err, "%s/images", data);

	c->wanted = c->freed = 0;
	if (rc != PIN_OK || access(dir, F_OK) != 0)
		return (rc);		/* there was never one */
	image__sweep_pulls(host, dir);
	rc = disk_read(dir, &disk, err);
	if (rc != PIN_OK || disk.size == 0 || c->high >= 100 ||
	    100 - disk.left * 100 / disk.size < c->high)
		return (rc);
	keep = disk.size / 100 * (100 - c->low);
	c->wanted = keep > disk.left ? keep - disk.left : 0;
	rc = image__store_open(&s, host, data, err);
	if (rc == PIN_OK && c->wanted > 0)
		rc = collect(&s, c, &disk, err);
	image__store_close(&s);
	return (rc);
}
