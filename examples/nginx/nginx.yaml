# SPDX-License-Identifier: BSD-2-Clause
#
# A web server that meets the Pod Security Standard "restricted".
apiVersion: v1
kind: ConfigMap
metadata: {name: nginx}
data:
  index.html: Hello from nginx
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: nginx}
spec:
  replicas: 2
  selector:
    matchLabels: {app: nginx}
  template:
    metadata:
      labels: {app: nginx}
    spec:
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: nginx
        image: nginx-unprivileged:debian
        ports: [{name: http, containerPort: 8080}]
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        resources:
          limits: {memory: 64Mi}
        readinessProbe:
          httpGet: {port: http, path: /}
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts:
        - {name: tmp, mountPath: /tmp}
        - {name: pages, mountPath: /usr/share/nginx/html}
      volumes:
      - {name: tmp, emptyDir: {}}
      - {name: pages, configMap: {name: nginx}}
---
apiVersion: v1
kind: Service
metadata: {name: nginx}
spec:
  type: NodePort
  selector: {app: nginx}
  ports: [{port: 80, targetPort: http}]
