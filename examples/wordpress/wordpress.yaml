# SPDX-License-Identifier: BSD-2-Clause
#
# WordPress, with its uploads on a claim, on a port of the node.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: wordpress}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: wordpress}
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: wordpress}
  template:
    metadata:
      labels: {app: wordpress}
    spec:
      containers:
      - name: wordpress
        image: php:debian
        env:
        - {name: DOCUMENT_ROOT, value: /usr/share/wordpress}
        - {name: WORDPRESS_DB_HOST, value: mariadb}
        - {name: WORDPRESS_DB_NAME, value: wordpress}
        - {name: WORDPRESS_DB_USER, value: wordpress}
        - name: WORDPRESS_DB_PASSWORD
          valueFrom:
            secretKeyRef: {name: mariadb, key: password}
        readinessProbe:
          tcpSocket: {port: 80}
          periodSeconds: 2
        volumeMounts:
        - {name: uploads, mountPath: /var/lib/wordpress/wp-content/uploads}
      volumes:
      - name: uploads
        persistentVolumeClaim: {claimName: wordpress}
---
apiVersion: v1
kind: Service
metadata: {name: wordpress}
spec:
  type: NodePort
  selector: {app: wordpress}
  ports: [{port: 80}]
