/* SPDX-License-Identifier: BSD-2-Clause
 *
 * network.c -- the contract of the kind `network` (podnetkit.h) against the
 * plugins of it that make nothing; network_linux.c has the others.
 * Contract: pintle/network.h. */
#include <pintle/network.h>

#include "core/host/real.h"
#include "core/loader/loader_int.h"
#include "podnetkit.h"
#include "tap.h"

static void
open_and_check(const char *dir, const char *name)
{
	struct pin_err err = PIN_ERR_INIT;
	struct pin_report rep = { 0 };
	const struct pin_plugin *p;
	struct pin_module *m;
	struct pin_conf *conf;
	struct pin_env *env;
	char file[1024];
	void *self = NULL;

	snprintf(file, sizeof(file), "%s/%s/network/%s.so", tap_build(), dir,
	    name);
	if (pin_module_open(pin_host_real(), NULL, file, PIN_KIND_NETWORK,
	    name, &m, &err) != PIN_OK)
		BAIL("%s", err.text);
	p = pin_module_plugin(m);
	env = pin__env_new(pin_host_real(), "network", name, "/data", NULL);
	conf = pin_conf_parse("", p->options, &rep);
	OK(p->open(env, conf, &self, &err) == PIN_OK, "%s opens", name);
	podnet_contract(p->ops, self, name);
	pin__plugin_close(p, self);
	pin_conf_free(&conf);
	pin__env_free(&env);
	pin_module_put(&m);
	pin_report_fini(&rep);
}

int
main(void)
{
	open_and_check("plugins", "host");
	open_and_check("tests/plugins", "counted");
	return (tap_done());
}
