# KEDA creates a HorizontalPodAutoscaler from this definition. It adds gateways when their processor time, their number of
# connections or their used bandwidth grows. While a metric is unknown, it removes none.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: gateway
spec:
  scaleTargetRef:
    name: gateway
  minReplicaCount: 3
  maxReplicaCount: 12
  triggers:
    - type: cpu
      metricType: AverageValue
      metadata:
        value: 700m
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: from-settings
        query: sum(bloom_gateway_connections{job="bloomcoin"})
        threshold: "2500"
        # Otherwise a missing metric counts as 0 connections.
        ignoreNullValues: "false"
      authenticationRef:
        name: prometheus
    # The percentage of its bandwidth that a gateway uses. Gateways without a limit count as 0.
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: from-settings
        query: >-
          100 * sum(rate(bloom_gateway_sent_bytes_total{job="bloomcoin"}[2m]) / (bloom_gateway_bandwidth_limit_bytes{job="bloomcoin"} > 0))
          or 0 * sum(bloom_gateway_sent_bytes_total{job="bloomcoin"})
        threshold: "70"
        ignoreNullValues: "false"
      authenticationRef:
        name: prometheus
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        # A new pod compiles its code for up to two minutes. The window is longer, so that this processor time adds no further pods.
        scaleUp:
          stabilizationWindowSeconds: 180
          policies:
            - type: Pods
              value: 2
              periodSeconds: 60
        # The peers of a removed gateway must reconnect, so gateways are removed slowly and one at a time.
        scaleDown:
          stabilizationWindowSeconds: 900
          policies:
            - type: Pods
              value: 1
              periodSeconds: 300
---
apiVersion: keda.sh/v1alpha1
kind: TriggerAuthentication
metadata:
  name: prometheus
spec:
  podIdentity:
    provider: azure-workload
    identityId: from-settings
