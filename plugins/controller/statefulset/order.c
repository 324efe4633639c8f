/* SPDX-License-Identifier: BSD-2-Clause
 *
 * order.c -- which pod is made, replaced or ended next. In order: one at a
 * time, each ready before the next; in parallel: all that are missing.
 * Contract: upstream's updateStatefulSet. */
#include "statefulset.h"

#define PODS_AT_ONCE	100	/* made or ended by one plan */

static int
is_full(const struct sts *s)
{
	return (s->writes >= PODS_AT_ONCE);
}

/* One that ended makes room for its successor, but not at any speed. */
static void
replace_ended(struct sts *s, const struct pin_obj *pod)
{
	int64_t at = pod_replaced_at(pod);

	if (meta_deleted(pod))
		return;
	if (at > pin_reconcile_now(s->w.rc))
		owner_come_back(&s->w, at);
	else
		delete_pod(s, pod);
}

/* Of a template that came after the current one and is not wanted any more: a
 * rollout that failed. Upstream waits for it to become ready, for ever. */
static int
is_abandoned(struct sts *s, const struct pin_obj *pod)
{
	struct pin_str revision = pod_revision(pod);

	return (s->rolling && !pod_is_ready(pod) && !meta_deleted(pod) &&
	    history_named(&s->history, revision) != NULL &&
	    !pin_str_eq(revision, s->current->name) &&
	    !pin_str_eq(revision, s->history.update.name));
}

/* 1: those after it may be looked at, too. */
static int
keep_member(struct sts *s, const struct member *m)
{
	if (pod_ended(m->o)) {
		replace_ended(s, m->o);
		return (!s->ordered);
	}
	if (is_abandoned(s, m->o)) {
		delete_pod(s, m->o);
		return (!s->ordered);
	}
	if (!meta_deleted(m->o)) {
		(void)settle_claims(s, m->o, m->ordinal);
		mend_pod(s, m);
	}
	return (!s->ordered || pod_is_available(s, m->o));
}

/* From the first to the last. *at: the first pod beyond them. 1: all are as
 * they shall be. */
static int
keep_members(struct sts *s, uint32_t first, uint32_t *at)
{
	int64_t ordinal, end = s->start + s->replicas;
	int whole = 1;
	uint32_t k = first;

	for (ordinal = s->start; ordinal < end; ordinal++) {
		if (is_full(s))
			return (0);
		if (k < s->npods && s->pod[k].ordinal == ordinal) {
			if (!keep_member(s, &s->pod[k++]))
				return (0);
			continue;
		}
		create_pod(s, ordinal);
		if (s->ordered)
			return (0);
		whole = 0;
	}
	*at = k;
	return (whole);
}

/* ---- those that are too many -------------------------------------------- */

/* Of several unavailable pods only the lowest may be removed: a set that has
 * lost more than one member may need all of them to recover. */
static int
must_recover_first(struct sts *s, uint32_t index)
{
	if (pod_is_available(s, s->pod[index].o))
		return (0);
	for (uint32_t lower = 0; lower < index; lower++)
		if (!pod_is_available(s, s->pod[lower].o))
			return (1);
	return (0);
}

/* The highest first; in order, each when the one before it is gone.
 * 1: none is left. */
static int
end_surplus(struct sts *s, uint32_t from, uint32_t to)
{
	const struct member *m;
	uint32_t i;

	for (i = s->npods; i > 0 && !is_full(s); i--) {
		if (i - 1 >= from && i - 1 < to)
			continue;
		if (s->ordered && must_recover_first(s, i - 1))
			return (0);
		m = &s->pod[i - 1];
		if (!meta_deleted(m->o)) {
			(void)settle_claims(s, m->o, m->ordinal);
			delete_pod(s, m->o);
		}
		if (s->ordered)
			return (0);
	}
	return (from == 0 && to == s->npods);
}

/* ---- a new template ------------------------------------------------------ */

/* From the highest down to the partition: one at a time, and the next when it
 * is well again. */
static void
roll(struct sts *s, uint32_t from, uint32_t to)
{
	const struct pin_obj *pod;
	uint32_t i;

	for (i = to; i > from; i--) {
		if (s->pod[i - 1].ordinal < s->start + s->partition)
			return;
		pod = s->pod[i - 1].o;
		if (!meta_deleted(pod) && !pin_str_eq(pod_revision(pod),
		    s->history.update.name)) {
			delete_pod(s, pod);
			return;
		}
		if (!pod_is_available(s, pod))
			return;
	}
}

void
follow_order(struct sts *s)
{
	uint32_t from = 0, to = 0;

	while (from < s->npods && s->pod[from].ordinal < s->start)
		from++;
	if (!keep_members(s, from, &to))
		return;
	if (end_surplus(s, from, to) && s->rolling)
		roll(s, from, to);
}
