# The port believes the caller's address that a proxy names, so only the pods of the proxy's namespace may connect.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: entrance
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: gateway
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              bloomcoin/entrance: "true"
      ports:
        - port: entrance
