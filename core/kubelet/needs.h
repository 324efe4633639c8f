/* SPDX-License-Identifier: BSD-2-Clause
 *
 * needs.h -- what a pod refers to: ConfigMaps, Secrets, its RuntimeClass,
 * claims and their volumes. Each is watched on its own while a pod of this node
 * refers to it, so what was once told is there when the API server is not.
 * Threads: needs_collect and need_get by the pod's worker; the rest on the
 * loop.
 * Contract: nobody waits. What has not been told yet is PIN_EAGAIN, and the pod
 * is looked at again when it comes, or changes. */
#ifndef PINTLE_KUBELET_NEEDS_H
#define PINTLE_KUBELET_NEEDS_H

#include "core/kubelet/kubelet_int.h"

#define NEEDS_MAX	1000		/* objects watched at once */

enum { NEED_CONFIGMAP, NEED_SECRET, NEED_RUNTIMECLASS, NEED_CLAIM,
    NEED_VOLUME, NEED_CSIDRIVER, NEED__COUNT };

/* Everything that the pod's object names. */
void	needs_collect(struct kpod *);
/* The newest bytes, for the caller to put. PIN_ENOTFOUND: there is no such
 * object; PIN_ELIMIT: NEEDS_MAX. */
int	need_get(struct kpod *, int kind, struct pin_str name,
	    PIN_OWN struct pin_buf **, struct pin_err *);
/* The same in another namespace than the pod's. */
int	need_get_in(struct kpod *, int kind, const char *ns,
	    struct pin_str name, PIN_OWN struct pin_buf **, struct pin_err *);
/* 1: the pod has it for itself, until it refers to nothing any more. */
int	need_hold(struct kpod *, int kind, struct pin_str name);

/* Watches what the worker has asked for since. */
void	needs_follow(struct kpod *);
/* The pod refers to nothing any more. */
void	needs_leave(struct kpod *);

#endif
