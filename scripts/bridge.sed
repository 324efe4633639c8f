# SPDX-License-Identifier: BSD-2-Clause
#
# bridge.sed -- turns conf/pintle.conf into the configuration for root on Linux:
# pods get networks of their own, and NetworkPolicies are enforced.
s/^network = .*/network = { plugin = "bridge"; };/
s/^# network-policy = /network-policy = /
s/^proxy = .*/proxy = { plugin = "nftables"; };/
