# Backup, restore and compacting. Each is a suspended CronJob, so that it gets the image and the secrets of the overlay. Run one with
# kube create job NAME --from cronjob/backup. The overlay must let pods of the component "job" reach the database.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - jobs.yaml
  - backups.yaml
  - network-policy.yaml
# The scripts are also in deploy/postgresql, because each of the two folders must work when it is copied alone.
configMapGenerator:
  - name: bloomcoin-postgresql
    files:
      - scripts/backup
      - scripts/restore
      - scripts/job
patches:
  - path: job.yaml
    target:
      kind: CronJob
      labelSelector: app.kubernetes.io/component=job
  - path: postgres-client.yaml
    target:
      kind: CronJob
      name: backup|restore|console
      labelSelector: app.kubernetes.io/component=job
