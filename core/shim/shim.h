/* SPDX-License-Identifier: BSD-2-Clause
 *
 * shim.h -- the small process that stands above one container of a runtime:
 * it outlives the node agent, writes the log, passes signals on, runs further
 * commands in the container and keeps the exit code. `pintle shim DIR`, status
 * on descriptor 3.
 * One thread, no loop, no library but libc.
 * Contract: the files below, all in DIR; a later node agent reads what an
 * earlier one's shims write, so their forms only grow. */
#ifndef PINTLE_SHIM_H
#define PINTLE_SHIM_H

#include <stdint.h>
#include <sys/types.h>

/* DIR/spec: records of one letter, a value and a NUL.
 *	a argument (several)	e "NAME=value" (several)
 *	d working directory	l log file
 *	u user id		g group id	G further group (several)
 *	p file in which the first process, once it has ended well, left the
 *	  process id of the container (a child of its, now an orphan)
 *	i root of an image: it becomes the container's, what it writes goes to
 *	  DIR/upper; followed by o for a root that is read-only
 *	n no new privileges
 *	c file of a cgroup to be in (cgroup.procs, or tasks of v1; several)
 *	m source of a mount, followed by t its target, r for read-only ("all":
 *	  with what is below it, "all?": where that can be), s when it shall
 *	  see what the node mounts there later
 *	B with a single m whose target is a mount point: all other mounts keep
 *	  propagating to the node, as Bidirectional volumes need
 *	v path that stays writable below a root that is read-only (several)
 *	O score by which the kernel chooses whom to kill for memory
 *	I standard input stays open (else it is empty); "once": until the first
 *	  who talks into it ends
 *	W all three standard descriptors are a terminal; "ROWS COLUMNS"
 *	w user id that is to own the pipes of the standard descriptors
 *	N network namespace to be in, a file
 *	C socket to be made, at which the program of `p` hands the terminal in
 * DIR/lock   locked as long as the shim lives
 * DIR/life   FIFO the shim holds open: its reader sees the end of the shim
 * DIR/ctl    FIFO: one signal number a line, "run NAME": a further command, or
 *	      "attach NAME": somebody talks with the first process
 * DIR/pid    "PID STARTED_NS run talk\n" of the container's first process;
 *	      without "run" the shim is of a version that runs no further
 *	      commands, without "talk" of one nobody can talk with
 * DIR/exit   "CODE SIGNAL STARTED_NS FINISHED_NS OOM\n", there when it ended
 * Descriptor 3: "ok\n", or "error WHAT\n".
 *
 * A further command has a directory DIR/NAME, made by who asks for it:
 * DIR/NAME/spec  a and p as above; all else is the container's own, but for
 *	T milliseconds it may take	S bytes of its last output to keep
 *	k directory of a cgroup made for it (several): who is in there at the
 *	  deadline is killed; it is removed at the end
 * DIR/NAME/out   FIFO: "exit CODE\n", "late\n" or "error WHAT\n", then output;
 *		  when its reader goes the command is killed
 * Somebody who talks has FIFOs DIR/NAME/{0,1,2}, those of the standard files he
 * wants, and DIR/NAME/size for "ROWS COLUMNS\n" of a terminal. Of a further
 * command its spec says so by
 *	x no time, no output kept	W C as above	e one
 * DIR/NAME/out then says "runs\n" first: from there on all files are open and
 * DIR/NAME is not needed. Without a last line the container has ended. */
#define SHIM_STATUS_FD		3
#define SHIM_SPEC_MAX		((size_t)4 << 20)
#define SHIM_MOUNTS_MAX		72	/* a pod's 64, and ours */
#define SHIM_GROUPS_MAX		64
#define SHIM_CGROUPS_MAX	8
#define SHIM_VOLUMES_MAX	64	/* of an image */
#define SHIM_PARTS_MAX		20	/* hierarchies of cgroups */
#define SHIM_LINE_MAX		16384	/* longer lines are cut in pieces */
#define SHIM_LOG_MAX		((int64_t)10 << 20) /* then to LOG.1 */
#define SHIM_DRAIN_MS		1000	/* for output after the end */
#define SHIM_ENTRIES_MAX	1024	/* of a directory that is mirrored */
#define SHIM_OUTPUT_MAX		((size_t)1 << 20) /* kept of a command's */
#define SHIM_OOM_SCORE		(-998)	/* of a shim, where it may */
#define SHIM_LINKS_MAX		40	/* symbolic links of one path */
#define SHIM_KILL_MS		5000	/* for what was killed to be gone */
#define SHIM_GUESTS_MAX		32	/* who talk with one container */
#define SHIM_GUEST_MS		10000	/* who takes no output for so long is
					 * left: the container waits for him */

int	shim_main(const char *dir);
/* `pintle hold FILE [USERNS]`: the PID namespace that a pod's containers share.
 * Its first process, whose id is then in FILE, does nothing but bury what
 * containers leave; with it all others end. userns: a path, or NULL. */
int	shim_hold(const char *file, const char *userns);

#endif
