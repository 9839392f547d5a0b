# Set the class of your controller, and your host name. The Secret "certificate" has the certificate for that name.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: entrance
spec:
  gatewayClassName: traefik
  listeners:
    - name: https
      hostname: pay.example.org
      port: 443
      protocol: HTTPS
      tls:
        certificateRefs:
          - name: certificate
      allowedRoutes:
        namespaces:
          from: Selector
          selector:
            matchLabels:
              kubernetes.io/metadata.name: bloomcoin
    # Only for the redirect, and for the challenges of cert-manager.
    - name: http
      port: 80
      protocol: HTTP
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: to-https
spec:
  parentRefs:
    - name: entrance
      sectionName: http
  rules:
    - filters:
        - type: RequestRedirect
          requestRedirect:
            scheme: https
            statusCode: 301
