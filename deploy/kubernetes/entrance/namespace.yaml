apiVersion: v1
kind: Namespace
metadata:
  name: bloomcoin-entrance
  labels:
    bloomcoin/entrance: "true"
