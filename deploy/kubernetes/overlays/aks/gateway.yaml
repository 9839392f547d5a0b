apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
spec:
  template:
    spec:
      serviceAccountName: bloomcoin-gateway
      nodeSelector:
        bloomcoin/pool: gateway
      # Two gateways on one node would end together with it. While a node is drained, it does not count, so the replacement can start elsewhere.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/part-of: bloomcoin
          matchLabelKeys: [app.kubernetes.io/component, pod-template-hash]
      tolerations:
        - key: bloomcoin/pool
          operator: Equal
          value: gateway
          effect: NoSchedule
      containers:
        - name: silo
          env:
            - name: Bloom__Gateway__ExternalAddress
              value: from-settings
          resources:
            requests:
              # Above the autoscaler's target, so that a node of four cores takes three gateways, and AKS adds a node for the next.
              cpu: "1"
