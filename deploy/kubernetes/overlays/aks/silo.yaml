# The Secrets Store driver reads the vault with the pod's identity. It creates the Kubernetes Secrets only while a pod mounts this volume.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  # A new identity can take ten minutes to open the vault, and kubectl rollout status fails at this deadline.
  progressDeadlineSeconds: 1200
  template:
    metadata:
      labels:
        azure.workload.identity/use: "true"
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
      initContainers:
        - name: migrate
          volumeMounts:
            - name: vault
              mountPath: /vault
              readOnly: true
      volumes:
        - name: vault
          csi:
            driver: secrets-store.csi.k8s.io
            readOnly: true
            volumeAttributes:
              secretProviderClass: bloomcoin
