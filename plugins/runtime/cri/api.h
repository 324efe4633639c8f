/* SPDX-License-Identifier: BSD-2-Clause
 *
 * api.h -- the field numbers and enum values of CRI that this plugin uses.
 * Contract: package runtime.v1 of the Container Runtime Interface. */
#ifndef RUNTIME_CRI_API_H
#define RUNTIME_CRI_API_H

#define RUNTIME_SERVICE	"/runtime.v1.RuntimeService/"
#define IMAGE_SERVICE	"/runtime.v1.ImageService/"

/* The first field of many requests and replies: the id or image that is asked
 * about, the filter, the items of a list, the value of a wrapped number. */
enum { CRI_FIRST = 1 };

/* Requests for a status, and their replies. */
enum { CRI_VERBOSE = 2, CRI_INFO = 2 };

/* StatusRequest, StatusResponse */
enum { RUNTIME_VERBOSE = 1, RUNTIME_STATUS = 1 };

/* RuntimeCondition */
enum { CONDITION_TYPE = 1, CONDITION_STATUS = 2, CONDITION_MESSAGE = 4 };

/* RunPodSandboxRequest */
enum { RUN_CONFIG = 1, RUN_HANDLER = 2 };

/* PodSandboxConfig */
enum {
	POD_METADATA = 1, POD_HOSTNAME = 2, POD_LOG_DIRECTORY = 3,
	POD_PORTS = 5, POD_LABELS = 6, POD_ANNOTATIONS = 7, POD_LINUX = 8
};

/* PodSandboxMetadata */
enum { POD_NAME = 1, POD_UID = 2, POD_NAMESPACE = 3, POD_ATTEMPT = 4 };

/* PortMapping */
enum {
	PORT_PROTOCOL = 1, PORT_CONTAINER = 2, PORT_HOST = 3, PORT_HOST_IP = 4
};

/* Protocol */
enum { PROTOCOL_UDP = 1, PROTOCOL_SCTP = 2 };

/* LinuxPodSandboxConfig */
enum { POD_CGROUP_PARENT = 1, POD_SECURITY = 2, POD_SYSCTLS = 3 };

/* LinuxSandboxSecurityContext */
enum { POD_NAMESPACES = 1, POD_PRIVILEGED = 6, POD_SECCOMP = 9 };

/* NamespaceOption */
enum {
	NAMESPACE_NETWORK = 1, NAMESPACE_PID = 2, NAMESPACE_IPC = 3,
	NAMESPACE_TARGET = 4
};

/* NamespaceMode */
enum { MODE_POD = 0, MODE_CONTAINER = 1, MODE_NODE = 2, MODE_TARGET = 3 };

/* PodSandboxFilter, ContainerFilter */
enum { FILTER_SANDBOX_LABELS = 3, FILTER_CONTAINER_LABELS = 4 };

/* PodSandbox */
enum { SANDBOX_METADATA = 2, SANDBOX_STATE = 3 };

/* PodSandboxState */
enum { SANDBOX_READY = 0 };

/* PodSandboxStatus, which begins like PodSandbox */
enum { SANDBOX_NETWORK = 5 };

/* PodSandboxNetworkStatus */
enum { NETWORK_IP = 1, NETWORK_MORE_IPS = 2 };

/* CreateContainerRequest */
enum { CREATE_CONFIG = 2, CREATE_SANDBOX_CONFIG = 3 };

/* ContainerConfig */
enum {
	CONFIG_METADATA = 1, CONFIG_IMAGE = 2, CONFIG_COMMAND = 3,
	CONFIG_ARGS = 4, CONFIG_WORKDIR = 5, CONFIG_ENV = 6,
	CONFIG_MOUNTS = 7, CONFIG_DEVICES = 8, CONFIG_LABELS = 9,
	CONFIG_LOG = 11, CONFIG_STDIN = 12, CONFIG_STDIN_ONCE = 13,
	CONFIG_TTY = 14, CONFIG_LINUX = 15
};

/* ContainerMetadata */
enum { METADATA_NAME = 1, METADATA_ATTEMPT = 2 };

/* Mount */
enum {
	MOUNT_TARGET = 1, MOUNT_SOURCE = 2, MOUNT_READ_ONLY = 3,
	MOUNT_PROPAGATION = 5
};

/* MountPropagation */
enum { PROPAGATION_FROM_HOST = 1, PROPAGATION_BOTH_WAYS = 2 };

/* Device */
enum { DEVICE_TARGET = 1, DEVICE_SOURCE = 2, DEVICE_ACCESS = 3 };

/* LinuxContainerConfig */
enum { LINUX_RESOURCES = 1, LINUX_SECURITY = 2 };

/* LinuxContainerResources */
enum {
	RESOURCE_PERIOD = 1, RESOURCE_QUOTA = 2, RESOURCE_SHARES = 3,
	RESOURCE_MEMORY = 4, RESOURCE_OOM_SCORE = 5, RESOURCE_CPUS = 6,
	RESOURCE_MEMORY_NODES = 7,
	RESOURCE_UNIFIED = 9, RESOURCE_MEMORY_AND_SWAP = 10
};

/* LinuxContainerSecurityContext */
enum {
	SECURITY_CAPABILITIES = 1, SECURITY_PRIVILEGED = 2,
	SECURITY_NAMESPACES = 3, SECURITY_UID = 5, SECURITY_USER_NAME = 6,
	SECURITY_READ_ONLY_ROOT = 7, SECURITY_GROUPS = 8,
	SECURITY_NO_NEW_PRIVILEGES = 11, SECURITY_GID = 12,
	SECURITY_MASKED_PATHS = 13, SECURITY_READ_ONLY_PATHS = 14,
	SECURITY_SECCOMP = 15, SECURITY_APPARMOR = 16
};

/* Capability */
enum { CAPABILITY_ADD = 1, CAPABILITY_DROP = 2 };

/* SecurityProfile */
enum { PROFILE_TYPE = 1, PROFILE_NAME = 2 };

/* ProfileType */
enum { PROFILE_DEFAULT = 0, PROFILE_UNCONFINED = 1, PROFILE_LOCALHOST = 2 };

/* Container */
enum {
	CONTAINER_SANDBOX = 2, CONTAINER_IMAGE_REF = 5, CONTAINER_STATE = 6,
	CONTAINER_LABELS = 8, CONTAINER_IMAGE_ID = 10
};

/* ContainerState */
enum { STATE_RUNNING = 1, STATE_EXITED = 2 };

/* ContainerStatus */
enum {
	STATUS_STATE = 3, STATUS_STARTED = 5, STATUS_FINISHED = 6,
	STATUS_EXIT_CODE = 7, STATUS_REASON = 10, STATUS_LABELS = 12,
	STATUS_LOG = 15
};

/* StopContainerRequest */
enum { STOP_TIMEOUT = 2 };

/* UpdateContainerResourcesRequest */
enum { UPDATE_RESOURCES = 2 };

/* ExecSyncRequest */
enum { SYNC_COMMAND = 2, SYNC_TIMEOUT = 3 };

/* ExecSyncResponse */
enum { SYNC_STDOUT = 1, SYNC_STDERR = 2, SYNC_EXIT_CODE = 3 };

/* ExecRequest */
enum {
	EXEC_COMMAND = 2, EXEC_TTY = 3, EXEC_STDIN = 4, EXEC_STDOUT = 5,
	EXEC_STDERR = 6
};

/* AttachRequest */
enum {
	ATTACH_STDIN = 2, ATTACH_TTY = 3, ATTACH_STDOUT = 4, ATTACH_STDERR = 5
};

/* ContainerStats */
enum { STATS_CPU = 2, STATS_MEMORY = 3, STATS_LAYER = 4 };

/* CpuUsage */
enum { USAGE_CPU_NS = 2 };

/* MemoryUsage */
enum {
	USAGE_WORKING_SET = 2, USAGE_MEMORY = 4, USAGE_RSS = 5,
	USAGE_FAULTS = 6, USAGE_MAJOR_FAULTS = 7
};

/* FilesystemUsage */
enum { FILESYSTEM_ID = 2, FILESYSTEM_BYTES = 3, FILESYSTEM_INODES = 4 };

/* Image */
enum {
	IMAGE_ID = 1, IMAGE_TAGS = 2, IMAGE_DIGESTS = 3, IMAGE_SIZE = 4,
	IMAGE_UID = 5, IMAGE_USER_NAME = 6, IMAGE_PINNED = 8
};

/* PullImageRequest */
enum { PULL_AUTH = 2 };

/* AuthConfig */
enum {
	AUTH_USER = 1, AUTH_PASSWORD = 2, AUTH_IDENTITY_TOKEN = 5,
	AUTH_REGISTRY_TOKEN = 6
};

#endif
