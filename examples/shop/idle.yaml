# README.md applies this patch during a restore. It runs the voters' pods without the shop, so that their volumes stay
# empty until the backup is restored.
spec:
  replicas: 3
  template:
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: shop
          command: [sleep, infinity]
          startupProbe: null
          livenessProbe: null
          readinessProbe: null
