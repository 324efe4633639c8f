# SPDX-License-Identifier: BSD-2-Clause
# CRI describes containers in terms of Linux namespaces and cgroups.
OS-cri = linux
