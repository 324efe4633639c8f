/* SPDX-License-Identifier: BSD-2-Clause
 *
 * block.c -- see block.h.
 * Contract: block.h. */
#include "core/kubelet/block.h"

#include <sys/stat.h>

#include <errno.h>

#define PATHS_MAX	((size_t)1 << 20)	/* bytes, of one container */

static struct pin_str
text_of(const struct pin_obj *o, pin_node at, const char *key)
{
	return (pin_obj_str(o, pin_obj_get(o, at, key)));
}

static int
lists_volume(const struct pin_obj *o, pin_node list, struct pin_str name)
{
	pin_node item = pin_obj_first(o, list);

	while (item != 0 && !pin_str_eq(text_of(o, item, "name"), name))
		item = pin_obj_next(o, item);
	return (item != 0);
}

int
block_check_use(const struct kpod *pod, pin_node volume, int is_block,
    struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	const char *wrong_list = is_block ? "volumeMounts" : "volumeDevices";
	struct pin_str name = text_of(o, volume, "name");

	for (uint32_t i = 0; i < pod->n; i++) {
		const struct kcontainer *c = &pod->c[i];

		if (lists_volume(o, pin_obj_get(o, c->spec, wrong_list), name))
			return (pin_err_set(err, PIN_EINVALID,
			    "it has volumeMode %s, but container %s names it "
			    "in %s", is_block ? "Block" : "Filesystem",
			    c->name, wrong_list));
	}
	return (PIN_OK);
}

int
block_check_device(const char *path, struct pin_err *err)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return (pin_err_os(err, PIN_ENOTFOUND, errno, "%s", path));
	if (!S_ISBLK(st.st_mode))
		return (pin_err_set(err, PIN_ENOTFOUND,
		    "%s is not a block device", path));
	return (PIN_OK);
}

static int
give_device(const struct kpod *pod, pin_node item, struct gifts *gifts,
    struct pin_err *err)
{
	struct pin_str name = text_of(pod->obj, item, "name");
	struct pin_str target = text_of(pod->obj, item, "devicePath");
	char source[KUBELET_PATH_MAX];
	struct pin_device *device;

	if (gifts->nnodes == DEVICE_GIFTS_MAX)
		return (pin_err_set(err, PIN_EINVALID, "more than %d devices",
		    DEVICE_GIFTS_MAX));
	if (volume_path(pod, name, source) < 0)
		return (pin_err_set(err, PIN_ENOTFOUND,
		    "volume \"" PIN_SFMT "\" is not there", PIN_SARG(name)));
	if (gifts->arena == NULL)
		gifts->arena = pin_arena_new(PATHS_MAX);
	if (gifts->arena == NULL)
		return (pin_err_set(err, PIN_ENOMEM, "out of memory"));
	device = &gifts->node[gifts->nnodes++];
	device->source = pin_arena_printf(gifts->arena, NULL, "%s", source);
	device->target = pin_arena_strndup(gifts->arena, target.p, target.len);
	device->access = volume_read_only(pod, name) ? "r" : "rwm";
	if (pin_arena_full(gifts->arena))
		return (pin_err_set(err, PIN_ELIMIT, "devicePath is too long"));
	return (PIN_OK);
}

int
block_give(const struct kpod *pod, const struct kcontainer *c,
    struct gifts *gifts, struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node list = pin_obj_get(o, c->spec, "volumeDevices");
	pin_node item = pin_obj_first(o, list);
	int rc = PIN_OK;

	for (; item != 0 && rc == PIN_OK; item = pin_obj_next(o, item))
		rc = give_device(pod, item, gifts, err);
	return (rc);
}
