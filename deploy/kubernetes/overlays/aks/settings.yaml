# Replace these example values with the outputs of deploy/azure; its README explains how. None of them is secret. kubectl does not create this
# ConfigMap: replacements.yaml copies each value into the objects that need it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  annotations:
    config.kubernetes.io/local-config: "true"
data:
  image: example.azurecr.io/bloomcoin:VERSION
  tenantId: 00000000-0000-0000-0000-000000000000
  keyVaultName: example-vault
  siloClientId: 00000000-0000-0000-0000-000000000001
  kedaClientId: 00000000-0000-0000-0000-000000000002
  prometheusEndpoint: https://example.swedencentral.prometheus.monitor.azure.com
  resourceGroup: bloomcoin
  peerAddressName: bloomcoin-peers
  # The public address and port at which peers connect.
  peerAddress: 203.0.113.1:8333
  # The address range of the virtual network, which contains the database.
  addressSpace: 10.20.0.0/16
