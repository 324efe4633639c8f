/* SPDX-License-Identifier: BSD-2-Clause
 *
 * intake.c -- see intake.h. Works in DATA/images/pulls/HEX, which is locked as
 * long as somebody is at it: what nobody locks was left by one that died.
 * Contract: intake.h; OCI image manifest and index, docker's schema 2. */
#include "core/image/intake.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/image/image_int.h"

#define BLOBS		"blobs/sha256/"
#define NAME_BYTES	8		/* of chance, in the folder's name */
#define BLOBS_MAX	(IMAGE_LAYERS_MAX + 1)

struct coming {
	struct image_blob blob;		/* as it must be */
	struct image__copy copy;
	uint32_t	 file;		/* number in the stage */
	uint32_t	 is_open;
};

struct image_intake {
	struct pin_host	*host;
	const char	*name;
	struct image_import req;
	struct image__import im;
	char		 dir[24];	/* in pulls */
	struct pin_file	*lock;
	struct coming	*coming;
	uint32_t	 n, depth;	/* indexes on the way */
	uint32_t	 top, manifest;	/* numbers */
	struct pin_obj	*read;		/* the manifest */
	struct image_blob *blobs;
	uint32_t	 nblobs, pad;
	char		 digest[IMAGE_ID_MAX];
};

/* ---- the folder ------------------------------------------------------ */

/* Takes away what an intake left that has died. */
static int
sweep_one(void *arg, const char *name)
{
	const struct image__store *door = arg;
	const char *pulls = door->dir;
	char path[IMAGE_PATH_MAX];
	struct pin_file *f;

	if (image__path(path, NULL, "%s/%s/lock", pulls, name) != PIN_OK ||
	    strcmp(name, "lock") == 0)
		return (0);
	if (strncmp(name, IMAGE_TRASH, sizeof(IMAGE_TRASH) - 1) == 0) {
		(void)image_tree_remove(pulls, name + sizeof(IMAGE_TRASH) - 1,
		    NULL);
		return (0);
	}
	if (pin_file_open(door->host, path, PIN_FILE_WRITE | PIN_FILE_CREATE,
	    &f, NULL) != PIN_OK)
		return (0);
	if (pin_file_lock(f, NULL) == PIN_OK)
		(void)image_tree_remove(pulls, name, NULL);
	pin_file_close(&f);
	return (0);
}

void
image__sweep_pulls(struct pin_host *host, const char *images)
{
	struct image__store door = { .host = host };
	struct pin_err err = PIN_ERR_INIT;

	if (image__path(door.dir, &err, "%s/pulls", images) == PIN_OK &&
	    image__store_lock(&door, &err) == PIN_OK)
		(void)pin_path_list(host, door.dir, sweep_one, &door, NULL);
	image__store_close(&door);
}

static int
folder_make(struct image_intake *in, struct pin_err *err)
{
	struct image__import *im = &in->im;
	char path[IMAGE_PATH_MAX];
	int fd, rc;

	rc = image__path(im->work, err, "%s/pulls/%s", im->store.dir, in->dir);
	if (rc == PIN_OK)
		rc = pin_path_mkdir(in->host, im->work, err);
	if (rc == PIN_OK)
		rc = image__path(path, err, "%s/lock", im->work);
	if (rc == PIN_OK)
		rc = pin_file_open(in->host, path, PIN_FILE_WRITE |
		    PIN_FILE_CREATE | PIN_FILE_PRIVATE, &in->lock, err);
	if (rc == PIN_OK)
		rc = pin_file_lock(in->lock, err);
	if (rc != PIN_OK)
		return (rc);
	im->tmp = open(im->work, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (im->tmp < 0)
		return (pin_err_os(err, PIN_EIO, errno, "%s", im->work));
	im->trash = image__sub_dir(im->tmp, "trash", err);
	fd = im->trash < 0 ? im->trash : image__sub_dir(im->tmp, "stage", err);
	if (fd < 0)
		return (fd);
	close(fd);
	rc = image__path(path, err, "%s/stage", im->work);
	return (rc == PIN_OK ? image__stage_empty(&im->stage, in->host, path,
	    in->req.file, err) : rc);
}

/* A folder is made and locked while nobody sweeps. */
static int
folder_open(struct image_intake *in, struct pin_err *err)
{
	struct image__store door = in->im.store;
	char pulls[IMAGE_PATH_MAX];
	int rc = image__path(pulls, err, "%s/pulls", in->im.store.dir);

	if (rc != PIN_OK)
		return (rc);
	memcpy(door.dir, pulls, sizeof(door.dir));
	rc = image__store_lock(&door, err);
	if (rc == PIN_OK) {
		(void)pin_path_list(in->host, pulls, sweep_one, &door, NULL);
		rc = folder_make(in, err);
	}
	image__store_close(&door);
	return (rc);
}

int
image_intake_open(struct pin_host *host, const char *data, const char *from,
    const char *name, struct image_intake **out, struct pin_err *err)
{
	struct image_intake *in = pin_xcalloc(1, sizeof(*in));
	uint64_t chance;
	int rc;

	_Static_assert(sizeof(chance) == NAME_BYTES, "the folder's name");
	pin_host_random(host, &chance, sizeof(chance));
	snprintf(in->dir, sizeof(in->dir), "%016llx",
	    (unsigned long long)chance);
	in->host = host;
	in->name = name;
	in->req.file = from;
	in->req.name = name;
	in->im.req = &in->req;
	in->im.host = host;
	in->im.is_pulled = 1;
	in->im.tmp = in->im.trash = -1;
	in->im.stage.dir_fd = in->im.stage.source_fd = -1;
	in->coming = pin_xcalloc(BLOBS_MAX + IMAGE_INDEX_DEPTH_MAX + 1,
	    sizeof(*in->coming));
	image__machine(&in->im.machine);
	rc = image__store_make(&in->im.store, host, data, err);
	if (rc == PIN_OK)
		rc = folder_open(in, err);
	if (rc != PIN_OK)
		image_intake_close(&in);
	*out = in;
	return (rc);
}

void
image_intake_close(struct image_intake **inp)
{
	struct image_intake *in = *inp;
	char pulls[IMAGE_PATH_MAX];

	*inp = NULL;
	if (in == NULL)
		return;
	for (uint32_t i = 0; i < in->n; i++)
		if (in->coming[i].is_open)
			image__copy_close(&in->coming[i].copy);
	image__stage_close(&in->im.stage);
	if (in->im.trash >= 0)
		close(in->im.trash);
	if (in->im.tmp >= 0)
		close(in->im.tmp);
	image__refs_fini(&in->im.refs);
	image__store_close(&in->im.store);
	if (image__path(pulls, NULL, "%s/pulls", in->im.store.dir) == PIN_OK)
		(void)image_tree_remove(pulls, in->dir, NULL);
	if (in->lock != NULL)
		pin_file_close(&in->lock);
	if (in->read != NULL)
		pin_obj_free(&in->read);
	free(in->blobs);
	free(in->coming);
	free(in);
}

/* ---- blobs ----------------------------------------------------------- */

/* From another image; linked, so that it stays whoever removes that one. */
static int
is_here(struct image_intake *in, struct coming *c)
{
	const char *hex = image__digest_hex(c->blob.digest);
	struct image__stage *s = &in->im.stage;
	char from[IMAGE_PATH_MAX], to[IMAGE_PATH_MAX];
	struct stat st;

	if (hex == NULL || image__path(from, NULL, "%s/" BLOBS "%s",
	    in->im.store.dir, hex) != PIN_OK || image__path(to, NULL, "%s/%u",
	    s->dir, c->file) != PIN_OK || link(from, to) != 0)
		return (0);
	if (stat(to, &st) != 0 || (uint64_t)st.st_size > c->blob.size ||
	    ((uint64_t)st.st_size < c->blob.size && !c->blob.is_less)) {
		(void)unlink(to);
		return (0);
	}
	snprintf(s->files[c->file].hex, IMAGE_HEX_MAX, "%s", hex);
	s->files[c->file].size = (uint64_t)st.st_size;
	return (1);
}

static int
copy_begin(struct image_intake *in, struct coming *c, struct pin_err *err)
{
	int rc = image__copy_open(&c->copy, &in->im.stage,
	    &in->im.stage.files[c->file], err);

	c->is_open = rc == PIN_OK;
	return (rc);
}

int
image_intake_begin(struct image_intake *in, const struct image_blob *blob,
    uint32_t *number, struct pin_err *err)
{
	const char *hex = image__digest_hex(blob->digest);
	char name[IMAGE_ID_MAX + sizeof(BLOBS)];
	struct image__file *f;
	struct coming *c;

	PIN_ASSERT(in->n < BLOBS_MAX + IMAGE_INDEX_DEPTH_MAX + 1);
	snprintf(name, sizeof(name), BLOBS "%s", hex != NULL ? hex : "");
	f = image__stage_add(&in->im.stage, name, err);
	if (f == NULL)
		return (PIN_ELIMIT);
	*number = in->n++;
	c = &in->coming[*number];
	c->blob = *blob;
	c->file = f->number;
	if (is_here(in, c))
		return (PIN_EEXISTS);
	return (copy_begin(in, c, err));
}

int
image_intake_write(struct image_intake *in, uint32_t number, const void *p,
    size_t len, struct pin_err *err)
{
	struct coming *c = &in->coming[number];

	/* The table of files grows while blobs are on their way. */
	c->copy.f = &in->im.stage.files[c->file];
	if (c->copy.f->size + len > c->blob.size)
		return (pin_err_set(err, PIN_ETOOBIG, "%s: %s is longer than "
		    "the %llu bytes it may have", in->req.file,
		    c->blob.digest[0] != '\0' ? c->blob.digest : "the "
		    "manifest", (unsigned long long)c->blob.size));
	return (image__copy_bytes(&c->copy, p, len, err));
}

/* Back to nothing, for another try. */
static int
begin_anew(struct image_intake *in, struct coming *c, struct pin_err *err)
{
	struct image__file *f = &in->im.stage.files[c->file];
	char path[IMAGE_PATH_MAX];
	int rc = image__path(path, err, "%s/%u", in->im.stage.dir, c->file);

	in->im.stage.bytes -= f->size;
	f->size = 0;
	if (rc == PIN_OK && unlink(path) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "%s", path);
	return (rc == PIN_OK ? copy_begin(in, c, err) : rc);
}

int
image_intake_end(struct image_intake *in, uint32_t number, const char *claimed,
    struct pin_err *err)
{
	struct coming *c = &in->coming[number];
	struct image__file *f = &in->im.stage.files[c->file];
	const char *want = c->blob.digest[0] != '\0' ? c->blob.digest :
	    claimed;
	char name[IMAGE_ID_MAX + sizeof(BLOBS)];
	int rc;

	c->copy.f = f;
	image__copy_close(&c->copy);
	c->is_open = 0;
	if (want[0] != '\0' && strncmp(want, "sha256:", 7) == 0 &&
	    strcmp(want + 7, f->hex) != 0)
		rc = pin_err_set(err, PIN_ECORRUPT, "%s: what came for %.80s "
		    "has the digest sha256:%s", in->req.file, want, f->hex);
	else if (!c->blob.is_less && f->size != c->blob.size)
		rc = pin_err_set(err, PIN_ECORRUPT, "%s: %s has %llu bytes, "
		    "its descriptor says %llu", in->req.file, c->blob.digest,
		    (unsigned long long)f->size,
		    (unsigned long long)c->blob.size);
	else {
		snprintf(name, sizeof(name), BLOBS "%s", f->hex);
		free(f->name);
		f->name = pin_xstrdup(name);
		return (PIN_OK);
	}
	return (begin_anew(in, c, NULL) == PIN_OK ? rc : PIN_EIO);
}

/* ---- manifests ------------------------------------------------------- */

static int
descriptor(const struct image_intake *in, const struct pin_obj *o,
    pin_node desc, uint64_t max, struct image_blob *out, struct pin_err *err)
{
	struct pin_str d = pin_obj_str(o, pin_obj_get(o, desc, "digest"));
	int64_t size = -1;

	memset(out, 0, sizeof(*out));
	if (d.len < sizeof(out->digest) && d.len > 0)
		memcpy(out->digest, d.p, d.len);
	if (image__digest_hex(out->digest) == NULL)
		return (pin_err_set(err, PIN_EINVALID, "%s: \"" PIN_SFMT "\" "
		    "is no sha256 digest", in->req.file, PIN_SARG(d)));
	if (!pin_obj_i64(o, pin_obj_get(o, desc, "size"), &size) || size < 0 ||
	    (uint64_t)size > max)
		return (pin_err_set(err, size < 0 ? PIN_EINVALID : PIN_ELIMIT,
		    "%s: the manifest gives %s %lld bytes, of at most %llu",
		    in->req.file, out->digest, (long long)size,
		    (unsigned long long)max));
	out->size = (uint64_t)size;
	return (PIN_OK);
}

static int
choose(struct image_intake *in, const struct pin_obj *o,
    struct image_blob *next, struct pin_err *err)
{
	pin_node n = pin_obj_first(o, pin_obj_get(o, pin_obj_root(o),
	    "manifests")), best = 0;
	const struct image__machine *m = &in->im.machine;
	int most = 0, fits;

	if (in->depth++ == IMAGE_INDEX_DEPTH_MAX)
		return (pin_err_set(err, PIN_ELIMIT, "%s: indexes more than "
		    "%d deep", in->req.file, IMAGE_INDEX_DEPTH_MAX));
	for (; n != 0; n = pin_obj_next(o, n)) {
		fits = image__fitness(m, o, n);
		if (fits > most) {
			best = n;
			most = fits;
		}
	}
	if (best == 0)
		return (pin_err_set(err, PIN_ENOTFOUND, "%s: no match for "
		    "platform in manifest: there is none for %s/%s",
		    in->req.file, m->os, m->arch));
	return (descriptor(in, o, best, IMAGE_JSON_MAX, next, err));
}

static int
blob_note(struct image_intake *in, const struct pin_obj *o, pin_node desc,
    uint64_t max, struct pin_err *err)
{
	struct image_blob *b = &in->blobs[in->nblobs];
	int rc = descriptor(in, o, desc, max, b, err);

	if (rc != PIN_OK)
		return (rc);
	for (uint32_t i = 0; i < in->nblobs; i++)
		if (strcmp(in->blobs[i].digest, b->digest) == 0)
			return (PIN_OK);	/* empty layers are alike */
	in->nblobs++;
	return (PIN_OK);
}

static int
blobs_note(struct image_intake *in, const struct pin_obj *o,
    struct pin_err *err)
{
	pin_node root = pin_obj_root(o);
	pin_node n = pin_obj_first(o, pin_obj_get(o, root, "layers"));
	int rc;

	if (pin_obj_count(o, pin_obj_get(o, root, "layers")) >
	    IMAGE_LAYERS_MAX)
		return (pin_err_set(err, PIN_ELIMIT, "%s: an image with more "
		    "than %d layers", in->req.file, IMAGE_LAYERS_MAX));
	free(in->blobs);
	in->blobs = pin_xcalloc(BLOBS_MAX, sizeof(*in->blobs));
	in->nblobs = 0;
	rc = blob_note(in, o, pin_obj_get(o, root, "config"), IMAGE_JSON_MAX,
	    err);
	for (; rc == PIN_OK && n != 0; n = pin_obj_next(o, n))
		rc = blob_note(in, o, n, IMAGE_ARCHIVE_MAX, err);
	return (rc);
}

/* By what it is made of: `mediaType` may be missing. */
static int
judge(struct image_intake *in, const struct pin_obj *o,
    struct image_blob *next, struct pin_err *err)
{
	pin_node root = pin_obj_root(o);
	int64_t version = 2;
	int rc;

	(void)pin_obj_i64(o, pin_obj_get(o, root, "schemaVersion"), &version);
	if (version == 1)
		return (pin_err_set(err, PIN_EINVALID, "%s: a manifest of "
		    "docker's schema 1, which is not supported: push the "
		    "image again with a docker of this decade",
		    in->req.file));
	if (pin_obj_type(o, pin_obj_get(o, root, "manifests")) == PIN_ARRAY) {
		rc = choose(in, o, next, err);
		return (rc == PIN_OK ? PIN_EAGAIN : rc);
	}
	if (pin_obj_type(o, pin_obj_get(o, root, "config")) != PIN_OBJECT ||
	    pin_obj_type(o, pin_obj_get(o, root, "layers")) != PIN_ARRAY)
		return (pin_err_set(err, PIN_EINVALID, "%s: neither the "
		    "manifest of an image nor an index of them",
		    in->req.file));
	return (blobs_note(in, o, err));
}

int
image_intake_manifest(struct image_intake *in, uint32_t number,
    struct image_blob *next, const struct image_blob **blobs, uint32_t *n,
    struct pin_err *err)
{
	const struct image__file *f =
	    &in->im.stage.files[in->coming[number].file];
	int rc;

	if (in->digest[0] == '\0') {
		snprintf(in->digest, sizeof(in->digest), "sha256:%s", f->hex);
		in->top = number;
	}
	in->manifest = number;
	if (in->read != NULL)
		pin_obj_free(&in->read);
	rc = image__stage_json(&in->im.stage, f, &in->read, err);
	if (rc == PIN_OK)
		rc = judge(in, in->read, next, err);
	*blobs = in->blobs;
	*n = in->nblobs;
	return (rc);
}

const char *
image_intake_digest(const struct image_intake *in)
{
	return (in->digest);
}

int
image_intake_commit(struct image_intake *in, struct pin_err *err)
{
	const struct image__file *files = in->im.stage.files;
	int rc;

	rc = image__manifest_import(&in->im,
	    &files[in->coming[in->manifest].file], in->top != in->manifest ?
	    &files[in->coming[in->top].file] : NULL, in->read, err);
	if (rc == PIN_OK)
		image__tidy(&in->im);
	return (rc);
}
