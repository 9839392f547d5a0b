param location string
param clusterName string
param metricsId string

@description('The id of an action group that alerts notify. If empty, alerts appear only in the portal.')
param actionGroupId string

// Any other Prometheus reads the same files, so that the alerts are defined once.
var groups = concat(loadYamlContent('../../prometheus/alerts.yml').groups, loadYamlContent('../../prometheus/jobs.yml').groups)
var severities = { critical: 0, warning: 2, info: 3 }

resource alerts 'Microsoft.AlertsManagement/prometheusRuleGroups@2023-03-01' = [
  for group in groups: {
    name: group.name
    location: location
    properties: {
      scopes: [metricsId, resourceId('Microsoft.ContainerService/managedClusters', clusterName)]
      clusterName: clusterName
      interval: 'PT1M'
      rules: [
        for rule in group.rules: {
          alert: rule.alert
          expression: rule.expr
          severity: severities[rule.labels.severity]
          labels: rule.labels
          annotations: rule.annotations
          ...(contains(rule, 'for') ? { for: 'PT${toUpper(rule.for!)}' } : {}) // Azure writes 10m as PT10M.
          actions: empty(actionGroupId) ? [] : [{ actionGroupId: actionGroupId }]
        }
      ]
    }
  }
]
