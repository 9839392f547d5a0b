# The Secret with the connection string exists only while a pod mounts the vault, and jobs also run without silos. The init container
# mounts it, so that the job sees no other secret. It also hands over its root certificates, because the image of PostgreSQL has none.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: any
spec:
  jobTemplate:
    spec:
      template:
        metadata:
          labels:
            azure.workload.identity/use: "true"
        spec:
          initContainers:
            - name: vault
              image: mcr.microsoft.com/dotnet/runtime-deps:10.0-noble
              command: [cp, /etc/ssl/certs/ca-certificates.crt, /tmp/roots.crt]
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: vault
                  mountPath: /vault
                  readOnly: true
                - name: tmp
                  mountPath: /tmp
          containers:
            - name: job
              env:
                - name: PGSSLROOTCERT
                  value: /tmp/roots.crt
          volumes:
            - name: vault
              csi:
                driver: secrets-store.csi.k8s.io
                readOnly: true
                volumeAttributes:
                  secretProviderClass: bloomcoin
