apiVersion: apps/v1
kind: Deployment
metadata:
  name: compute
spec:
  # One for each availability zone.
  replicas: 3
  template:
    spec:
      nodeSelector:
        bloomcoin/pool: compute
      containers:
        - name: silo
          env:
            # The standby of deploy/azure is synchronous. Remove this if your database has another kind.
            - name: Bloom__Storage__SynchronousFailover
              value: "true"
