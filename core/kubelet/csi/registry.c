/* SPDX-License-Identifier: BSD-2-Clause
 *
 * registry.c -- the sockets in the registration folder. A driver is registered
 * from a successful handshake until its socket is removed or replaced.
 * Threads: the folder is read on the work pool; each handshake is a task.
 * Contract: docs/csi.md, "Registration". */
#include <sys/stat.h>

#include <stdio.h>
#include <stdlib.h>

#include "core/kubelet/csi/csi_int.h"

const struct csi_plugin *
csi_plugin_of(const struct csi *csi, const char *driver)
{
	for (const struct csi_plugin *p = csi->plugins; p != NULL; p = p->next)
		if (p->is_registered && strcmp(p->driver.name, driver) == 0)
			return (p);
	return (NULL);
}

int
csi_driver_of(const struct csi_volume *volume, struct csi_driver *driver,
    struct pin_err *err)
{
	struct csi *csi = volume->csi;
	const struct csi_plugin *plugin;
	int rc = PIN_OK;

	pthread_mutex_lock(&csi->lock);
	plugin = csi_plugin_of(csi, volume->driver);
	if (plugin != NULL)
		*driver = plugin->driver;
	else
		rc = csi->is_settled ? PIN_EUNAVAIL : PIN_EAGAIN;
	pthread_mutex_unlock(&csi->lock);
	if (rc != PIN_OK)
		(void)pin_err_set(err, rc, "driver name %s not found in the "
		    "list of registered CSI drivers", volume->driver);
	return (rc);
}

static void
plugin_free(struct csi_plugin *plugin)
{
	pin_obj_free(&plugin->topology);
	free(plugin->path);
	free(plugin);
}

/* ---- handshakes ------------------------------------------------------- */

/* Until every socket has been tried once, the list of drivers is incomplete
 * and must not replace what the previous agent has reported. */
static void
report_if_settled(struct csi *csi)
{
	int is_pending = csi->node == NULL;

	pthread_mutex_lock(&csi->lock);
	for (struct csi_plugin *p = csi->plugins; p != NULL; p = p->next)
		is_pending |= !p->is_registered && p->retry.backoff_ms == 0;
	csi->is_settled |= !is_pending;
	pthread_mutex_unlock(&csi->lock);
	if (csi->is_settled)
		csi_report_if_due(csi);
}

static void
handshake_run(struct task *task)
{
	struct csi_plugin *plugin = CSI_OWNER(task, struct csi_plugin, task);

	plugin->err.code = csi_handshake(plugin, &plugin->err);
}

static void
driver_arrived(struct csi *csi, struct csi_plugin *plugin)
{
	plugin->is_registered = 1;
	csi->report_retry = CSI_AT_ONCE;
	for (struct csi_volume *v = csi->volumes; v != NULL; v = v->next)
		if (strcmp(v->driver, plugin->driver.name) == 0)
			csi_jobs_hurry(v);
	pin_log(csi->k->host, PIN_LOG_INFO, "CSI driver %s is registered",
	    plugin->driver.name);
}

static void
handshake_done(struct task *task)
{
	struct csi_plugin *plugin = CSI_OWNER(task, struct csi_plugin, task);
	struct csi *csi = plugin->csi;

	if (csi->is_stopping)
		return;
	if (task->no_thread)
		(void)pin_err_set(&plugin->err, PIN_ENOMEM, CSI_NO_THREAD);
	pthread_mutex_lock(&csi->lock);
	plugin->is_busy = 0;
	if (plugin->err.code == PIN_OK)
		driver_arrived(csi, plugin);
	else
		csi_back_off(csi, &plugin->retry);
	pthread_mutex_unlock(&csi->lock);
	if (plugin->err.code != PIN_OK)
		event_node(csi->k, 1, CSI_REGISTRATION_FAILED, "%s: %s",
		    plugin->path, plugin->err.text);
	report_if_settled(csi);
}

static void
handshake_if_due(struct csi *csi, struct csi_plugin *plugin)
{
	if (plugin->is_busy || csi->node == NULL ||
	    !csi_is_due(csi, &plugin->retry))
		return;
	plugin->is_busy = 1;
	plugin->is_registered = 0;
	plugin->retry.due_ns = 0;
	plugin->task.fn = handshake_run;
	plugin->task.done = handshake_done;
	tasks_start(csi->k->tasks, &plugin->task);
}

/* ---- the folder ------------------------------------------------------- */

/* Inode numbers are reused at once, so the time counts too. */
static int
is_same_socket(const struct csi_plugin *plugin, const char *path,
    const struct stat *st)
{
	return (strcmp(plugin->path, path) == 0 &&
	    plugin->inode == (uint64_t)st->st_ino &&
	    plugin->created.tv_sec == st->st_mtim.tv_sec &&
	    plugin->created.tv_nsec == st->st_mtim.tv_nsec);
}

static void
socket_found(struct csi *csi, const char *path, const struct stat *st)
{
	struct csi_plugin *plugin;
	int count = 0;

	for (plugin = csi->plugins; plugin != NULL; plugin = plugin->next) {
		if (is_same_socket(plugin, path, st)) {
			plugin->scan = csi->scans;
			return;
		}
		count++;
	}
	if (count == CSI_SOCKETS_MAX) {
		if (!csi->has_warned_of_limit)
			pin_log(csi->k->host, PIN_LOG_ERROR, "%s is ignored: "
			    "more than %d sockets", path, CSI_SOCKETS_MAX);
		csi->has_warned_of_limit = 1;
		return;
	}
	plugin = pin_xcalloc(1, sizeof(*plugin));
	plugin->csi = csi;
	plugin->path = pin_xstrdup(path);
	plugin->inode = (uint64_t)st->st_ino;
	plugin->created = st->st_mtim;
	plugin->scan = csi->scans;
	plugin->retry = CSI_AT_ONCE;
	plugin->next = csi->plugins;
	csi->plugins = plugin;
}

static int
scan_entry(void *arg, const char *name)
{
	struct csi *csi = arg;
	char path[KUBELET_PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s" CSI_REGISTRY_DIR "/%s", csi->root,
	    name);
	if (name[0] == '.' || stat(path, &st) != 0 || !S_ISSOCK(st.st_mode))
		return (0);
	pthread_mutex_lock(&csi->lock);
	socket_found(csi, path, &st);
	pthread_mutex_unlock(&csi->lock);
	return (0);
}

static void
scan_run(struct pin_work *work)
{
	struct csi *csi = CSI_OWNER(work, struct csi, scan_work);
	char folder[KUBELET_PATH_MAX];

	snprintf(folder, sizeof(folder), "%s" CSI_REGISTRY_DIR, csi->root);
	(void)pin_path_list(csi->k->host, folder, scan_entry, csi, NULL);
}

static void
scan_done(struct pin_work *work)
{
	struct csi *csi = CSI_OWNER(work, struct csi, scan_work);
	struct csi_plugin **at = &csi->plugins, *plugin;

	csi->is_scanning = 0;
	if (csi->is_stopping)
		return;
	pthread_mutex_lock(&csi->lock);
	while ((plugin = *at) != NULL) {
		if (plugin->scan == csi->scans || plugin->is_busy) {
			handshake_if_due(csi, plugin);
			at = &plugin->next;
			continue;
		}
		if (plugin->is_registered) {
			pin_log(csi->k->host, PIN_LOG_INFO,
			    "CSI driver %s is gone", plugin->driver.name);
			csi->report_retry = CSI_AT_ONCE;
		}
		*at = plugin->next;
		plugin_free(plugin);
	}
	pthread_mutex_unlock(&csi->lock);
	report_if_settled(csi);
}

void
csi_registry_scan(struct csi *csi)
{
	if (csi->is_scanning)
		return;
	csi->is_scanning = 1;
	csi->scans++;
	csi->scan_work.loop = csi->k->loop;
	csi->scan_work.fn = scan_run;
	csi->scan_work.done = scan_done;
	pin_work_start(&csi->scan_work);
}

void
csi_registry_reset(struct csi *csi)
{
	for (struct csi_plugin *p = csi->plugins; p != NULL; p = p->next)
		p->retry = CSI_AT_ONCE;
	csi->is_settled = 0;
	csi->report_retry = CSI_AT_ONCE;
	csi_registry_scan(csi);
}

void
csi_registry_free(struct csi *csi)
{
	struct csi_plugin *plugin;

	while ((plugin = csi->plugins) != NULL) {
		csi->plugins = plugin->next;
		plugin_free(plugin);
	}
}
