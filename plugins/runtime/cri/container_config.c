/* SPDX-License-Identifier: BSD-2-Clause
 *
 * container_config.c -- a container as a ContainerConfig.
 * Pure. Contract: cri.h. */
#include "cri.h"

void
cri_put_strings(struct pin_out *out, uint32_t number, const char *const *list)
{
	for (; list != NULL && *list != NULL; list++)
		wire_put_text(out, number, pin_str(*list));
}

static void
put_environment(const char *const *env, struct pin_out *out)
{
	for (; env != NULL && *env != NULL; env++) {
		struct pin_str name = { *env, strcspn(*env, "=") };
		const char *value = *env + name.len;

		if (*value == '=')
			value++;
		wire_put_entry(out, CONFIG_ENV, name, pin_str(value));
	}
}

static void
put_mount(const struct pin_container *c, uint32_t i, struct pin_out *out)
{
	const struct pin_mount *mount = &c->mounts[i];
	uint32_t asks = runtime_mount_asks(c, i);
	size_t message = wire_begin(out, CONFIG_MOUNTS);

	wire_put_text(out, MOUNT_TARGET, pin_str(mount->target));
	wire_put_text(out, MOUNT_SOURCE, pin_str(mount->source));
	wire_put_number(out, MOUNT_READ_ONLY, mount->read_only);
	if ((asks & RUNTIME_SHARED) != 0)
		wire_put_number(out, MOUNT_PROPAGATION, PROPAGATION_BOTH_WAYS);
	else if ((asks & RUNTIME_SLAVE) != 0)
		wire_put_number(out, MOUNT_PROPAGATION, PROPAGATION_FROM_HOST);
	wire_end(out, message);
}

static void
put_device(const struct pin_device *device, struct pin_out *out)
{
	size_t message = wire_begin(out, CONFIG_DEVICES);

	wire_put_text(out, DEVICE_TARGET, pin_str(device->target));
	wire_put_text(out, DEVICE_SOURCE, pin_str(device->source));
	wire_put_text(out, DEVICE_ACCESS, pin_str(device->access));
	wire_end(out, message);
}

static void
put_label(struct pin_out *out, const char *key, const char *value)
{
	wire_put_entry(out, CONFIG_LABELS, pin_str(key), pin_str(value));
}

static void
put_standard_files(const struct cri_start *s, struct pin_out *out)
{
	const struct pin_container *c = s->container;
	const char *relative_log = c->log + strlen(s->pod.dir) + 1;

	wire_put_text(out, CONFIG_LOG, pin_str(relative_log));
	if (member_true(c->pod, c->spec, "stdin")) {
		wire_put_number(out, CONFIG_STDIN, 1);
		put_label(out, LABEL_STDIN, "true");
	}
	if (member_true(c->pod, c->spec, "stdinOnce"))
		wire_put_number(out, CONFIG_STDIN_ONCE, 1);
	if (member_true(c->pod, c->spec, "tty")) {
		wire_put_number(out, CONFIG_TTY, 1);
		put_label(out, LABEL_TTY, "true");
	}
}

int
cri_put_container(const struct cri_start *s, struct pin_out *out,
    struct pin_err *err)
{
	const struct pin_container *c = s->container;
	size_t message, platform;
	int rc;

	message = wire_begin(out, CONFIG_METADATA);
	wire_put_text(out, METADATA_NAME, pin_str(c->name));
	wire_put_number(out, METADATA_ATTEMPT, c->attempt);
	wire_end(out, message);
	cri_put_labels(s->cri, &s->pod, CONFIG_LABELS, out);
	put_label(out, LABEL_ID, c->id);
	put_label(out, "io.kubernetes.container.name", c->name);

	/* By id: a tag could move after the image's user has been checked. */
	cri_put_image_spec(out, CONFIG_IMAGE,
	    wire_get_text(s->image, IMAGE_ID));
	cri_put_strings(out, CONFIG_COMMAND, c->command);
	cri_put_strings(out, CONFIG_ARGS, c->args);
	wire_put_text(out, CONFIG_WORKDIR, pin_str(c->workdir));
	put_environment(c->env, out);
	put_standard_files(s, out);
	for (uint32_t i = 0; i < c->nmounts; i++)
		put_mount(c, i, out);
	for (uint32_t i = 0; i < c->ndevices; i++)
		put_device(&c->devices[i], out);

	platform = wire_begin(out, CONFIG_LINUX);
	message = wire_begin(out, LINUX_RESOURCES);
	cri_put_resources(s, out);
	wire_end(out, message);
	message = wire_begin(out, LINUX_SECURITY);
	rc = cri_put_security(s, out, err);
	wire_end(out, message);
	wire_end(out, platform);
	return (rc);
}
