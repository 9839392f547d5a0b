# Lets Orleans clients without a token only read. In an existing cluster, first give Bloom__Client__Token to those that pay.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment
      labelSelector: app.kubernetes.io/component in (compute, gateway)
    patch: |-
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: any }
      spec:
        template:
          spec:
            containers:
              - name: silo
                env:
                  - { name: Bloom__Cluster__ClientRights, value: read }
