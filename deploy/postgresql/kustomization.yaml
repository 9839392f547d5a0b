# Provides these scripts as a ConfigMap for deploy/kubernetes/components/jobs, which cannot read files outside of its folder.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: bloomcoin-postgresql
    files:
      - backup
      - restore
      - job
