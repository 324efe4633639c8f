/* SPDX-License-Identifier: BSD-2-Clause
 *
 * notes.c -- what an agent leaves on disk for the next one:
 *
 *	DATA/pods/UID/CONTAINER/devices	lines "RESOURCE ID ID..."
 *	DATA/device-resources		lines "RESOURCE"
 *
 * Without the second file, the resource of a plugin that has not registered
 * again would pass for an extended resource, and pods would start without
 * their devices.
 * Threads, contract: devices_int.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/kubelet/devices/devices_int.h"

#define RESOURCES_FILE	"%s/device-resources"
#define CONTAINER_FILE	"%s/pods/%s/%s/devices"

struct pod_folder {
	struct devices	*devices;
	const char	*uid;
};

/* `pod` is NULL for the file of resources. */
static void
load_file(struct devices *d, const char *path, const char *pod,
    const char *container)
{
	char *text, *line, *word, *lines, *words;
	struct plugin *p;
	struct grant *g;

	if (pin_path_text(d->k->host, path, KUBELET_TEXT_MAX, &text, NULL) !=
	    PIN_OK)
		return;
	for (line = strtok_r(text, "\n", &lines); line != NULL;
	    line = strtok_r(NULL, "\n", &lines)) {
		word = strtok_r(line, " ", &words);
		p = word != NULL ? plugin_add(d, pin_str(word)) : NULL;
		if (p == NULL || pod == NULL)
			continue;
		g = grant_new(p, pod, container);
		g->step = STEP_ALLOCATE;
		while ((word = strtok_r(NULL, " ", &words)) != NULL)
			grant_add(g, pin_str(word));
	}
	free(text);
}

static int
load_container(void *arg, const char *container)
{
	const struct pod_folder *folder = arg;
	char path[KUBELET_PATH_MAX];

	snprintf(path, sizeof(path), CONTAINER_FILE, folder->devices->k->data,
	    folder->uid, container);
	load_file(folder->devices, path, folder->uid, container);
	return (0);
}

static int
load_pod(void *arg, const char *uid)
{
	struct pod_folder folder = { arg, uid };
	const struct kubelet *k = folder.devices->k;
	char path[KUBELET_PATH_MAX];

	snprintf(path, sizeof(path), "%s/pods/%s", k->data, uid);
	(void)pin_path_list(k->host, path, load_container, &folder, NULL);
	return (0);
}

void
notes_load(struct devices *d)
{
	char path[KUBELET_PATH_MAX];

	snprintf(path, sizeof(path), "%s/pods", d->k->data);
	(void)pin_path_list(d->k->host, path, load_pod, d, NULL);
	snprintf(path, sizeof(path), RESOURCES_FILE, d->k->data);
	load_file(d, path, NULL, NULL);
}

/* Devices that a plugin's preference may still replace are left out. */
int
notes_save_container(const struct grant *of, struct pin_err *err)
{
	const struct devices *d = of->plugin->all;
	char path[KUBELET_PATH_MAX];
	const struct grant *g;
	struct pin_out o;
	int rc;

	snprintf(path, sizeof(path), CONTAINER_FILE, d->k->data, of->pod,
	    of->container);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pthread_mutex_lock(&d->k->lock);
	for (const struct plugin *p = d->plugins; p != NULL; p = p->next) {
		g = grant_of(p, of->pod, pin_str(of->container));
		if (g == NULL || g->step == STEP_PREFER)
			continue;
		pin_out_cstr(&o, p->resource);
		for (uint32_t i = 0; i < g->n; i++)
			pin_out_printf(&o, " %s", g->id[i]);
		pin_out_char(&o, '\n');
	}
	pthread_mutex_unlock(&d->k->lock);
	rc = pin_path_replace(d->k->host, path, o.p, o.len, PIN_FILE_PRIVATE,
	    err);
	pin_out_fini(&o);
	return (rc);
}

static struct devices *
devices_of(struct pin_work *work)
{
	return ((void *)((char *)work - offsetof(struct devices, save)));
}

static void
save_resources(struct pin_work *work)
{
	const struct devices *d = devices_of(work);
	struct pin_err err = PIN_ERR_INIT;
	char path[KUBELET_PATH_MAX];
	struct pin_out o;

	snprintf(path, sizeof(path), RESOURCES_FILE, d->k->data);
	pin_out_init(&o, NULL, KUBELET_TEXT_MAX);
	pthread_mutex_lock(&d->k->lock);
	for (const struct plugin *p = d->plugins; p != NULL; p = p->next)
		pin_out_printf(&o, "%s\n", p->resource);
	pthread_mutex_unlock(&d->k->lock);
	if (pin_path_replace(d->k->host, path, o.p, o.len, PIN_FILE_PRIVATE,
	    &err) != PIN_OK)
		pin_log(d->k->host, PIN_LOG_ERROR, "%s", err.text);
	pin_out_fini(&o);
}

static void
on_saved(struct pin_work *work)
{
	struct devices *d = devices_of(work);

	d->is_saving = 0;
	if (d->has_unsaved && !d->k->stopping)
		notes_save_resources(d);
}

void
notes_save_resources(struct devices *d)
{
	d->has_unsaved = d->is_saving;
	if (d->is_saving)
		return;
	d->is_saving = 1;
	d->save.loop = d->k->loop;
	d->save.fn = save_resources;
	d->save.done = on_saved;
	pin_work_start(&d->save);
}
