/* SPDX-License-Identifier: BSD-2-Clause
 *
 * sandbox_config.c -- a pod as a PodSandboxConfig. It has no DNS settings: the
 * agent mounts its own resolv.conf and hosts into every container.
 * Pure. Contract: cri.h. */
#include "cri.h"

static const char *const container_lists[] = {
	"initContainers", "containers", "ephemeralContainers",
};

/* The io.kubernetes labels are what crictl and log collectors look for. */
void
cri_put_labels(const struct cri *cri, const struct pin_sandbox *pod,
    uint32_t number, struct pin_out *out)
{
	wire_put_entry(out, number, PIN_STR(LABEL_OWNER), pin_str(cri->owner));
	wire_put_entry(out, number, PIN_STR("io.kubernetes.pod.name"),
	    pin_str(pod->name));
	wire_put_entry(out, number, PIN_STR("io.kubernetes.pod.namespace"),
	    pin_str(pod->namespace));
	wire_put_entry(out, number, PIN_STR("io.kubernetes.pod.uid"),
	    pin_str(pod->uid));
}

void
cri_put_namespaces(const struct pin_obj *pod, const char *target,
    uint32_t number, struct pin_out *out)
{
	size_t message = wire_begin(out, number);
	uint32_t pid = MODE_CONTAINER;

	if (pod_says(pod, "hostPID"))
		pid = MODE_NODE;
	else if (pod_says(pod, "shareProcessNamespace"))
		pid = MODE_POD;
	else if (target[0] != '\0')
		pid = MODE_TARGET;
	wire_put_number(out, NAMESPACE_PID, pid);
	wire_put_text(out, NAMESPACE_TARGET, pin_str(target));
	if (pod_says(pod, "hostNetwork"))
		wire_put_number(out, NAMESPACE_NETWORK, MODE_NODE);
	if (pod_says(pod, "hostIPC"))
		wire_put_number(out, NAMESPACE_IPC, MODE_NODE);
	wire_end(out, message);
}

static void
put_port(const struct pin_obj *o, pin_node port, struct pin_out *out)
{
	struct pin_str protocol = member_text(o, port, "protocol");
	int64_t host = 0, inside = 0;
	size_t message;

	(void)pin_obj_i64(o, pin_obj_get(o, port, "hostPort"), &host);
	(void)pin_obj_i64(o, pin_obj_get(o, port, "containerPort"), &inside);
	if (host == 0)
		return;
	message = wire_begin(out, POD_PORTS);
	if (pin_str_is(protocol, "UDP"))
		wire_put_number(out, PORT_PROTOCOL, PROTOCOL_UDP);
	else if (pin_str_is(protocol, "SCTP"))
		wire_put_number(out, PORT_PROTOCOL, PROTOCOL_SCTP);
	wire_put_number(out, PORT_CONTAINER, (uint64_t)inside);
	wire_put_number(out, PORT_HOST, (uint64_t)host);
	wire_put_text(out, PORT_HOST_IP, member_text(o, port, "hostIP"));
	wire_end(out, message);
}

static void
put_ports(const struct pin_obj *o, struct pin_out *out)
{
	for (size_t i = 0; i < PIN_LEN(container_lists); i++)
		FOR_EACH(container, o, pod_spec(o, container_lists[i]))
			FOR_EACH(port, o, pin_obj_get(o, container, "ports"))
				put_port(o, port, out);
}

static int
has_privileged_container(const struct pin_obj *o)
{
	for (size_t i = 0; i < PIN_LEN(container_lists); i++)
		FOR_EACH(c, o, pod_spec(o, container_lists[i])) {
			pin_node context = pin_obj_get(o, c, "securityContext");

			if (member_true(o, context, "privileged"))
				return (1);
		}
	return (0);
}

static void
put_linux(const struct cri *cri, const struct pin_sandbox *pod,
    struct pin_out *out)
{
	const struct pin_obj *o = pod->pod;
	pin_node context = pod_spec(o, "securityContext");
	size_t security, seccomp;

	wire_put_text(out, POD_CGROUP_PARENT, pin_str(cri->cgroup_parent));
	security = wire_begin(out, POD_SECURITY);
	cri_put_namespaces(o, "", POD_NAMESPACES, out);
	if (has_privileged_container(o))
		wire_put_number(out, POD_PRIVILEGED, 1);
	seccomp = wire_begin(out, POD_SECCOMP);
	wire_put_number(out, PROFILE_TYPE, PROFILE_DEFAULT);
	wire_end(out, seccomp);
	wire_end(out, security);
	FOR_EACH(sysctl, o, pin_obj_get(o, context, "sysctls"))
		wire_put_entry(out, POD_SYSCTLS, member_text(o, sysctl, "name"),
		    member_text(o, sysctl, "value"));
}

void
cri_put_sandbox(const struct cri *cri, const struct pin_sandbox *pod,
    uint32_t attempt, struct pin_out *out)
{
	const struct pin_obj *o = pod->pod;
	pin_node metadata = pin_obj_get(o, pin_obj_root(o), "metadata");
	size_t message;

	message = wire_begin(out, POD_METADATA);
	wire_put_text(out, POD_NAME, pin_str(pod->name));
	wire_put_text(out, POD_UID, pin_str(pod->uid));
	wire_put_text(out, POD_NAMESPACE, pin_str(pod->namespace));
	wire_put_number(out, POD_ATTEMPT, attempt);
	wire_end(out, message);
	if (!pod_says(o, "hostNetwork")) {
		wire_put_text(out, POD_HOSTNAME, pin_str(pod->hostname));
		put_ports(o, out);
	}
	wire_put_text(out, POD_LOG_DIRECTORY, pin_str(pod->dir));
	cri_put_labels(cri, pod, POD_LABELS, out);
	FOR_EACH(n, o, pin_obj_get(o, metadata, "annotations"))
		wire_put_entry(out, POD_ANNOTATIONS, pin_obj_key(o, n),
		    pin_obj_str(o, n));
	message = wire_begin(out, POD_LINUX);
	put_linux(cri, pod, out);
	wire_end(out, message);
}
