apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
spec:
  template:
    spec:
      containers:
        - name: silo
          env:
            - name: Bloom__Http__Entrance
              value: 0.0.0.0:8081
          ports:
            - name: entrance
              containerPort: 8081
