# README.md explains how to build the image and create the secret.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  clusterIP: None
  # The replicas must be able to find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: ring, port: 5405, protocol: UDP }
---
# Customers use this service, which routes requests only to replicas that are ready.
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
  # Run at least as many replicas as SHOP_MEMBERS lists. Additional replicas serve requests, but do not vote.
  replicas: 3
  # Start the pods in parallel, because a single replica has no quorum and cannot become ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # Spread the replicas out, so that losing one machine or zone does not take down two of them.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app: shop } }
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: shop } }
      volumes:
        - { name: tmp, emptyDir: {} }
      containers:
        - name: shop
          image: shop:0.1.0
          resources:
            # A replica that has to wait for the CPU delays all the others, so there is a CPU request but no CPU limit.
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - { name: SHOP_MEMBERS, value: shop-0.shop shop-1.shop shop-2.shop }
            - name: SHOP_KEY
              valueFrom:
                secretKeyRef: { name: shop, key: key }
            - name: SHOP_SECONDARY_KEY
              valueFrom:
                secretKeyRef: { name: shop, key: secondary-key, optional: true }
            - name: SHOP_TOKEN
              valueFrom:
                secretKeyRef: { name: shop, key: token }
            - { name: SHOP_PAYMENT_URL, value: 'http://payments/charge' }
          ports:
            - containerPort: 8080
            - { containerPort: 5405, protocol: UDP }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
          # The web server starts only after the replica's host name resolves and the orders are loaded from disk.
          startupProbe: { httpGet: { path: /livez, port: 8080 }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /livez, port: 8080 }, periodSeconds: 10 }
          readinessProbe: { httpGet: { path: /readyz, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
          lifecycle:
            # Give the Kubernetes service time to stop routing requests to this pod before the replica shuts down.
            preStop: { exec: { command: [sleep, '5'] } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
