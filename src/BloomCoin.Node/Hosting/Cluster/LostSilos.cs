namespace BloomCoin.Node.Hosting;

/// <summary>The silos that have ended without a shutdown while this one ran, and that no later silo has replaced. Thread-safe.</summary>
/// <remarks>A silo that joins replaces the lost one of its name, or else the first lost one: a new pod has a new name.</remarks>
internal sealed class LostSilos(IClusterMembershipService membership, TimeProvider time) : BackgroundService
{
    /// <summary>How long a silo is listed. After that time, the smaller cluster counts as intended.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly List<(string Name, long At)> _lost = [];
    private HashSet<SiloAddress> _active = [];

    public IReadOnlyList<string> List()
    {
        using var locked = _lock.EnterScope();
        _lost.RemoveAll(silo => time.GetElapsedTime(silo.At) >= Lifetime);
        return [.. _lost.Select(silo => silo.Name)];
    }

    public void Record(IEnumerable<ClusterMember> members)
    {
        using var locked = _lock.EnterScope();
        var byStatus = members.ToLookup(silo => silo.Status);
        foreach (var silo in byStatus[SiloStatus.Dead].Where(silo => _active.Contains(silo.SiloAddress)))
            _lost.Add((silo.Name, time.GetTimestamp()));
        foreach (var silo in byStatus[SiloStatus.Active].Where(silo => !_active.Contains(silo.SiloAddress) && _lost.Count > 0))
            _lost.RemoveAt(Math.Max(0, _lost.FindIndex(lost => lost.Name == silo.Name)));
        _active = [.. byStatus[SiloStatus.Active].Select(silo => silo.SiloAddress)];
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(stoppingToken)) Record(snapshot.Members.Values);
    }
}
