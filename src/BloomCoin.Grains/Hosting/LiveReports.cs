namespace BloomCoin.Grains.Hosting;

/// <summary>The last report of each live silo, for a grain to which the silos report every two seconds. Not thread-safe.</summary>
/// <param name="isDead">Returns whether a silo is known to be dead.</param>
/// <param name="time">The clock.</param>
internal sealed class LiveReports<TReport>(Func<SiloAddress, bool> isDead, TimeProvider time)
    where TReport : class
{
    /// <summary>A silo is removed if it has not reported for this long, which is five regular reports.</summary>
    public static readonly TimeSpan Forgotten = TimeSpan.FromSeconds(10);

    private readonly Dictionary<SiloAddress, (TReport Report, long Heard)> _silos = [];
    private readonly long _born = time.GetTimestamp();

    public IReadOnlyCollection<SiloAddress> Silos => _silos.Keys;

    public IEnumerable<TReport> Reports => _silos.Values.Select(silo => silo.Report);

    /// <summary>The reports, each with the time since it has arrived.</summary>
    public IEnumerable<(TReport Report, TimeSpan Age)> Aged => _silos.Values.Select(silo => (silo.Report, time.GetElapsedTime(silo.Heard)));

    /// <summary>True once every live silo has had the time to report.</summary>
    public bool IsSettled => time.GetElapsedTime(_born) >= Forgotten;

    public TReport? Find(SiloAddress silo) => _silos.GetValueOrDefault(silo).Report;

    /// <summary>Stores a report, and removes silos that are dead or have stopped reporting. Returns whether it has removed any.</summary>
    public bool Record(SiloAddress silo, TReport report)
    {
        _silos[silo] = (report, time.GetTimestamp());
        var before = _silos.Count;
        foreach (var (other, (_, heard)) in _silos)
        {
            if (time.GetElapsedTime(heard) >= Forgotten || isDead(other)) _silos.Remove(other);
        }

        return _silos.Count < before;
    }

    /// <summary>Removes a silo. Returns false if it was unknown.</summary>
    public bool Remove(SiloAddress silo) => _silos.Remove(silo);
}
