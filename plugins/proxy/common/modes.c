/* SPDX-License-Identifier: BSD-2-Clause
 *
 * modes.c -- see modes.h.
 * Proxy loop. Contract: modes.h. */
#include "modes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/program.h"
#include "host.h"
#include "virtual.h"

#define LISTING_MAX	((size_t)16 << 20)	/* without elements */
#define RULES_MAX	((size_t)256 << 20)	/* of a table of iptables */
#define TEXT_MAX	((size_t)512 << 20)
/* The one chain that stays of a table: while there is a NAT chain, and a rule
 * that asks for the state of connections, the kernel goes on translating the
 * packets of those that began before. */
#define NAT_CHAIN	"source"

int
modes_clear_table(const char *nft, const char *table, const char *keep,
    struct pin_out *o)
{
	const char *argv[] = { nft, "-t", "list", "table", "inet", table,
	    NULL };
	char *text = pin_xmalloc(LISTING_MAX), *line, *next;
	struct program p = { .argv = argv, .timeout_ms = MODES_TIMEOUT_MS,
	    .output = text, .output_size = LISTING_MAX };
	int is_there = program_run(&p, NULL) == PIN_OK &&
	    p.output_len < LISTING_MAX - 1;

	if (is_there)
		pin_out_printf(o, "flush table inet %s\n", table);
	/* Maps lead to chains, so they go first; and they are listed first. */
	for (line = text; is_there && line != NULL; line = next) {
		char what[8], name[128];

		next = strchr(line, '\n');
		if (next != NULL)
			*next++ = '\0';
		if (line[0] == '\t' && line[1] != '\t' && sscanf(line + 1,
		    "%7[a-z] %127[^ ] {", what, name) == 2 &&
		    strncmp(name, keep, strlen(keep)) != 0)
			pin_out_printf(o, "delete %s inet %s %s\n", what,
			    table, name);
	}
	free(text);
	return (is_there);
}

static int
retire_nftables(const char *table, struct pin_err *err)
{
	char *nft = program_find("nft");
	const char *argv[] = { nft, "-f", "-", NULL };
	struct program p = { .argv = argv, .timeout_ms = MODES_TIMEOUT_MS };
	struct pin_out text;
	int rc = PIN_OK;

	if (nft == NULL)
		return (PIN_OK);
	pin_out_init(&text, NULL, TEXT_MAX);
	if (modes_clear_table(nft, table, NAT_CHAIN, &text)) {
		pin_out_printf(&text, "add rule inet %s " NAT_CHAIN " ct "
		    "status dnat return\n", table);
		p.input = text.p;
		p.input_len = text.len;
		rc = program_run(&p, err);
	}
	pin_out_fini(&text);
	free(nft);
	return (rc);
}

/* ---- iptables ---------------------------------------------------- */

/* One line of iptables-save, ended by NUL. */
static void
clear_line(const char *line, const char *agent, struct pin_out *o,
    struct pin_out *unused)
{
	size_t len = strlen(agent);

	if (line[0] == ':' && strncmp(line + 1, agent, len) == 0) {
		int name = (int)strcspn(line + 1, " ");

		pin_out_printf(o, ":%.*s - [0:0]\n", name, line + 1);
		pin_out_printf(unused, "-X %.*s\n", name, line + 1);
	} else if (strncmp(line, "-A ", 3) == 0 && strncmp(line + 3, agent,
	    len) != 0 && strstr(line, agent) != NULL)
		pin_out_printf(o, "-D %s\n", line + 3);
}

int
modes_clear_chains(const char *save, const char *table, const char *agent,
    struct pin_out *o, struct pin_err *err)
{
	const char *argv[] = { save, "-t", table, NULL };
	char *text = pin_xmalloc(RULES_MAX), *line, *next;
	struct program p = { .argv = argv, .timeout_ms = MODES_TIMEOUT_MS,
	    .output = text, .output_size = RULES_MAX };
	int rc = program_run(&p, err);
	struct pin_out unused;

	pin_out_init(&unused, NULL, TEXT_MAX);
	for (line = text; rc == PIN_OK && line != NULL; line = next) {
		next = strchr(line, '\n');
		if (next != NULL)
			*next++ = '\0';
		clear_line(line, agent, o, &unused);
	}
	pin_out_put(o, unused.p, unused.len);
	pin_out_fini(&unused);
	free(text);
	return (rc);
}

static int
retire_iptables(const char *agent, const char *save, const char *restore,
    struct pin_err *err)
{
	const char *argv[] = { restore, "--noflush", "--wait=30", NULL };
	struct program p = { .argv = argv, .timeout_ms = MODES_TIMEOUT_MS };
	struct pin_out text;
	size_t nothing;
	int rc;

	pin_out_init(&text, NULL, TEXT_MAX);
	pin_out_cstr(&text, "*nat\n");
	nothing = text.len;
	rc = modes_clear_chains(save, "nat", agent, &text, err);
	if (rc == PIN_OK && text.len > nothing) {
		/* As NAT_CHAIN: nobody leads there. */
		pin_out_printf(&text, ":%s-P - [0:0]\n-A %s-P -m conntrack "
		    "--ctstate DNAT -j RETURN\nCOMMIT\n*filter\n", agent,
		    agent);
		rc = modes_clear_chains(save, "filter", agent, &text, err);
		pin_out_cstr(&text, "COMMIT\n");
		p.input = text.p;
		p.input_len = text.len;
		if (rc == PIN_OK)
			rc = program_run(&p, err);
	}
	pin_out_fini(&text);
	return (rc);
}

static void
retire_iptables_of(struct pin_env *env, const char *save, const char *restore)
{
	struct pin_err err = PIN_ERR_INIT;
	char agent[HOST_NAME_SIZE];
	char *save_path = program_find(save);
	char *restore_path = program_find(restore);

	host_own_chains(env, agent);
	if (save_path != NULL && restore_path != NULL && retire_iptables(agent,
	    save_path, restore_path, &err) != PIN_OK)
		pin_env_log(env, PIN_LOG_WARN, "rules of proxy/iptables may "
		    "still be there: %s", err.text);
	free(save_path);
	free(restore_path);
}

void
modes_retire(struct pin_env *env, enum mode keep)
{
	struct pin_err err = PIN_ERR_INIT;
	int has_table = keep == MODE_NFTABLES || keep == MODE_IPVS;
	char name[HOST_NAME_SIZE];

	if (geteuid() != 0)
		return;
	host_own_name(env, name);
	if (!has_table && retire_nftables(name, &err) != PIN_OK)
		pin_env_log(env, PIN_LOG_WARN, "rules of proxy/nftables are "
		    "still there: %s", err.text);
	if (keep != MODE_IPVS)
		(void)virtuals_retire(env);
	if (keep == MODE_IPTABLES)
		return;
	retire_iptables_of(env, "iptables-save", "iptables-restore");
	retire_iptables_of(env, "ip6tables-save", "ip6tables-restore");
}
