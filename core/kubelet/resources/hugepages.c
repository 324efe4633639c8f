/* SPDX-License-Identifier: BSD-2-Clause
 *
 * hugepages.c -- huge pages as a resource of pods.
 * Work pool. Contract: docs/resources.md, "Huge pages". */
#include <stdio.h>

#include "core/kubelet/resources/resources_int.h"

#define MEDIUM	"HugePages"

void
hugepages_name(int64_t page_size, char out[HUGEPAGES_NAME_MAX])
{
	char size[PIN_QUANTITY_TEXT_MAX] = "";
	struct pin_quantity q;

	pin_quantity_set(&q, page_size, 0, PIN_QUANTITY_BINARY_SI);
	(void)pin_quantity_format(&q, size);
	snprintf(out, HUGEPAGES_NAME_MAX, "hugepages-%s", size);
}

int64_t
hugepages_capacity(const struct pin_hugepages *pools, struct pin_str resource)
{
	char name[HUGEPAGES_NAME_MAX];

	for (uint32_t i = 0; i < pools->n; i++) {
		hugepages_name(pools->of[i].page_size, name);
		if (pin_str_is(resource, name) && pools->of[i].limit > 0)
			return (pools->of[i].limit);
	}
	return (-1);
}

static int64_t
limit_of(const struct kpod *pod, const struct kcontainer *c, const char *name)
{
	struct demand demand;
	int64_t limit;

	if (c == NULL) {		/* limits equal requests */
		demand_read(&demand, pod->obj);
		limit = demand_for(&demand, pin_str(name));
		demand_fini(&demand);
		return (limit);
	}
	limit = container_limit(pod, c, name, 0);
	return (limit > 0 ? limit : resources_pod_level_limit(pod, name));
}

/* Sizes without a pool are left out, so most machines need no hugetlb group. */
void
hugepages_limits(const struct kpod *pod, const struct kcontainer *c,
    struct pin_hugepages *out)
{
	char name[HUGEPAGES_NAME_MAX];
	struct pin_hugepages pools;

	memset(out, 0, sizeof(*out));
	hardware_hugepages(pod->k->host, HARDWARE_SYS, &pools);
	for (uint32_t i = 0; i < pools.n; i++) {
		if (pools.of[i].limit == 0)
			continue;
		hugepages_name(pools.of[i].page_size, name);
		out->of[out->n].page_size = pools.of[i].page_size;
		out->of[out->n++].limit = limit_of(pod, c, name);
	}
}

int64_t
resources_medium_page_size(const struct kpod *pod, struct pin_str medium)
{
	char resource[HUGEPAGES_NAME_MAX];
	int64_t named, size, found = 0;
	struct pin_str suffix;
	struct demand demand;
	uint32_t matches = 0;

	if (!pin_str_prefix(medium, MEDIUM))
		return (0);
	suffix.p = medium.p + strlen(MEDIUM);
	suffix.len = medium.len - strlen(MEDIUM);
	snprintf(resource, sizeof(resource), "hugepages" PIN_SFMT,
	    PIN_SARG(suffix));
	named = hugepages_size(pin_str(resource));
	demand_read(&demand, pod->obj);
	for (uint32_t i = 0; i < demand.amounts.n; i++) {
		size = hugepages_size(demand_name(&demand, i));
		if (size > 0 && (suffix.len == 0 || size == named)) {
			found = size;
			matches++;
		}
	}
	demand_fini(&demand);
	return (matches == 1 ? found : 0);
}
