param logsName string
param metricsName string
param location string
param retentionDays int
param gbPerDay int?

@description('The logs of containers and Azure services.')
resource logs 'Microsoft.OperationalInsights/workspaces@2026-03-01' = {
  name: logsName
  location: location
  properties: {
    sku: { name: 'PerGB2018' }
    retentionInDays: retentionDays
    ...(gbPerDay == null ? {} : { workspaceCapping: { dailyQuotaGb: gbPerDay } })
  }
}

@description('The metrics of Prometheus. Its query endpoint is public and requires Entra ID, because KEDA\'s add-on cannot use a private one.')
resource metrics 'Microsoft.Monitor/accounts@2025-10-03' = {
  name: metricsName
  location: location
}

output logsId string = logs.id
output metricsId string = metrics.id
output queryEndpoint string = metrics.properties.metrics.prometheusQueryEndpoint
