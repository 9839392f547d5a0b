# A cluster for kind, minikube or similar, with its own PostgreSQL. It is the only sealer of the network in the folder network, which bloom network
# new creates, and to which make-passwords adds the passwords: see deploy/kubernetes/README.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: bloomcoin
resources:
  - ../../base
  - postgres.yaml
  - network-policies.yaml
components:
  - ../../components/sealer
  - ../../components/jobs
configMapGenerator:
  - name: bloomcoin-network
    files:
      - network/network.json
secretGenerator:
  - name: bloomcoin-sealer
    files:
      - sealer.key=network/sealer-1.key
  - name: bloomcoin-secrets
    files:
      - network/postgres-connection-string
      - dashboard-token=network/token
  - name: postgres
    files:
      - password=network/postgres-password
images:
  - name: bloomcoin
    newTag: dev
patches:
  - path: compute.yaml
  - path: gateway.yaml
  # Local clusters have no adapter for custom metrics, so only processor time scales the gateways. Without a metrics server, there is always one:
  # The autoscaler then shows cpu: <unknown>. minikube addons enable metrics-server installs it.
  - target:
      kind: HorizontalPodAutoscaler
      name: gateway
    patch: |-
      - op: test
        path: /spec/metrics/1/type
        value: Pods
      - op: remove
        path: /spec/metrics/1
      - op: replace
        path: /spec/minReplicas
        value: 1
