# Gateways face the Internet, so their account has no identity in Azure, and cannot open the vault with the sealer's key.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: bloomcoin-gateway
automountServiceAccountToken: false
