apiVersion: apps/v1
kind: Deployment
metadata:
  name: compute
spec:
  template:
    spec:
      containers:
        - name: silo
          env:
            - name: Bloom__Mining__Enabled
              value: "true"
            - name: Bloom__Mining__KeyFile
              value: /sealer/sealer.key
          volumeMounts:
            - name: sealer
              mountPath: /sealer
              readOnly: true
      volumes:
        - name: sealer
          secret:
            secretName: bloomcoin-sealer
            # Because of fsGroup, Kubernetes gives the file to root and the group of the pod, with this mode even if a stricter one is set. The node
            # accepts a key that only root and a group can read if it belongs to root.
            defaultMode: 0440
