using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Blocks;

/// <summary>The metrics of the chain. The silo of the chain's writer reports the tip; every silo reports the blocks that it judged.</summary>
internal sealed class ChainMetrics
{
    private readonly HeldHere<(ChainWriter Writer, ChainPace? Pace)> _chain = new();
    private readonly KindCounts<BlockPlace> _blocks = new("branch");
    private readonly KindCounts<RefusalKind> _refusals = new("kind");
    private readonly KindCounts<ForkDepth> _reorganisations = new("depth");

    public ChainMetrics(IMeterFactory meters, TimeProvider time)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.chain.height", () => _chain.Measure(chain => chain.Writer.Tip.Height), "{block}", "Height of the tip.");
        meter.CreateObservableGauge(
            "bloom.chain.tip_age",
            () => _chain.Measure(chain => time.GetUtcNow().ToUnixTimeSeconds() - (double)chain.Writer.Stored.Best.Timestamp), "s",
            "Time since the tip's timestamp, which its miner chose. Negative when the miner's clock is ahead.");
        meter.CreateObservableGauge(
            "bloom.chain.tip_unchanged", () => _chain.Measure(chain => time.GetElapsedTime(chain.Writer.Stored.Since).TotalSeconds), "s",
            "Time since the tip last changed, or since this silo became the chain's writer.");
        meter.CreateObservableGauge("bloom.chain.pace", Paces, "{chain}",
            "1 for the state of a sealed chain. Idle: there is nothing to confirm. Working: a block is due. Stalled: a block, or its "
            + "finality, has been due for ten block times. Labels: state.");
        meter.CreateObservableGauge("bloom.chain.orphans", () => _chain.Measure(chain => chain.Writer.Orphans), "{block}", "Blocks that wait for their parent.");
        meter.CreateObservableCounter("bloom.chain.blocks", () => _blocks.Measure(), "{block}",
            "Blocks stored. Best: on the best chain, also by a reorganisation. Side: on other branches. Labels: branch.");
        meter.CreateObservableCounter("bloom.chain.refusals", () => _refusals.Measure(), "{block}", "Blocks refused. Labels: kind.");
        meter.CreateObservableCounter("bloom.chain.reorganisations", () => _reorganisations.Measure(), "{reorganisation}",
            "Reorganisations, by the number of blocks removed from the best chain. Labels: depth.");
    }

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(ChainWriter writer, Func<ChainPace?> pace) => _chain.Show(() => (writer, pace()));

    public void Stored(int blocks, bool onBest) => _blocks.Add(onBest ? BlockPlace.Best : BlockPlace.Side, blocks);

    public void Refused(RefusalKind kind) => _refusals.Add(kind);

    public void Reorganised(int undone) => _reorganisations.Add(undone switch
    {
        <= 1 => ForkDepth.One,
        2 => ForkDepth.Two,
        <= 6 => ForkDepth.ThreeToSix,
        <= 100 => ForkDepth.SevenToHundred,
        _ => ForkDepth.OverHundred,
    });

    private IEnumerable<Measurement<int>> Paces() => Enum.GetValues<PaceState>()
        .SelectMany(state =>
            _chain.Measure(chain => chain.Pace?.State == state ? 1 : 0, new KeyValuePair<string, object?>("state", state.ToString())));
}

/// <summary>The kind of branch on which a block was stored.</summary>
internal enum BlockPlace
{
    Best,
    Side,
}

/// <summary>The number of blocks that a reorganisation removed from the best chain.</summary>
internal enum ForkDepth
{
    One,
    Two,
    ThreeToSix,
    SevenToHundred,
    OverHundred,
}
