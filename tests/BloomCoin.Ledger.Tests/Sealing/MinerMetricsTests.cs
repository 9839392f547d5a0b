using BloomCoin.Abstractions;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>Miners share their counters and have one coherence label each; arbitrary grain keys create no labels.</summary>
public sealed class MinerMetricsTests : IDisposable
{
    private readonly TestMeters _meters = new();
    private readonly MinerMetrics _metrics;

    public MinerMetricsTests() => _metrics = new MinerMetrics(_meters);

    [Fact]
    public void Counters_sum_over_all_miners_and_continue_when_a_miner_returns()
    {
        _metrics.Of(MinerName.Of(0)).Ran(100, 0.5);
        _metrics.Of(MinerName.Of(1)).Ran(20, 0.25);
        _metrics.Of(MinerName.Of(0)).Ran(3, 0.75);
        _metrics.Of(MinerName.Of(1)).Bloomed();
        _metrics.Of(MinerName.Of(1)).Sealed();
        _metrics.Of(MinerName.Of(1)).Merged();
        _metrics.Of(MinerName.Of(1)).Waited(SealWait.Votes, TimeSpan.FromSeconds(1.5));
        var shown = ShownMetrics.Of(_meters);
        Assert.Equal((1.5, 0), (shown.Find("bloom.miner.wait", "waits_for=Votes"), shown.Find("bloom.miner.wait", "waits_for=Turn")));
        Assert.Equal(123, shown.Find("bloom.miner.rounds"));
        Assert.Equal((1, 1, 1), (shown.Find("bloom.miner.blooms"), shown.Find("bloom.miner.blocks"), shown.Find("bloom.miner.merges")));
        Assert.Equal((0.75, 0.25), (shown.Find("bloom.miner.coherence", "miner=0"), shown.Find("bloom.miner.coherence", "miner=1")));
    }

    [Fact]
    public void A_stopped_miner_reports_its_counters_but_no_coherence()
    {
        var miner = _metrics.Of(MinerName.Of(3));
        miner.Ran(100, 0.5);
        miner.Stopped();
        var shown = ShownMetrics.Of(_meters);
        Assert.Null(shown.Find("bloom.miner.coherence", "miner=3"));
        Assert.Equal(100, shown.Find("bloom.miner.rounds"));
    }

    [Fact]   // every client can call a miner grain with any key
    public void Miners_with_other_keys_share_one_label()
    {
        for (var number = 0; number < 100; number++) _metrics.Of($"miner:x{number}").Ran(1, 0.5);
        _metrics.Of(MinerName.Of(64)).Ran(1, 0.5);
        Assert.Equal(["bloom.miner.coherence miner=other"], ShownMetrics.Of(_meters).Series.Where(series => series.StartsWith("bloom.miner.coherence", StringComparison.Ordinal)));
        Assert.Equal(101, ShownMetrics.Of(_meters).Find("bloom.miner.rounds"));
    }

    public void Dispose() => _meters.Dispose();
}
