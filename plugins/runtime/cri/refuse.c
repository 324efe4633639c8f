/* SPDX-License-Identifier: BSD-2-Clause
 *
 * refuse.c -- what a pod may ask for and this plugin cannot give. Most of these
 * are recent fields of CRI, which an older runtime would skip without a word.
 * Any thread. Contract: docs/cri.md, "Refused". */
#include "cri.h"

static int
refuse(struct pin_err *err, const char *field)
{
	return (pin_err_set(err, PIN_EINVALID,
	    "%s: the runtime cri cannot honour it", field));
}

int
cri_refuse_pod(const struct pin_obj *pod, struct pin_err *err)
{
	pin_node context = pod_spec(pod, "securityContext");
	struct pin_str groups_policy =
	    member_text(pod, context, "supplementalGroupsPolicy");

	if (pin_obj_type(pod, pod_spec(pod, "hostUsers")) == PIN_FALSE)
		return (refuse(err, "spec.hostUsers: false"));
	if (pin_str_is(groups_policy, "Strict"))
		return (refuse(err,
		    "spec.securityContext.supplementalGroupsPolicy: Strict"));
	FOR_EACH(volume, pod, pod_spec(pod, "volumes"))
		if (pin_obj_get(pod, volume, "image") != 0)
			return (refuse(err, "spec.volumes[].image"));
	return (PIN_OK);
}

int
cri_refuse_container(const struct pin_container *c, struct pin_err *err)
{
	if (runtime_stop_signal(c, NULL) != 0)
		return (refuse(err, "lifecycle.stopSignal"));
	for (uint32_t i = 0; PIN_HAS(c, hugepages) && i < c->hugepages->n; i++)
		if (c->hugepages->of[i].limit > 0)
			return (refuse(err, "resources.limits.hugepages"));
	for (uint32_t i = 0; i < c->nmounts; i++)
		if ((runtime_mount_asks(c, i) & RUNTIME_READ_ALL) != 0)
			return (refuse(err,
			    "volumeMounts[].recursiveReadOnly: Enabled"));
	return (runtime_refuse(c, "cri", err));
}
