# Hosts the grains: the chain and its single writer, the mempool, the synchronisation and the reputations. The database fences off a second writer,
# so several pods are as safe as one.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: compute
  labels:
    app.kubernetes.io/component: compute
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/part-of: bloomcoin
      app.kubernetes.io/component: compute
  template:
    metadata:
      labels:
        app.kubernetes.io/component: compute
    spec:
      # 5 s of preStop, and up to 35 s for the silo to leave the cluster.
      terminationGracePeriodSeconds: 45
      containers:
        - name: silo
          lifecycle:
            # Users of the live view and the API are sent to this pod for a few seconds longer.
            preStop:
              sleep:
                seconds: 5
          env:
            - name: Bloom__Roles
              value: Compute
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
            limits:
              cpu: "2"
              # Enough for the mempool and all bounds of the HTTP API, which the Service http also sends here (docs/limits.md).
              memory: 4096Mi
