using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Client;

/// <summary>Reports the node in the health checks of an application.</summary>
public static class NodeHealthCheck
{
    /// <summary>
    /// Adds the check "bloomcoin". It is unhealthy while the node or its database does not answer within three seconds, or while it
    /// reaches another network. It is degraded while the node is not current. Use it for readiness: a restart of the
    /// application does not help the node.
    /// </summary>
    public static IHealthChecksBuilder AddBloomCoinNode(this IHealthChecksBuilder checks, params IEnumerable<string> tags) =>
        checks.AddCheck<Check>("bloomcoin", failureStatus: null, tags);

    private sealed class Check(IBloomClient node, SeparateConnection? connection = null) : IHealthCheck
    {
        private const int Seconds = 3;

        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            if (connection?.IsNeeded() == true && connection.WhyUnconnected() is { } reason) return HealthCheckResult.Unhealthy(reason);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(TimeSpan.FromSeconds(Seconds));
            try
            {
                var (end, sync) = (await node.Chain.GetEnd(limit.Token), await node.Sync.GetStatus(limit.Token));
                await node.Chain.ListBlocks(end.Tip.Height, 1, limit.Token);   // the other two answers come from memory
                var isStalled = end.Pace?.State == PaceState.Stalled;
                return isStalled ? HealthCheckResult.Degraded($"the chain has stalled at height {end.Tip.Height}")
                    : sync.WhyNotCurrent() is { } why ? HealthCheckResult.Degraded(why)
                    : HealthCheckResult.Healthy();
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return HealthCheckResult.Unhealthy($"no answer within {Seconds} s");
            }
            catch (Exception failure) when (Outages.IsOutage(failure))
            {
                return HealthCheckResult.Unhealthy(failure.Message);
            }
        }
    }
}
