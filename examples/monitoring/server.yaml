# SPDX-License-Identifier: BSD-2-Clause
#
# Prometheus, with its samples on a claim.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: prometheus}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prometheus}
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: prometheus}
  template:
    metadata:
      labels: {app: prometheus}
    spec:
      serviceAccountName: prometheus
      securityContext: {runAsNonRoot: true, fsGroup: 999}
      initContainers:
      - name: find-node
        image: prometheus:debian
        command: [sh, -c, 'echo "$TARGETS" > /data/node.yml']
        env:
        - {name: IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - name: TARGETS
          value: '[{targets: ["$(IP):10250"], labels: {node: "$(NODE)"}}]'
        volumeMounts: [{name: data, mountPath: /data}]
      containers:
      - name: prometheus
        image: prometheus:debian
        args:
        - --config.file=/config/prometheus.yml
        - --storage.tsdb.path=/data
        readinessProbe:
          httpGet: {port: 9090, path: /-/ready}
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts:
        - {name: config, mountPath: /config}
        - {name: data, mountPath: /data}
      volumes:
      - name: config
        configMap: {name: prometheus}
      - name: data
        persistentVolumeClaim: {claimName: prometheus}
---
apiVersion: v1
kind: Service
metadata: {name: prometheus}
spec:
  selector: {app: prometheus}
  ports: [{port: 9090}]
