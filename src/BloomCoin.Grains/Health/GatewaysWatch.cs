using BloomCoin.Grains.Hosting;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace BloomCoin.Grains.Health;

/// <summary>Reports a cluster without a gateway. Its compute silos stay ready, and a sealer would go on without any peer.</summary>
internal sealed class GatewaysWatch(ISiloStatusOracle silos, ISiloMetadataCache metadata, SiloConditions conditions, TimeProvider time)
    : BackgroundService
{
    /// <summary>How long a cluster may lack a gateway: while it starts, or while its only gateway restarts.</summary>
    public static readonly TimeSpan Restart = TimeSpan.FromSeconds(30);

    /// <summary>The timestamp since which there has been no gateway; null while there is one.</summary>
    private long? _since;

    private void Check()
    {
        // A silo of unknown roles may be a gateway. Orleans does not ask a silo for its roles if that silo's clock is far behind.
        var hasGateway = silos.GetApproximateSiloStatuses(onlyActive: true).Keys
            .Any(silo => metadata.RolesOf(silo)?.HasFlag(SiloRoles.Gateway) != false);
        _since = hasGateway ? null : _since ?? time.GetTimestamp();
        conditions.Report(ConditionKind.NoGateway, _since is { } since && time.GetElapsedTime(since) >= Restart
            ? "the cluster has no gateway, so it has no peers: start a silo with Bloom:Roles=Gateway"
            : null);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(NodeConditions.Period, time);
        while (await timer.WaitForNextTickAsync(stoppingToken)) Check();
    }
}
