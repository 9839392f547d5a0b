param name string
param location string

@description('The address range of the virtual network: /20 or larger, without overlap with podCidr and serviceCidr in cluster.bicep.')
param addressSpace string

@description('Creates a static public address for peers, which remains when the Kubernetes service is deleted.')
param peerAddress bool
param securityGroups bool
param entrance bool

@description('The ranges from which peers may connect. If empty, everybody may.')
param peerSources string[]

// Azure refuses a rule whose ranges overlap. Two ranges overlap only if one is within the other, so the wider one is enough.
func widen(address string, bits int) string => '${parseCidr('${split(address, '/')[0]}/${bits}').network}/${bits}'
func bitsOf(address string) int => contains(address, '/') ? int(split(address, '/')[1]) : 32
func isWithin(inner string, outer string) bool => bitsOf(outer) < bitsOf(inner) && widen(inner, bitsOf(outer)) == outer
var sources = union(map(peerSources, source => widen(source, bitsOf(source))), [])
var widestSources = filter(sources, inner => empty(filter(sources, outer => isWithin(inner, outer))))

// Pods have addresses outside the virtual network: podCidr in cluster.bicep.
var nodesAndPods = [addressSpace, '10.244.0.0/16']
var withinCluster = {
  access: 'Allow'
  priority: 100
  protocol: '*'
  sourceAddressPrefixes: nodesAndPods
  sourcePortRange: '*'
  destinationAddressPrefixes: nodesAndPods
  destinationPortRange: '*'
}

var customers = {
  name: 'customers'
  properties: {
    access: 'Allow'
    direction: 'Inbound'
    priority: 120
    protocol: 'Tcp'
    sourceAddressPrefix: 'Internet'
    sourcePortRange: '*'
    destinationAddressPrefix: '*'
    destinationPortRanges: ['80', '443']
  }
}

// AKS opens the ports of Services only in its own group, on the nodes' interfaces. Traffic must pass both groups.
resource nodeRules 'Microsoft.Network/networkSecurityGroups@2026-03-01' = if (securityGroups) {
  name: '${name}-nodes'
  location: location
  properties: {
    securityRules: [
      { name: 'cluster-in', properties: { ...withinCluster, direction: 'Inbound' } }
      { name: 'cluster-out', properties: { ...withinCluster, direction: 'Outbound' } }
      {
        name: 'peers'
        properties: {
          access: 'Allow'
          direction: 'Inbound'
          priority: 110
          protocol: 'Tcp'
          ...(empty(peerSources) ? { sourceAddressPrefix: 'Internet' } : { sourceAddressPrefixes: widestSources })
          sourcePortRange: '*'
          destinationAddressPrefix: '*'
          destinationPortRange: '8333'
        }
      }
      ...(entrance ? [customers] : [])
    ]
  }
}

// The default rules admit the virtual network, and nobody from the Internet.
resource privateRules 'Microsoft.Network/networkSecurityGroups@2026-03-01' = if (securityGroups) {
  name: '${name}-private'
  location: location
}

var nodeGroup = securityGroups ? { networkSecurityGroup: { id: nodeRules.id } } : {}
var privateGroup = securityGroups ? { networkSecurityGroup: { id: privateRules.id } } : {}

resource network 'Microsoft.Network/virtualNetworks@2026-03-01' = {
  name: name
  location: location
  properties: {
    addressSpace: { addressPrefixes: [addressSpace] }
  }

  // The subnet needs addresses for nodes only: pods get theirs from the overlay network.
  resource nodes 'subnets' = {
    name: 'nodes'
    properties: { addressPrefix: cidrSubnet(addressSpace, 22, 0), ...nodeGroup }
  }

  resource database 'subnets' = {
    name: 'database'
    dependsOn: [nodes] // Azure changes only one subnet of a network at a time.
    properties: {
      addressPrefix: cidrSubnet(addressSpace, 27, 32)
      ...privateGroup
      // The server archives its log through it. Azure adds it with the server, and a later deployment without it would remove it.
      serviceEndpoints: [{ service: 'Microsoft.Storage' }]
      delegations: [
        {
          name: 'postgres'
          properties: { serviceName: 'Microsoft.DBforPostgreSQL/flexibleServers' }
        }
      ]
    }
  }

  resource endpoints 'subnets' = {
    name: 'endpoints'
    dependsOn: [database]
    properties: { addressPrefix: cidrSubnet(addressSpace, 27, 33), ...privateGroup }
  }
}

module databaseNames 'zone.bicep' = {
  params: {
    zone: '${name}.private.postgres.database.azure.com'
    networkId: network.id
  }
}

module vaultNames 'zone.bicep' = {
  params: {
    zone: 'privatelink${replace(environment().suffixes.keyvaultDns, '.vault.', '.vaultcore.')}'
    networkId: network.id
  }
}

resource address 'Microsoft.Network/publicIPAddresses@2026-03-01' = if (peerAddress) {
  name: '${name}-peers'
  location: location
  sku: { name: 'Standard' }
  zones: ['1', '2', '3']
  properties: { publicIPAllocationMethod: 'Static' }
}

output nodeSubnetId string = network::nodes.id
output databaseSubnetId string = network::database.id
output endpointSubnetId string = network::endpoints.id
output databaseZoneId string = databaseNames.outputs.id
output vaultZoneId string = vaultNames.outputs.id
output peerAddressName string = peerAddress ? address.name : ''
output peerAddress string = peerAddress ? address!.properties.ipAddress : ''
