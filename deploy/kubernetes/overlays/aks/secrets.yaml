# Copies the secrets in the Key Vault into the Kubernetes Secrets that the silos use. The driver creates these when the first pod starts that
# mounts this class. Only compute silos and jobs mount it, so the first gateway starts after the first compute silo.
apiVersion: secrets-store.csi.x-k8s.io/v1
kind: SecretProviderClass
metadata:
  name: bloomcoin
spec:
  provider: azure
  parameters:
    tenantId: from-settings
    keyvaultName: from-settings
    clientID: from-settings
    usePodIdentity: "false"
    objects: |
      array:
        - |
          objectName: postgres-connection-string
          objectType: secret
        - |
          objectName: dashboard-token
          objectType: secret
        - |
          objectName: silo-crt
          objectType: secret
        - |
          objectName: silo-key
          objectType: secret
        - |
          objectName: cluster-ca
          objectType: secret
        - |
          objectName: sealer-key
          objectType: secret
  secretObjects:
    - secretName: bloomcoin-secrets
      type: Opaque
      data:
        - objectName: postgres-connection-string
          key: postgres-connection-string
        - objectName: dashboard-token
          key: dashboard-token
    - secretName: bloomcoin-tls
      type: Opaque
      data:
        - objectName: silo-crt
          key: silo.crt
        - objectName: silo-key
          key: silo.key
        - objectName: cluster-ca
          key: ca.crt
    - secretName: bloomcoin-sealer
      type: Opaque
      data:
        - objectName: sealer-key
          key: sealer.key
