# A patch for a restore: the pods of the voters run without the shop, so their volumes stay empty. README.md uses it.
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
