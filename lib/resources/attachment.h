/* SPDX-License-Identifier: BSD-2-Clause
 *
 * attachment.h -- the names under which the attach/detach controller and the
 * node agent know a CSI volume.
 * Pure, any thread.
 * Contract: the same names as upstream's, because drivers and tools derive
 * them too. */
#ifndef PINTLE_ATTACHMENT_H
#define PINTLE_ATTACHMENT_H

#include <pintle/object.h>

/* In a Node's status, a volume is PREFIX, its driver, '^' and its handle. */
#define PIN_CSI_VOLUME_PREFIX	"kubernetes.io/csi/"
#define PIN_CSI_DIGEST_SIZE	65
#define PIN_ATTACHMENT_NAME_SIZE (4 + PIN_CSI_DIGEST_SIZE)

/* SHA-256 of the concatenated parts, in hexadecimal. */
PIN_API void	 pin_csi_digest(const struct pin_str *parts, size_t count,
    char out[PIN_CSI_DIGEST_SIZE]);
/* The name of the VolumeAttachment of a volume on a node. Returns 0 if
 * `volume` is not the name of a CSI volume. */
PIN_API int	 pin_attachment_name(struct pin_str volume, struct pin_str node,
    char out[PIN_ATTACHMENT_NAME_SIZE]);
/* Is the VolumeAttachment attached and not being deleted? */
PIN_API int	 pin_attachment_is_usable(const struct pin_obj *);
/* csidriver: NULL if the driver has no CSIDriver object. */
PIN_API int	 pin_csi_requires_attach(const struct pin_obj *csidriver);
/* Is the volume in status.volumesAttached? In status.volumesInUse? */
PIN_API int	 pin_node_has_attached(const struct pin_obj *node,
    struct pin_str volume);
PIN_API int	 pin_node_has_in_use(const struct pin_obj *node,
    struct pin_str volume);
/* Of a PersistentVolume or a claim. */
PIN_API int	 pin_has_access_mode(const struct pin_obj *, const char *mode);

#endif
