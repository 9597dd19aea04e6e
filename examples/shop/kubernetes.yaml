# README.md makes the image and the secret.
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
  # At least as many as SHOP_MEMBERS lists. Further ones serve requests, and do not vote.
  replicas: 3
  # No replica becomes ready alone.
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
      # The loss of one machine or zone must not take two replicas.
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
            # A replica that waits for the CPU delays all others. So it has a request, and no limit.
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
