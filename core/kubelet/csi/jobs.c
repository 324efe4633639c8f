/* SPDX-License-Identifier: BSD-2-Clause
 *
 * jobs.c -- decides which job runs next for each volume, and what follows from
 * its result: a retry, an Event, a pod that can go on.
 * Loop. Contract: README.md, rule 1. */
#include <stdatomic.h>
#include <stdlib.h>

#include "core/kubelet/csi/csi_int.h"

static const struct {
	csi_job_fn	*run;
	const char	*reason;	/* of the Event; NULL: only logged */
	const char	*operation;	/* as upstream's Events name it */
} jobs[CSI_JOBS] = {
	[CSI_UNPUBLISH] = { csi_unpublish, "FailedUnMount",
	    "UnmountVolume.TearDown" },
	[CSI_PUBLISH] = { csi_publish, "FailedMount", "MountVolume.SetUp" },
	[CSI_EXPAND] = { csi_expand, "FileSystemResizeFailed",
	    "MountVolume.NodeExpandVolume" },
	[CSI_STATS] = { csi_stats, NULL, "reading statistics" },
};

/* ---- results ---------------------------------------------------------- */

static void
report_result(struct csi_volume *volume, struct kpod *pod)
{
	const char *reason = jobs[volume->job].reason;
	const char *operation = jobs[volume->job].operation;
	const char *name = volume->job_mount->name;
	struct kubelet *k = volume->csi->k;
	struct pin_err err = volume->err;

	if (volume->has_grown && pod != NULL)
		event_pod(pod, NULL, 0, "FileSystemResizeSuccessful",
		    "%s succeeded for volume \"%s\" %s", operation, name,
		    k->node);
	volume->has_grown = 0;
	if (err.code == PIN_OK || err.code == PIN_EAGAIN)
		return;
	(void)pin_err_wrap(&err, "%s failed for volume \"%s\"", operation,
	    name);
	if (reason == NULL)
		pin_log(k->host, PIN_LOG_WARN, "%s", err.text);
	else if (pod == NULL || pod->gone)
		event_node(k, 1, reason, "%s", err.text);
	else
		event_pod(pod, NULL, 1, reason, "%s", err.text);
}

static void
reschedule(struct csi *csi, struct csi_mount *mount, int job,
    const struct pin_err *err)
{
	struct csi_retry *retry = &mount->retry[job];
	uint64_t now = pin_host_now(csi->k->host);
	int is_periodic = job == CSI_STATS ||
	    (job == CSI_PUBLISH && mount->request->requires_republish);

	if (err->code != PIN_OK) {
		csi_back_off(csi, retry);
		/* The cause may have gone while the job ran. */
		if (mount->volume->is_hurried)
			retry->due_ns = now;
		free(mount->problem);
		mount->problem = pin_xstrdup(err->text);
		return;
	}
	retry->backoff_ms = 0;
	if (is_periodic && retry->due_ns == 0)
		retry->due_ns = now + CSI_REFRESH_MS * MS_NS;
	if (job == CSI_EXPAND)
		mount->retry[CSI_STATS] = CSI_AT_ONCE;
}

/* With the lock. Returns 1 if the pod has been waiting for this result. */
static int
apply_result(struct csi_volume *volume)
{
	struct csi_mount *mount = volume->job_mount;

	volume->is_busy = 0;
	if (volume->job == CSI_UNPUBLISH && volume->err.code == PIN_OK) {
		csi_mount_free(mount);
		return (1);
	}
	reschedule(volume->csi, mount, volume->job, &volume->err);
	if (mount->is_ready || !mount->is_published)
		return (0);
	/* A pending expansion gets one attempt before containers start. */
	mount->is_ready = mount->request->pv == NULL ||
	    volume->job == CSI_EXPAND;
	return (mount->is_ready);
}

static void
job_done(struct task *task)
{
	struct csi_volume *volume = CSI_OWNER(task, struct csi_volume, task);
	struct csi *csi = volume->csi;
	struct kpod *pod;
	int is_awaited;

	if (csi->is_stopping)
		return;
	if (task->no_thread)
		(void)pin_err_set(&volume->err, PIN_ENOMEM, CSI_NO_THREAD);
	pod = csi_mount_pod(volume->job_mount);
	report_result(volume, pod);
	pthread_mutex_lock(&csi->lock);
	is_awaited = apply_result(volume);
	pthread_mutex_unlock(&csi->lock);
	if (is_awaited && pod != NULL) {
		atomic_store(&pod->is_stale, 1);
		pods_kick(pod);
	}
	csi_jobs_start(csi);
}

/* ---- starting --------------------------------------------------------- */

static void
job_run(struct task *task)
{
	struct csi_volume *v = CSI_OWNER(task, struct csi_volume, task);

	v->err.code = jobs[v->job].run(v->job_mount, &v->err);
}

static void
job_start(struct csi_mount *mount, int job)
{
	struct csi_volume *volume = mount->volume;

	if (mount->submitted != NULL) {
		csi_request_free(&mount->request);
		mount->request = mount->submitted;
		mount->submitted = NULL;
	}
	/* The last attempt only waited, which no longer explains a delay. */
	if (volume->err.code == PIN_EAGAIN) {
		free(mount->problem);
		mount->problem = NULL;
	}
	mount->retry[job].due_ns = 0;
	volume->is_busy = 1;
	volume->is_hurried = 0;
	volume->job = job;
	volume->job_mount = mount;
	volume->task.fn = job_run;
	volume->task.done = job_done;
	tasks_start(volume->csi->k->tasks, &volume->task);
}

static int
can_start(const struct csi_mount *mount, int job)
{
	if (!csi_is_due(mount->volume->csi, &mount->retry[job]))
		return (0);
	if (mount->is_released)
		return (job == CSI_UNPUBLISH);
	return (job == CSI_PUBLISH || mount->is_published);
}

static void
start_next_job(struct csi_volume *v)
{
	for (int job = 0; job < CSI_JOBS; job++)
		for (struct csi_mount *m = v->mounts; m != NULL; m = m->next)
			if (can_start(m, job)) {
				job_start(m, job);
				return;
			}
}

void
csi_jobs_start(struct csi *csi)
{
	pthread_mutex_lock(&csi->lock);
	for (struct csi_volume *v = csi->volumes; v != NULL; v = v->next)
		if (!v->is_busy && !csi->is_stopping)
			start_next_job(v);
	pthread_mutex_unlock(&csi->lock);
}

static void
on_wake(struct pin_msg *msg)
{
	struct csi *csi = CSI_OWNER(msg, struct csi, wake);

	pthread_mutex_lock(&csi->lock);
	csi->is_wake_posted = 0;
	pthread_mutex_unlock(&csi->lock);
	csi_jobs_start(csi);
}

void
csi_jobs_wake(struct csi *csi)
{
	if (csi->is_wake_posted || csi->is_stopping)
		return;
	csi->is_wake_posted = 1;
	csi->wake.fn = on_wake;
	pin_loop_post(csi->k->loop, &csi->wake);
}

void
csi_jobs_hurry(struct csi_volume *volume)
{
	volume->is_hurried = 1;
	for (struct csi_mount *m = volume->mounts; m != NULL; m = m->next)
		for (int job = 0; job < CSI_JOBS; job++)
			if (m->retry[job].backoff_ms != 0)
				m->retry[job] = CSI_AT_ONCE;
	csi_jobs_wake(volume->csi);
}
