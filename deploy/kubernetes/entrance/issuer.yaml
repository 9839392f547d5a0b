# Lets cert-manager get the Gateway's certificate from Let's Encrypt. Apply it only if you use cert-manager, and accept those terms of use.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: letsencrypt
  namespace: bloomcoin-entrance
spec:
  acme:
    server: https://acme-v02.api.letsencrypt.org/directory
    privateKeySecretRef:
      name: letsencrypt-account
    solvers:
      - http01:
          gatewayHTTPRoute:
            parentRefs:
              - kind: Gateway
                name: entrance
                namespace: bloomcoin-entrance
                sectionName: http
