apiVersion: apps/v1
kind: Deployment
metadata:
  name: compute
spec:
  # One for each availability zone.
  replicas: 3
  template:
    metadata:
      labels:
        azure.workload.identity/use: "true"
    spec:
      nodeSelector:
        bloomcoin/pool: compute
      # The Secrets Store driver reads the vault with the pod's identity. The silos' Secrets exist only while a pod mounts this volume.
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
