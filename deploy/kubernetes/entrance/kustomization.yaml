# The Gateway that ends HTTPS for components/entrance. It has a namespace of its own, because some controllers start their proxies beside
# it, and the policies of the silos' namespace would cut those off.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: bloomcoin-entrance
resources:
  - namespace.yaml
  - gateway.yaml
