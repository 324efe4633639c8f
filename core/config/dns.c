/* SPDX-License-Identifier: BSD-2-Clause
 *
 * dns.c -- the options of the `dns` block, and the same values with their
 * types.
 * Loading thread. Contract: config.h, docs/dns.md. */
#include <sys/socket.h>

#include <arpa/inet.h>

#include <stdio.h>
#include <string.h>

#include "core/config/config_int.h"

#define LABEL_CHARS	"abcdefghijklmnopqrstuvwxyz0123456789-_"
#define LABEL_MAX	63
#define DOMAIN_MAX	253

const struct pin_option pin_dns_options[] = {
	{ "address", PIN_OPT_STRING, 0, NULL,
	    "of the Service kube-system/kube-dns, in service-cidr; none: no "
	    "DNS", 0, 0 },
	{ "domain", PIN_OPT_STRING, 0, "cluster.local",
	    "all names of the cluster are below it", 0, 0 },
	{ "port", PIN_OPT_INT, 0, "0",
	    "UDP and TCP port on the node's address; 0: any", 0, 65535 },
	{ "forward", PIN_OPT_STRINGS, 0, NULL,
	    "servers for other names, \"ADDR[:PORT]\", or \"DOMAIN=ADDR"
	    "[:PORT]\"; default: the node's", 0, 0 },
	{ NULL, 0, 0, NULL, NULL, 0, 0 }
};

int
pin_dns_parse_address(const char *text, struct pin_addr *out)
{
	const char *format = strchr(text, ':') != NULL ? "[%s]:53" : "%s:53";
	char with_port[128];

	if (pin_addr_parse(text, out, NULL) == PIN_OK && out->family != 1)
		return (PIN_OK);
	(void)snprintf(with_port, sizeof(with_port), format, text);
	if (pin_addr_parse(with_port, out, NULL) == PIN_OK && out->family != 1)
		return (PIN_OK);
	return (PIN_EINVAL);
}

int
pin_dns_check_domain(const char *domain, struct pin_err *err)
{
	const char *label = domain;
	size_t len = strspn(label, LABEL_CHARS);

	while (len > 0 && len <= LABEL_MAX && label[len] == '.') {
		label += len + 1;
		len = strspn(label, LABEL_CHARS);
	}
	if (len > 0 && len <= LABEL_MAX && label[len] == '\0' &&
	    strlen(domain) <= DOMAIN_MAX)
		return (PIN_OK);
	return (pin_err_set(err, PIN_EINVAL,
	    "\"%s\": not a domain in lower case without a final dot", domain));
}

int
pin_dns_add_forward(struct pin_dns_config *config, const char *text,
    struct pin_err *err)
{
	const char *equals = strchr(text, '=');
	const char *server = equals != NULL ? equals + 1 : text;
	struct pin_dns_forward f = { 0 };
	int nservers = 0;

	if (equals != NULL) {
		(void)snprintf(f.domain, sizeof(f.domain), "%.*s",
		    (int)(equals - text), text);
		if (pin_dns_check_domain(f.domain, err) != PIN_OK)
			return (PIN_EINVAL);
	}
	if (pin_dns_parse_address(server, &f.server) != PIN_OK)
		return (pin_err_set(err, PIN_EINVAL,
		    "\"%s\": not ADDR[:PORT] or DOMAIN=ADDR[:PORT]", text));
	for (uint32_t i = 0; i < config->nforward; i++)
		nservers += strcmp(config->forward[i].domain, f.domain) == 0;
	if (config->nforward == PIN_DNS_FORWARDS_MAX ||
	    nservers == PIN_DNS_SERVERS_MAX)
		return (pin_err_set(err, PIN_ELIMIT,
		    "\"%s\": at most %d servers for one domain and %d in all",
		    text, PIN_DNS_SERVERS_MAX, PIN_DNS_FORWARDS_MAX));
	config->forward[config->nforward++] = f;
	return (PIN_OK);
}

int
pin__dns_check(const struct pin_conf *c, struct pin_report *r)
{
	struct pin_dns_config scratch = { 0 };
	struct pin_err err = PIN_ERR_INIT;
	const char *address = pin_conf_string(c, "address");
	uint32_t before = r->errors, i;
	uint8_t ip[16];

	if (address != NULL && inet_pton(AF_INET, address, ip) != 1 &&
	    inet_pton(AF_INET6, address, ip) != 1)
		(void)pin_report_error(r, pin_conf_where(c, "address"),
		    "address = \"%s\": not an address", address);
	if (pin_dns_check_domain(pin_conf_string(c, "domain"), &err) != PIN_OK)
		(void)pin_report_error(r, pin_conf_where(c, "domain"),
		    "domain: %s", err.text);
	for (i = 0; i < pin_conf_count(c, "forward"); i++) {
		const char *text = pin_conf_item(c, "forward", i);

		if (pin_dns_add_forward(&scratch, text, &err) != PIN_OK)
			(void)pin_report_error(r, pin_conf_where(c, "forward"),
			    "forward: %s", err.text);
	}
	return (r->errors == before ? PIN_OK : PIN_ECONFIG);
}

void
pin_config_dns(const struct pin_config *config, struct pin_dns_config *out)
{
	const struct pin_conf *c = pin_config_block(config, PIN_SECTION_DNS);
	uint32_t i;

	memset(out, 0, sizeof(*out));
	out->address = pin_conf_string(c, "address");
	out->domain = pin_conf_string(c, "domain");
	out->port = (uint16_t)pin_conf_int(c, "port");
	for (i = 0; i < pin_conf_count(c, "forward"); i++)
		(void)pin_dns_add_forward(out, pin_conf_item(c, "forward", i),
		    NULL);
}
