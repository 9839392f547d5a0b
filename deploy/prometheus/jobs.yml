# The alert for deploy/kubernetes/components/jobs. It needs kube-state-metrics, which AKS has.
groups:
  - name: bloomcoin-jobs
    rules:
      - alert: BloomBackupFailed
        expr: max by (job_name) (kube_job_failed{namespace="bloomcoin", job_name=~"backup.*", condition="true"}) == 1
        labels: { severity: warning }
        annotations:
          summary: "The job {{ $labels.job_name }} has written no backup: read its log, and then delete the job"
          runbook: deploy/kubernetes/README.md#back-up-restore-and-compact
