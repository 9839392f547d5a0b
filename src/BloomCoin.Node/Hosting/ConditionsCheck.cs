using BloomCoin.Grains.Health;
using BloomCoin.Peering;
using BloomCoin.Web.Api;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Node.Hosting;

/// <summary>
/// The conditions of the node as a health check, with one reason per line. A silo is not ready only if a condition prevents its own work. Everything else
/// degrades it: it stays ready, and says why.
/// </summary>
internal sealed class ConditionsCheck(NodeConditions node) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(Judge(node.Active));

    public static HealthCheckResult Judge(IReadOnlyList<NodeCondition> active)
    {
        if (active.Count == 0) return HealthCheckResult.Healthy();
        var status = active.Any(condition => condition.IsHere && condition.Kind.PreventsWork()) ? HealthStatus.Unhealthy : HealthStatus.Degraded;
        return new HealthCheckResult(
            status,
            string.Join('\n', active.Select(condition => condition.PublicText).Distinct(StringComparer.Ordinal)),
            data: new Dictionary<string, object>(StringComparer.Ordinal) { [NodeHealth.ForOperators] = string.Join('\n', active.Select(condition => condition.Text)) });
    }
}
