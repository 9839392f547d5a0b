using 'main.bicep'

// The group of operators in Entra ID: az ad group show --group NAME --query id
param operator = { id: '00000000-0000-0000-0000-000000000001', type: 'Group' }

// The operators' public addresses. 203.0.113.0/24 is reserved for examples and admits nobody.
param operatorAddresses = ['203.0.113.7/32']

param securityGroups = true

// Secrets come from the environment, never from a file.
param postgresPassword = readEnvironmentVariable('POSTGRES_PASSWORD')
param dashboardToken = readEnvironmentVariable('DASHBOARD_TOKEN')

// AKS asks for two system nodes of four cores. The size of an existing pool cannot be changed.
param systemPool = { size: 'Standard_D4ds_v5', min: 2, max: 5 }

// At least one node in each zone. A gateway pod with 1 000 peers uses a small part of a node of this size.
param computePool = { size: 'Standard_D4ds_v5', min: 3, max: 6 }
param gatewayPool = { size: 'Standard_D4ds_v5', min: 3, max: 12 }

param postgresTier = 'GeneralPurpose'
param postgresSize = 'Standard_D4ds_v5'
param postgresStorageGb = 256
param postgresGeoRedundantBackup = false
