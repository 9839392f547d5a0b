# Leads customers from the Gateway in ../../entrance to the pages and the API. The gateway silos serve them, because those have no key.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - route.yaml
  - network-policy.yaml
patches:
  - path: gateway.yaml
