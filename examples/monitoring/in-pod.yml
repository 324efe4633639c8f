# SPDX-License-Identifier: BSD-2-Clause
#
# For a Prometheus in a pod: the API server, and three pages of the pod's node.
# Debian builds Prometheus without kubernetes_sd_configs, so an init container
# writes the node's address to a file.
global:
  scrape_interval: 10s

scrape_configs:
- job_name: apiserver
  scheme: https
  authorization: &token
    credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token
  tls_config: &tls
    ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
  static_configs:
  - targets: [kubernetes.default.svc]

- job_name: kubelet
  scheme: https
  authorization: *token
  tls_config: *tls
  file_sd_configs: &nodes
  - files: [/data/node.yml]
  relabel_configs: &labels
  - target_label: job
    replacement: kubelet
  - target_label: metrics_path
    source_labels: [__metrics_path__]

# These have the label job="kubelet", too: dashboards tell them by metrics_path.
- job_name: cadvisor
  metrics_path: /metrics/cadvisor
  scheme: https
  authorization: *token
  tls_config: *tls
  file_sd_configs: *nodes
  relabel_configs: *labels

- job_name: probes
  metrics_path: /metrics/probes
  scheme: https
  authorization: *token
  tls_config: *tls
  file_sd_configs: *nodes
  relabel_configs: *labels
