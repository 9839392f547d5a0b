import { weeklyHour } from 'types.bicep'

param name string
param location string
param login string

@secure()
param password string

@description('The size of the server. Its memory determines the maximum number of connections; see README.md.')
param size string
param hasStandby bool
param tier 'Burstable' | 'GeneralPurpose' | 'MemoryOptimized'
param storageGb int

@description('Copies backups to the paired region. Cannot be changed later, and not every region has a pair.')
param geoRedundantBackup bool
param maintenance weeklyHour?
param subnetId string
param zoneId string
param logsId string

resource server 'Microsoft.DBforPostgreSQL/flexibleServers@2025-08-01' = {
  name: name
  location: location
  sku: { name: size, tier: tier }
  properties: {
    version: '17'
    administratorLogin: login
    administratorLoginPassword: password
    authConfig: { passwordAuth: 'Enabled', activeDirectoryAuth: 'Disabled' }
    storage: { storageSizeGB: storageGb, autoGrow: 'Enabled' }
    backup: { backupRetentionDays: 14, geoRedundantBackup: geoRedundantBackup ? 'Enabled' : 'Disabled' }
    // Azure selects the zones. A failover swaps them, after which zones in the template would no longer match.
    highAvailability: { mode: hasStandby ? 'ZoneRedundant' : 'Disabled' }
    ...(maintenance == null
      ? {}
      : { maintenanceWindow: { customWindow: 'Enabled', dayOfWeek: maintenance!.day, startHour: maintenance!.hour, startMinute: 0 } })
    network: {
      publicNetworkAccess: 'Disabled'
      delegatedSubnetResourceId: subnetId
      privateDnsZoneArmResourceId: zoneId
    }
  }

  resource database 'databases' = {
    name: 'bloomcoin'
    properties: { charset: 'UTF8', collation: 'en_US.utf8' }
  }
}

// The only stable API version of this type, from 2016, lacks category groups.
#disable-next-line use-recent-api-versions
resource logs 'Microsoft.Insights/diagnosticSettings@2021-05-01-preview' = {
  scope: server
  name: 'logs'
  properties: {
    workspaceId: logsId
    logs: [{ category: 'PostgreSQLLogs', enabled: true }]
  }
}

output name string = server.name
output host string = server.properties.fullyQualifiedDomainName
output database string = server::database.name
