/* SPDX-License-Identifier: BSD-2-Clause
 *
 * userns.c -- gives each pod a range of ids and a user namespace. The only
 * record of both is in the pod's directory, so they last as long as the pod.
 * Work pool. Contract: userns.h. */
#include "core/kubelet/userns.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/namespace.h"

/* Above what useradd and systemd-nspawn hand out, and below 2^31. */
#define FIRST_ID	UINT32_C(0x70000000)
#define RANGES		4000
#define RANGE_SIZE	UINT32_C(65536)
#define RANGE_TEXT_MAX	32
/* With a dot, which the directory of a container cannot have. */
#define RANGE_FILE	"userns.first-id"
#define NAMESPACE_FILE	"userns.ns"

/* Held from the search for a free range until its file is written. */
static pthread_mutex_t ranges_lock = PTHREAD_MUTEX_INITIALIZER;

struct ranges {
	const struct kubelet *k;
	uint8_t		 is_used[RANGES];
};

static uint32_t
features_of(const struct pin_runtime_ops *ops, void *self)
{
	return (PIN_HAS(ops, features) ? ops->features(self) : 0);
}

/* The first id of a pod's range; 0: it has none. */
static uint32_t
range_read(const struct kubelet *k, const char *uid)
{
	char path[KUBELET_PATH_MAX], *text;
	unsigned long id;

	snprintf(path, sizeof(path), "%s/pods/%s/" RANGE_FILE, k->data, uid);
	if (pin_path_text(k->host, path, RANGE_TEXT_MAX, &text, NULL) != PIN_OK)
		return (0);
	id = strtoul(text, NULL, 10);
	free(text);
	if (id < FIRST_ID || id % RANGE_SIZE != 0)
		return (0);
	return ((id - FIRST_ID) / RANGE_SIZE < RANGES ? (uint32_t)id : 0);
}

static int
range_mark_used(void *arg, const char *uid)
{
	struct ranges *ranges = arg;
	uint32_t id = range_read(ranges->k, uid);

	if (id != 0)
		ranges->is_used[(id - FIRST_ID) / RANGE_SIZE] = 1;
	return (0);
}

/* The search begins at a random range, so that a pod rarely gets the ids of one
 * that has just ended or that belongs to another agent on this machine. */
static int
range_allocate(const struct kpod *pod, uint32_t *id, struct pin_err *err)
{
	char path[KUBELET_PATH_MAX], text[RANGE_TEXT_MAX];
	struct pin_host *host = pod->k->host;
	struct ranges ranges = { .k = pod->k };
	uint16_t start;
	int rc;

	snprintf(path, sizeof(path), "%s/pods", pod->k->data);
	rc = pin_path_list(host, path, range_mark_used, &ranges, err);
	if (rc != PIN_OK)
		return (rc);
	pin_host_random(host, &start, sizeof(start));
	for (uint32_t i = 0; i < RANGES; i++) {
		uint32_t range = (start + i) % RANGES;

		if (ranges.is_used[range])
			continue;
		*id = FIRST_ID + range * RANGE_SIZE;
		snprintf(text, sizeof(text), "%u\n", *id);
		pod_path(pod, path, RANGE_FILE);
		return (pin_path_replace(host, path, text, strlen(text), 0,
		    err));
	}
	return (pin_err_set(err, PIN_ELIMIT, "all %d ranges of ids are in use",
	    RANGES));
}

static int
namespace_ensure(const struct kpod *pod, const char *path, uint32_t *id,
    struct pin_err *err)
{
	char dir[KUBELET_PATH_MAX];
	int rc;

	pod_path(pod, dir, "");
	rc = dirs_make(dir, 0755, err);
	*id = range_read(pod->k, pod->uid);
	if (*id == 0 && namespace_exists(path))
		return (pin_err_set(err, PIN_EIO, "%s/" RANGE_FILE " is "
		    "missing or damaged", dir));
	if (rc == PIN_OK && *id == 0) {
		pthread_mutex_lock(&ranges_lock);
		rc = range_allocate(pod, id, err);
		pthread_mutex_unlock(&ranges_lock);
	}
	if (rc != PIN_OK)
		return (rc);
	return (namespace_make_user(path, *id, RANGE_SIZE, err));
}

int
userns_make(struct kpod *pod, struct pin_err *err)
{
	const struct pin_obj *o = pod->obj;
	pin_node asked = pin_obj_at(o, pin_obj_root(o), "spec", "hostUsers",
	    NULL);
	char path[KUBELET_PATH_MAX];
	uint32_t first_id;
	size_t size;

	if (pod->userns != NULL || pin_obj_type(o, asked) != PIN_FALSE)
		return (PIN_OK);
	if (!(features_of(pod->rt, pod->rt_self) & PIN_RUNTIME_USER_NAMESPACES))
		return (PIN_OK);
	pod_path(pod, path, NAMESPACE_FILE);
	if (namespace_ensure(pod, path, &first_id, err) != PIN_OK) {
		pin_err_wrap(err, "spec.hostUsers");
		return (err->code);
	}
	size = strlen(path) + 1;
	pod->userns = pin_xmalloc(sizeof(*pod->userns) + size);
	pod->userns->path = memcpy(pod->userns + 1, path, size);
	pod->userns->first_id = first_id;
	pod->userns->count = RANGE_SIZE;
	return (PIN_OK);
}

void
userns_release(const char *pod_dir)
{
	char path[KUBELET_PATH_MAX + sizeof(NAMESPACE_FILE)];

	snprintf(path, sizeof(path), "%s/" NAMESPACE_FILE, pod_dir);
	(void)namespace_remove(path, NULL);
}

static void
write_handler(const char *name, uint32_t features, struct pin_out *o)
{
	pin_out_cstr(o, "{\"name\":");
	pin_json_quote(o, pin_str(name));
	pin_out_printf(o, ",\"features\":{\"recursiveReadOnlyMounts\":%s,"
	    "\"userNamespaces\":%s}}",
	    features & PIN_RUNTIME_RECURSIVE_READ_ONLY ? "true" : "false",
	    features & PIN_RUNTIME_USER_NAMESPACES ? "true" : "false");
}

void
userns_write_handlers(const struct kubelet *k, struct pin_out *o)
{
	pin_out_cstr(o, ",\"runtimeHandlers\":[");
	for (uint32_t i = 0; i < k->nrt; i++) {
		uint32_t features = features_of(k->rt[i].ops, k->rt[i].self);

		if (i == 0)		/* the default has the empty name */
			write_handler("", features, o);
		pin_out_char(o, ',');
		write_handler(k->rt[i].name, features, o);
	}
	pin_out_char(o, ']');
}
