# The part of the jobs that use the folder scripts.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: any
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: job
              # The major version of the server: pg_dump refuses a newer server, and an older one refuses what pg_restore sends.
              image: postgres:17
              volumeMounts:
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: backups
                  mountPath: /backups
          volumes:
            - name: scripts
              configMap:
                name: bloomcoin-postgresql
                defaultMode: 0555
            - name: backups
              persistentVolumeClaim:
                claimName: backups
