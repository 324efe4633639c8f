/* SPDX-License-Identifier: BSD-2-Clause
 *
 * marks.h -- bits of the connection mark that plugins of different kinds share.
 * Contract: connections outlive an agent, so the values never change. */
#ifndef PIN_NET_MARKS_H
#define PIN_NET_MARKS_H

/* To a Service by way of IPVS, which translates without `ct status dnat`. */
#define CONNECTION_MARK_IPVS	"0x2000"

#endif
