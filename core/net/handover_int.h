/* SPDX-License-Identifier: BSD-2-Clause
 *
 * handover_int.h -- the relay's standard input: a header, then two sockets for
 * each connection, each followed by its unsent bytes.
 * Contract: during an upgrade the relay is newer than its sender, so another
 * layout needs another HANDOVER_FORMAT. */
#ifndef PIN_NET_HANDOVER_INT_H
#define PIN_NET_HANDOVER_INT_H

#include "core/net/handover.h"

#define HANDOVER_FORMAT		0x686f7631u
#define HANDOVER_UNSENT_MAX	((uint32_t)1 << 20)	/* of one socket */

struct handover_header {
	uint32_t	 format;
	uint32_t	 connections;
	uint64_t	 idle_ms, half_closed_ms;
};

struct handover_socket {
	int32_t		 fd;
	uint32_t	 unsent_len;
};

#endif
