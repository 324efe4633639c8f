/* SPDX-License-Identifier: BSD-2-Clause
 *
 * expand.c -- the job that finishes an expansion on the node, after the
 * resizer has grown the PersistentVolume, and writes the claim's status.
 * Runs as a task. Contract: CSI's NodeExpandVolume; the states of core/v1
 * ClaimResourceStatus. */
#include <stdio.h>

#include "core/kubelet/csi/csi_int.h"
#include "lib/quantity/quantity.h"
#include "lib/timefmt/timefmt.h"

#define NOT_REQUIRED	"volume.kubernetes.io/node-expansion-not-required"
#define WITHOUT(type)	"{\"type\":\"" type "\",\"$patch\":\"delete\"}"

/* Fields of NodeExpandVolumeRequest and CapacityRange. */
enum {
	EXPAND_PATH = 2, EXPAND_RANGE, EXPAND_STAGING, EXPAND_CAPABILITY,
	EXPAND_SECRETS
};
enum { RANGE_REQUIRED = 1 };

static struct pin_str
storage_text(const struct pin_obj *o, const char *part, const char *map)
{
	pin_node storage = pin_obj_get(o, csi_member(o, part, map), "storage");

	return (pin_obj_str(o, storage));
}

static int64_t
capacity_bytes(const struct pin_obj *o, const char *part)
{
	struct pin_str text = storage_text(o, part, "capacity");
	struct pin_quantity quantity;

	if (pin_quantity_parse(text, &quantity, NULL) != PIN_OK)
		return (0);
	return (pin_quantity_value(&quantity));
}

static struct pin_str
resize_state(const struct pin_obj *claim)
{
	return (storage_text(claim, "status", "allocatedResourceStatuses"));
}

int
csi_expansion_is_pending(const struct pin_obj *o)
{
	struct pin_str state = resize_state(o);
	pin_node c = pin_obj_first(o, csi_member(o, "status", "conditions"));

	if (state.len > 0)
		return (pin_str_is(state, "NodeResizePending") ||
		    pin_str_is(state, "NodeResizeInProgress"));
	/* Older resizers only set a condition. */
	for (; c != 0; c = pin_obj_next(o, c))
		if (pin_str_is(pin_obj_str(o, pin_obj_get(o, c, "type")),
		    "FileSystemResizePending"))
			return (1);
	return (0);
}

/* ---- the claim's status ----------------------------------------------- */

/* state: a JSON value. */
static void
status_begin(struct pin_out *patch, const char *state)
{
	pin_out_init(patch, NULL, KUBELET_TEXT_MAX);
	pin_out_printf(patch, "{\"status\":{"
	    "\"allocatedResourceStatuses\":{\"storage\":%s}", state);
}

static int
status_send(const struct csi_mount *mount, struct pin_out *patch,
    struct pin_err *err)
{
	const struct pin_obj *claim = mount->request->claim;
	struct pin_str ns = csi_text(claim, "metadata", "namespace");
	struct pin_str name = csi_text(claim, "metadata", "name");
	char target[KUBELET_PATH_MAX];

	pin_out_cstr(patch, "}}");
	snprintf(target, sizeof(target), "/api/v1/namespaces/" PIN_SFMT
	    "/persistentvolumeclaims/" PIN_SFMT "/status",
	    PIN_SARG(ns), PIN_SARG(name));
	return (csi_api(mount->volume->csi, "PATCH", target, patch, NULL, err));
}

static int
mark_finished(const struct csi_mount *mount, struct pin_err *err)
{
	const struct pin_obj *pv = mount->request->pv;
	struct pin_out patch;

	status_begin(&patch, "null");
	pin_out_cstr(&patch, ",\"capacity\":{\"storage\":");
	pin_json_quote(&patch, storage_text(pv, "spec", "capacity"));
	pin_out_cstr(&patch, "},\"conditions\":["
	    WITHOUT("Resizing") "," WITHOUT("FileSystemResizePending") ","
	    WITHOUT("ControllerResizeError") "," WITHOUT("NodeResizeError")
	    "]");
	return (status_send(mount, &patch, err));
}

static void
mark_failed(const struct csi_mount *mount, int status, const char *why)
{
	int64_t now_ns = pin_host_wall(mount->volume->csi->k->host);
	int is_infeasible = status == GRPC_INVALID_ARGUMENT ||
	    status == GRPC_OUT_OF_RANGE || status == GRPC_NOT_FOUND;
	char now[PIN_TIME_TEXT_MAX];
	struct pin_out patch;

	(void)pin_time_format(now_ns / 1000000000, now);
	status_begin(&patch, is_infeasible ?
	    "\"NodeResizeInfeasible\"" : "\"NodeResizeInProgress\"");
	pin_out_printf(&patch, ",\"conditions\":[{"
	    "\"type\":\"NodeResizeError\",\"status\":\"True\","
	    "\"lastTransitionTime\":\"%s\",\"message\":", now);
	pin_json_quote(&patch, pin_str(why));
	pin_out_cstr(&patch, "}]");
	(void)status_send(mount, &patch, NULL);
}

/* ---- the driver ------------------------------------------------------- */

/* Returns the gRPC status. */
static int
expand_volume(const struct csi_mount *mount, const struct csi_driver *driver,
    int64_t size, struct pin_err *err)
{
	const struct csi_volume *volume = mount->volume;
	struct pin_out message;
	size_t range;

	if ((driver->capabilities & CSI_CAN_EXPAND) == 0)
		return (GRPC_OK);
	csi_message_begin(&message, volume);
	wire_put_text(&message, EXPAND_PATH, pin_str(mount->target));
	range = wire_begin(&message, EXPAND_RANGE);
	wire_put_number(&message, RANGE_REQUIRED, (uint64_t)size);
	wire_end(&message, range);
	if (volume->is_staged)
		wire_put_text(&message, EXPAND_STAGING,
		    pin_str(volume->staging));
	csi_put_capability(&message, EXPAND_CAPABILITY, mount, driver);
	csi_put_map(&message, EXPAND_SECRETS, mount->request->expand_secrets);
	return (csi_rpc(volume->csi, &driver->endpoint,
	    CSI_NODE_SERVICE "NodeExpandVolume", &message, CSI_OPERATION_MS,
	    NULL, err));
}

/* The first node to finish completes the claim, but each node that has a
 * shared volume mounted has to expand it. */
static int
is_finished_elsewhere(const struct pin_obj *claim, int64_t size)
{
	pin_node annotations = csi_member(claim, "metadata", "annotations");

	return (capacity_bytes(claim, "status") >= size &&
	    pin_has_access_mode(claim, "ReadWriteMany") &&
	    pin_obj_get(claim, annotations, NOT_REQUIRED) == 0);
}

int
csi_expand(struct csi_mount *mount, struct pin_err *err)
{
	const struct pin_obj *claim = mount->request->claim;
	struct csi_volume *volume = mount->volume;
	int64_t size = capacity_bytes(mount->request->pv, "spec");
	int is_pending = csi_expansion_is_pending(claim), status;
	struct csi_driver driver;

	if (volume->size == 0)
		volume->size = capacity_bytes(claim, "status");
	if (size <= volume->size || mount->is_read_only)
		return (PIN_OK);
	if (!is_pending && !is_finished_elsewhere(claim, size))
		return (PIN_OK);
	if (csi_driver_of(volume, &driver, err) != PIN_OK)
		return (err->code);
	status = expand_volume(mount, &driver, size, err);
	if (status != GRPC_OK) {
		if (is_pending)
			mark_failed(mount, status, err->text);
		return (err->code);
	}
	if (is_pending && mark_finished(mount, err) != PIN_OK)
		return (err->code);
	volume->size = size;
	volume->has_grown = 1;
	return (PIN_OK);
}
