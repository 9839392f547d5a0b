# overlays/aks on the size trial of deploy/azure: all silos share the nodes of the system pool with the add-ons of AKS.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../aks
patches:
  - target:
      kind: Deployment
      name: compute
    patch: |-
      - { op: remove, path: /spec/template/spec/nodeSelector }
      - { op: replace, path: /spec/replicas, value: 2 }
      - { op: replace, path: /spec/template/spec/containers/0/resources/requests/cpu, value: 200m }
  - target:
      kind: Deployment
      name: gateway
    patch: |-
      - { op: remove, path: /spec/template/spec/nodeSelector }
      - { op: remove, path: /spec/template/spec/tolerations }
      - { op: replace, path: /spec/template/spec/containers/0/resources/requests/cpu, value: 700m }
  - target:
      kind: ScaledObject
      name: gateway
    patch: |-
      - { op: replace, path: /spec/minReplicaCount, value: 1 }
      - { op: replace, path: /spec/maxReplicaCount, value: 8 }
