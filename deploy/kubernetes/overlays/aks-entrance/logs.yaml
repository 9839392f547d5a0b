# Keeps the proxies' log of requests out of Azure Monitor. Strangers could fill it, and it links customers' IP addresses to their coins.
# A cluster has only one such ConfigMap, which may be yours already, so the overlay does not include this file.
apiVersion: v1
kind: ConfigMap
metadata:
  name: container-azm-ms-agentconfig
  namespace: kube-system
data:
  schema-version: v1
  config-version: bloomcoin
  # A list replaces the agent's default, which is the first two namespaces.
  log-data-collection-settings: |
    [log_collection_settings]
    [log_collection_settings.stdout]
    enabled = true
    exclude_namespaces = ["kube-system", "gatekeeper-system", "bloomcoin-entrance"]
    [log_collection_settings.stderr]
    enabled = true
    exclude_namespaces = ["kube-system", "gatekeeper-system"]
    [log_collection_settings.schema]
    containerlog_schema_version = "v2"
