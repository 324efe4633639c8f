# SPDX-License-Identifier: BSD-2-Clause
# IPVS only balances; the table of proxy/nftables filters and masquerades.
OS-ipvs = linux
SRC-ipvs = $(filter-out %/nftables.c,$(sort $(wildcard \
	plugins/proxy/nftables/*.c)))
