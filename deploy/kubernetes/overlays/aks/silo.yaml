apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  # A new identity can take ten minutes to open the vault, and kubectl rollout status fails at this deadline.
  progressDeadlineSeconds: 1200
  template:
    spec:
      # Not in the base: where nodes have no zone, this constraint puts all silos on one of them.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/part-of: bloomcoin
          matchLabelKeys: [app.kubernetes.io/component, pod-template-hash]
