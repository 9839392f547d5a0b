// Creates all Azure resources of a BloomCoin.Orleans cluster in one resource group. README.md explains the deployment step by step.
//
// After a change of the templates or the alerts, renew the snapshot in the root of the repository, or tests fail:
//
//   POSTGRES_PASSWORD=not-needed-for-this DASHBOARD_TOKEN=not-needed-for-this \
//       bicep snapshot deploy/azure/main.bicepparam --mode overwrite --resource-group bloomcoin --location swedencentral \
//       --subscription-id 00000000-0000-0000-0000-000000000000
//
// The differences in main.snapshot.json are what would change on Azure. Read them: the linter does not find a misspelled value where
// Bicep's types accept any text. The snapshot has no secret, and the order of its outputs has no meaning.
import { pool, principal, weeklyHour } from 'modules/types.bicep'

@description('The prefix of all resource names: lower-case letters and digits.')
@minLength(3)
@maxLength(10)
param name string = 'bloomcoin'

@description('A region with three availability zones.')
param location string = resourceGroup().location

@description('trial has one pool of nodes, no standby database, no audit log of Kubernetes, and smaller defaults. It cannot change later.')
param size 'trial' | 'production' = 'production'

@description('Who may administer the Kubernetes cluster, write secrets and read metrics.')
param operator principal

@description('IPv4 ranges from which the operator may connect to the Kubernetes API and Key Vault.')
@minLength(1)
param operatorAddresses string[]

@description('The tier of AKS. Free has no guaranteed availability.')
param clusterTier 'Free' | 'Standard' | 'Premium' = size == 'trial' ? 'Free' : 'Standard'

@description('Keeps the cluster on a minor version that az aks get-versions lists. Without it, AKS also upgrades to later ones.')
param kubernetesVersion string?

@description('Lets AKS upgrade Kubernetes and its nodes on Tuesdays from 1 to 7 UTC, for which it needs the quota of a spare node.')
param automaticUpgrades bool = true

@description('AKS asks for at least two nodes of four cores. The size of an existing pool cannot be changed.')
param systemPool pool = size == 'trial'
  ? { size: 'Standard_D4as_v5', min: 2, max: 3 }
  : { size: 'Standard_D4ds_v5', min: 2, max: 5 }
@description('The size and the number of the nodes for compute silos. A trial has no such pool.')
param computePool pool = { size: 'Standard_D4ds_v5', min: 3, max: 6 }
@description('The size and the number of the nodes for gateways. A trial has no such pool.')
param gatewayPool pool = { size: 'Standard_D4ds_v5', min: 3, max: 12 }

@description('The address range of the virtual network: /20 or larger, outside of 10.244.0.0/15.')
param addressSpace string = '10.20.0.0/16'

// If false, remove the annotations in deploy/kubernetes/overlays/aks/peers.yaml.
@description('Creates a static public address for peers. Otherwise the Kubernetes service gets an address that is lost when the service is deleted.')
param peerAddress bool = true

// Landing zones demand security groups. Add other ports in modules/network.bicep.
@description('Gives the subnets security groups, which admit from the Internet only peers and customers. peerSources switches them on too.')
param securityGroups bool = false

@description('The IPv4 ranges from which the security group admits peers, besides operatorAddresses. Without it, everybody may connect.')
param peerSources string[]?

@description('Adds the Gateway API with its controller for customers, and lets the security groups admit ports 80 and 443.')
param entrance bool = false

@description('The password of the administrator of PostgreSQL, as whom the silos log in.')
@minLength(16)
@secure()
param postgresPassword string
@description('The tier of the PostgreSQL server.')
param postgresTier 'Burstable' | 'GeneralPurpose' | 'MemoryOptimized' = size == 'trial' ? 'Burstable' : 'GeneralPurpose'
@description('The size of the PostgreSQL server. After a change, set max_connections as "Scale" in README.md says.')
param postgresSize string = size == 'trial' ? 'Standard_B2s' : 'Standard_D4ds_v5'
@description('The disk of PostgreSQL, which grows by itself and never shrinks. up keeps its size; by hand, give the present one.')
param postgresStorageGb int = size == 'trial' ? 32 : 256
@description('Copies the backups to a second region. It can be set only when the server is created.')
param postgresGeoRedundantBackup bool = false
@description('When Azure may begin to maintain PostgreSQL, which pauses payments. Without it, Azure chooses a night.')
param postgresMaintenance weeklyHour?

@description('The server that a restore to a point in time has created. It takes the place of the first one.')
param postgresName string?

@description('The maximum number of database connections of one silo. All silos together must stay below the limit of the database.')
@minValue(10)
param postgresPoolSize int = size == 'trial' ? 30 : 50

@description('The token for the Orleans dashboard and for the peers\' addresses in the API.')
@minLength(16)
@secure()
param dashboardToken string

@description('The tier of the container registry.')
param registrySku 'Basic' | 'Standard' | 'Premium' = size == 'trial' ? 'Basic' : 'Standard'
@description('The days for which logs are kept.')
param logRetentionDays int = 30

@description('The gigabytes of logs that are collected and billed in a day; further logs are lost. Without it, there is no limit.')
@minValue(1)
param logGbPerDay int?

@description('The id of an action group that alerts notify. If empty, alerts appear only in the portal.')
param actionGroupId string = ''

var isTrial = size == 'trial'
var namespace = 'bloomcoin'
var postgresLogin = 'bloomcoin'
var metricsName = '${name}-metrics'
// Some resource names must be unique in all of Azure.
var suffix = uniqueString(resourceGroup().id)

module network 'modules/network.bicep' = {
  params: {
    name: name
    location: location
    addressSpace: addressSpace
    peerAddress: peerAddress
    securityGroups: securityGroups || peerSources != null
    peerSources: peerSources == null ? [] : concat(peerSources ?? [], operatorAddresses)
    entrance: entrance
  }
}

module monitoring 'modules/monitoring.bicep' = {
  params: { logsName: '${name}-logs', metricsName: metricsName, location: location, retentionDays: logRetentionDays, gbPerDay: logGbPerDay }
}

module cluster 'modules/cluster.bicep' = {
  params: {
    name: name
    location: location
    tier: clusterTier
    kubernetesVersion: kubernetesVersion
    automaticUpgrades: automaticUpgrades
    operator: operator
    operatorAddresses: operatorAddresses
    system: systemPool
    isTrial: isTrial
    entrance: entrance
    subnetId: network.outputs.nodeSubnetId
    logsId: monitoring.outputs.logsId
  }
}

// The modules get names from variables instead of other modules' outputs, because what-if skips resources whose names it cannot predict.
module pools 'modules/pools.bicep' = if (!isTrial) {
  dependsOn: [cluster]
  params: {
    clusterName: name
    kubernetesVersion: kubernetesVersion
    subnetId: network.outputs.nodeSubnetId
    compute: computePool
    gateway: gatewayPool
  }
}

module collection 'modules/collection.bicep' = {
  dependsOn: [cluster]
  params: {
    name: name
    location: location
    clusterName: name
    logsId: monitoring.outputs.logsId
    metricsId: monitoring.outputs.metricsId
  }
}

module alerts 'modules/alerts.bicep' = {
  dependsOn: [cluster]
  params: {
    location: location
    clusterName: name
    metricsId: monitoring.outputs.metricsId
    actionGroupId: actionGroupId
  }
}

module registry 'modules/registry.bicep' = {
  params: {
    name: '${name}${suffix}'
    location: location
    sku: registrySku
    kubeletPrincipalId: cluster.outputs.kubeletPrincipalId
  }
}

module postgres 'modules/postgres.bicep' = {
  params: {
    name: postgresName ?? '${name}-${suffix}'
    location: location
    login: postgresLogin
    password: postgresPassword
    size: postgresSize
    tier: postgresTier
    hasStandby: !isTrial
    storageGb: postgresStorageGb
    geoRedundantBackup: postgresGeoRedundantBackup
    maintenance: postgresMaintenance
    subnetId: network.outputs.databaseSubnetId
    zoneId: network.outputs.databaseZoneId
    logsId: monitoring.outputs.logsId
  }
}

module silo 'modules/identity.bicep' = {
  params: {
    name: '${name}-silo'
    location: location
    issuer: cluster.outputs.issuer
    subject: 'system:serviceaccount:${namespace}:bloomcoin-silo'
  }
}

// KEDA's operator runs in kube-system. It queries Prometheus for the number of connections, from which it calculates the number of gateways.
module keda 'modules/identity.bicep' = {
  params: {
    name: '${name}-keda'
    location: location
    issuer: cluster.outputs.issuer
    subject: 'system:serviceaccount:kube-system:keda-operator'
  }
}

module readers 'modules/readers.bicep' = {
  params: { metricsName: metricsName, kedaPrincipalId: keda.outputs.principalId, operator: operator }
}

module vault 'modules/vault.bicep' = {
  params: {
    name: '${name}-${suffix}'
    location: location
    operator: operator
    operatorAddresses: operatorAddresses
    siloPrincipalId: silo.outputs.principalId
    subnetId: network.outputs.endpointSubnetId
    zoneId: network.outputs.vaultZoneId
    logsId: monitoring.outputs.logsId
    databaseHost: postgres.outputs.host
    database: postgres.outputs.database
    databaseLogin: postgresLogin
    databasePassword: postgresPassword
    poolSize: postgresPoolSize
    dashboardToken: dashboardToken
  }
}

output resourceGroup string = resourceGroup().name
output tenantId string = tenant().tenantId
output clusterName string = cluster.outputs.name
output registryName string = registry.outputs.name
output registryLoginServer string = registry.outputs.loginServer
output keyVaultName string = vault.outputs.name
output siloClientId string = silo.outputs.clientId
output kedaClientId string = keda.outputs.clientId
output prometheusEndpoint string = monitoring.outputs.queryEndpoint
output postgresHost string = postgres.outputs.host
output postgresName string = postgres.outputs.name
output addressSpace string = addressSpace
output peerAddressName string = network.outputs.peerAddressName
output peerAddress string = network.outputs.peerAddress
