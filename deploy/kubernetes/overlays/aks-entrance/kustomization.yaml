# The Gateway of ../../entrance for the application routing add-on of AKS, which starts two to five proxies for it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: bloomcoin-entrance
resources:
  - ../../entrance
  - proxies.yaml
patches:
  - target:
      kind: Gateway
    patch: |-
      - { op: replace, path: /spec/gatewayClassName, value: approuting-istio }
      - { op: add, path: /spec/infrastructure, value: { parametersRef: { group: "", kind: ConfigMap, name: proxies } } }
