/* SPDX-License-Identifier: BSD-2-Clause
 *
 * collect.c -- removes unused images when the runtime's disk is full. CRI keeps
 * no times for images, so each pass notes which ones are new or in use.
 * Any thread but the loop. Contract: pintle/runtime.h. */
#include "cri.h"

#include <sys/statvfs.h>

#include <errno.h>
#include <stdlib.h>

struct image_use {
	char		 id[CRI_ID_MAX];
	uint64_t	 bytes;
	uint64_t	 seen_ns, used_ns;	/* first, and last */
	int		 is_needed;
};

/* Containers of other clients of the runtime count too. */
static int
is_in_use(struct pin_str containers, struct pin_str id)
{
	struct wire w = wire_of(containers);

	while (wire_seek(&w, CRI_FIRST)) {
		struct pin_str used = wire_get_text(w.text, CONTAINER_IMAGE_ID);

		if (used.len == 0)
			used = wire_get_text(w.text, CONTAINER_IMAGE_REF);
		if (pin_str_eq(used, id))
			return (1);
	}
	return (0);
}

/* Older versions of containerd do not mark this image as pinned. */
static int
find_sandbox_image(struct cri *cri, char id[CRI_ID_MAX], struct pin_err *err)
{
	struct pin_str name = PIN_STR_NONE, image;
	struct cri_call call;
	struct pin_obj *config;
	int rc;

	cri_call_init(&call, cri, RUNTIME_SERVICE "Status", NULL);
	wire_put_number(&call.request, RUNTIME_VERBOSE, 1);
	rc = cri_call_run(&call, err);
	config = cri_verbose_info(call.reply, "config");
	cri_call_fini(&call);
	if (config != NULL)
		name = member_text(config, pin_obj_root(config),
		    "sandboxImage");
	if (name.len > 0) {
		rc = cri_image_status(cri, name, &call, &image, err);
		cri_copy_text(id, CRI_ID_MAX, wire_get_text(image, IMAGE_ID));
		cri_call_fini(&call);
	}
	pin_obj_free(&config);
	return (rc == PIN_ENOTFOUND ? PIN_OK : rc);
}

static void
note_uses(struct cri *cri, struct pin_str images, struct pin_str containers,
    const char *sandbox_image)
{
	uint64_t now = pin_host_now(cri->host);
	struct wire w = wire_of(images);
	struct image_use *uses = NULL;
	size_t n = 0;

	while (wire_seek(&w, CRI_FIRST)) {
		struct pin_str id = wire_get_text(w.text, IMAGE_ID);
		struct image_use use = { .seen_ns = now, .used_ns = now };

		COPY_TEXT(use.id, id);
		for (size_t i = 0; i < cri->nuses; i++)
			if (strcmp(cri->uses[i].id, use.id) == 0)
				use = cri->uses[i];
		use.bytes = wire_get_number(w.text, IMAGE_SIZE);
		use.is_needed = is_in_use(containers, id) ||
		    wire_get_number(w.text, IMAGE_PINNED) != 0 ||
		    strcmp(use.id, sandbox_image) == 0;
		if (use.is_needed)
			use.used_ns = now;
		uses = pin_xrealloc(uses, (n + 1) * sizeof(*uses));
		uses[n++] = use;
	}
	free(cri->uses);
	cri->uses = uses;
	cri->nuses = n;
}

static int
survey_images(struct cri *cri, struct pin_err *err)
{
	struct cri_call images, containers;
	char sandbox_image[CRI_ID_MAX] = "";
	int rc = find_sandbox_image(cri, sandbox_image, err);

	cri_call_init(&images, cri, IMAGE_SERVICE "ListImages", NULL);
	cri_call_init(&containers, cri, RUNTIME_SERVICE "ListContainers", NULL);
	if (rc == PIN_OK)
		rc = cri_call_run(&images, err);
	if (rc == PIN_OK)
		rc = cri_call_run(&containers, err);
	if (rc == PIN_OK)
		note_uses(cri, images.reply, containers.reply, sandbox_image);
	cri_call_fini(&images);
	cri_call_fini(&containers);
	return (rc);
}

static int
measure_excess(struct cri *cri, struct pin_image_collect *c,
    struct pin_err *err)
{
	struct pin_str usage, filesystem;
	char path[CRI_PATH_MAX];
	struct cri_call call;
	struct statvfs disk;
	uint64_t percent, used;
	int rc;

	cri_call_init(&call, cri, IMAGE_SERVICE "ImageFsInfo", NULL);
	rc = cri_call_run(&call, err);
	usage = wire_get_text(call.reply, CRI_FIRST);
	filesystem = wire_get_text(usage, FILESYSTEM_ID);
	COPY_TEXT(path, wire_get_text(filesystem, CRI_FIRST));
	cri_call_fini(&call);
	if (rc != PIN_OK)
		return (rc);
	if (statvfs(path, &disk) != 0)
		return (pin_err_os(err, PIN_EIO, errno,
		    "the runtime's image filesystem \"%s\"", path));
	percent = (uint64_t)disk.f_blocks * disk.f_frsize / 100;
	used = (uint64_t)(disk.f_blocks - disk.f_bavail) * disk.f_frsize;
	if (c->high < 100 && used >= c->high * percent)
		c->wanted = used - c->low * percent;
	return (PIN_OK);
}

static int
by_last_use(const void *a, const void *b)
{
	const struct image_use *x = a, *y = b;

	return (x->used_ns < y->used_ns ? -1 : x->used_ns > y->used_ns);
}

static int
remove_unused(struct cri *cri, struct pin_image_collect *c, struct pin_err *err)
{
	uint64_t now = pin_host_now(cri->host);
	struct cri_call call;

	qsort(cri->uses, cri->nuses, sizeof(*cri->uses), by_last_use);
	for (size_t i = 0; i < cri->nuses && c->freed < c->wanted; i++) {
		const struct image_use *use = &cri->uses[i];
		int rc;

		if (use->is_needed || now - use->seen_ns < c->min_age_ns)
			continue;
		cri_call_init(&call, cri, IMAGE_SERVICE "RemoveImage", NULL);
		cri_put_image_spec(&call.request, CRI_FIRST, pin_str(use->id));
		rc = cri_call_run(&call, err);
		cri_call_fini(&call);
		if (rc != PIN_OK)
			return (rc);
		c->freed += use->bytes;
		pin_env_log(cri->env, PIN_LOG_INFO,
		    "removed image %s: the disk is full", use->id);
	}
	return (PIN_OK);
}

int
cri_collect(void *self, struct pin_image_collect *c, struct pin_err *err)
{
	struct cri *cri = self;
	int rc;

	c->wanted = c->freed = 0;
	pthread_mutex_lock(&cri->collect_lock);
	rc = survey_images(cri, err);
	if (rc == PIN_OK && cri->nuses > 0)
		rc = measure_excess(cri, c, err);
	if (rc == PIN_OK && c->wanted > 0)
		rc = remove_unused(cri, c, err);
	pthread_mutex_unlock(&cri->collect_lock);
	return (rc);
}
