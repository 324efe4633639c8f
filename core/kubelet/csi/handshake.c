/* SPDX-License-Identifier: BSD-2-Clause
 *
 * handshake.c -- registers one driver: asks the registrar where the driver is,
 * asks the driver about itself, and tells the registrar the result.
 * Runs as a task. Contract: pluginregistration v1; CSI 1.x. */
#include <stdio.h>

#include "core/kubelet/csi/csi_int.h"

#define REGISTRATION	"/pluginregistration.Registration/"
#define LABEL_KEY_MAX	317
#define NAME_CHARACTERS	\
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-."

/* Fields of PluginInfo, RegistrationStatus and NodeGetInfoResponse. */
enum { INFO_TYPE = 1, INFO_NAME, INFO_ENDPOINT, INFO_VERSIONS };
enum { STATUS_REGISTERED = 1, STATUS_ERROR };
enum { NODE_ID = 1, NODE_MAX_VOLUMES, NODE_TOPOLOGY };

static int
socket_address(struct pin_str path, struct pin_addr *addr, struct pin_err *err)
{
	*addr = (struct pin_addr){ .family = 1 };
	if (str_copy(addr->path, sizeof(addr->path), path) &&
	    addr->path[0] == '/')
		return (PIN_OK);
	return (pin_err_set(err, PIN_EINVALID, "socket \"" PIN_SFMT "\" must "
	    "be an absolute path of at most %zu bytes", PIN_SARG(path),
	    sizeof(addr->path) - 1));
}

static int
supports_version_1(struct pin_str info)
{
	struct wire field = wire_of(info);

	while (wire_seek(&field, INFO_VERSIONS))
		if (pin_str_prefix(field.text, "1.") ||
		    pin_str_prefix(field.text, "v1."))
			return (1);
	return (0);
}

static int
is_driver_name(const char *name, size_t len)
{
	return (len > 0 && strspn(name, NAME_CHARACTERS) == len &&
	    strchr("-.", name[0]) == NULL &&
	    strchr("-.", name[len - 1]) == NULL);
}

static int
read_plugin_info(struct csi_plugin *plugin, struct pin_str info,
    struct pin_err *err)
{
	struct csi_driver *driver = &plugin->driver;
	struct pin_str type = wire_get_text(info, INFO_TYPE);
	struct pin_str name = wire_get_text(info, INFO_NAME);
	struct pin_str endpoint = wire_get_text(info, INFO_ENDPOINT);

	if (!pin_str_is(type, "CSIPlugin"))
		return (pin_err_set(err, PIN_EINVALID, "plugins of type \""
		    PIN_SFMT "\" cannot register here", PIN_SARG(type)));
	if (!str_copy(driver->name, sizeof(driver->name), name) ||
	    !is_driver_name(driver->name, name.len))
		return (pin_err_set(err, PIN_EINVALID, "\"" PIN_SFMT "\" is "
		    "not a valid driver name", PIN_SARG(name)));
	if (!supports_version_1(info))
		return (pin_err_set(err, PIN_EINVALID,
		    "driver %s does not support CSI 1.x", driver->name));
	if (endpoint.len == 0)
		endpoint = pin_str(plugin->path);
	return (socket_address(endpoint, &driver->endpoint, err));
}

static int
read_topology(struct csi_plugin *plugin, struct pin_str topology,
    struct pin_err *err)
{
	struct wire segment = wire_of(topology);
	struct pin_obj *labels = pin_obj_new(NULL);
	char key[LABEL_KEY_MAX + 1];

	pin_obj_free(&plugin->topology);
	plugin->topology = labels;
	if (labels == NULL)
		return (pin_err_set(err, PIN_ENOMEM, "out of memory"));
	while (wire_seek(&segment, 1)) {
		if (!str_copy(key, sizeof(key),
		    wire_get_text(segment.text, 1)))
			return (pin_err_set(err, PIN_EINVALID,
			    "topology key \"%s...\" is too long", key));
		pin_obj_set_str(labels, pin_obj_root(labels), key,
		    wire_get_text(segment.text, 2));
	}
	return (PIN_OK);
}

static int
read_node_info(struct csi_plugin *plugin, struct pin_str info,
    struct pin_err *err)
{
	struct csi_driver *driver = &plugin->driver;
	struct pin_str id = wire_get_text(info, NODE_ID);

	if (id.len == 0 ||
	    !str_copy(driver->node_id, sizeof(driver->node_id), id))
		return (pin_err_set(err, PIN_EINVALID, "NodeGetInfo: node_id "
		    "must have 1 to %d bytes", CSI_NODE_ID_MAX));
	driver->max_volumes = (int64_t)wire_get_number(info, NODE_MAX_VOLUMES);
	if (driver->max_volumes > INT32_MAX)	/* the range of the API */
		driver->max_volumes = INT32_MAX;
	return (read_topology(plugin, wire_get_text(info, NODE_TOPOLOGY),
	    err));
}

/* capabilities = 1 { rpc = 1 { type = 1 } } */
static uint32_t
read_capabilities(struct pin_str answer)
{
	struct wire capability = wire_of(answer);
	uint32_t bits = 0;
	uint64_t type;

	while (wire_seek(&capability, 1)) {
		type = wire_get_number(wire_get_text(capability.text, 1), 1);
		if (type < 32)
			bits |= UINT32_C(1) << type;
	}
	return (bits);
}

static int
query_driver(struct csi_plugin *plugin, struct pin_err *err)
{
	const struct pin_addr *to = &plugin->driver.endpoint;
	struct pin_buf *answer;
	int rc;

	if (csi_rpc(plugin->csi, to, CSI_NODE_SERVICE "NodeGetCapabilities",
	    NULL, CSI_QUERY_MS, &answer, err) != GRPC_OK)
		return (err->code);
	plugin->driver.capabilities = read_capabilities(csi_bytes(answer));
	pin_buf_put(&answer);
	if (csi_rpc(plugin->csi, to, CSI_NODE_SERVICE "NodeGetInfo",
	    NULL, CSI_QUERY_MS, &answer, err) != GRPC_OK)
		return (err->code);
	rc = read_node_info(plugin, csi_bytes(answer), err);
	pin_buf_put(&answer);
	return (rc);
}

/* refusal: NULL if the driver is accepted. */
static int
notify_registrar(struct csi *csi, const struct pin_addr *registrar,
    const char *refusal, struct pin_err *err)
{
	struct pin_out status;

	pin_out_init(&status, NULL, GRPC_MESSAGE_MAX);
	if (refusal == NULL)
		wire_put_number(&status, STATUS_REGISTERED, 1);
	else
		wire_put_text(&status, STATUS_ERROR, pin_str(refusal));
	if (csi_rpc(csi, registrar, REGISTRATION "NotifyRegistrationStatus",
	    &status, CSI_QUERY_MS, NULL, err) != GRPC_OK)
		return (PIN_EUNAVAIL);
	return (PIN_OK);
}

int
csi_handshake(struct csi_plugin *plugin, struct pin_err *err)
{
	struct csi *csi = plugin->csi;
	struct pin_addr registrar;
	struct pin_buf *info;
	int rc = socket_address(pin_str(plugin->path), &registrar, err);

	if (rc != PIN_OK)
		return (rc);
	if (csi_rpc(csi, &registrar, REGISTRATION "GetInfo", NULL,
	    CSI_QUERY_MS, &info, err) != GRPC_OK)
		return (err->code);
	rc = read_plugin_info(plugin, csi_bytes(info), err);
	pin_buf_put(&info);
	if (rc == PIN_OK)
		rc = query_driver(plugin, err);
	if (rc == PIN_OK)
		rc = csi_report_topology(csi, plugin->topology, err);
	if (rc == PIN_OK)
		return (notify_registrar(csi, &registrar, NULL, err));
	/* A refused registrar exits, which is pointless if only the API server
	 * is unreachable. */
	if (rc != PIN_ETIMEOUT)
		(void)notify_registrar(csi, &registrar, err->text, NULL);
	return (rc);
}
