/* SPDX-License-Identifier: BSD-2-Clause
 *
 * select.c -- which pods a policy's selectors mean. A selector that cannot be
 * compiled errs on the closed side: it isolates every pod and admits none.
 * Pure. Contract: policy.h; networking.k8s.io/v1 NetworkPolicyPeer. */
#include "policy.h"

#include <stdlib.h>

#include "lib/selector/selector.h"

void
pod_list_add(struct pod_list *list, const struct item *pod)
{
	if (list->count == list->capacity) {
		list->capacity = 2 * list->capacity + 1;
		list->pods = pin_xrealloc(list->pods,
		    list->capacity * sizeof(struct item *));
	}
	list->pods[list->count++] = pod;
}

void
pod_list_free(struct pod_list *list)
{
	free(list->pods);
	*list = (struct pod_list){ .count = 0 };
}

/* *out stays NULL if the member is absent or invalid. Returns 0 if invalid. */
static int
compile_selector(const struct pin_obj *obj, pin_node parent, const char *key,
    struct pin_selector **out)
{
	pin_node node = pin_obj_get(obj, parent, key);

	if (pin_obj_type(obj, node) != PIN_OBJECT)
		return (1);
	return (pin_selector_from_obj(NULL, obj, node, out, NULL) == PIN_OK);
}

/* No selector matches everything. */
static int
matches(const struct pin_selector *selector, const struct item *item)
{
	return (selector == NULL ||
	    pin_selector_match(selector, item->obj, item->labels));
}

static void
add_matching(struct table pods, const struct pin_selector *selector,
    struct pod_list *list)
{
	for (size_t i = 0; i < pods.count; i++)
		if (pods.items[i]->nips > 0 && matches(selector, pods.items[i]))
			pod_list_add(list, pods.items[i]);
}

void
select_subjects(const struct snapshot *s, const struct item *policy,
    struct pod_list *list)
{
	const struct table *locals = &s->tables[LOCAL_PODS];
	struct pin_selector *selector = NULL;

	(void)compile_selector(policy->obj, policy->spec, "podSelector",
	    &selector);
	add_matching(table_slice(locals, policy->namespace), selector, list);
	pin_selector_free(&selector);
}

static void
select_peer(const struct snapshot *s, const struct table *pods,
    const struct item *policy, pin_node peer, struct pod_list *list)
{
	const struct table *namespaces = &s->tables[NAMESPACES];
	const struct pin_obj *obj = policy->obj;
	struct pin_selector *by_pod = NULL, *by_namespace = NULL;
	int is_valid = compile_selector(obj, peer, "podSelector", &by_pod) &&
	    compile_selector(obj, peer, "namespaceSelector", &by_namespace);

	if (is_valid && by_namespace != NULL) {
		for (size_t i = 0; i < namespaces->count; i++) {
			const struct item *namespace = namespaces->items[i];

			if (matches(by_namespace, namespace))
				add_matching(table_slice(pods, namespace->name),
				    by_pod, list);
		}
	} else if (is_valid && by_pod != NULL)
		add_matching(table_slice(pods, policy->namespace), by_pod,
		    list);
	pin_selector_free(&by_pod);
	pin_selector_free(&by_namespace);
}

void
select_peers(const struct snapshot *s, int table, const struct item *policy,
    pin_node peers, struct pod_list *list)
{
	if (pin_obj_count(policy->obj, peers) == 0)
		add_matching(s->tables[table], NULL, list);
	FOR_EACH(peer, policy->obj, peers)
		select_peer(s, &s->tables[table], policy, peer, list);
}
