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
---
# Halves a database that was made before version 0.3.0, while no silo runs.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: compact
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
              image: bloomcoin
              args: [--compact]
              env:
                - name: DOTNET_ENVIRONMENT
                  value: Cluster
                - name: Bloom__Network
                  value: /network/network.json
              volumeMounts:
                - name: network
                  mountPath: /network
                  readOnly: true
          volumes:
            - name: network
              configMap:
                optional: true # not needed if an overlay sets Bloom__Network to mainnet or devnet
                name: bloomcoin-network
