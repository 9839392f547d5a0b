# Changes the objects that the add-on creates for the Gateway.
apiVersion: v1
kind: ConfigMap
metadata:
  name: proxies
data:
  # The traffic policy Local preserves the callers' addresses. Azure then probes the nodes, which the add-on's annotations would prevent.
  service: |
    metadata:
      annotations:
        service.beta.kubernetes.io/port_80_health-probe_port: null
        service.beta.kubernetes.io/port_80_health-probe_protocol: null
        service.beta.kubernetes.io/port_80_health-probe_request-path: null
        service.beta.kubernetes.io/port_443_health-probe_port: null
        service.beta.kubernetes.io/port_443_health-probe_protocol: null
        service.beta.kubernetes.io/port_443_health-probe_request-path: null
    spec:
      externalTrafficPolicy: Local
  # The proxies face the Internet, so they stay off the pool with the sealer's key. A trial has only one pool.
  deployment: |
    spec:
      template:
        spec:
          tolerations:
            - { key: bloomcoin/pool, operator: Equal, value: gateway, effect: NoSchedule }
          affinity:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms:
                  - matchExpressions:
                      - { key: bloomcoin/pool, operator: NotIn, values: [compute] }
