# SPDX-License-Identifier: BSD-2-Clause
#
# Three web servers for index.php, on a port of the node.
apiVersion: apps/v1
kind: Deployment
metadata: {name: frontend}
spec:
  replicas: 3
  selector:
    matchLabels: {app: frontend}
  template:
    metadata:
      labels: {app: frontend}
    spec:
      containers:
      - name: php
        image: php:debian
        resources:
          requests: {cpu: 50m, memory: 64Mi}
        readinessProbe:
          tcpSocket: {port: 80}
          periodSeconds: 2
        volumeMounts: [{name: page, mountPath: /var/www/html}]
      volumes: [{name: page, configMap: {name: guestbook}}]
---
apiVersion: v1
kind: Service
metadata: {name: frontend}
spec:
  type: NodePort
  selector: {app: frontend}
  ports: [{port: 80}]
