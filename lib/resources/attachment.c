/* SPDX-License-Identifier: BSD-2-Clause
 *
 * attachment.c -- see attachment.h.
 * Contract: attachment.h. */
#include "lib/resources/attachment.h"

#include <pintle/crypto.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void
pin_csi_digest(const struct pin_str *parts, size_t count,
    char out[PIN_CSI_DIGEST_SIZE])
{
	uint8_t digest[32];
	char *text = NULL;
	size_t len = 0;

	for (size_t i = 0; i < count; i++) {
		text = pin_xrealloc(text, len + parts[i].len + 1);
		if (parts[i].len > 0)
			memcpy(text + len, parts[i].p, parts[i].len);
		len += parts[i].len;
	}
	pin_sha256(text, len, digest);
	free(text);
	for (size_t i = 0; i < sizeof(digest); i++)
		(void)snprintf(out + 2 * i, 3, "%02x", digest[i]);
}

int
pin_attachment_name(struct pin_str volume, struct pin_str node,
    char out[PIN_ATTACHMENT_NAME_SIZE])
{
	const char *driver, *caret, *end;
	char digest[PIN_CSI_DIGEST_SIZE];
	struct pin_str parts[3];

	out[0] = '\0';
	if (!pin_str_prefix(volume, PIN_CSI_VOLUME_PREFIX))
		return (0);
	driver = volume.p + strlen(PIN_CSI_VOLUME_PREFIX);
	end = volume.p + volume.len;
	caret = memchr(driver, '^', (size_t)(end - driver));
	if (caret == NULL)
		return (0);
	parts[0] = (struct pin_str){ caret + 1, (size_t)(end - caret - 1) };
	parts[1] = (struct pin_str){ driver, (size_t)(caret - driver) };
	parts[2] = node;
	pin_csi_digest(parts, PIN_LEN(parts), digest);
	(void)snprintf(out, PIN_ATTACHMENT_NAME_SIZE, "csi-%s", digest);
	return (1);
}

static pin_node
member(const struct pin_obj *o, const char *part, const char *name)
{
	return (pin_obj_at(o, pin_obj_root(o), part, name, NULL));
}

int
pin_attachment_is_usable(const struct pin_obj *o)
{
	return (pin_obj_true(o, member(o, "status", "attached")) &&
	    member(o, "metadata", "deletionTimestamp") == 0);
}

int
pin_csi_requires_attach(const struct pin_obj *o)
{
	return (o == NULL ||
	    pin_obj_type(o, member(o, "spec", "attachRequired")) != PIN_FALSE);
}

/* key: the member of each item to compare, or NULL for the item itself. */
static int
list_contains(const struct pin_obj *o, pin_node list, const char *key,
    struct pin_str text)
{
	pin_node item = pin_obj_first(o, list);

	for (; item != 0; item = pin_obj_next(o, item)) {
		pin_node value = key != NULL ? pin_obj_get(o, item, key) : item;

		if (pin_str_eq(pin_obj_str(o, value), text))
			return (1);
	}
	return (0);
}

int
pin_node_has_attached(const struct pin_obj *node, struct pin_str volume)
{
	pin_node list = member(node, "status", "volumesAttached");

	return (list_contains(node, list, "name", volume));
}

int
pin_node_has_in_use(const struct pin_obj *node, struct pin_str volume)
{
	pin_node list = member(node, "status", "volumesInUse");

	return (list_contains(node, list, NULL, volume));
}

int
pin_has_access_mode(const struct pin_obj *o, const char *mode)
{
	pin_node list = member(o, "spec", "accessModes");

	return (list_contains(o, list, NULL, pin_str(mode)));
}
