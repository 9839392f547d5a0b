using BloomCoin.Chain;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Votes;

/// <summary>Notices that the store is too slow for a sealer, by the time that it takes to save votes. Thread-safe.</summary>
/// <remarks>These writes are small, and one quick write ends the report. So a busy moment does not blame the disk.</remarks>
internal sealed class WriteTimes(ChainParameters parameters, TimeProvider time)
{
    /// <summary>The slow writes in a row from which on the store counts as slow.</summary>
    public const int LeastSlow = 8;

    /// <summary>The writes that a sealer must make while the others wait for its block: the parent, two votes, and its own block.</summary>
    private const int WritesPerTurn = 4;

    /// <summary>The time after which a slow write says nothing about the present.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private volatile SlowWrites? _slow;

    private TimeSpan Limit => SealingOrder.GetDelayPerSealer(parameters.Definition!) / WritesPerTurn;

    /// <summary>Makes a write, and notes how long it has taken. One call at a time.</summary>
    public async Task<T> Measure<T>(Func<Task<T>> write)
    {
        var start = time.GetTimestamp();
        var result = await write();
        var (took, before) = (time.GetElapsedTime(start), _slow);
        _slow = took <= Limit ? null
            : new(Math.Min(LeastSlow, (before?.Count ?? 0) + 1), before?.Quickest < took ? before.Quickest : took, time.GetTimestamp());
        return result;
    }

    public void Forget() => _slow = null;

    /// <summary>Says that the disk is slow; null unless it is.</summary>
    public string? Describe() => _slow is { Count: LeastSlow } slow && time.GetElapsedTime(slow.Last) < Lifetime
        ? $"The disk is slow: the database takes at least {slow.Quickest.TotalMilliseconds:0} ms to store a vote, and a sealer needs "
            + $"less than {Limit.TotalMilliseconds:0} ms. Its votes and blocks come late. Check the disk of the database and its load, and "
            + "with PostgreSQL the links to the server and to its standby"
        : null;

    private sealed record SlowWrites(int Count, TimeSpan Quickest, long Last);
}
