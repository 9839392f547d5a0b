# Writes a backup into the claim backups, and keeps the newest seven. With suspend: false it runs every night.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
  labels:
    app.kubernetes.io/component: job
spec:
  schedule: 30 0 * * *
  suspend: true
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: job
              command: [/scripts/job, backup, /backups, "7"]
---
# Replaces the database by the newest backup, while no silo runs. A CronJob needs a schedule; the 31st of February never comes.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: restore
  labels:
    app.kubernetes.io/component: job
spec:
  schedule: 0 0 31 2 *
  suspend: true
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: job
              command: [/scripts/job, restore, /backups]
---
# Waits for an hour, so that kubectl exec can copy backups and reach the database.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: console
  labels:
    app.kubernetes.io/component: job
spec:
  schedule: 0 0 31 2 *
  suspend: true
  jobTemplate:
    spec:
      template:
        spec:
          terminationGracePeriodSeconds: 1   # sleep ignores SIGTERM as the first process
          containers:
            - name: job
              command: [sleep, 1h]
