/* SPDX-License-Identifier: BSD-2-Clause
 *
 * namespace_linux.c -- makes a namespace and mounts it on a file. A thread can
 * visit a new network or IPC namespace and return. Only a process with one
 * thread can enter a user namespace, so that takes a short-lived child.
 * Any thread. Contract: namespace.h. */
#define _GNU_SOURCE
#include "core/namespace.h"

#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/wait.h>

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/files.h"

struct kind {
	int		 flag;
	const char	*file;		/* in /proc/PID/ns */
	const char	*name;
};

static const struct kind kinds[] = {
	[NAMESPACE_NET] = { CLONE_NEWNET, "net", "network" },
	[NAMESPACE_IPC] = { CLONE_NEWIPC, "ipc", "IPC" },
};
static const struct kind user_kind = { CLONE_NEWUSER, "user", "user" };

int
namespace_exists(const char *path)
{
	struct statfs fs;

	return (statfs(path, &fs) == 0 && fs.f_type == NSFS_MAGIC);
}

static int
mount_on_file(const char *source, const char *path)
{
	int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0444);

	if (fd < 0)
		return (errno);
	(void)close(fd);
	return (mount(source, path, "none", MS_BIND, NULL) == 0 ? 0 : errno);
}

static int
make_in_thread(const struct kind *kind, const char *path)
{
	char own[64];
	int home, error;

	(void)snprintf(own, sizeof(own), "/proc/thread-self/ns/%s", kind->file);
	home = open(own, O_RDONLY | O_CLOEXEC);
	if (home < 0)
		return (errno);
	if (unshare(kind->flag) == 0) {
		error = mount_on_file(own, path);
		/* A thread in the wrong namespace would do harm later. */
		PIN_ASSERT(setns(home, kind->flag) == 0);
	} else
		error = errno;
	(void)close(home);
	return (error);
}

/* Stops inside the new namespace, or exits with an errno. */
static void
child_main(const struct kind *kind, const char *owner, pid_t parent)
{
	if (owner != NULL) {
		int fd = open(owner, O_RDONLY | O_CLOEXEC);

		if (fd < 0 || setns(fd, CLONE_NEWUSER) != 0)
			_exit(errno);
	}
	if (unshare(kind->flag) != 0)
		_exit(errno);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	if (getppid() == parent)
		(void)kill(getpid(), SIGSTOP);
	_exit(EINTR);
}

static int
write_id_map(pid_t pid, const char *file, const char *map)
{
	char path[64];
	int fd, error;

	(void)snprintf(path, sizeof(path), "/proc/%ld/%s", (long)pid, file);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return (errno);
	error = files_write(fd, map, strlen(map)) == 0 ? 0 : errno;
	(void)close(fd);
	return (error);
}

static int
make_in_child(const struct kind *kind, const char *path, const char *owner,
    const char *id_map)
{
	pid_t parent = getpid(), pid = fork();
	int status, error = 0;
	char source[64];

	if (pid < 0)
		return (errno);
	if (pid == 0)
		child_main(kind, owner, parent);
	while (waitpid(pid, &status, WUNTRACED) < 0)
		if (errno != EINTR)
			return (errno);
	if (!WIFSTOPPED(status))
		return (WIFEXITED(status) ? WEXITSTATUS(status) : EINTR);

	if (id_map != NULL)
		error = write_id_map(pid, "uid_map", id_map);
	if (id_map != NULL && error == 0)
		error = write_id_map(pid, "gid_map", id_map);
	(void)snprintf(source, sizeof(source), "/proc/%ld/ns/%s", (long)pid,
	    kind->file);
	if (error == 0)
		error = mount_on_file(source, path);
	(void)kill(pid, SIGKILL);
	while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
		;
	return (error);
}

static int
make_if_missing(const struct kind *kind, const char *path, const char *owner,
    const char *id_map, struct pin_err *err)
{
	int error;

	if (namespace_exists(path))
		return (PIN_OK);
	if (owner == NULL && id_map == NULL)
		error = make_in_thread(kind, path);
	else
		error = make_in_child(kind, path, owner, id_map);
	if (error == 0)
		return (PIN_OK);
	(void)unlink(path);
	return (pin_err_os(err, error == EPERM ? PIN_EFORBIDDEN : PIN_EIO,
	    error, "make the %s namespace %s", kind->name, path));
}

int
namespace_make(int kind, const char *path, const char *owner,
    struct pin_err *err)
{
	return (make_if_missing(&kinds[kind], path, owner, NULL, err));
}

int
namespace_make_user(const char *path, uint32_t first_id, uint32_t count,
    struct pin_err *err)
{
	char id_map[32];

	(void)snprintf(id_map, sizeof(id_map), "0 %u %u\n", first_id, count);
	return (make_if_missing(&user_kind, path, NULL, id_map, err));
}

int
namespace_is_owned_by(const char *path, const char *owner)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), owner_fd, is_same;
	struct stat actual, wanted;

	if (fd < 0)
		return (0);
	owner_fd = ioctl(fd, NS_GET_USERNS);
	(void)close(fd);
	if (owner_fd < 0)
		return (0);
	is_same = fstat(owner_fd, &actual) == 0 && stat(owner, &wanted) == 0 &&
	    actual.st_ino == wanted.st_ino;
	(void)close(owner_fd);
	return (is_same);
}

int
namespace_remove(const char *path, struct pin_err *err)
{
	if (namespace_exists(path) && umount2(path, MNT_DETACH) != 0)
		return (pin_err_os(err, PIN_EIO, errno, "unmount %s", path));
	if (unlink(path) != 0 && errno != ENOENT)
		return (pin_err_os(err, PIN_EIO, errno, "remove %s", path));
	return (PIN_OK);
}
