/* SPDX-License-Identifier: BSD-2-Clause
 *
 * shim_int.h -- between the files of the shim.
 * One thread a process. Contract: shim.h. */
#ifndef PINTLE_SHIM_INT_H
#define PINTLE_SHIM_INT_H

#include <stddef.h>

#include "core/shim/shim.h"

struct shim_mount {
	const char	*source, *target;
	int		 read_only, slave;
	int		 all, if_can;	/* read-only also what is below */
};

struct shim_spec {
	char		*text;		/* all strings point into it */
	char		**argv, **env;
	const char	*workdir, *log, *pid_file, *image;
	const char	*network;	/* NULL: the shim's own */
	int		 read_only, no_new_privs, keeps_sharing;
	int		 input, terminal;
	int		 input_once;
	int		 talks;		/* a further command: with somebody */
	uint16_t	 rows, columns;	/* 0: nobody says */
	const char	*console;
	int64_t		 uid, gid;	/* -1: unchanged */
	int64_t		 pipe_owner;	/* 0: uid */
	gid_t		 groups[SHIM_GROUPS_MAX];
	const char	*cgroups[SHIM_CGROUPS_MAX];
	const char	*volumes[SHIM_VOLUMES_MAX];
	const char	*oom_score;	/* NULL: as the shim's */
	uint32_t	 ngroups, nmounts, ncgroups, nvolumes;
	struct shim_mount mounts[SHIM_MOUNTS_MAX];
	/* Of a further command. */
	int64_t		 timeout_ms;
	size_t		 output_size;
	const char	*parts[SHIM_PARTS_MAX];
	uint32_t	 nparts;
};

/* Where a container is, for commands that come later: descriptors that keep
 * it whatever its first process does; -1: as the shim itself. */
struct shim_place {
	int		 root, mounts, user;
	int		 terminal;	/* made in there; goes to shim_ends */
};
#define SHIM_NOWHERE	{ -1, -1, -1, -1 }

/* spec.c. 0, or -1: damaged. further: of a command, not of a container. */
int	shim__read_spec(int fd, struct shim_spec *, int further);
pid_t	shim__read_pid(const char *file);	/* 0: none */

/* ends.c: of the container's standard descriptors; -1: none. */
struct shim_ends {
	int		 in, out, err;	/* ours; of a terminal in is out */
	int		 theirs[3];	/* input -1: /dev/null */
	int		 console;	/* a terminal comes by this socket */
};
#define SHIM_NO_ENDS	{ -1, -1, -1, { -1, -1, -1 }, -1 }
int	shim__ends_open(const struct shim_spec *, struct shim_ends *);
void	shim__ends_given(struct shim_ends *);
/* The terminal is this one, with the size of the spec; -1: as it is. */
void	shim__ends_terminal(const struct shim_spec *, struct shim_ends *,
	    int fd);
/* The program that makes the process has ended well. 0, or -1. */
int	shim__ends_console(const struct shim_spec *, struct shim_ends *);
void	shim__ends_close(struct shim_ends *);
/* A descriptor that came over a socket; -1: none did. */
int	shim__receive(int sock);

/* talk.c: who talks with what has these ends. */
enum { GUEST_IN, GUEST_SIZE, GUEST_ANSWER, GUEST_OUT, GUEST_ERR,
    GUEST__COUNT };
struct shim_guest {
	int		 fd[GUEST__COUNT];	/* -1: none */
	char		*rest[2];	/* of output he has not taken yet */
	size_t		 off[2], len[2];
	int64_t		 taken_ms;	/* when he last took some */
};
struct shim_talk {
	struct shim_guest *guest;	/* heap */
	uint32_t	 n;
	int		 input_once;
	int		 patient;	/* nobody is left for being slow */
	char		 word[4096];	/* of input that is not taken yet */
	size_t		 off, len;
};
/* Opens the FIFOs of NAME. 0, or -1: nobody is there any more. */
int	shim__guest_open(struct shim_guest *, const char *name);
void	shim__guest_close(struct shim_guest *);
void	shim__talk_join(struct shim_talk *, const struct shim_guest *);
/* What to wait for: GUEST__COUNT for each guest, then one for the input. */
#define SHIM_TALK_POLLS	(SHIM_GUESTS_MAX * GUEST__COUNT + 1)
struct pollfd;
uint32_t shim__talk_want(const struct shim_talk *, const struct shim_ends *,
	    struct pollfd *);
void	shim__talk_move(struct shim_talk *, struct shim_ends *,
	    const struct pollfd *);
void	shim__talk_tell(struct shim_talk *, int stream, const char *,
	    size_t len);
/* 1: somebody has not taken what he was told; more is not to be read. */
int	shim__talk_waits(const struct shim_talk *);

/* become.c: in the child of a fork; never returns. What goes wrong before the
 * command runs is written to `say`, which exec closes. here: the place is
 * there; else it is made, and told over `say`. */
void	shim__become(const struct shim_spec *, const char *dir,
	    const struct shim_place *here, const int ends[3], int say,
	    pid_t parent);

/* wake.c: a descriptor that is readable when a child has ended. */
int	shim__wake_open(void);
void	shim__wake_close(void);
void	shim__wake_read(void);
int	shim__cloexec(int fd);
int	shim__pipe(int fd[2]);
int64_t	shim__now_ms(void);

/* run.c: in a process of its own, the child of the shim `parent`. */
void	shim__run(const struct shim_spec *container, const char *dir,
	    const struct shim_place *, const char *name, pid_t parent);
/* A further command under way. */
struct shim_tail {		/* the last `keep` bytes, and some before */
	char		*p;
	size_t		 len, keep;
};
struct shim_command {
	struct shim_spec spec;
	struct shim_tail tail;
	const char	*name;		/* DIR/NAME */
	pid_t		 shim, pid;
	int		 answer;	/* FIFO to who asked */
	int		 output;	/* -1: at its end */
	int		 ended, status;
	int		 childless;
	int		 making;	/* pid makes the command's process */
	int		 unmade;	/* and has failed */
};
void	shim__command_reap(struct shim_command *);
/* It and all that it has started. */
void	shim__command_kill(struct shim_command *);
/* session.c: with somebody who talks with it. */
void	shim__session(struct shim_command *, const char *dir,
	    const struct shim_place *);

/* shim_linux.c, shim_bsd.c. Orphans of the container come to the shim. */
void	shim__os_reaper(void);
void	shim__os_close_from(int fd);
/* The calling process dies with its parent, where the OS can. */
void	shim__os_tie(pid_t parent);
/* The supplementary groups of the calling process. */
int	shim__os_groups(const struct shim_spec *);
/* For memory; what may not be lowered stays as low as it may. */
void	shim__os_oom_score(const char *);
/* The calling process leads a session: this is its terminal. */
void	shim__os_terminal(int fd);
void	shim__os_size(int terminal, uint16_t rows, uint16_t columns);
/* A terminal of the container's own, where it has some: the process' end of
 * it; the other one is told over `say`. -1: there is none. */
int	shim__os_own_terminal(const struct shim_spec *, int say);
/* Signals all children of the calling process, where they can be known. */
void	shim__os_signal_rest(int sig);
/* The calling process can gain no privileges by exec. 0, or -1. */
int	shim__os_no_new_privs(void);
/* In the container's first process: enters the image and makes the mounts,
 * seen by it and its children only. 0, or -1 with why. */
int	shim__os_mounts(const struct shim_spec *, const char *dir,
	    struct shim_place *, char *why, size_t len);
/* place_linux.c, place_bsd.c: from the first process to the shim. */
void	shim__os_tell_place(int say, const struct shim_place *);
/* From the other end of `say`, to its end: "" when the command runs. */
void	shim__os_hear(int say, char *why, size_t size, struct shim_place *);
/* The shim itself, and so all that it starts. 0, or -1 with errno. */
int	shim__os_enter_network(const char *network);
/* Into the namespaces and the root of a place. */
int	shim__os_join(const struct shim_place *);
/* root_linux.c: the namespaces for an image, then its root. root: as such,
 * not in a user namespace. */
int	shim__os_enter(const struct shim_spec *, char *why, size_t len);
int	shim__os_root(const struct shim_spec *, int root, char *why,
	    size_t len);

/* parts_linux.c, parts_bsd.c: the cgroups of one further command. 1: somebody
 * was still in one of them, and was sent SIGKILL. */
int	shim__os_parts_kill(const struct shim_spec *);
/* Whoever is in them goes up to the container's, and they are removed. */
void	shim__os_parts_leave(const struct shim_spec *);

#endif
