# SPDX-License-Identifier: BSD-2-Clause
#
# One Redis that takes the writes, and two that replicate it and take the reads.
apiVersion: apps/v1
kind: Deployment
metadata: {name: redis-leader}
spec:
  replicas: 1
  selector:
    matchLabels: {app: redis-leader}
  template:
    metadata:
      labels: {app: redis-leader}
    spec:
      containers:
      - name: redis
        image: redis:debian
        args: [--repl-diskless-sync-delay, "0"]
        readinessProbe:
          exec: {command: [redis-cli, ping]}
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: redis-leader}
spec:
  selector: {app: redis-leader}
  ports: [{port: 6379}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: redis-follower}
spec:
  replicas: 2
  selector:
    matchLabels: {app: redis-follower}
  template:
    metadata:
      labels: {app: redis-follower}
    spec:
      containers:
      - name: redis
        image: redis:debian
        args: [--replicaof, redis-leader, "6379", --repl-timeout, "15"]
        readinessProbe:
          exec: {command: [sh, -c, redis-cli role | grep -x connected]}
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: redis-follower}
spec:
  selector: {app: redis-follower}
  ports: [{port: 6379}]
