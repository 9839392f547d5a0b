using System.Diagnostics.Metrics;
using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Sealing;

/// <summary>The counters of one miner since the start of its silo. Written by the miner, read by the metrics on any thread.</summary>
internal sealed class MinerFigures
{
    private readonly long[] _waitTicks = new long[Enum.GetValues<SealWait>().Length];
    private long _rounds, _blooms, _blocks, _merges;
    private double _coherence = double.NaN;

    public long Rounds => Interlocked.Read(ref _rounds);

    public long Blooms => Interlocked.Read(ref _blooms);

    public long Blocks => Interlocked.Read(ref _blocks);

    public long Merges => Interlocked.Read(ref _merges);

    /// <summary>The coherence r of its oscillators; null while it does not mine on this silo.</summary>
    public double? Coherence => Volatile.Read(ref _coherence) is var coherence && double.IsNaN(coherence) ? null : coherence;

    /// <summary>Returns the ticks for which its blocks have waited for one reason.</summary>
    public long TicksOf(SealWait reason) => Interlocked.Read(ref _waitTicks[(int)reason]);

    public void Waited(SealWait reason, TimeSpan time) => Interlocked.Add(ref _waitTicks[(int)reason], time.Ticks);

    public void Ran(int rounds, double coherence)
    {
        Interlocked.Add(ref _rounds, rounds);
        Volatile.Write(ref _coherence, coherence);
    }

    public void Bloomed() => Interlocked.Increment(ref _blooms);

    public void Sealed() => Interlocked.Increment(ref _blocks);

    public void Merged() => Interlocked.Increment(ref _merges);

    public void Stopped() => Volatile.Write(ref _coherence, double.NaN);
}

/// <summary>The metrics of the miners that are, or were, on this silo.</summary>
internal sealed class MinerMetrics
{
    /// <summary>The largest number of miners in a cluster. Grains with other keys share the label "other".</summary>
    private const int MaxMiners = 64;

    private readonly MinerFigures?[] _miners = new MinerFigures?[MaxMiners + 1];

    public MinerMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableCounter("bloom.miner.rounds", () => Sum(miner => miner.Rounds), "{round}", "Rounds of the oscillators.");
        meter.CreateObservableCounter("bloom.miner.blooms", () => Sum(miner => miner.Blooms), "{bloom}", "Attempts that bloomed.");
        meter.CreateObservableCounter("bloom.miner.blocks", () => Sum(miner => miner.Blocks), "{block}",
            "Mined blocks that became the tip.");
        meter.CreateObservableCounter("bloom.miner.merges", () => Sum(miner => miner.Merges), "{merge}", "Merges that miners adopted.");
        meter.CreateObservableCounter("bloom.miner.wait", Waits, "s", "Time for which the next block has waited. Labels: waits_for.");
        meter.CreateObservableGauge("bloom.miner.coherence", Coherences, "1",
            "Coherence of a miner's own oscillators, while it mines. Labels: miner.");
    }

    /// <summary>Returns the counters of a miner. They continue when its grain returns to this silo.</summary>
    /// <param name="key">The key of the miner's grain.</param>
    public MinerFigures Of(string key)
    {
        var number = Enumerable.Range(0, MaxMiners).FirstOrDefault(number => MinerName.Of(number) == key, MaxMiners);
        return Volatile.Read(ref _miners[number]) ?? Interlocked.CompareExchange(ref _miners[number], new MinerFigures(), null) ?? _miners[number]!;
    }

    private long Sum(Func<MinerFigures, long> of) => _miners.Sum(miner => miner is null ? 0 : of(miner));

    private IEnumerable<Measurement<double>> Waits() =>
        from reason in Enum.GetValues<SealWait>()
        let seconds = TimeSpan.FromTicks(Sum(miner => miner.TicksOf(reason))).TotalSeconds
        select new Measurement<double>(seconds, new KeyValuePair<string, object?>("waits_for", reason.ToString()));

    private IEnumerable<Measurement<double>> Coherences() =>
        from number in Enumerable.Range(0, _miners.Length)
        let coherence = _miners[number]?.Coherence
        where coherence is not null
        let name = number == MaxMiners ? "other" : number.ToString(CultureInfo.InvariantCulture)
        select new Measurement<double>(coherence.Value, new KeyValuePair<string, object?>("miner", name));
}
