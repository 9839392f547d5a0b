# Compute silos, gateways, and the network policies between them. An overlay adapts the base to a place. It must provide a PostgreSQL database, the
# Secret bloomcoin-secrets with postgres-connection-string and dashboard-token, and the ConfigMap bloomcoin-network with network.json, unless it sets
# Bloom__Network to mainnet or devnet. Without either, the silos do not start.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: bloomcoin
labels:
  - pairs:
      app.kubernetes.io/name: bloomcoin
      app.kubernetes.io/part-of: bloomcoin
    includeSelectors: false
    includeTemplates: true
resources:
  - namespace.yaml
  - service-account.yaml
  - ../../../appsettings
  - compute.yaml
  - gateway.yaml
  - services.yaml
  - network-policies.yaml
  - disruption-budgets.yaml
  - autoscaler.yaml
# The shared part of all silos.
patches:
  - path: silo.yaml
    target:
      kind: Deployment
      labelSelector: app.kubernetes.io/component in (compute, gateway)
