# overlays/aks with the database of the size production of deploy/azure. For any other database, build on overlays/aks.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../aks
patches:
  - patch: |-
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: compute }
      spec:
        template:
          spec:
            containers:
              - name: silo
                env:
                  # Its standby has every commit.
                  - { name: Bloom__Storage__SynchronousFailover, value: "true" }
                  # Its disk grows by itself up to 4 095 GiB, and also holds the write-ahead log. Writes stop at 95 %.
                  - { name: Bloom__Storage__CapacityGiB, value: "3800" }
