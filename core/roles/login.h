/* SPDX-License-Identifier: BSD-2-Clause
 *
 * login.h -- access to the API server for a role without a data directory: by
 * a kubeconfig, or as the service account of the pod it runs in.
 * Thread: main. Contract: client-go's in-cluster configuration. */
#ifndef PIN_ROLES_LOGIN_H
#define PIN_ROLES_LOGIN_H

#include "core/client/client.h"
#include "core/pki/kubeconfig.h"

struct login {
	struct kubeconfig config;
	struct kubeconfig_url url;
	struct transport_remote_opts remote;
};

/* kubeconfig NULL: in a pod. The struct is zeroed and does not move. */
int	login_open(struct pin_host *, const char *kubeconfig, const char *agent,
	    struct login *, struct pin_err *);
/* After its transports are gone; also after a failed open. */
void	login_close(struct login *);
struct transport *login_transport(void *login, struct pin_loop *);

#endif
