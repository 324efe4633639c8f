/* SPDX-License-Identifier: BSD-2-Clause
 *
 * become.c -- from a child of the shim to a process of the container: its
 * cgroups, its place, its user, then the command.
 * The first process makes the place and tells it to the shim, so that further
 * ones find the same, whatever the first has done to itself meanwhile.
 * Contract: shim_int.h. */
#include "core/shim/shim_int.h"

#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/files.h"

#define PATH_DEFAULT	"/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:" \
	"/sbin:/bin"

/* Says why over the socket and is gone. */
static void
give_up(int say, const char *what, const char *arg)
{
	char text[1024];
	int n = snprintf(text, sizeof(text), "%s%s%s: %s", what, arg != NULL ?
	    " " : "", arg != NULL ? arg : "", strerror(errno));

	if (n > 0)
		(void)files_write(say, text, (size_t)n < sizeof(text) ?
		    (size_t)n : sizeof(text) - 1);
	_exit(127);
}

static void
join_cgroups(const struct shim_spec *s, int say)
{
	for (uint32_t i = 0; i < s->ncgroups; i++) {
		int fd = open(s->cgroups[i], O_WRONLY | O_CLOEXEC);

		if (fd < 0 || write(fd, "0", 1) != 1)
			give_up(say, "cgroup", s->cgroups[i]);
		close(fd);
	}
}

static void
make_place(const struct shim_spec *s, const char *dir, int say)
{
	struct shim_place made = SHIM_NOWHERE;
	char why[1024];

	if (s->nmounts == 0 && s->image == NULL)
		return;
	if (shim__os_mounts(s, dir, &made, why, sizeof(why)) != 0) {
		(void)files_write(say, why, strlen(why));
		_exit(127);
	}
	if (s->pid_file != NULL)	/* another is to make the container */
		return;
	made.root = open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (made.root < 0)
		give_up(say, "the container's root", NULL);
	shim__os_tell_place(say, &made);
	close(made.root);
	if (made.mounts >= 0)
		close(made.mounts);
	if (made.user >= 0)
		close(made.user);
}

static void
enter_place(const struct shim_place *p, int say)
{
	if (p->root >= 0 && shim__os_join(p) != 0)
		give_up(say, "the container's namespaces and root", NULL);
}

/* They are given to whoever the container is: /dev/stderr is opened anew, with
 * the rights of a file. */
static void
standard_files(const struct shim_spec *s, const int ends[3], int root,
    int say)
{
	int own = s->terminal && s->console == NULL ?
	    shim__os_own_terminal(s, say) : -1;
	int null = own < 0 && (ends[0] < 0 || ends[1] < 0 || ends[2] < 0) ?
	    open("/dev/null", O_RDWR) : -1;
	int64_t owner = s->pipe_owner > 0 ? s->pipe_owner : s->uid;

	for (int i = 0; i < 3; i++)
		if (dup2(own >= 0 ? own : ends[i] < 0 ? null : ends[i], i) < 0)
			give_up(say, "standard descriptors", NULL);
	if (null > 2)
		close(null);
	if (own > 2)
		close(own);
	/* An OCI runtime makes the session, and ends: its terminal would go
	 * with it. */
	if (s->terminal && s->pid_file == NULL)
		shim__os_terminal(0);
	/* Before it runs: set later, it would be a change to the command. */
	if (s->terminal && s->rows > 0)
		shim__os_size(0, s->rows, s->columns);
	/* Never /dev/null, which is everybody's. */
	for (int i = 0; i < 3 && root && owner > 0; i++)
		if (own >= 0 || (ends[i] >= 0 && s->console == NULL))
			(void)!fchown(i, (uid_t)owner, (gid_t)-1);
}

static void
change_user(const struct shim_spec *s, int say)
{
	gid_t gid = s->gid >= 0 ? (gid_t)s->gid : getgid();

	if ((s->gid >= 0 || s->uid >= 0 || s->ngroups > 0) &&
	    shim__os_groups(s) != 0)
		give_up(say, "setgroups", NULL);
	if (setgid(gid) != 0)
		give_up(say, "setgid", NULL);
	if (s->uid >= 0 && setuid((uid_t)s->uid) != 0)
		give_up(say, "setuid", NULL);
}

static const char *
path_of(char **env)
{
	for (; *env != NULL; env++)
		if (strncmp(*env, "PATH=", 5) == 0)
			return (*env + 5);
	return (PATH_DEFAULT);
}

/* As execvp, but what is no program is not given to a shell: OCI runtimes do
 * not either. Returns with errno. */
static void
execute(char **argv, char **env)
{
	const char *dir = path_of(env);
	char path[PATH_MAX];
	int denied = 0;
	size_t len;

	if (strchr(argv[0], '/') != NULL) {
		(void)execve(argv[0], argv, env);
		return;
	}
	errno = ENOENT;
	if (argv[0][0] == '\0')
		return;
	for (;; dir += len + 1) {
		len = strcspn(dir, ":");
		if (snprintf(path, sizeof(path), "%.*s%s%s", (int)len, dir,
		    len > 0 ? "/" : "./", argv[0]) < (int)sizeof(path))
			(void)execve(path, argv, env);
		denied |= errno == EACCES;
		if (errno != ENOENT && errno != ENOTDIR && errno != EACCES)
			return;
		if (dir[len] == '\0')
			break;
	}
	errno = denied ? EACCES : ENOENT;
}

/* Who typed it is told in the words he knows from other nodes. */
static void
give_up_command(const char *what, int say)
{
	char text[1024];
	int is_path = strchr(what, '/') != NULL, e = errno;

	if (e == ENOENT && is_path)
		snprintf(text, sizeof(text), "exec: \"%.300s\": stat "
		    "%.300s: no such file or directory", what, what);
	else if (e == ENOENT)
		snprintf(text, sizeof(text), "exec: \"%.300s\": executable "
		    "file not found in $PATH", what);
	else if (e == EACCES)
		snprintf(text, sizeof(text), "exec: \"%.300s\": permission "
		    "denied", what);
	else
		snprintf(text, sizeof(text), "exec %.300s: %s", what,
		    strerror(e));
	(void)files_write(say, text, strlen(text));
	_exit(127);
}

void
shim__become(const struct shim_spec *s, const char *dir,
    const struct shim_place *here, const int ends[3], int say, pid_t parent)
{
	int root = geteuid() == 0;
	sigset_t none;

	setsid();
	umask(022);
	join_cgroups(s, say);
	if (s->oom_score != NULL)
		shim__os_oom_score(s->oom_score);
	if (here != NULL)
		enter_place(here, say);
	else
		make_place(s, dir, say);
	standard_files(s, ends, root, say);
	if (root)
		change_user(s, say);
	if (s->workdir != NULL && chdir(s->workdir) != 0)
		give_up(say, "working directory", s->workdir);
	if (s->no_new_privs && shim__os_no_new_privs() != 0)
		give_up(say, "no new privileges", NULL);
	shim__os_tie(parent);		/* a new user would undo it */
	for (int i = 1; i < 32; i++)
		(void)signal(i, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	execute(s->argv, s->env);
	if (s->talks)
		give_up_command(s->argv[0], say);
	give_up(say, errno == E2BIG ? "command and environment (see "
	    "enableServiceLinks) are more than the kernel takes: exec" :
	    "exec", s->argv[0]);
}
