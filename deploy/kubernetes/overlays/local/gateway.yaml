# This network has no other nodes, so gateways dial no peers. To connect a node of yours, forward port 8333 of service/peers.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
spec:
  # With one gateway, a rollout has no other one to keep warm.
  minReadySeconds: 0
  template:
    spec:
      containers:
        - name: silo
          env:
            - name: Bloom__Gateway__MaxPeers
              value: "0"
          resources:
            requests:
              cpu: 100m
