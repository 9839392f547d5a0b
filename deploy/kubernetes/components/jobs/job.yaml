# The part that all jobs share. Their pods lack the label app.kubernetes.io/part-of, by which the Services select silos.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: any
spec:
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A failure needs an operator, who finds its reason in the log of the only pod.
      backoffLimit: 0
      template:
        metadata:
          labels:
            app.kubernetes.io/component: job
          annotations:
            cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        spec:
          restartPolicy: Never
          serviceAccountName: bloomcoin-silo
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1654
            runAsGroup: 1654
            fsGroup: 1654
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: job
              env:
                - name: Bloom__Storage__ConnectionString
                  valueFrom:
                    secretKeyRef:
                      name: bloomcoin-secrets
                      key: postgres-connection-string
              resources:
                requests:
                  cpu: 100m
                  memory: 256Mi
                limits:
                  cpu: "1"
                  memory: 512Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: tmp
                  mountPath: /tmp
          volumes:
            - name: tmp
              emptyDir:
                sizeLimit: 64Mi
