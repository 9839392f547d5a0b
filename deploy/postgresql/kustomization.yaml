# Provides these scripts as a ConfigMap for jobs of your own. deploy/kubernetes/components/jobs has its own copies.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: bloomcoin-postgresql
    files:
      - backup
      - restore
      - job
