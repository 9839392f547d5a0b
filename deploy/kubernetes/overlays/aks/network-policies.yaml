# Only silos and jobs may connect to the database and to an OpenTelemetry collector in the cluster (Bloom:Telemetry:Otlp).
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: database
spec:
  podSelector:
    matchExpressions:
      - key: app.kubernetes.io/component
        operator: In
        values: [compute, gateway, job]
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock:
            cidr: 10.20.0.0/16
      ports:
        - port: 5432
    - to:
        - namespaceSelector: {}
      ports:
        - port: 4317
        - port: 4318
