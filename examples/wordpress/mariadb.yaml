# SPDX-License-Identifier: BSD-2-Clause
#
# The database, with its files on a claim, behind a headless Service.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: mariadb}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mariadb}
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: mariadb}
  template:
    metadata:
      labels: {app: mariadb}
    spec:
      containers:
      - name: mariadb
        image: mariadb:debian
        env:
        - {name: MARIADB_DATABASE, value: wordpress}
        - {name: MARIADB_USER, value: wordpress}
        - name: MARIADB_PASSWORD
          valueFrom:
            secretKeyRef: {name: mariadb, key: password}
        readinessProbe:
          exec: {command: [mariadb, --execute, SELECT 1]}
          periodSeconds: 2
          timeoutSeconds: 5
        volumeMounts: [{name: data, mountPath: /var/lib/mysql}]
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: mariadb}
---
apiVersion: v1
kind: Service
metadata: {name: mariadb}
spec:
  clusterIP: None
  selector: {app: mariadb}
  ports: [{port: 3306}]
