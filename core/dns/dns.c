/* SPDX-License-Identifier: BSD-2-Clause
 *
 * dns.c -- see dns.h: a loop with a client, three informers and a server.
 * Contract: dns.h. Names are answered for once all of them are known: an answer
 * "there is no such name" would be kept by its client. */
#include "core/dns/dns.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/client/informer.h"
#include "core/deadline.h"
#include "core/dns/answerer.h"

#define DNS_MAGIC	0x646e7321u
#define INFORMERS	3
#define RESOLV_MAX	((size_t)64 << 10)
#define DNS_PORT	53
#define CLOSE_MAX_S	10	/* of waiting for the API server to let go */

struct dns {
	uint32_t	 magic;
	atomic_uint	 nsynced;	/* of the informers */
	struct pin_host	*host;
	struct pin_loop	*loop;
	struct client	*client;
	struct informers *informers;
	struct informer_user services, slices, namespaces;
	struct zone	*zone;
	struct upstream	*forward;
	struct answerer	*serve;
	struct pin_addr	 listen;
	struct pin_msg	 stop;
	pthread_mutex_t	 lock;		/* of gone */
	pthread_cond_t	 ended;
	uint32_t	 gone, is_full;
};

/* ---- what the API server tells ---------------------------------------- */

static void
heard(struct dns *d, int rc)
{
	if (rc != PIN_OK && !d->is_full)
		pin_log(d->host, PIN_LOG_ERROR, "dns: more than %u Services: "
		    "the rest has no names", ZONE_SERVICES_MAX);
	d->is_full = rc != PIN_OK;
}

static const struct pin_obj *
object_of(const struct informer_event *ev)
{
	return (ev->type == INFORMER_DELETED ? NULL : ev->object);
}

static void
on_service(struct informer_user *u, const struct informer_event *ev)
{
	struct dns *d = u->arg;

	heard(d, zone_service(d->zone, ev->namespace, ev->name,
	    object_of(ev)));
}

static void
on_slice(struct informer_user *u, const struct informer_event *ev)
{
	struct dns *d = u->arg;

	heard(d, zone_slice(d->zone, ev->namespace, ev->name,
	    object_of(ev)));
}

static void
on_namespace(struct informer_user *u, const struct informer_event *ev)
{
	struct dns *d = u->arg;

	zone_namespace(d->zone, ev->name, ev->type != INFORMER_DELETED);
}

static void
on_synced(struct informer_user *u)
{
	struct dns *d = u->arg;

	if (++d->nsynced == INFORMERS)
		answerer_begin(d->serve);
}

/* ---- who is asked for other names ------------------------------------- */

/* "nameserver 192.0.2.1" */
static int
read_server(struct pin_str line, struct pin_addr *at)
{
	static const char word[] = "nameserver";
	char text[128], addr[160];
	size_t n = 0, i = sizeof(word) - 1;

	if (line.len <= i || memcmp(line.p, word, i) != 0)
		return (0);
	while (i < line.len && (line.p[i] == ' ' || line.p[i] == '\t'))
		i++;
	while (i < line.len && line.p[i] > ' ' && n < sizeof(text) - 1)
		text[n++] = line.p[i++];
	text[n] = '\0';
	snprintf(addr, sizeof(addr), strchr(text, ':') != NULL ? "[%s]:%d" :
	    "%s:%d", text, DNS_PORT);
	return (pin_addr_parse(addr, at, NULL) == PIN_OK);
}

/* Not ourselves: the questions would go round for ever. */
static int
is_own(const struct pin_addr *server, const struct pin_addr *listen)
{
	static const uint8_t any[16], loopback6[16] = { [15] = 1 };
	size_t len = server->family == 4 ? 4 : 16;

	if (server->family != listen->family || server->port != listen->port)
		return (0);
	if (memcmp(listen->ip, any, len) != 0)
		return (memcmp(server->ip, listen->ip, len) == 0);
	if (server->family == 4)
		return (server->ip[0] == 127);
	return (memcmp(server->ip, loopback6, len) == 0);
}

static void
read_resolv(struct dns *d, const char *path, struct upstream_rule *rule)
{
	struct pin_err err = PIN_ERR_INIT;
	char *text = NULL, *next;
	struct pin_addr at;
	struct pin_str line;

	if (pin_path_text(d->host, path, RESOLV_MAX, &text, &err) != PIN_OK)
		pin_log(d->host, PIN_LOG_WARN, "dns: %s: only the cluster's "
		    "own names are known", err.text);
	for (next = text; next != NULL && *next != '\0' &&
	    rule->nservers < UPSTREAM_SERVERS_MAX;) {
		line = (struct pin_str){ next, strcspn(next, "\n") };
		next += line.len + (next[line.len] == '\n');
		if (read_server(line, &at) && !is_own(&at, &d->listen))
			rule->server[rule->nservers++] = at;
	}
	free(text);
}

static struct upstream *
open_upstream(struct dns *d, const struct dns_opts *o)
{
	/* The first is for names of no listed domain. */
	struct upstream_rule rules[PIN_DNS_FORWARDS_MAX + 1] = {
		{ .domain = "" },
	};
	uint32_t n = 1;

	for (uint32_t i = 0; i < o->config->nforward; i++) {
		const struct pin_dns_forward *f = &o->config->forward[i];
		struct upstream_rule *r = rules;

		while (r < rules + n && strcmp(r->domain, f->domain) != 0)
			r++;
		if (r == rules + n)
			rules[n++].domain = f->domain;
		PIN_ASSERT(r->nservers < UPSTREAM_SERVERS_MAX);
		r->server[r->nservers++] = f->server;
	}
	if (rules[0].nservers == 0)
		read_resolv(d, o->resolv, &rules[0]);
	return (upstream_new(d->loop, rules, n));
}

/* ---- life ------------------------------------------------------------- */

static const struct client_identity identity = {
	.name = PIN_STR("system:kube-dns"),
};

static void
open_informers(struct dns *d, const struct dns_opts *o)
{
	struct transport *t = o->transport(o->arg, d->loop);

	d->client = client_new(d->loop, &identity, &t);
	d->informers = informers_new(d->client);
	d->services = (struct informer_user){ .event = on_service,
	    .synced = on_synced, .arg = d };
	d->slices = (struct informer_user){ .event = on_slice,
	    .synced = on_synced, .arg = d };
	d->namespaces = (struct informer_user){ .event = on_namespace,
	    .synced = on_synced, .arg = d };
	informer_open(d->informers, "", "v1", "services", &d->services);
	informer_open(d->informers, "discovery.k8s.io", "v1",
	    "endpointslices", &d->slices);
	informer_open_meta(d->informers, "", "v1", "namespaces",
	    &d->namespaces);
}

int
dns_open(const struct dns_opts *o, struct pin_addr *bound, struct dns **out,
    struct pin_err *err)
{
	struct dns *d = pin_xcalloc(1, sizeof(*d));
	int rc;

	d->magic = DNS_MAGIC;
	d->host = o->host;
	d->listen = o->listen;
	PIN_ASSERT(pthread_mutex_init(&d->lock, NULL) == 0);
	deadline_cond_init(&d->ended);
	*out = d;
	d->zone = zone_new(o->config->domain);
	rc = pin_loop_open(o->host, "dns", &d->loop, err);
	if (rc == PIN_OK) {
		d->forward = open_upstream(d, o);
		rc = answerer_open(d->loop, d->zone, d->forward, &o->listen,
		    bound, &d->serve, err);
	}
	if (rc == PIN_OK) {
		open_informers(d, o);
		rc = pin_loop_start(d->loop, err);
	}
	if (rc != PIN_OK)
		dns_close(out);
	return (rc);
}

int
dns_is_ready(const struct dns *d)
{
	return (d->nsynced >= INFORMERS);
}

static void
on_gone(void *arg)
{
	struct dns *d = arg;

	(void)pthread_mutex_lock(&d->lock);
	d->gone = 1;
	(void)pthread_cond_broadcast(&d->ended);
	(void)pthread_mutex_unlock(&d->lock);
}

static void
on_stop(struct pin_msg *msg)
{
	struct dns *d = (struct dns *)(void *)((char *)msg - offsetof(
	    struct dns, stop));

	answerer_close(&d->serve);
	upstream_free(&d->forward);
	client_close(&d->client, on_gone, d);	/* ends all watches */
	informer_close(&d->services);
	informer_close(&d->slices);
	informer_close(&d->namespaces);
	informers_free(&d->informers);
}

/* 0: something is still under way. */
static int
stop(struct dns *d)
{
	struct timespec until;
	int rc = 0;

	until = deadline_in_s(CLOSE_MAX_S);
	d->stop.fn = on_stop;
	pin_loop_post(d->loop, &d->stop);
	(void)pthread_mutex_lock(&d->lock);
	while (!d->gone && rc == 0)
		rc = pthread_cond_timedwait(&d->ended, &d->lock, &until);
	(void)pthread_mutex_unlock(&d->lock);
	return (rc == 0);
}

void
dns_close(struct dns **dp)
{
	struct dns *d = *dp;

	*dp = NULL;
	if (d == NULL)
		return;
	PIN_VALID(d, DNS_MAGIC);
	if (d->client != NULL && !stop(d)) {
		/* Its answer would find a loop that is no more. */
		pin_log(d->host, PIN_LOG_ERROR, "dns: a request is still "
		    "under way: not closed");
		return;
	}
	answerer_close(&d->serve);
	upstream_free(&d->forward);
	if (d->loop != NULL)
		pin_loop_close(&d->loop);
	zone_free(&d->zone);
	(void)pthread_cond_destroy(&d->ended);
	(void)pthread_mutex_destroy(&d->lock);
	d->magic = 0;
	free(d);
}
