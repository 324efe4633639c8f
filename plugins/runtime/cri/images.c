/* SPDX-License-Identifier: BSD-2-Clause
 *
 * images.c -- looking up, listing and pulling images in the runtime's store.
 * Any thread but the loop. Contract: pintle/runtime.h. */
#include "cri.h"

#include "core/registry/registry.h"

void
cri_put_image_spec(struct pin_out *out, uint32_t number, struct pin_str name)
{
	size_t spec = wire_begin(out, number);

	wire_put_text(out, CRI_FIRST, name);
	wire_end(out, spec);
}

int
cri_image_status(struct cri *cri, struct pin_str name, struct cri_call *call,
    struct pin_str *image, struct pin_err *err)
{
	int rc;

	cri_call_init(call, cri, IMAGE_SERVICE "ImageStatus", NULL);
	cri_put_image_spec(&call->request, CRI_FIRST, name);
	rc = cri_call_run(call, err);
	*image = wire_get_text(call->reply, CRI_FIRST);
	if (rc == PIN_OK && image->len == 0)
		rc = pin_err_set(err, PIN_ENOTFOUND,
		    "the runtime has no image \"" PIN_SFMT "\"",
		    PIN_SARG(name));
	return (rc);
}

int
cri_image(void *self, const char *name, const char *policy, char *resolved,
    size_t size, struct pin_err *err)
{
	struct pin_str image, digest;
	struct cri_call call;
	int rc = cri_image_status(self, pin_str(name), &call, &image, err);

	(void)policy;			/* pulling is left to cri_pull */
	digest = wire_get_text(image, IMAGE_DIGESTS);
	if (digest.len == 0)
		digest = wire_get_text(image, IMAGE_ID);
	if (rc == PIN_OK)
		cri_copy_text(resolved, size, digest);
	cri_call_fini(&call);
	return (rc);
}

int
cri_images(void *self, pin_image_emit_fn *emit, void *arg, struct pin_err *err)
{
	char id[CRI_ID_MAX], name[IMAGE_NAME_MAX + IMAGE_ID_MAX];
	struct cri_call call;
	struct wire images;
	int rc;

	cri_call_init(&call, self, IMAGE_SERVICE "ListImages", NULL);
	rc = cri_call_run(&call, err);
	images = wire_of(call.reply);
	while (wire_seek(&images, CRI_FIRST)) {
		uint64_t bytes = wire_get_number(images.text, IMAGE_SIZE);
		struct wire w = wire_of(images.text);

		COPY_TEXT(id, wire_get_text(images.text, IMAGE_ID));
		while (wire_next(&w) > 0) {
			if (w.number != IMAGE_TAGS && w.number != IMAGE_DIGESTS)
				continue;
			COPY_TEXT(name, w.text);
			emit(arg, id, name, bytes);
		}
	}
	cri_call_fini(&call);
	return (rc);
}

/* ---- pulling ---------------------------------------------------------- */

static void
put_login(const struct registry_login *login, struct pin_out *out)
{
	size_t auth = wire_begin(out, PULL_AUTH);

	wire_put_text(out, AUTH_USER, pin_str(login->user));
	wire_put_text(out, AUTH_PASSWORD, pin_str(login->password));
	wire_put_text(out, AUTH_IDENTITY_TOKEN, pin_str(login->identity));
	wire_put_text(out, AUTH_REGISTRY_TOKEN, pin_str(login->token));
	wire_end(out, auth);
}

static int
pull_as(struct cri *cri, const struct pin_image_pull *pull,
    const struct registry_login *login, struct pin_err *err)
{
	struct cri_call call;
	int rc;

	cri_call_init(&call, cri, IMAGE_SERVICE "PullImage", NULL);
	call.timeout_ms = cri->pull_timeout_ms;
	call.pull = pull;
	cri_put_image_spec(&call.request, CRI_FIRST, pin_str(pull->image));
	if (login != NULL)
		put_login(login, &call.request);
	rc = cri_call_run(&call, err);
	cri_call_fini(&call);
	return (rc);
}

/* CRI has no code for a refused login, so any refusal moves on to the next. */
static int
pull_with_credentials(struct cri *cri, const struct pin_image_pull *pull,
    const char *full_name, struct pin_err *err)
{
	struct registry_login logins[REGISTRY_LOGINS_MAX];
	struct registry_keys *keys = registry_keys_new();
	const char *const *text = pull->credentials;
	uint32_t n, i = 0;
	int rc;

	for (; text != NULL && *text != NULL; text++)
		(void)registry_keys_add(keys, *text, strlen(*text), NULL);
	n = registry_keys_find(keys, full_name, logins);
	do {
		rc = pull_as(cri, pull, n > 0 ? &logins[i] : NULL, err);
	} while (++i < n && (rc == PIN_EIO || rc == PIN_ENOTFOUND));
	registry_keys_free(&keys);
	return (rc);
}

int
cri_pull(void *self, struct pin_image_pull *pull, struct pin_err *err)
{
	char full_name[IMAGE_NAME_MAX];
	struct cri_call call;
	struct pin_str image;
	int rc;

	pull->warning[0] = '\0';
	if (strcmp(pull->image, "host") == 0)
		return (pin_err_set(err, PIN_ENOTFOUND,
		    "image \"host\" is for the runtime process only"));
	rc = image_name(pull->image, full_name, err);
	if (rc == PIN_OK)
		rc = pull_with_credentials(self, pull, full_name, err);
	if (rc != PIN_OK)
		return (rc);
	rc = cri_image_status(self, pin_str(pull->image), &call, &image, err);
	pull->image_size = wire_get_number(image, IMAGE_SIZE);
	cri_call_fini(&call);
	return (rc);
}
