- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.image
  targets:
    - select:
        kind: Deployment
        namespace: bloomcoin
      fieldPaths:
        - spec.template.spec.containers.[name=silo].image
        - spec.template.spec.initContainers.[name=migrate].image
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.tenantId
  targets:
    - select:
        kind: SecretProviderClass
      fieldPaths:
        - spec.parameters.tenantId
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.keyVaultName
  targets:
    - select:
        kind: SecretProviderClass
      fieldPaths:
        - spec.parameters.keyvaultName
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.siloClientId
  targets:
    - select:
        kind: SecretProviderClass
      fieldPaths:
        - spec.parameters.clientID
    - select:
        kind: ServiceAccount
        name: bloomcoin-silo
      fieldPaths:
        - metadata.annotations.[azure.workload.identity/client-id]
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.kedaClientId
  targets:
    - select:
        kind: TriggerAuthentication
      fieldPaths:
        - spec.podIdentity.identityId
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.prometheusEndpoint
  targets:
    - select:
        kind: ScaledObject
      fieldPaths:
        - spec.triggers.1.metadata.serverAddress
        - spec.triggers.2.metadata.serverAddress
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.resourceGroup
  targets:
    - select:
        kind: Service
        name: peers
      fieldPaths:
        - metadata.annotations.[service.beta.kubernetes.io/azure-load-balancer-resource-group]
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.peerAddressName
  targets:
    - select:
        kind: Service
        name: peers
      fieldPaths:
        - metadata.annotations.[service.beta.kubernetes.io/azure-pip-name]
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.peerAddress
  targets:
    - select:
        kind: Deployment
        name: gateway
      fieldPaths:
        - spec.template.spec.containers.[name=silo].env.[name=Bloom__Gateway__ExternalAddress].value
- source:
    kind: ConfigMap
    name: settings
    fieldPath: data.addressSpace
  targets:
    - select:
        kind: NetworkPolicy
        name: database
      fieldPaths:
        - spec.egress.0.to.0.ipBlock.cidr
