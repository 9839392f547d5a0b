using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using BloomCoin.Peering;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace BloomCoin.Grains.Hosting;

/// <summary>The metrics of the cluster's membership, as this silo sees it.</summary>
internal sealed class ClusterMetrics : ISiloStatusListener
{
    private readonly ConcurrentDictionary<SiloAddress, SiloStatus> _active = new();
    private readonly IMembershipTable _table;
    private long _lost;

    public ClusterMetrics(IMeterFactory meters, ISiloStatusOracle silos, ISiloMetadataCache metadata, IMembershipTable table)
    {
        _table = table;
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge(
            "bloom.cluster.silos",
            () =>
            {
                var active = silos.GetApproximateSiloStatuses(onlyActive: true).Keys.ToLookup(silo => metadata.RolesOf(silo));
                return Enum.GetValues<SiloRoles>().Select(
                    roles => new Measurement<int>(active[roles].Count(), new KeyValuePair<string, object?>("roles", roles.ToString())));
            },
            "{silo}",
            "Silos that this silo considers alive. The silos disagree during a network partition. Labels: roles.");
        meter.CreateObservableCounter(
            "bloom.cluster.silos_lost", () => Interlocked.Read(ref _lost), "{silo}",
            "Other silos that were declared dead without having been stopped. Every silo counts them, so take the maximum.");
        silos.SubscribeToSiloStatusEvents(this);
        foreach (var (silo, status) in silos.GetApproximateSiloStatuses(onlyActive: true)) _active[silo] = status;
    }

    public void SiloStatusChangeNotification(SiloAddress updatedSilo, SiloStatus status)
    {
        if (status == SiloStatus.Active) _active[updatedSilo] = status;

        // The first notifications can be older than the constructor's view, so an active silo can still be reported as joining.
        if (!status.IsTerminating() || !_active.TryRemove(updatedSilo, out _)) return;
        if (status != SiloStatus.ShuttingDown) CountIfLost(updatedSilo, status).Ignore();
    }

    /// <summary>
    /// Counts a silo that has ended without the announcement of a graceful stop. A quick stop can overtake its announcement, so the table
    /// decides: it names the silo that has declared the death, and a stopped silo declares its own.
    /// </summary>
    private async Task CountIfLost(SiloAddress silo, SiloStatus status)
    {
        var hasStopped = false;
        try
        {
            var row = (await _table.ReadRowAsync(silo, CancellationToken.None)).TryGet(silo)?.Item1;
            hasStopped = status == SiloStatus.Dead && row?.SuspectTimes?.Exists(vote => vote.Item1.Equals(silo)) == true;
        }
        finally
        {
            if (!hasStopped) Interlocked.Increment(ref _lost);
        }
    }
}
