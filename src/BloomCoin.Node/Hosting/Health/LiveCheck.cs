using BloomCoin.Grains.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Node.Hosting;

/// <summary>The only check of /health/live. It fails when a restart of this silo helps, and nothing else does.</summary>
internal sealed class LiveCheck(DeadlockWatch watch) : IHealthCheck
{
    public const string Name = "live";

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(watch.Deadlocked is { } grain
            ? HealthCheckResult.Unhealthy($"the {grain} grain is deadlocked: restart this silo")
            : HealthCheckResult.Healthy());
}
