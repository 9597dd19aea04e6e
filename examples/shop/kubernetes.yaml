# First: kubectl create secret generic shop --from-literal=key=$(openssl rand -hex 32)
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  clusterIP: None
  # Replicas find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: ring, port: 5405, protocol: UDP }
---
# For customers: only the replicas that are ready.
apiVersion: v1
kind: Service
metadata:
  name: shop-web
spec:
  selector: { app: shop }
  ports:
    - { name: web, port: 80, targetPort: 8080 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: shop }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop
  replicas: 3
  # No replica becomes ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      securityContext: { fsGroup: 1000 }
      containers:
        - name: shop
          image: shop
          env:
            - { name: SHOP_MEMBERS, value: shop-0.shop shop-1.shop shop-2.shop }
            - name: SHOP_KEY
              valueFrom:
                secretKeyRef: { name: shop, key: key }
          ports:
            - containerPort: 8080
            - { containerPort: 5405, protocol: UDP }
          volumeMounts:
            - { name: data, mountPath: /data }
          # The web server starts when the replica has its name, and has loaded the orders from its disk.
          startupProbe: { httpGet: { path: /livez, port: 8080 }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /livez, port: 8080 }, periodSeconds: 10 }
          readinessProbe: { httpGet: { path: /readyz, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
          lifecycle:
            # The service has to stop sending requests first.
            preStop: { exec: { command: [sleep, '5'] } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
