import { roles } from 'roles.bicep'
import { pool, principal } from 'types.bicep'

param name string
param location string
param tier 'Free' | 'Standard' | 'Premium'

@description('A minor version. Null selects the default of AKS for a new cluster, and keeps the version of an existing one.')
param kubernetesVersion string?
param automaticUpgrades bool
param operator principal

@description('IPv4 ranges that may connect to the Kubernetes API. AKS adds the outbound addresses of the nodes.')
param operatorAddresses string[]
param system pool

@description('Lets silos run on the system pool, and leaves out what only a large cluster needs.')
param isTrial bool
param entrance bool
param subnetId string
param logsId string

// The cluster's identity exists before the cluster, because it needs permission to join the subnet during the creation.
resource identity 'Microsoft.ManagedIdentity/userAssignedIdentities@2024-11-30' = {
  name: '${name}-cluster'
  location: location
}

// The role covers the whole resource group, because AKS lists its public addresses to find the one for peers.
resource network 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  name: guid(resourceGroup().id, identity.id, roles.networkContributor)
  properties: {
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.networkContributor)
    principalId: identity.properties.principalId
    principalType: 'ServicePrincipal'
  }
}

resource cluster 'Microsoft.ContainerService/managedClusters@2026-08-01' = {
  name: name
  location: location
  dependsOn: [network]
  sku: { name: 'Base', tier: tier }
  identity: {
    type: 'UserAssigned'
    userAssignedIdentities: { '${identity.id}': {} }
  }
  properties: {
    dnsPrefix: name
    kubernetesVersion: kubernetesVersion
    enableRBAC: true
    disableLocalAccounts: true
    aadProfile: { managed: true, enableAzureRBAC: true, tenantID: tenant().tenantId }
    apiServerAccessProfile: { authorizedIPRanges: operatorAddresses }
    oidcIssuerProfile: { enabled: true }
    securityProfile: {
      workloadIdentity: { enabled: true }
      imageCleaner: { enabled: true, intervalHours: 168 }
    }
    // A minor version is supported for about a year. A later deployment of a given version would fail if AKS had left it.
    autoUpgradeProfile: automaticUpgrades
      ? { upgradeChannel: kubernetesVersion == null ? 'stable' : 'patch', nodeOSUpgradeChannel: 'NodeImage' }
      : { upgradeChannel: 'none', nodeOSUpgradeChannel: 'Unmanaged' } // The nodes' own package manager installs security updates.
    networkProfile: {
      networkPlugin: 'azure'
      networkPluginMode: 'overlay'
      networkDataplane: 'cilium'
      networkPolicy: 'cilium'
      podCidr: '10.244.0.0/16' // Each node gets a /24, so there can be 256 nodes.
      serviceCidr: '10.245.0.0/16'
      dnsServiceIP: '10.245.0.10'
      loadBalancerSku: 'standard'
      // A NAT gateway would depend on a single zone. One address gives each of up to 50 nodes 1 024 ports for outbound connections.
      outboundType: 'loadBalancer'
      loadBalancerProfile: { managedOutboundIPs: { count: 1 } }
    }
    addonProfiles: {
      azureKeyvaultSecretsProvider: {
        enabled: true
        config: { enableSecretRotation: 'true', rotationPollInterval: '2m' }
      }
      omsagent: {
        enabled: true
        config: { logAnalyticsWorkspaceResourceID: logsId, useAADAuth: 'true' }
      }
    }
    azureMonitorProfile: { metrics: { enabled: true } }
    workloadAutoScalerProfile: { keda: { enabled: true } }
    // The application routing add-on with the class approuting-istio, and without its NGINX.
    ingressProfile: entrance
      ? {
          gatewayAPI: { installation: 'Standard' }
          webAppRouting: {
            enabled: true
            nginx: { defaultIngressControllerType: 'None' }
            gatewayAPIImplementations: { appRoutingIstio: { mode: 'Enabled' } }
          }
        }
      : null
    agentPoolProfiles: [
      {
        name: 'system'
        mode: 'System'
        osType: 'Linux'
        vmSize: system.size
        orchestratorVersion: kubernetesVersion
        vnetSubnetID: subnetId
        enableAutoScaling: true
        count: system.min
        minCount: system.min
        maxCount: system.max
        ...(isTrial
          ? { osDiskSizeGB: 64 }
          : { availabilityZones: ['1', '2', '3'], nodeTaints: ['CriticalAddonsOnly=true:NoSchedule'] })
      }
    ]
  }

  // Upgrades drain nodes, and the peers of a drained gateway must reconnect. So they run once a week, at night in Europe.
  resource upgrades 'maintenanceConfigurations' = [
    for schedule in ['aksManagedAutoUpgradeSchedule', 'aksManagedNodeOSUpgradeSchedule']: {
      name: schedule
      properties: {
        maintenanceWindow: {
          schedule: { weekly: { intervalWeeks: 1, dayOfWeek: 'Tuesday' } }
          startTime: '01:00'
          utcOffset: '+00:00'
          durationHours: 6
        }
      }
    }
  ]
}

resource operators 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for role in [roles.clusterUser, roles.clusterAdmin]: {
    scope: cluster
    name: guid(cluster.id, operator.id, role)
    properties: {
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', role)
      principalId: operator.id
      principalType: operator.type
    }
  }
]

// Logs who was authenticated by Entra ID and what they changed. postgres.bicep explains the API version.
// These logs grow even while the cluster is idle, and are billed by their size.
#disable-next-line use-recent-api-versions
resource audit 'Microsoft.Insights/diagnosticSettings@2021-05-01-preview' = if (!isTrial) {
  scope: cluster
  name: 'audit'
  properties: {
    workspaceId: logsId
    logs: [for category in ['guard', 'kube-audit-admin']: { category: category, enabled: true }]
  }
}

output name string = cluster.name
output issuer string = cluster.properties.oidcIssuerProfile.issuerURL
output kubeletPrincipalId string = cluster.properties.identityProfile.kubeletidentity.objectId
