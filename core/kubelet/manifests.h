/* SPDX-License-Identifier: BSD-2-Clause
 *
 * manifests.h -- static pods: what a folder of this node holds runs here,
 * whatever the API server says, and is shown there by a mirror of each.
 * Threads: loop; the folder is read on the work pool.
 * Contract: Kubernetes' static pods; docs/node.md, "Static pods". */
#ifndef PINTLE_KUBELET_MANIFESTS_H
#define PINTLE_KUBELET_MANIFESTS_H

#include "core/kubelet/kubelet_int.h"

#define MANIFESTS_SCAN_MS	2000
#define MANIFESTS_MAX		110	/* files */
#define MANIFEST_TEXT_MAX	((size_t)1 << 20)

/* manifests.c. Before the first event of the API server: what runs of them
 * would be nobody's. */
void	manifests_start(struct kubelet *, const char *dir);
void	manifests_stop(struct kubelet *);
void	manifests_free(struct kubelet *);	/* the loop is gone */

/* static_pod.c: from the text of a file to a pod as the API server would have
 * it on this node. uid: of this text in this file. Any thread. */
int	static_pod_read(const struct kubelet *, const char *file,
	    const char *text, size_t len, PIN_OWN struct pin_obj **out,
	    char uid[64], struct pin_err *);

/* mirror.c. 1: the event is about a mirror. */
int	mirrors_event(struct kubelet *, const struct informer_event *);
void	mirrors_synced(struct kubelet *);
/* Makes and removes what is missing and too many. */
void	mirrors_look(struct kubelet *);
void	mirrors_stop(struct kubelet *);
void	mirrors_free(struct kubelet *);

#endif
