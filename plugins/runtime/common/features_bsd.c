/* SPDX-License-Identifier: BSD-2-Clause
 *
 * features_bsd.c -- the optional features of runtimes are all Linux's.
 * Any thread. Contract: pod.h. */
#include "pod.h"

uint32_t
runtime_os_features(void)
{
	return (0);
}
