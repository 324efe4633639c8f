/* SPDX-License-Identifier: BSD-2-Clause
 *
 * records.c -- what an agent after this one has to know of a pod's network:
 * DATA/network/UID, lines "ip ADDRESS" and "port PROTOCOL ADDRESS OUTER INNER".
 * Written before anything is made, removed after everything is gone: whatever
 * a killed agent leaves has its file. Not synced: what it tells of does not
 * outlive the machine either.
 * Work pool. Contract: pod.h. */
#include "pod.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/net/ip.h"
#include "names.h"

#define RECORD_MAX	((size_t)64 << 10)
#define NEW		".new"		/* names that begin so are no pods */

void
net_pod_free(struct net_pod *p)
{
	free(p->ports);
	free(p);
}

static char *
path_of(struct pin_env *env, const char *prefix, const char *uid)
{
	char name[sizeof(NEW) + NET_UID_MAX];

	(void)snprintf(name, sizeof(name), "%s%s", prefix, uid);
	return (data_path(env, NET_RECORDS, name));
}

int
record_write(struct pin_env *env, const struct net_pod *p,
    struct pin_err *err)
{
	char *path = path_of(env, "", p->uid);
	char *tmp = path_of(env, NEW, p->uid);
	char text[IP_TEXT_MAX];
	int rc = PIN_OK, is_bad;
	FILE *f = fopen(tmp, "we");
	uint32_t i;

	if (f != NULL) {
		for (i = 0; i < p->nips; i++)
			(void)fprintf(f, "ip %s\n", ip_print(&p->ips[i],
			    text));
		for (i = 0; i < p->nports; i++)
			(void)fprintf(f, "port %s %s %u %u\n",
			    p->ports[i].protocol, p->ports[i].at.family != 0 ?
			    ip_print(&p->ports[i].at, text) : "*",
			    p->ports[i].outer, p->ports[i].inner);
	}
	is_bad = f == NULL || ferror(f);
	if ((f != NULL && fclose(f) != 0) || is_bad || rename(tmp, path) != 0)
		rc = pin_err_os(err, PIN_EIO, errno, "%s", path);
	free(tmp);
	free(path);
	return (rc);
}

void
record_remove(struct pin_env *env, const char *uid)
{
	char *path = path_of(env, "", uid);

	(void)unlink(path);
	free(path);
}

/* A line that makes no sense is passed over: setup writes all of it anew. */
static void
take_line(struct net_pod *p, const char *line)
{
	struct host_port port = { .outer = 0 };
	char address[IP_TEXT_MAX];
	unsigned int outer, inner;

	if (sscanf(line, "ip %63s", address) == 1) {
		if (p->nips < NET_FAMILIES && ip_parse(pin_str(address),
		    &p->ips[p->nips]))
			p->nips++;
		return;
	}
	if (sscanf(line, "port %7s %63s %u %u", port.protocol, address,
	    &outer, &inner) != 4 || outer > UINT16_MAX || inner > UINT16_MAX ||
	    p->nports == NET_PORTS_MAX)
		return;
	(void)ip_parse(pin_str(address), &port.at);
	port.outer = (uint16_t)outer;
	port.inner = (uint16_t)inner;
	p->ports = pin_xrealloc(p->ports, (p->nports + 1) *
	    sizeof(*p->ports));
	p->ports[p->nports++] = port;
}

struct reader {
	struct pin_env	*env;
	struct net_pod	**list;
};

static int
read_one(void *arg, const char *name)
{
	struct reader *r = arg;
	struct net_pod *p;
	char *path, *text, *line, *rest;
	size_t len;

	if (name[0] == '.' || strlen(name) >= sizeof(p->uid))
		return (0);
	path = path_of(r->env, "", name);
	if (pin_path_slurp(pin_env_host(r->env), path, RECORD_MAX, &text,
	    &len, NULL) == PIN_OK) {
		p = pin_xcalloc(1, sizeof(*p));
		(void)snprintf(p->uid, sizeof(p->uid), "%s", name);
		p->is_older = 1;
		for (line = strtok_r(text, "\n", &rest); line != NULL;
		    line = strtok_r(NULL, "\n", &rest))
			take_line(p, line);
		p->next = *r->list;
		*r->list = p;
		free(text);
	}
	free(path);
	return (0);
}

int
records_read(struct pin_env *env, struct net_pod **list, struct pin_err *err)
{
	struct pin_host *host = pin_env_host(env);
	struct reader reader = { .env = env, .list = list };
	char *dir = path_join(pin_env_data(env), NET_RECORDS);
	int rc = pin_path_mkdir(host, dir, err);

	if (rc == PIN_OK)
		rc = pin_path_list(host, dir, read_one, &reader, err);
	free(dir);
	return (rc);
}
