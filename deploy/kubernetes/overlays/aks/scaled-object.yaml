# KEDA creates a HorizontalPodAutoscaler from this definition. It adds gateways when their processor time or their number of connections grows.
# While the number of connections is unknown, it removes none.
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
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleUp:
          stabilizationWindowSeconds: 60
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
