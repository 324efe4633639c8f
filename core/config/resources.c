/* SPDX-License-Identifier: BSD-2-Clause
 *
 * resources.c -- reads and checks reservations and the managers' policies.
 * What depends on the machine is checked when the node agent starts.
 * Any thread. Contract: resources.h. */
#include "core/config/resources.h"

#include <stdlib.h>
#include <string.h>

#include "core/config/config_int.h"
#include "lib/quantity/quantity.h"

#define HUGEPAGES	"hugepages-"
#define AMOUNT_MAX	(INT64_C(1) << 56)	/* sums cannot overflow */

struct reader {
	const struct pin_conf *conf;
	struct pin_report *report;
	struct resources_config *out;
};

static void
reject(const struct reader *r, const char *option, const char *value,
    const char *why)
{
	(void)pin_report_error(r->report, pin_conf_where(r->conf, option),
	    "%s: \"%s\": %s", option, value, why);
}

/* The index of a word among `words`, which are separated by ", "; or -1. */
static int
word_index(const char *words, struct pin_str word)
{
	for (int i = 0; *words != '\0'; i++) {
		struct pin_str candidate = { words, strcspn(words, ",") };

		if (pin_str_eq(candidate, word))
			return (i);
		words += candidate.len;
		words += strspn(words, ", ");
	}
	return (-1);
}

static int
read_choice(const struct reader *r, const char *option, const char *words)
{
	const char *value = pin_conf_string(r->conf, option);
	int index = word_index(words, pin_str(value));

	if (index >= 0)
		return (index);
	(void)pin_report_error(r->report, pin_conf_where(r->conf, option),
	    "%s: \"%s\": must be one of %s", option, value, words);
	return (0);
}

/* Negative if the text is no usable quantity. */
static int64_t
parse_amount(struct pin_str text, int in_thousandths)
{
	struct pin_quantity q;
	int64_t amount;

	if (pin_quantity_parse(text, &q, NULL) != PIN_OK)
		return (-1);
	amount = in_thousandths ? pin_quantity_milli(&q) :
	    pin_quantity_value(&q);
	return (amount <= AMOUNT_MAX ? amount : -1);
}

/* "NAME=QUANTITY": returns the quantity as parse_amount does. */
static int64_t
parse_pair(const char *text, struct pin_str *name)
{
	*name = (struct pin_str){ text, strcspn(text, "=") };
	if (text[name->len] != '=')
		return (-1);
	return (parse_amount(pin_str(text + name->len + 1),
	    pin_str_is(*name, "cpu")));
}

int64_t
hugepages_size(struct pin_str resource)
{
	int64_t size;

	if (!pin_str_prefix(resource, HUGEPAGES))
		return (0);
	resource.p += strlen(HUGEPAGES);
	resource.len -= strlen(HUGEPAGES);
	size = parse_amount(resource, 0);
	return (size > 0 ? size : 0);
}

static void
read_reserved(const struct reader *r, const char *option)
{
	static const char names[] = "cpu, memory, ephemeral-storage, pid";
	int seen[RESERVED__COUNT] = { 0 };
	struct pin_str name;

	for (uint32_t i = 0; i < pin_conf_count(r->conf, option); i++) {
		const char *item = pin_conf_item(r->conf, option, i);
		int64_t amount = parse_pair(item, &name);
		int index = word_index(names, name);

		if (index < 0 || amount < 0)
			reject(r, option, item, "must be NAME=QUANTITY; names "
			    "are cpu, memory, ephemeral-storage, pid");
		else if (seen[index]++)
			reject(r, option, item, "the resource is listed twice");
		else
			r->out->reserved[index] += amount;
	}
}

static void
read_reserved_cpus(const struct reader *r)
{
	const char *text = pin_conf_string(r->conf, "reserved-cpus");
	struct cpulist *cpus = &r->out->reserved_cpus;

	if (text != NULL && cpulist_parse(text, cpus) != PIN_OK)
		reject(r, "reserved-cpus", text,
		    "must be a list of CPU numbers, such as \"0-1,8\"");
	if (cpulist_count(cpus) > 0)
		r->out->reserved[RESERVED_CPU] =
		    cpulist_count(cpus) * INT64_C(1000);
}

static void
read_cpu_manager(const struct reader *r)
{
	static const char option[] = "cpu-manager-policy-options";
	struct manager_policy *policy = &r->out->policy;

	policy->static_cpus =
	    read_choice(r, "cpu-manager-policy", "none, static");
	if (policy->static_cpus && r->out->reserved[RESERVED_CPU] == 0)
		reject(r, "cpu-manager-policy", "static", "needs "
		    "reserved-cpus, or cpu in system-reserved or "
		    "kube-reserved");
	for (uint32_t i = 0; i < pin_conf_count(r->conf, option); i++) {
		const char *item = pin_conf_item(r->conf, option, i);

		if (!policy->static_cpus)
			reject(r, option, item,
			    "needs cpu-manager-policy = \"static\"");
		else if (strcmp(item, "full-pcpus-only") == 0)
			policy->full_cores_only = 1;
		else if (strcmp(item, "strict-cpu-reservation") == 0)
			policy->strict_reservation = 1;
		else
			reject(r, option, item, "must be one of "
			    "full-pcpus-only, strict-cpu-reservation");
	}
}

static int
parse_reserved_memory(const char *text, struct reserved_memory *out)
{
	struct pin_str name;
	char *end;

	out->node = strtol(text, &end, 10);
	if (end == text || *end != ':' || out->node < 0)
		return (0);
	out->bytes = parse_pair(end + 1, &name);
	out->page_size = hugepages_size(name);
	return (out->bytes >= 0 &&
	    (out->page_size > 0 || pin_str_is(name, "memory")));
}

static void
read_memory_manager(const struct reader *r)
{
	static const char option[] = "reserved-memory";
	struct resources_config *out = r->out;

	out->policy.static_memory =
	    read_choice(r, "memory-manager-policy", "None, Static");
	for (uint32_t i = 0; i < pin_conf_count(r->conf, option); i++) {
		const char *item = pin_conf_item(r->conf, option, i);

		if (!out->policy.static_memory)
			reject(r, option, item,
			    "needs memory-manager-policy = \"Static\"");
		else if (i >= RESERVED_MEMORY_MAX)
			reject(r, option, item, "the list is too long");
		else if (!parse_reserved_memory(item, &out->memory[i]))
			reject(r, option, item, "must be NODE:memory=QUANTITY "
			    "or NODE:hugepages-SIZE=QUANTITY");
		else
			out->nmemory++;
	}
}

void
resources_config_read(const struct pin_conf *conf, struct resources_config *out,
    struct pin_report *report)
{
	const struct reader r = { conf, report, out };

	memset(out, 0, sizeof(*out));
	read_reserved(&r, "system-reserved");
	read_reserved(&r, "kube-reserved");
	read_reserved_cpus(&r);
	read_cpu_manager(&r);
	read_memory_manager(&r);
	out->max_pods = (uint32_t)pin_conf_int(conf, "max-pods");
	out->pod_pids = pin_conf_int(conf, "pod-max-pids");
	out->limited_swap =
	    read_choice(&r, "swap-behavior", "NoSwap, LimitedSwap");
	out->policy.topology = read_choice(&r, "topology-manager-policy",
	    "none, best-effort, restricted, single-numa-node");
	out->policy.pod_scope =
	    read_choice(&r, "topology-manager-scope", "container, pod");
}
