@export()
@description('A pool of nodes: their size, and the limits of the cluster autoscaler.')
type pool = {
  size: string
  @minValue(1)
  min: int
  @maxValue(256)
  max: int
}

@export()
@description('A group, user or service principal in Entra ID, by its object id.')
type principal = {
  id: string
  type: 'Group' | 'User' | 'ServicePrincipal'
}

@export()
@sealed()
@description('An hour of the week in UTC. Day 0 is Sunday.')
type weeklyHour = {
  @minValue(0)
  @maxValue(6)
  day: int
  @minValue(0)
  @maxValue(23)
  hour: int
}
