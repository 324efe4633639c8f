#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1361-ipvs-errors -- proxy/ipvs names bad options, and a kernel without IPVS.
# What it does on a kernel that has it: tests/vm/v0003-ipvs.sh.
. tests/lib/e2e.sh
need_cmd nft
own_network "$0"
. tests/lib/services.sh

start_with() { # [OPTION...]
	proxy_conf ipvs "$@"
	up_start --config "$W/pintle.conf"
}
serves_or_says_why_not() {
	if [ -e /proc/net/ip_vs ]; then
		grep '^TCP  0A600001:01BB' /proc/net/ip_vs	# 10.96.0.1:443
	else
		grep 'this kernel has no IPVS' "$UP_LOG"
	fi
}

start_with 'scheduler = "rr wrr";'
wait_for 30 grep "conf:[0-9]*: scheduler 'rr wrr' is not one of" "$UP_LOG"
up_stop
start_with 'ipvs-bit = 14;'
wait_for 30 grep 'ipvs-bit and masquerade-bit must differ' "$UP_LOG"
up_stop
start_with
wait_for 30 serves_or_says_why_not
up_stop
done_testing
