/* SPDX-License-Identifier: BSD-2-Clause
 *
 * records.c -- the sandboxes and containers of this agent as last seen. The
 * agent is answered from here, so pods keep their state while the runtime is
 * away.
 * Any thread. Contract: cri.h. */
#include "cri.h"

#include <stdlib.h>

struct cri_record *
cri_record(struct cri *cri, const char *cri_id)
{
	for (size_t i = 0; i < cri->records.n; i++)
		if (strcmp(cri->records.at[i].cri_id, cri_id) == 0)
			return (&cri->records.at[i]);
	return (NULL);
}

struct cri_record *
cri_record_add(struct cri *cri, const struct cri_record *record)
{
	struct cri_record *kept = cri_record(cri, record->cri_id);
	struct cri_records *all = &cri->records;

	if (kept != NULL)
		return (kept);
	all->at = pin_xrealloc(all->at, (all->n + 1) * sizeof(*all->at));
	kept = &all->at[all->n++];
	*kept = *record;
	kept->state.size = sizeof(kept->state);
	return (kept);
}

void
cri_record_drop(struct cri *cri, const char *cri_id)
{
	struct cri_record *record;

	pthread_mutex_lock(&cri->lock);
	record = cri_record(cri, cri_id);
	if (record != NULL)
		*record = cri->records.at[--cri->records.n];
	cri->removals++;
	pthread_mutex_unlock(&cri->lock);
}

struct cri_records
cri_records_copy(struct cri *cri)
{
	struct cri_records copy;

	pthread_mutex_lock(&cri->lock);
	copy.n = cri->records.n;
	copy.at = pin_xcalloc(copy.n + 1, sizeof(*copy.at));
	for (size_t i = 0; i < copy.n; i++)
		copy.at[i] = cri->records.at[i];
	pthread_mutex_unlock(&cri->lock);
	return (copy);
}

static int
find_newest(struct cri *cri, int is_sandbox, const char *id,
    struct cri_record *out)
{
	int is_found = 0;

	pthread_mutex_lock(&cri->lock);
	for (size_t i = 0; i < cri->records.n; i++) {
		const struct cri_record *r = &cri->records.at[i];

		if (r->is_sandbox != is_sandbox || strcmp(r->state.id, id) != 0)
			continue;
		if (!is_found || r->attempt > out->attempt)
			*out = *r;
		is_found = 1;
	}
	pthread_mutex_unlock(&cri->lock);
	return (is_found);
}

int
cri_find_container(struct cri *cri, const char *id, struct cri_record *out)
{
	return (find_newest(cri, 0, id, out));
}

int
cri_find_sandbox(struct cri *cri, const char *uid, struct cri_record *out)
{
	return (find_newest(cri, 1, uid, out));
}

int
cri_find_running(struct cri *cri, const char *id, struct cri_record *out,
    struct pin_err *err)
{
	if (cri_find_container(cri, id, out) && out->phase == PHASE_RUNNING)
		return (PIN_OK);
	return (pin_err_set(err, PIN_ENOTFOUND, "container %s is not running",
	    id));
}

size_t
cri_count_containers(struct cri *cri, const char *sandbox, int phase)
{
	size_t n = 0;

	pthread_mutex_lock(&cri->lock);
	for (size_t i = 0; i < cri->records.n; i++) {
		const struct cri_record *r = &cri->records.at[i];

		if (cri_has_started(r) && r->phase <= phase &&
		    strcmp(r->sandbox, sandbox) == 0)
			n++;
	}
	pthread_mutex_unlock(&cri->lock);
	return (n);
}

int
cri_records_complete(struct cri *cri, struct pin_err *err)
{
	int rc = PIN_OK;

	pthread_mutex_lock(&cri->lock);
	/* The monitor's first listing ends by the deadlines of its calls. */
	while (!cri->is_listed && cri->outage.code == PIN_OK)
		pthread_cond_wait(&cri->changed, &cri->lock);
	if (!cri->is_listed)
		rc = pin_err_set(err, PIN_EUNAVAIL, "%s", cri->outage.text);
	pthread_mutex_unlock(&cri->lock);
	return (rc);
}

int
cri_list(void *self, int (*emit)(void *, const struct pin_container_state *),
    void *arg, struct pin_err *err)
{
	struct cri_records all;
	int rc = cri_records_complete(self, err);

	if (rc != PIN_OK)
		return (rc);
	all = cri_records_copy(self);
	for (size_t i = 0; i < all.n && rc == PIN_OK; i++)
		if (cri_has_started(&all.at[i]))
			rc = emit(arg, &all.at[i].state);
	free(all.at);
	return (rc);
}
