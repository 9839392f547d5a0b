# Enables TLS on the silo port and the client port (docs/security.md). Requires the Secret bloomcoin-tls with silo.crt, silo.key and ca.crt.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: silo.yaml
    target:
      kind: Deployment
      labelSelector: app.kubernetes.io/component in (compute, gateway)
