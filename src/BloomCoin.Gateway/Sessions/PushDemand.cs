using BloomCoin.Abstractions;

namespace BloomCoin.Gateway.Sessions;

/// <summary>Declines the pushes for which this gateway has no use, and lets features catch up when they get pushes again.</summary>
/// <remarks>A peer is connected a moment before the chain's silo hears of it. What was not pushed in that moment must be fetched.</remarks>
internal sealed class PushDemand(TimeProvider time)
{
    /// <summary>How long a push is still taken after its last use, so that a peer that dials again misses nothing.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(10);

    private readonly List<Demand> _demands = [];

    /// <summary>The pushes that a report has declined, and that no answered report has asked for since.</summary>
    private OptionalPushes _missed;

    /// <summary>Registers a feature's use of a push. Must be called before the first report.</summary>
    /// <param name="kind">The push.</param>
    /// <param name="isUsed">Returns whether the feature needs the push now.</param>
    /// <param name="catchUp">Fetches what the feature has missed. It must not wait.</param>
    public void Add(OptionalPushes kind, Func<bool> isUsed, Action catchUp) => _demands.Add(new Demand(kind, isUsed, catchUp));

    /// <summary>Sends a report with the declined pushes, and returns its answer. Must not run concurrently.</summary>
    public async Task<T> Report<T>(Func<OptionalPushes, Task<T>> send)
    {
        var declined = OptionalPushes.None;
        foreach (var demand in _demands)
        {
            demand.UnusedSince = demand.IsUsed() ? null : demand.UnusedSince ?? time.GetTimestamp();
            if (demand.UnusedSince is { } since && time.GetElapsedTime(since) >= Linger) declined |= demand.Kind;
        }

        _missed |= declined;   // a call that fails may have arrived
        var answer = await send(declined);
        foreach (var demand in _demands.Where(one => (_missed & ~declined).HasFlag(one.Kind))) demand.CatchUp();
        _missed = declined;
        return answer;
    }

    private sealed record Demand(OptionalPushes Kind, Func<bool> IsUsed, Action CatchUp)
    {
        public long? UnusedSince { get; set; }
    }
}
