/* SPDX-License-Identifier: BSD-2-Clause
 *
 * spec.c -- what is to be run, as the node agent wrote it.
 * Contract: shim.h, DIR/spec. */
#include "core/shim/shim_int.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The whole file; NULL unless its last byte is NUL. */
static char *
slurp(int fd, size_t *len)
{
	size_t cap = 4096;
	char *p = malloc(cap), *more;
	ssize_t n;

	*len = 0;
	while (p != NULL && (n = read(fd, p + *len, cap - *len)) > 0) {
		*len += (size_t)n;
		if (*len < cap)
			continue;
		more = cap <= SHIM_SPEC_MAX ? realloc(p, cap * 2) : NULL;
		if (more == NULL)
			break;
		p = more;
		cap *= 2;
	}
	if (p == NULL || *len == 0 || *len == cap || p[*len - 1] != '\0') {
		free(p);
		return (NULL);
	}
	return (p);
}

/* The next element of a list of n with room for max; 0: it is full. */
static int
add(const char **list, uint32_t *n, uint32_t max, const char *value)
{
	if (*n == max)
		return (0);
	list[(*n)++] = value;
	return (1);
}

static int
add_mount(struct shim_spec *s, char what, const char *value)
{
	struct shim_mount *m;

	if (what == 'm') {
		if (s->nmounts == SHIM_MOUNTS_MAX)
			return (0);
		s->mounts[s->nmounts++].source = value;
		return (1);
	}
	if (s->nmounts == 0)
		return (0);
	m = &s->mounts[s->nmounts - 1];
	if (what == 't')
		m->target = value;
	else if (what == 's')
		m->slave = 1;
	else {
		m->read_only = 1;
		m->all = value[0] != '\0';
		m->if_can = strchr(value, '?') != NULL;
	}
	return (1);
}

/* "ROWS COLUMNS", or nothing. */
static void
take_terminal(struct shim_spec *s, const char *value)
{
	char *end;

	s->terminal = 1;
	s->rows = (uint16_t)strtoul(value, &end, 10);
	s->columns = (uint16_t)strtoul(end, NULL, 10);
}

/* Arguments and variables have been put where they belong. */
static int
take(struct shim_spec *s, char what, const char *value)
{
	switch (what) {
	case 'a': case 'e': return (1);
	case 'd': s->workdir = value; return (1);
	case 'l': s->log = value; return (1);
	case 'p': s->pid_file = value; return (1);
	case 'i': s->image = value; return (1);
	case 'N': s->network = value; return (1);
	case 'B': s->keeps_sharing = 1; return (1);
	case 'o': s->read_only = 1; return (1);
	case 'n': s->no_new_privs = 1; return (1);
	case 'I':
		s->input = 1;
		s->input_once = strcmp(value, "once") == 0;
		return (1);
	case 'W': take_terminal(s, value); return (1);
	case 'C': s->console = value; return (1);
	case 'x': s->talks = 1; return (1);
	case 'u': s->uid = strtoll(value, NULL, 10); return (1);
	case 'g': s->gid = strtoll(value, NULL, 10); return (1);
	case 'w': s->pipe_owner = strtoll(value, NULL, 10); return (1);
	case 'T': s->timeout_ms = strtoll(value, NULL, 10); return (1);
	case 'S':
		s->output_size = (size_t)strtoull(value, NULL, 10);
		return (s->output_size <= SHIM_OUTPUT_MAX);
	case 'G':
		if (s->ngroups == SHIM_GROUPS_MAX)
			return (0);
		s->groups[s->ngroups++] = (gid_t)strtoul(value, NULL, 10);
		return (1);
	case 'c':
		return (add(s->cgroups, &s->ncgroups, SHIM_CGROUPS_MAX,
		    value));
	case 'k':
		return (add(s->parts, &s->nparts, SHIM_PARTS_MAX, value));
	case 'O': s->oom_score = value; return (1);
	case 'v':
		return (add(s->volumes, &s->nvolumes, SHIM_VOLUMES_MAX,
		    value));
	case 'm': case 't': case 'r': case 's':
		return (add_mount(s, what, value));
	default: return (0);
	}
}

int
shim__read_spec(int fd, struct shim_spec *s, int further)
{
	size_t len, i, args = 0, vars = 0;
	char *p = slurp(fd, &len);

	if (p == NULL)
		return (-1);
	s->text = p;
	s->uid = s->gid = -1;
	for (i = 0; i < len; i += strlen(p + i) + 1) {
		args += p[i] == 'a';
		vars += p[i] == 'e';
	}
	s->argv = calloc(args + 1, sizeof(*s->argv));
	s->env = calloc(vars + 1, sizeof(*s->env));
	if (s->argv == NULL || s->env == NULL || args == 0)
		return (-1);
	args = vars = 0;
	for (i = 0; i < len; i += strlen(p + i) + 1) {
		if (p[i] == 'a')
			s->argv[args++] = p + i + 1;
		else if (p[i] == 'e')
			s->env[vars++] = p + i + 1;
		if (!take(s, p[i], p + i + 1))
			return (-1);
	}
	return (further || s->log != NULL ? 0 : -1);
}

pid_t
shim__read_pid(const char *file)
{
	int fd = open(file, O_RDONLY | O_CLOEXEC);
	char text[32];
	ssize_t n;

	if (fd < 0)
		return (0);
	n = read(fd, text, sizeof(text) - 1);
	close(fd);
	text[n > 0 ? n : 0] = '\0';
	return ((pid_t)strtol(text, NULL, 10));
}
