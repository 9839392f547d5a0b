# A cluster on the Azure resources of deploy/azure. Edit settings.yaml for your deployment; deploy/azure/README.md explains its values. The cluster is
# a sealer of the network whose definition is in network/network.json. To only read the chain, remove components/sealer, and sealer-key in secrets.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: bloomcoin
resources:
  - ../../base
  - settings.yaml
  - secrets.yaml
  - gateway-account.yaml
  - network-policies.yaml
  - scaled-object.yaml
  - service-monitor.yaml
components:
  - ../../components/tls
  - ../../components/sealer
  - ../../components/jobs
configMapGenerator:
  - name: bloomcoin-network
    files:
      - network/network.json
patches:
  - path: silo.yaml
    target:
      kind: Deployment
      labelSelector: app.kubernetes.io/component in (compute, gateway)
  - path: job.yaml
    target:
      kind: CronJob
      labelSelector: app.kubernetes.io/component=job
  - path: compute.yaml
  - path: gateway.yaml
  - path: peers.yaml
  - path: service-account.yaml
  # KEDA creates its own HorizontalPodAutoscaler from the ScaledObject.
  - patch: |-
      apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata:
        name: gateway
      $patch: delete
replacements:
  - path: replacements.yaml
