/* SPDX-License-Identifier: BSD-2-Clause
 *
 * dns.c -- the verb `dns`: the cluster's DNS server as a process of its own.
 * Thread: main; health checks are answered on a loop of their own.
 * Contract: docs/dns.md. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/cli/cli.h"
#include "core/config/config.h"
#include "core/dns/dns.h"
#include "core/files.h"
#include "core/proxy/answers.h"
#include "core/roles/login.h"

struct dns_role {
	struct pin_dns_config config;
	struct pin_addr	 listen, health_address;	/* family 0: none */
	struct login	 login;
	struct dns	*dns;
	struct pin_loop	*health_loop;
	struct answers	*health;
};

/* ---- flags ------------------------------------------------------- */

static int
read_forwards(const char *list, struct pin_dns_config *config,
    struct pin_err *err)
{
	int rc = PIN_OK;

	while (rc == PIN_OK && *list != '\0') {
		size_t len = strcspn(list, ",");
		char *item = pin_xstrndup(list, len);

		rc = pin_dns_add_forward(config, item, err);
		free(item);
		list += len + (list[len] == ',');
	}
	return (rc);
}

static int
read_flags(const struct pin_args *args, struct dns_role *role,
    struct pin_err *err)
{
	const char *listen = pin_args_get(args, "listen");
	const char *domain = pin_args_get(args, "domain");
	const char *forward = pin_args_get(args, "forward");
	const char *health = pin_args_get(args, "health");

	if (listen == NULL)
		listen = "0.0.0.0";
	if (pin_dns_parse_address(listen, &role->listen) != PIN_OK)
		return (pin_err_set(err, PIN_EINVAL,
		    "--listen: \"%s\": not ADDR[:PORT]", listen));
	role->config.domain = domain != NULL ? domain : "cluster.local";
	if (pin_dns_check_domain(role->config.domain, err) != PIN_OK)
		return (pin_err_wrap(err, "--domain"));
	if (forward != NULL &&
	    read_forwards(forward, &role->config, err) != PIN_OK)
		return (pin_err_wrap(err, "--forward"));
	if (health != NULL &&
	    pin_addr_parse(health, &role->health_address, err) != PIN_OK)
		return (pin_err_wrap(err, "--health"));
	return (PIN_OK);
}

/* ---- health ------------------------------------------------------ */

static int
answer_health(void *dns, const char *path, struct pin_out *body,
    const char **type)
{
	int asks_readiness = strcmp(path, "/readyz") == 0;

	*type = "text/plain";
	if (!asks_readiness && strcmp(path, "/livez") != 0) {
		pin_out_cstr(body, "not found\n");
		return (404);
	}
	if (asks_readiness && !dns_is_ready(dns)) {
		pin_out_cstr(body, "waiting for the API server\n");
		return (503);
	}
	pin_out_cstr(body, "ok\n");
	return (200);
}

static int
open_health(struct pin_host *host, struct dns_role *role, struct pin_err *err)
{
	int rc = pin_loop_open(host, "health", &role->health_loop, err);

	if (rc == PIN_OK)
		rc = answers_open(role->health_loop, &role->health_address,
		    answer_health, role->dns, &role->health, err);
	if (rc == PIN_OK)
		rc = pin_loop_start(role->health_loop, err);
	return (rc);
}

struct health_stop {
	struct pin_msg	 msg;		/* first */
	struct answers	*health;
};

static void
stop_health(struct pin_msg *msg)
{
	struct health_stop *stop = (void *)msg;

	answers_close(&stop->health);
}

static void
close_health(struct dns_role *role)
{
	struct health_stop stop = { { .fn = stop_health }, role->health };

	if (role->health_loop == NULL)
		return;
	pin_loop_post(role->health_loop, &stop.msg);
	pin_loop_close(&role->health_loop);
}

/* ---- life -------------------------------------------------------- */

static int
start(const struct pin_args *args, struct dns_role *role, struct pin_err *err)
{
	struct dns_opts opts = { .host = args->host, .config = &role->config,
	    .listen = role->listen, .resolv = "/etc/resolv.conf",
	    .transport = login_transport, .arg = &role->login };
	struct pin_addr bound;
	char where[80];
	int rc;

	rc = login_open(args->host, pin_args_get(args, "kubeconfig"),
	    "pintle-dns", &role->login, err);
	if (rc == PIN_OK)
		rc = dns_open(&opts, &bound, &role->dns, err);
	if (rc == PIN_OK && role->health_address.family != 0)
		rc = open_health(args->host, role, err);
	if (rc != PIN_OK)
		return (rc);
	pin_addr_print(&bound, where, sizeof(where));
	(void)printf("listening %s\n", where);
	(void)fflush(stdout);
	return (PIN_OK);
}

int
pin_verb_dns(const struct pin_args *args)
{
	struct pin_err err = PIN_ERR_INIT;
	struct dns_role role = { 0 };
	sigset_t ending;
	int rc, received;

	if (read_flags(args, &role, &err) != PIN_OK) {
		(void)fprintf(stderr, "pintle dns: %s\n", err.text);
		return (PIN_EXIT_USAGE);
	}
	files_raise();		/* a socket for each forwarded question */
	(void)sigemptyset(&ending);
	(void)sigaddset(&ending, SIGTERM);
	(void)sigaddset(&ending, SIGINT);
	(void)pthread_sigmask(SIG_BLOCK, &ending, NULL);
	rc = start(args, &role, &err);
	if (rc == PIN_OK)
		(void)sigwait(&ending, &received);
	else
		(void)fprintf(stderr, "pintle dns: %s\n", err.text);
	close_health(&role);
	dns_close(&role.dns);
	login_close(&role.login);
	return (rc == PIN_OK ? PIN_EXIT_OK : PIN_EXIT_FAILED);
}
