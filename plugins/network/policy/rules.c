/* SPDX-License-Identifier: BSD-2-Clause
 *
 * rules.c -- compiles NetworkPolicies to six chains in the table of bridge:
 *
 *	forward, input	hooks, after the address of a Service is translated
 *	balanced	a hook for what IPVS sends on, which passes neither
 *	policies	passes replies, and sends the rest through:
 *	from-pods	egress: returns what is allowed, drops the rest
 *	to-pods		the same for ingress
 *
 * A rule of a policy becomes a few lines, however many pods it selects:
 *
 *	tcp dport { PORTS } ip daddr { SUBJECTS } ip saddr { PEERS } return
 *
 * The sets are anonymous, so they are replaced together with their rules and
 * none can be left behind. Addresses and ports are printed from their parsed
 * form; nft never sees a user's text, except names as filtered comments.
 * Pure. Contract: policy.h; networking.k8s.io/v1 NetworkPolicy; nft(8). */
#include "policy.h"

#include <stdio.h>
#include <string.h>

#include "core/net/ip.h"
#include "core/net/marks.h"
#include "plugins/network/common/nft.h"

#define COMMENT_MAX	128		/* nft's limit, with NUL */
#define NAME_CHARACTERS	"abcdefghijklmnopqrstuvwxyz0123456789.-/"
#define DNS_PORT	53

struct direction {
	const char	*chain;
	const char	*type, *rules, *peers;	/* words of the API */
	const char	*subject, *peer;	/* fields of a packet */
};

static const struct direction egress = {
	"from-pods", "Egress", "egress", "to", "saddr", "daddr"
};
static const struct direction ingress = {
	"to-pods", "Ingress", "ingress", "from", "daddr", "saddr"
};

static const struct family {
	uint16_t	 number;
	const char	*word;
} families[] = { { 4, "ip" }, { 6, "ip6" } };

static const char *const protocols[] = { "tcp", "udp", "sctp" };

/* One entry of a policy's `ingress` or `egress`, while it is compiled. */
struct rule {
	const struct snapshot *snapshot;
	const struct direction *direction;
	const struct family *family;
	const struct item *policy;
	pin_node	 peers, ports;
	const struct pod_list *subjects;	/* the policy applies to them */
	struct pod_list	 selected;	/* by the selectors among the peers */
	struct pod_list	 dns;		/* the built-in DNS, if selected */
	struct pin_out	*out;
};

/* ---- sets ------------------------------------------------------------- */

/* nft has no empty sets. So whatever writes a part of a line returns whether
 * that part can match, and a line that cannot is taken back. */

static void
begin_element(struct pin_out *out, size_t *count)
{
	pin_out_cstr(out, *count == 0 ? "{ " : ", ");
	(*count)++;
}

static int
end_set(struct pin_out *out, size_t count)
{
	pin_out_cstr(out, " } ");
	return (count > 0);
}

/* NULL: the pod has no address of that family. */
static const char *
pod_address(const struct item *pod, const struct family *family,
    char text[IP_TEXT_MAX])
{
	for (uint32_t i = 0; i < pod->nips; i++)
		if (pod->ips[i].family == family->number)
			return (ip_print(&pod->ips[i], text));
	return (NULL);
}

static int
match_pods(const struct family *family, const char *field,
    const struct pod_list *list, struct pin_out *out)
{
	char address[IP_TEXT_MAX];
	size_t count = 0;

	pin_out_printf(out, "%s %s ", family->word, field);
	for (size_t i = 0; i < list->count; i++) {
		if (pod_address(list->pods[i], family, address) == NULL)
			continue;
		begin_element(out, &count);
		pin_out_cstr(out, address);
	}
	return (end_set(out, count));
}

/* ---- peers ------------------------------------------------------------ */

static int
write_range(const struct rule *r, pin_node node)
{
	char text[IP_TEXT_MAX];
	struct pin_cidr range;

	if (!cidr_parse(pin_obj_str(r->policy->obj, node), &range) ||
	    range.ip.family != r->family->number)
		return (0);
	pin_out_cstr(r->out, cidr_print(&range, text));
	return (1);
}

static int
match_ip_block(const struct rule *r, pin_node block)
{
	const struct pin_obj *obj = r->policy->obj;
	pin_node exceptions = pin_obj_get(obj, block, "except");
	const char *word = r->family->word, *field = r->direction->peer;
	size_t count = 0;

	pin_out_printf(r->out, "%s %s ", word, field);
	if (!write_range(r, pin_obj_get(obj, block, "cidr")))
		return (0);
	pin_out_char(r->out, ' ');
	if (pin_obj_count(obj, exceptions) == 0)
		return (1);
	pin_out_printf(r->out, "%s %s != ", word, field);
	FOR_EACH(exception, obj, exceptions) {
		begin_element(r->out, &count);
		if (!write_range(r, exception))
			return (0);
	}
	return (end_set(r->out, count));
}

/* block: an ipBlock, or 0 for all the other peers of the rule. */
static int
match_addresses(const struct rule *r, pin_node block)
{
	const struct direction *d = r->direction;

	if (!match_pods(r->family, d->subject, r->subjects, r->out))
		return (0);
	if (block != 0)
		return (match_ip_block(r, block));
	if (pin_obj_count(r->policy->obj, r->peers) == 0)
		return (1);
	return (match_pods(r->family, d->peer, &r->selected, r->out));
}

/* ---- ports ------------------------------------------------------------ */

/* The numbers that a policy's port stands for. Returns 0 for a named one. */
static int
port_range(const struct pin_obj *obj, pin_node port, int64_t *first,
    int64_t *last)
{
	pin_node number = pin_obj_get(obj, port, "port");

	*first = 0;
	*last = UINT16_MAX;
	if (number == 0)
		return (1);
	if (pin_obj_type(obj, number) != PIN_NUMBER ||
	    !pin_obj_i64(obj, number, first))
		return (0);
	if (!pin_obj_i64(obj, pin_obj_get(obj, port, "endPort"), last))
		*last = *first;
	return (*first >= 0 && *first <= *last && *last <= UINT16_MAX);
}

static int
has_protocol(const struct pin_obj *obj, pin_node port, const char *protocol)
{
	return (strcmp(port_protocol(obj, port), protocol) == 0);
}

static int
match_numbered_ports(const struct rule *r, const char *protocol)
{
	const struct pin_obj *obj = r->policy->obj;
	int64_t first, last;
	size_t count = 0;

	pin_out_printf(r->out, "%s dport ", protocol);
	FOR_EACH(port, obj, r->ports) {
		if (!has_protocol(obj, port, protocol) ||
		    !port_range(obj, port, &first, &last))
			continue;
		begin_element(r->out, &count);
		pin_out_i64(r->out, first);
		if (last > first)
			pin_out_printf(r->out, "-%d", (int)last);
	}
	return (end_set(r->out, count));
}

/* Whether the rule lists this port of a container by its name. */
static int
names_port(const struct rule *r, const struct item *pod, pin_node pod_port)
{
	const struct pin_obj *obj = r->policy->obj;
	const char *protocol = port_protocol(pod->obj, pod_port);
	struct pin_str name = member_str(pod->obj, pod_port, "name");

	FOR_EACH(port, obj, r->ports)
		if (has_protocol(obj, port, protocol) &&
		    pin_str_eq(member_str(obj, port, "port"), name))
			return (1);
	return (0);
}

static void
write_named_ports(const struct rule *r, const struct item *pod, size_t *count)
{
	char address[IP_TEXT_MAX];

	FOR_EACH(port, pod->obj, pod->ports) {
		pin_node node = pin_obj_get(pod->obj, port, "containerPort");
		int64_t number;

		if (!names_port(r, pod, port) ||
		    !pin_obj_i64(pod->obj, node, &number) ||
		    pod_address(pod, r->family, address) == NULL)
			continue;
		begin_element(r->out, count);
		pin_out_printf(r->out, "%s . %s . %u", address,
		    port_protocol(pod->obj, port), (uint16_t)number);
	}
}

/* A name has a number of its own in each pod that receives the traffic. */
static int
match_named_ports(const struct rule *r, pin_node block)
{
	const struct pod_list *receivers = &r->selected;
	struct pod_list everyone = { .count = 0 };
	size_t count = 0;

	if (r->direction == &ingress)
		receivers = r->subjects;
	else if (block != 0) {
		select_peers(r->snapshot, LOCAL_PODS, r->policy, 0, &everyone);
		select_peers(r->snapshot, PODS, r->policy, 0, &everyone);
		receivers = &everyone;
	}
	pin_out_printf(r->out, "%s daddr . meta l4proto . th dport ",
	    r->family->word);
	for (size_t i = 0; i < receivers->count; i++)
		write_named_ports(r, receivers->pods[i], &count);
	pod_list_free(&everyone);
	return (end_set(r->out, count));
}

/* ---- the lines of one rule -------------------------------------------- */

/* Ends the line that began at `start`, or takes it back. */
static void
finish_line(const struct rule *r, size_t start, int can_match)
{
	char name[COMMENT_MAX];

	if (!can_match) {
		r->out->len = start;
		return;
	}
	(void)snprintf(name, sizeof(name), "%s/%s", r->policy->namespace,
	    r->policy->name);
	name[strspn(name, NAME_CHARACTERS)] = '\0';
	pin_out_printf(r->out, "return comment \"%s\"\n", name);
}

static void
allow_peers(const struct rule *r, pin_node block)
{
	size_t start = r->out->len;

	if (pin_obj_count(r->policy->obj, r->ports) == 0) {
		finish_line(r, start, match_addresses(r, block));
		return;
	}
	finish_line(r, start,
	    match_named_ports(r, block) && match_addresses(r, block));
	for (size_t i = 0; i < PIN_LEN(protocols); i++) {
		start = r->out->len;
		finish_line(r, start, match_numbered_ports(r, protocols[i]) &&
		    match_addresses(r, block));
	}
}

static int
allows_dns_port(const struct rule *r, const struct item *dns, pin_node dns_port)
{
	const struct pin_obj *obj = r->policy->obj;
	const char *protocol = port_protocol(dns->obj, dns_port);
	int64_t first, last;

	FOR_EACH(port, obj, r->ports)
		if (has_protocol(obj, port, protocol) &&
		    port_range(obj, port, &first, &last) &&
		    first <= DNS_PORT && DNS_PORT <= last)
			return (1);
	return (pin_obj_count(obj, r->ports) == 0 ||
	    names_port(r, dns, dns_port));
}

/* The built-in DNS listens on any port of a node, so it is recognised by the
 * address and port that the client asked for. */
static void
allow_dns(const struct rule *r)
{
	const struct item *dns = r->dns.pods[0];

	FOR_EACH(port, dns->obj, dns->ports) {
		size_t start = r->out->len;

		pin_out_printf(r->out, "meta l4proto %s "
		    "ct original proto-dst %d ct original ",
		    port_protocol(dns->obj, port), DNS_PORT);
		finish_line(r, start, allows_dns_port(r, dns, port) &&
		    match_pods(r->family, "daddr", &r->dns, r->out) &&
		    match_pods(r->family, "saddr", r->subjects, r->out));
	}
}

static void
compile_rule(struct rule *r, pin_node node)
{
	const struct snapshot *s = r->snapshot;
	const struct pin_obj *obj = r->policy->obj;

	r->peers = pin_obj_get(obj, node, r->direction->peers);
	r->ports = pin_obj_get(obj, node, "ports");
	select_peers(s, LOCAL_PODS, r->policy, r->peers, &r->selected);
	select_peers(s, PODS, r->policy, r->peers, &r->selected);
	if (r->direction == &egress)
		select_peers(s, CLUSTER_DNS, r->policy, r->peers, &r->dns);
	for (size_t i = 0; i < PIN_LEN(families); i++) {
		r->family = &families[i];
		allow_peers(r, 0);
		FOR_EACH(peer, obj, r->peers) {
			pin_node block = pin_obj_get(obj, peer, "ipBlock");

			if (block != 0)
				allow_peers(r, block);
		}
		if (r->dns.count > 0)
			allow_dns(r);
	}
	pod_list_free(&r->selected);
	pod_list_free(&r->dns);
}

/* ---- chains ----------------------------------------------------------- */

/* The local pods that a policy isolates in one direction. */
static void
select_isolated(const struct snapshot *s, const struct item *policy,
    const struct direction *direction, struct pod_list *list)
{
	const struct pin_obj *obj = policy->obj;

	FOR_EACH(type, obj, pin_obj_get(obj, policy->spec, "policyTypes"))
		if (pin_str_is(pin_obj_str(obj, type), direction->type)) {
			select_subjects(s, policy, list);
			return;
		}
}

static void
compile_policy(const struct snapshot *s, const struct item *policy,
    const struct direction *direction, struct pin_out *out)
{
	const struct pin_obj *obj = policy->obj;
	pin_node rules = pin_obj_get(obj, policy->spec, direction->rules);
	struct pod_list subjects = { .count = 0 };
	struct rule rule = { .snapshot = s, .direction = direction,
	    .policy = policy, .subjects = &subjects, .out = out };

	select_isolated(s, policy, direction, &subjects);
	if (subjects.count > 0)
		FOR_EACH(node, obj, rules)
			compile_rule(&rule, node);
	pod_list_free(&subjects);
}

static int
is_listed(const struct item *pod, const struct pod_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->pods[i] == pod)
			return (1);
	return (0);
}

/* The local pods that no policy isolates in one direction. */
static void
select_open(const struct snapshot *s, const struct direction *direction,
    struct pod_list *list)
{
	const struct table *policies = &s->tables[POLICIES];
	const struct table *locals = &s->tables[LOCAL_PODS];
	struct pod_list isolated = { .count = 0 };

	for (size_t i = 0; i < policies->count; i++)
		select_isolated(s, policies->items[i], direction, &isolated);
	for (size_t i = 0; i < locals->count; i++) {
		const struct item *pod = locals->items[i];

		if (!pod->is_unknown && !is_listed(pod, &isolated))
			pod_list_add(list, pod);
	}
	pod_list_free(&isolated);
}

/* The chain lists the open pods and not the isolated ones, so that it also
 * drops link-local addresses and those of pods that are still being set up.
 * Returns whether any pod is isolated. */
static int
compile_direction(const struct snapshot *s, const struct direction *direction,
    struct pin_out *out)
{
	const struct table *policies = &s->tables[POLICIES];
	struct pod_list open = { .count = 0 };
	int isolates;

	select_open(s, direction, &open);
	isolates = open.count < s->tables[LOCAL_PODS].count;
	pin_out_printf(out, "chain %s {\n", direction->chain);
	for (size_t i = 0; i < PIN_LEN(families); i++) {
		size_t start = out->len;

		if (match_pods(&families[i], direction->subject, &open, out))
			pin_out_cstr(out, "return comment \"not isolated\"\n");
		else
			out->len = start;
	}
	pod_list_free(&open);
	for (size_t i = 0; i < policies->count; i++)
		compile_policy(s, policies->items[i], direction, out);
	pin_out_cstr(out, "counter drop\n}\n");
	return (isolates);
}

/* A pod always reaches itself, also by way of a Service. */
static void
allow_hairpin(const struct table *locals, const struct family *family,
    struct pin_out *out)
{
	size_t start = out->len, count = 0;
	char address[IP_TEXT_MAX];

	pin_out_printf(out, "%s saddr . %s daddr ", family->word, family->word);
	for (size_t i = 0; i < locals->count; i++) {
		if (pod_address(locals->items[i], family, address) == NULL)
			continue;
		begin_element(out, &count);
		pin_out_printf(out, "%s . %s", address, address);
	}
	if (end_set(out, count))
		pin_out_cstr(out, "accept\n");
	else
		out->len = start;
}

static void
compile_entry(const struct snapshot *s, const char *bridge, struct pin_out *out)
{
	/* A pod may talk to its node. But a Service that leads there is
	 * filtered, as it is for the pods of all other nodes. */
	pin_out_printf(out,
	    "chain forward {\n"
	    "iifname %s goto policies\n"
	    "oifname %s goto policies\n"
	    "}\n"
	    "chain input {\n"
	    "iifname %s ct status dnat goto policies\n"
	    "iifname %s ct mark & " CONNECTION_MARK_IPVS " != 0 goto policies\n"
	    "}\n", bridge, bridge, bridge, bridge);
	/* Unlike `output`, this hook still knows the input device. */
	pin_out_cstr(out,
	    "chain balanced {\n"
	    "fib saddr type != local goto policies\n"
	    "}\n");
	/* Only TCP passes for being established: a UDP flow never ends, and
	 * would go on to the next pod that gets the same address. */
	pin_out_cstr(out,
	    "chain policies {\n"
	    "meta l4proto tcp ct state established accept\n"
	    "ct direction reply accept\n"
	    "ct state related accept\n"
	    "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } "
	    "ip6 hoplimit 255 accept\n");
	for (size_t i = 0; i < PIN_LEN(families); i++)
		allow_hairpin(&s->tables[LOCAL_PODS], &families[i], out);
	pin_out_printf(out, "iifname %s jump %s\n", bridge, egress.chain);
	pin_out_printf(out, "oifname %s jump %s\n}\n", bridge, ingress.chain);
}

int
rules_compile(const struct snapshot *s, const struct names *names,
    struct pin_out *out)
{
	size_t start;
	int isolates;

	nft_empty_policy_chains(names, out);
	start = out->len;
	/* One block: if the agent is killed while it feeds nft, the truncated
	 * text is a syntax error instead of half of the rules. */
	pin_out_printf(out, "table inet %s {\n", names->table);
	isolates = compile_direction(s, &egress, out);
	isolates |= compile_direction(s, &ingress, out);
	compile_entry(s, names->bridge, out);
	pin_out_cstr(out, "}\n");
	if (!isolates)
		out->len = start;
	return (isolates);
}
