# SPDX-License-Identifier: BSD-2-Clause
namespace: monitoring
resources: [rbac.yaml, server.yaml]
configMapGenerator:
- {name: prometheus, files: [prometheus.yml=in-pod.yml]}
