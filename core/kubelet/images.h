/* SPDX-License-Identifier: BSD-2-Clause
 *
 * images.h -- the images this node has: told in its status, and taken away when
 * the disk is full.
 * Threads: each says.
 * Contract: the kubelet's image garbage collection (docs/images.md). */
#ifndef PINTLE_KUBELET_IMAGES_H
#define PINTLE_KUBELET_IMAGES_H

#include "core/kubelet/kubelet_int.h"

struct pin_images_config;

/* The loop. */
void	images_start(struct kubelet *);
void	images_stop(struct kubelet *);
void	images_changed(struct kubelet *);	/* one has come */
/* All that no container uses go, for the disk is full. Blocks; any thread but
 * the loop. */
void	images_free_disk(struct kubelet *);
/* `,"images":[...]` of the Node's status. Blocks, as above. */
void	images_write(const struct kubelet *, struct pin_out *);

#endif
