# Passes on every path: the silo's port for customers decides what it serves.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: entrance
spec:
  parentRefs:
    - name: entrance
      namespace: bloomcoin-entrance
      sectionName: https
  rules:
    - backendRefs:
        - name: entrance
          port: 80
      # Streams do not end, and some proxies would cut them after 15 s. The node limits all other requests itself.
      timeouts:
        request: 0s
---
apiVersion: v1
kind: Service
metadata:
  name: entrance
spec:
  selector:
    app.kubernetes.io/part-of: bloomcoin
    app.kubernetes.io/component: gateway
  ports:
    - name: entrance
      port: 80
      targetPort: entrance
