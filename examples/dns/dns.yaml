# SPDX-License-Identifier: BSD-2-Clause
apiVersion: v1
kind: ServiceAccount
metadata: {name: pintle-dns, namespace: kube-system}
---
# The built-in role: list and watch Services, EndpointSlices and Namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: pintle-dns}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: pintle:dns
subjects:
- {kind: ServiceAccount, name: pintle-dns, namespace: kube-system}
---
# Nodes look for a Service of this name, and read the domain from it.
apiVersion: v1
kind: Service
metadata:
  name: kube-dns
  namespace: kube-system
  labels: {k8s-app: kube-dns}
  annotations: {pintle.dev/cluster-domain: cluster.local}
spec:
  clusterIP: 10.96.0.10
  selector: {k8s-app: kube-dns}
  ports:
  - {name: dns, port: 53, protocol: UDP, targetPort: dns}
  - {name: dns-tcp, port: 53, protocol: TCP, targetPort: dns-tcp}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pintle-dns, namespace: kube-system}
spec:
  replicas: 2
  selector:
    matchLabels: {k8s-app: kube-dns}
  template:
    metadata:
      labels: {k8s-app: kube-dns}
    spec:
      serviceAccountName: pintle-dns
      priorityClassName: system-cluster-critical
      dnsPolicy: Default    # forward to the node's servers, not to itself
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {k8s-app: kube-dns}
      containers:
      - name: dns
        image: pintle-dns:1
        imagePullPolicy: Never
        command: [pintle, dns]
        args:
        - --domain=cluster.local
        - --listen=0.0.0.0:1053
        - --health=0.0.0.0:8080
        ports:
        - {name: dns, containerPort: 1053, protocol: UDP}
        - {name: dns-tcp, containerPort: 1053, protocol: TCP}
        - {name: health, containerPort: 8080}
        readinessProbe:
          httpGet: {path: /readyz, port: health}
          periodSeconds: 2
          timeoutSeconds: 5
        livenessProbe:
          httpGet: {path: /livez, port: health}
          timeoutSeconds: 5
        resources:
          requests: {cpu: 50m, memory: 16Mi}
        securityContext:
          runAsNonRoot: true
          runAsUser: 65534
          runAsGroup: 65534
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
