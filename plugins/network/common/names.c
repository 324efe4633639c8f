/* SPDX-License-Identifier: BSD-2-Clause
 *
 * names.c -- names of devices, tables and files.
 * Any thread. Contract: names.h. */
#include "names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FNV_BASIS	2166136261u
#define FNV_PRIME	16777619u

/* FNV-1a, including the NUL. */
static uint32_t
hash_string(uint32_t hash, const char *s)
{
	do
		hash = (hash ^ (uint8_t)*s) * FNV_PRIME;
	while (*s++ != '\0');
	return (hash);
}

void
names_make(struct names *n, struct pin_env *env, const char *node)
{
	const char *data = pin_env_data(env);
	char *resolved = realpath(data, NULL);
	uint32_t hash;

	hash = hash_string(FNV_BASIS, resolved != NULL ? resolved : data);
	hash = hash_string(hash, node);
	free(resolved);
	(void)snprintf(n->id, sizeof(n->id), "%08x", (unsigned int)hash);
	(void)snprintf(n->bridge, sizeof(n->bridge), "pinbr%s", n->id);
	(void)snprintf(n->vxlan, sizeof(n->vxlan), "pinvx%s", n->id);
	(void)snprintf(n->table, sizeof(n->table), "pintle-pods-%s", n->id);
}

char *
path_join(const char *dir, const char *name)
{
	size_t size = strlen(dir) + strlen(name) + sizeof("/");
	char *path = pin_xmalloc(size);

	(void)snprintf(path, size, "%s/%s", dir, name);
	return (path);
}

char *
data_path(struct pin_env *env, const char *folder, const char *name)
{
	char *dir = path_join(pin_env_data(env), folder);
	char *path = path_join(dir, name);

	free(dir);
	return (path);
}
