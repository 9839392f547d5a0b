using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Replica;

/// <summary>Counts the payments that become final, and measures how long they took. No decision depends on it. Thread-safe.</summary>
/// <remarks>
/// The chain reports blocks and finality, and the mempool reports when it had accepted the payments of a block. Either can come first.
/// Times are those of the wall clock, which the mempool stores, so a payment that has waited through a failover counts in full.
/// </remarks>
internal sealed class PaymentFlow(ChainParameters parameters, TimeProvider time)
{
    /// <summary>The number of periods that are kept.</summary>
    public const int Periods = 24;

    /// <summary>The number of periods that <see cref="Vitals.Recent"/> covers, including the current one.</summary>
    private const int RecentPeriods = 5;

    /// <summary>The number of blocks that can wait for finality, and of those whose payments can be timed.</summary>
    private const int MaxOpen = 1024, MaxTimed = 64;

    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly DateTimeOffset _began = time.GetUtcNow();
    private readonly SortedDictionary<long, Counts> _periods = [];
    private readonly RecentMap<Hash256, DateTimeOffset[]> _accepted = new(MaxTimed);
    private readonly RecentMap<Hash256, DateTimeOffset> _finalAt = new(MaxTimed);

    /// <summary>The consecutive blocks at the end of the best chain that are not final yet.</summary>
    private readonly List<(int Height, Hash256 Hash, Hash256 Sealer, int Payments)> _open = [];

    private int _finalHeight;

    /// <summary>The newest period with a timed payment. It is kept for ever, because a quiet network has no other figure.</summary>
    private long? _lastTimed;

    /// <summary>Notes a block that has joined the best chain. Ignores old blocks, because a sync is no flow of payments.</summary>
    public void NoteBlock(int height, Hash256 block, Hash256 sealer, uint timestamp, int payments)
    {
        using var locked = _lock.EnterScope();
        var now = time.GetUtcNow();
        _open.RemoveAll(open => open.Height >= height);
        if (_open.Count > 0 && _open[^1].Height != height - 1) _open.Clear();
        if (height == 0 || _finalAt.TryGetValue(block, out _)) return;
        if (now - DateTimeOffset.FromUnixTimeSeconds(timestamp) > Periods * Period) return;
        if (_open.Count == MaxOpen) _open.RemoveAt(0);
        _open.Add((height, block, sealer, payments));
        CountsAt(now).Blocks++;
        Settle(now);
    }

    /// <summary>Notes the height up to which votes have made the chain final.</summary>
    public void NoteFinal(int height)
    {
        using var locked = _lock.EnterScope();
        _finalHeight = height;
        Settle(time.GetUtcNow());
    }

    /// <summary>Notes when the mempool had accepted those payments of a block that it knew.</summary>
    public void NoteAccepted(Hash256 block, DateTimeOffset[] accepted)
    {
        using var locked = _lock.EnterScope();
        if (_finalAt.TryGetValue(block, out var final)) RecordDelays(accepted, final);
        else _accepted.Set(block, accepted);
    }

    /// <inheritdoc cref="Vitals.Recent" path="/summary"/>
    public FlowPeriod DescribeRecent()
    {
        using var locked = _lock.EnterScope();
        var now = time.GetUtcNow();
        return Describe(NumberOf(now) - RecentPeriods + 1, NumberOf(now), now);
    }

    /// <inheritdoc cref="Vitals.Periods" path="/summary"/>
    public FlowPeriod[] ListPeriods()
    {
        using var locked = _lock.EnterScope();
        var now = time.GetUtcNow();
        var first = Math.Max(NumberOf(_began), NumberOf(now) - Periods);
        var periods = new List<FlowPeriod>();
        if (_lastTimed is { } timed && timed < first) periods.Add(Describe(timed, timed, now));
        for (var number = first; number < NumberOf(now); number++) periods.Add(Describe(number, number, now));
        return [.. periods];
    }

    private static long NumberOf(DateTimeOffset at) => at.UtcTicks / Period.Ticks;

    private static DateTimeOffset StartOf(long number) => new(number * Period.Ticks, TimeSpan.Zero);

    /// <summary>Rounds to two digits of milliseconds, so that a period has at most 90 different delays for each power of ten.</summary>
    private static TimeSpan Round(TimeSpan delay)
    {
        var (milliseconds, unit) = (Math.Max(0, delay.TotalMilliseconds), 1L);
        while (milliseconds >= 100 * unit) unit *= 10;
        return TimeSpan.FromMilliseconds((long)Math.Round(milliseconds / unit) * unit);
    }

    private void Settle(DateTimeOffset now)
    {
        var count = CountFinal();
        foreach (var (_, block, _, payments) in _open.Take(count))
        {
            CountsAt(now).Payments += payments;
            _finalAt.Set(block, now);
            if (_accepted.Remove(block, out var accepted)) RecordDelays(accepted, now);
        }

        _open.RemoveRange(0, count);
    }

    /// <summary>Returns how many of the open blocks are final. Mainnet has no sealers, and its blocks count as final.</summary>
    private int CountFinal()
    {
        if (parameters.Definition is not { } network || _open.Count == 0) return _open.Count;
        var start = _open[0].Height;
        return Confirming.Count(network, start, _open.ConvertAll(open => open.Sealer), _finalHeight)
            .TakeWhile((sealers, i) => sealers > network.SealersAt(start + i).Count / 2).Count();
    }

    private void RecordDelays(DateTimeOffset[] accepted, DateTimeOffset final)
    {
        var delays = CountsAt(final).Delays;
        foreach (var delay in accepted.Select(at => Round(final - at))) delays[delay] = delays.GetValueOrDefault(delay) + 1;
        _lastTimed = NumberOf(final);
    }

    private Counts CountsAt(DateTimeOffset at)
    {
        var number = NumberOf(at);
        if (_periods.TryGetValue(number, out var counts)) return counts;
        foreach (var old in _periods.Keys.Where(other => Math.Abs(other - number) > Periods && other != _lastTimed).ToList())
            _periods.Remove(old);
        return _periods[number] = new();
    }

    private FlowPeriod Describe(long first, long last, DateTimeOffset now)
    {
        var counts = _periods.Where(period => period.Key >= first && period.Key <= last).Select(period => period.Value).ToList();
        var delays = counts.SelectMany(period => period.Delays).OrderBy(delay => delay.Key).ToList();
        var below = delays.Sum(delay => delay.Value) / 2;
        var (start, end) = (StartOf(first), StartOf(last + 1));
        if (start < _began && _began <= now) start = _began;
        return new(start, (end < now ? end : now) - start, counts.Sum(period => period.Blocks), counts.Sum(period => period.Payments))
        {
            Median = delays.Count == 0 ? null : delays.First(delay => (below -= delay.Value) < 0).Key,
            Slowest = delays.Count == 0 ? null : delays[^1].Key,
        };
    }

    private sealed class Counts
    {
        public int Blocks { get; set; }

        public int Payments { get; set; }

        /// <summary>The number of payments by their time until final.</summary>
        public Dictionary<TimeSpan, int> Delays { get; } = [];
    }
}
