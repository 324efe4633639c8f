/* SPDX-License-Identifier: BSD-2-Clause
 *
 * virtual_linux.c -- keeps a sorted copy of our virtual servers and sends the
 * kernel the difference to what is wanted. IPVS has no owners, so a file lists
 * the addresses that are ours; it is written before they are added.
 * Proxy loop. Contract: virtual.h. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/net/ip.h"
#include "core/program.h"
#include "host.h"
#include "ipvs_linux.h"
#include "modes.h"

#define OWNED_FILE	"ipvs-servers"
#define OWNED_BYTES_MAX	((size_t)256 << 20)

struct server_list {
	struct virtual_server *at;
	uint32_t	 n, capacity;
};

struct virtuals {
	struct pin_env	*env;
	struct virtuals_config config;
	struct ipvs	 kernel;
	struct server_list servers;
	int		 is_current;	/* the kernel has `servers` */
	char		 owned_path[PATH_MAX];
};

/* ---- sorted lists ------------------------------------------------ */

static int
compare_addresses(const void *a, const void *b)
{
	return (memcmp(a, b, sizeof(struct ipvs_address)));
}

static int
compare_ips(const void *a, const void *b)
{
	return (memcmp(a, b, sizeof(struct pin_ip)));
}

static void
sort_by_address(void *array, uint32_t n, size_t size)
{
	if (n > 1)
		qsort(array, n, size, compare_addresses);
}

static void *
search_address(const struct ipvs_address *key, const void *array, size_t n,
    size_t size)
{
	if (n == 0)
		return (NULL);
	return (bsearch(key, array, n, size, compare_addresses));
}

static int
has_ip(const struct server_list *l, const struct pin_ip *ip)
{
	return (l->n > 0 &&
	    bsearch(ip, l->at, l->n, sizeof(*l->at), compare_ips) != NULL);
}

static struct virtual_server *
append_virtual(struct server_list *l, const struct virtual_server *v)
{
	if (l->n == l->capacity) {
		l->capacity = l->capacity * 2 + 16;
		l->at = pin_xrealloc(l->at, l->capacity * sizeof(*l->at));
	}
	l->at[l->n] = *v;
	return (&l->at[l->n++]);
}

static void
append_real(void *server, const struct real_server *r)
{
	struct virtual_server *v = server;

	if (v->nreals == v->capacity) {
		v->capacity = v->capacity * 2 + 2;
		v->reals = pin_xrealloc(v->reals, v->capacity * sizeof(*r));
	}
	v->reals[v->nreals++] = *r;
}

static void
clear_list(struct server_list *l)
{
	for (uint32_t i = 0; i < l->n; i++)
		free(l->at[i].reals);
	free(l->at);
	*l = (struct server_list){ 0 };
}

static int
has_role(const struct virtual_server *v, enum real_role role)
{
	for (uint32_t i = 0; i < v->nreals; i++)
		if (v->reals[i].role == role)
			return (1);
	return (0);
}

/* ---- what the kernel has ----------------------------------------- */

struct loading {
	struct server_list *servers;
	char		*owned;		/* sorted addresses */
	size_t		 owned_len;
};

static void
load_if_owned(void *arg, const struct virtual_server *v)
{
	struct loading *l = arg;
	size_t size = sizeof(v->address);

	if (search_address(&v->address, l->owned, l->owned_len / size, size))
		(void)append_virtual(l->servers, v);
}

static int
load_reals(struct virtuals *t, struct virtual_server *v, struct pin_err *err)
{
	int rc;

	v->nreals = 0;
	rc = ipvs_each_real(&t->kernel, v, append_real, v, err);
	sort_by_address(v->reals, v->nreals, sizeof(*v->reals));
	return (rc);
}

static int
load_servers(struct virtuals *t, struct pin_err *err)
{
	struct server_list *servers = &t->servers;
	struct loading l = { .servers = servers };
	int rc;

	clear_list(servers);
	if (access(t->owned_path, F_OK) != 0)
		return (PIN_OK);
	rc = pin_path_slurp(pin_env_host(t->env), t->owned_path,
	    OWNED_BYTES_MAX, &l.owned, &l.owned_len, err);
	if (rc == PIN_OK)
		rc = ipvs_each_virtual(&t->kernel, load_if_owned, &l, err);
	free(l.owned);
	sort_by_address(servers->at, servers->n, sizeof(*servers->at));
	for (uint32_t i = 0; i < servers->n && rc == PIN_OK; i++)
		rc = load_reals(t, &servers->at[i], err);
	return (rc);
}

static int
save_owned(struct virtuals *t, const struct server_list *l,
    struct pin_err *err)
{
	struct ipvs_address *owned = pin_xcalloc(l->n + 1, sizeof(*owned));
	int rc;

	for (uint32_t i = 0; i < l->n; i++)
		owned[i] = l->at[i].address;
	rc = pin_path_replace(pin_env_host(t->env), t->owned_path, owned,
	    l->n * sizeof(*owned), PIN_FILE_PRIVATE, err);
	free(owned);
	return (rc);
}

/* ---- what is wanted ---------------------------------------------- */

static struct ipvs_address
make_address(const struct pin_ip *ip, uint16_t port, uint32_t protocol)
{
	struct ipvs_address out = { .ip.family = ip->family, .port = port,
	    .protocol = (uint16_t)protocol };

	memcpy(out.ip.ip, ip->ip, ip_len(ip));
	return (out);
}

/* Without endpoints there is no virtual server: the rules refuse clients. */
static void
want_virtual(struct server_list *wanted, const struct service *s,
    const struct way *w, const struct pin_ip *ip)
{
	uint32_t policy = service_policy(s, w);
	struct virtual_server v = {
		.address = make_address(ip, w->port, s->protocol),
		.affinity_s = s->affinity_s,
	};

	if (w->is_taken || ip->family != w->ip.family)
		return;
	for (uint32_t i = 0; i < s->nendpoints; i++) {
		const struct pin_endpoint *e = &s->endpoints[i];
		struct real_server r = {
			.address = make_address(&e->ip, e->port, 0),
			.role = REAL_SERVING,
		};

		if (e->ip.family == ip->family && (e->flags & policy) != 0)
			append_real(&v, &r);
	}
	sort_by_address(v.reals, v.nreals, sizeof(*v.reals));
	if (v.reals != NULL)
		(void)append_virtual(wanted, &v);
}

static void
want_service(struct server_list *wanted, const struct service *s,
    const struct pin_ip *node_ips, uint32_t nnode_ips)
{
	for (uint32_t i = 0; i < s->nways; i++) {
		const struct way *w = &service_ways(s)[i];

		if (w->kind != WAY_NODE) {
			want_virtual(wanted, s, w, &w->ip);
			continue;
		}
		for (uint32_t k = 0; k < nnode_ips; k++)
			want_virtual(wanted, s, w, &node_ips[k]);
	}
}

/* An external IP and port may equal the node's address and a node port. */
static void
sort_unique(struct server_list *l)
{
	uint32_t kept = 0;

	sort_by_address(l->at, l->n, sizeof(*l->at));
	for (uint32_t i = 0; i < l->n; i++) {
		struct virtual_server *v = &l->at[i];

		if (kept > 0 && compare_addresses(&l->at[kept - 1], v) == 0)
			free(v->reals);
		else
			l->at[kept++] = *v;
	}
	l->n = kept;
}

/* Removing a virtual server would cut its connections, so an unwanted one stays
 * until it is drained. Meanwhile it must not refuse new connections, which may
 * be meant for proxy/userspace: they go to its own address, unchanged. */
static void
keep_unwanted(const struct server_list *old, struct server_list *wanted)
{
	uint32_t nsorted = wanted->n;

	for (uint32_t i = 0; i < old->n; i++) {
		struct virtual_server v = { .address = old->at[i].address };
		struct real_server bypass = {
			.address = { v.address.ip, v.address.port, 0 },
			.role = REAL_BYPASS,
		};

		if (search_address(&v.address, wanted->at, nsorted, sizeof(v)))
			continue;
		memcpy(v.scheduler, old->at[i].scheduler, sizeof(v.scheduler));
		append_real(append_virtual(wanted, &v), &bypass);
	}
	if (wanted->n > nsorted)
		sort_by_address(wanted->at, wanted->n, sizeof(*wanted->at));
}

/* ---- the difference ---------------------------------------------- */

/* Real servers that drain are appended to `v`. */
static void
update_reals(struct ipvs *kernel, const struct virtual_server *old,
    struct virtual_server *v)
{
	int has_connections = v->address.protocol != PIN_PROTO_UDP;
	uint32_t nwanted = v->nreals;

	for (uint32_t i = 0; i < nwanted; i++) {
		const struct real_server *r = &v->reals[i];
		const struct real_server *before = search_address(&r->address,
		    old->reals, old->nreals, sizeof(*r));

		if (before == NULL)
			ipvs_change_real(kernel, IPVS_ADD, v, r);
		else if (before->role != r->role)
			ipvs_change_real(kernel, IPVS_EDIT, v, r);
	}
	for (uint32_t i = 0; i < old->nreals; i++) {
		struct real_server r = old->reals[i];

		if (search_address(&r.address, v->reals, nwanted, sizeof(r)))
			continue;
		if (!has_connections || r.role == REAL_BYPASS) {
			ipvs_change_real(kernel, IPVS_REMOVE, v, &r);
			continue;
		}
		if (r.role == REAL_SERVING) {
			r.role = REAL_DRAINING;
			ipvs_change_real(kernel, IPVS_EDIT, v, &r);
		}
		append_real(v, &r);
	}
	if (v->nreals > nwanted)
		sort_by_address(v->reals, v->nreals, sizeof(*v->reals));
}

static void
update_virtual(struct virtuals *t, struct virtual_server *v)
{
	static const struct virtual_server nothing;
	const struct virtual_server *old = search_address(&v->address,
	    t->servers.at, t->servers.n, sizeof(*v));

	if (old == NULL || !t->is_current)
		ipvs_change_route(&t->kernel, IPVS_ADD, &v->address.ip);
	if (old == NULL)
		ipvs_change_virtual(&t->kernel, IPVS_ADD, v);
	else if (old->affinity_s != v->affinity_s ||
	    strcmp(old->scheduler, v->scheduler) != 0)
		ipvs_change_virtual(&t->kernel, IPVS_EDIT, v);
	update_reals(&t->kernel, old != NULL ? old : &nothing, v);
}

/* Those that neither serve nor drain, and routes that no other one needs. */
static void
remove_unused(struct virtuals *t)
{
	struct server_list *l = &t->servers, unused = { 0 };
	uint32_t kept = 0;

	for (uint32_t i = 0; i < l->n; i++) {
		const struct virtual_server *v = &l->at[i];

		if (has_role(v, REAL_SERVING) || has_role(v, REAL_DRAINING))
			l->at[kept++] = *v;
		else
			(void)append_virtual(&unused, v);
	}
	l->n = kept;
	for (uint32_t i = 0; i < unused.n; i++) {
		const struct pin_ip *ip = &unused.at[i].address.ip;

		ipvs_change_virtual(&t->kernel, IPVS_REMOVE, &unused.at[i]);
		if (!has_ip(l, ip))
			ipvs_change_route(&t->kernel, IPVS_REMOVE, ip);
	}
	clear_list(&unused);
}

/* Takes the list. */
static int
update_servers(struct virtuals *t, struct server_list *wanted,
    struct pin_err *err)
{
	int rc = PIN_OK;

	keep_unwanted(&t->servers, wanted);
	if (wanted->n > t->servers.n)
		rc = save_owned(t, wanted, err);
	if (rc != PIN_OK) {
		clear_list(wanted);
		return (rc);
	}
	for (uint32_t i = 0; i < wanted->n; i++)
		update_virtual(t, &wanted->at[i]);
	clear_list(&t->servers);
	t->servers = *wanted;
	remove_unused(t);
	rc = ipvs_commit(&t->kernel, err);
	t->is_current = rc == PIN_OK;
	return (rc);
}

/* The file is needed even when it is empty: it makes other modes clean up. */
static int
start_afresh(struct virtuals *t, struct pin_err *err)
{
	int rc = load_servers(t, err);

	if (rc == PIN_OK)
		rc = save_owned(t, &t->servers, err);
	if (rc == PIN_OK)
		rc = ipvs_prepare(&t->kernel, &t->config, err);
	return (rc);
}

int
virtuals_sync(struct virtuals *t, const struct services *services,
    const struct pin_ip *node_ips, uint32_t nnode_ips, struct pin_err *err)
{
	struct server_list wanted = { 0 };
	int rc = t->is_current ? PIN_OK : start_afresh(t, err);

	if (rc != PIN_OK)
		return (rc);
	for (uint32_t i = 0; i < services_size(services); i++)
		want_service(&wanted, services_at(services, i), node_ips,
		    nnode_ips);
	sort_unique(&wanted);
	for (uint32_t i = 0; i < wanted.n; i++)
		memcpy(wanted.at[i].scheduler, t->config.scheduler,
		    VIRTUAL_SCHEDULER_SIZE);
	return (update_servers(t, &wanted, err));
}

/* ---- draining ---------------------------------------------------- */

static int
drain_virtual(struct virtuals *t, struct virtual_server *v,
    struct pin_err *err)
{
	uint32_t kept = 0;
	int rc = load_reals(t, v, err);

	if (rc != PIN_OK)
		return (rc);
	for (uint32_t i = 0; i < v->nreals; i++) {
		const struct real_server *r = &v->reals[i];

		if (r->role == REAL_DRAINING && r->connections == 0)
			ipvs_change_real(&t->kernel, IPVS_REMOVE, v, r);
		else
			v->reals[kept++] = *r;
	}
	v->nreals = kept;
	return (ipvs_commit(&t->kernel, err));
}

int
virtuals_drain(struct virtuals *t)
{
	struct pin_err err = PIN_ERR_INIT;
	int rc = t->is_current ? PIN_OK : load_servers(t, &err);
	int some_remain = 0;

	for (uint32_t i = 0; i < t->servers.n && rc == PIN_OK; i++) {
		struct virtual_server *v = &t->servers.at[i];

		if (!has_role(v, REAL_DRAINING))
			continue;
		rc = drain_virtual(t, v, &err);
		some_remain |= has_role(v, REAL_DRAINING);
	}
	if (rc == PIN_OK) {
		remove_unused(t);
		rc = ipvs_commit(&t->kernel, &err);
	}
	if (rc == PIN_OK)
		return (some_remain);
	t->is_current = 0;
	pin_env_log(t->env, PIN_LOG_WARN, "draining: %s", err.text);
	return (1);
}

/* ---- life -------------------------------------------------------- */

static void
owned_path(struct pin_env *env, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/" OWNED_FILE, pin_env_data(env));
}

int
virtuals_open(struct pin_env *env, const struct virtuals_config *config,
    struct virtuals **out, struct pin_err *err)
{
	struct virtuals *t = pin_xcalloc(1, sizeof(*t));
	int rc = ipvs_open(&t->kernel, err);

	t->env = env;
	t->config = *config;
	owned_path(env, t->owned_path);
	if (rc != PIN_OK)
		virtuals_close(&t);
	*out = t;
	return (rc);
}

void
virtuals_close(struct virtuals **tp)
{
	struct virtuals *t = *tp;

	*tp = NULL;
	if (t == NULL)
		return;
	clear_list(&t->servers);
	ipvs_close(&t->kernel);
	free(t);
}

/* The marking table and the routing rule, once no virtual server is left. */
static int
remove_steering(struct virtuals *t, struct pin_err *err)
{
	char agent[HOST_NAME_SIZE], commands[160];
	char *nft = program_find("nft");
	const char *argv[] = { nft, commands, NULL };
	struct program p = { .argv = argv, .timeout_ms = MODES_TIMEOUT_MS };
	int rc;

	host_own_name(t->env, agent);
	/* Adding it first makes it no error that the table is missing. */
	(void)snprintf(commands, sizeof(commands),
	    "add table inet %s" VIRTUAL_TABLE_SUFFIX "; "
	    "delete table inet %s" VIRTUAL_TABLE_SUFFIX, agent, agent);
	ipvs_remove_rules(&t->kernel);
	rc = ipvs_commit(&t->kernel, err);
	if (rc == PIN_OK && nft != NULL)
		rc = program_run(&p, err);
	free(nft);
	return (rc);
}

int
virtuals_retire(struct pin_env *env)
{
	static const struct virtuals_config unused;
	struct pin_err err = PIN_ERR_INIT;
	struct server_list nothing = { 0 };
	struct virtuals *t = NULL;
	char path[PATH_MAX];
	int rc, some_remain = 0;

	owned_path(env, path);
	if (access(path, F_OK) != 0)
		return (0);
	rc = virtuals_open(env, &unused, &t, &err);
	if (rc == PIN_OK)
		rc = load_servers(t, &err);
	if (rc == PIN_OK)
		rc = update_servers(t, &nothing, &err);
	if (rc == PIN_OK)
		some_remain = virtuals_drain(t);
	if (rc == PIN_OK && !some_remain)
		rc = remove_steering(t, &err);
	virtuals_close(&t);
	if (rc != PIN_OK && rc != PIN_EUNAVAIL)
		pin_env_log(env, PIN_LOG_WARN,
		    "cleaning up after proxy/ipvs: %s", err.text);
	else if (!some_remain)
		(void)unlink(path);
	return (some_remain);
}
