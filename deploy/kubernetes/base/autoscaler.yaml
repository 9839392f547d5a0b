# Scales gateways by processor time and by connections (Bloom:Gateway:MaxConnections allows 4000 for each pod). Processor time needs the metrics
# server, which kind does not have, and bloom_gateway_connections needs an adapter for custom metrics. Without both, the number of gateways never
# changes. With the metrics server alone, gateways are added by processor time, and none is removed.
#
# The rule for prometheus-adapter (https://github.com/kubernetes-sigs/prometheus-adapter):
#
#   rules:
#     custom:
#       - seriesQuery: bloom_gateway_connections{namespace!="",pod!=""}
#         resources:
#           overrides:
#             namespace: { resource: namespace }
#             pod: { resource: pod }
#         metricsQuery: sum(bloom_gateway_connections{<<.LabelMatchers>>}) by (<<.GroupBy>>)
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: gateway
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: gateway
  minReplicas: 2
  maxReplicas: 10
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: AverageValue
          averageValue: 700m
    - type: Pods
      pods:
        metric:
          name: bloom_gateway_connections
        target:
          type: AverageValue
          averageValue: "2500"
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
