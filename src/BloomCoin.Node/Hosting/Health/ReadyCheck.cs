using BloomCoin.Abstractions;
using BloomCoin.Gateway;
using BloomCoin.Grains.Health;
using BloomCoin.Peering;
using BloomCoin.Web;
using BloomCoin.Web.Api;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Node.Hosting;

/// <summary>
/// Checks that the chain grain answers, and that the gateway, if this process has one, accepts peers. <see cref="StoreWatch"/> checks the store, because a question
/// to a store that hangs would hold up the answer.
/// </summary>
internal sealed class ReadyCheck(IGrainFactory grains, IHostApplicationLifetime lifetime, IServiceProvider services) : IHealthCheck
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Writes the status or, if the node is not ready, one reason per line. A closed node says only whether it is ready.</summary>
    public static Task WriteReason(HttpContext context, HealthReport report)
    {
        context.Response.ContentType = "text/plain; charset=utf-8";
        if (context.RequestServices.GetRequiredService<WebSettings>().IsClosed())
            return context.Response.WriteAsync(
                report.Status == HealthStatus.Unhealthy ? nameof(HealthStatus.Unhealthy) : nameof(HealthStatus.Healthy));
        return context.Response.WriteAsync(report.Status == HealthStatus.Healthy
            ? nameof(HealthStatus.Healthy)
            : string.Join('\n', NodeHealth.ReasonsFor(context, report)));
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (!lifetime.ApplicationStarted.IsCancellationRequested) return HealthCheckResult.Unhealthy("the node is starting");
        if (lifetime.ApplicationStopping.IsCancellationRequested) return HealthCheckResult.Unhealthy("the node is stopping");
        if (services.GetService<GatewayState>() is { IsOpen: false }) return HealthCheckResult.Unhealthy("the gateway does not accept peers: no compute silo answers");
        try
        {
            var tip = await grains.GetGrain<IChainGrain>(0).GetTip().WaitAsync(cancellationToken);
            return HealthCheckResult.Healthy($"height {tip.Height}");
        }
        catch (StoreUnavailableException exception)
        {
            const string Reason = "the chain grain cannot start";
            var details = new Dictionary<string, object>(StringComparer.Ordinal)
            {
                [NodeHealth.ForOperators] = $"{Reason}: {exception.Message}",
            };
            return HealthCheckResult.Unhealthy($"{Reason}, because it cannot use the database", exception, details);
        }
        catch (Exception exception) when (exception is OrleansException or TimeoutException || cancellationToken.IsCancellationRequested)
        {
            return HealthCheckResult.Unhealthy("the chain grain does not answer", exception);
        }
    }
}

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
            data: new Dictionary<string, object>(StringComparer.Ordinal)
            {
                [NodeHealth.ForOperators] = string.Join('\n', active.Select(condition => condition.Text)),
                [NodeHealth.Delays] = active.Where(one => one.Kind.IsSlowness()).Select(one => one.PublicText).ToArray(),
            });
    }
}
