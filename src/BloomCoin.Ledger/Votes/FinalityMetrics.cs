using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Votes;

/// <summary>The metrics of finality. The silo of the chain's writer reports them, on a network with votes.</summary>
internal sealed class FinalityMetrics
{
    private readonly HeldHere<Voting> _voting = new();
    private readonly HeldHere<SealerActivity> _activity = new();
    private readonly Histogram<double> _delay;

    public FinalityMetrics(IMeterFactory meters, ChainParameters parameters, TimeProvider time)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge(
            "bloom.finality.height", () => Measure((voting, _) => voting.Votes.State.Final.Height),
            "{block}", "Height of the final block, on a network with votes.");
        meter.CreateObservableGauge(
            "bloom.finality.open",
            () => Measure((voting, network) => DueBlocks.CountOpen(network, voting.Votes.State.Final.Height, voting.Writer.Tip.Height)),
            "{block}", "Blocks above the final one that wait for votes; 0 or 1 while all is well.");
        meter.CreateObservableGauge(
            "bloom.finality.votes", () => Measure((voting, _) => voting.Votes.Voter.Votes), "{vote}", "Votes in memory.");
        _delay = meter.CreateTimes("bloom.finality.delay", "Time from storing a new tip until it is final.");
        meter.CreateObservableGauge(
            "bloom.sealer.last_block", () => MeasureSealers(sealer => sealer.LastHeight), "{block}",
            "Height of a sealer's last block, on a network with votes. After a start, the node looks back ten blocks for each sealer. "
            + "Labels: sealer.");
        meter.CreateObservableGauge(
            "bloom.sealer.last_block_age", () => MeasureSealers(sealer => (time.GetUtcNow() - sealer.LastTime)?.TotalSeconds),
            "s", "Time since the timestamp of a sealer's last block. Labels: sealer.");
        meter.CreateObservableGauge(
            "bloom.sealer.vote_delay", () => MeasureSealers(sealer => sealer.VoteDelay?.TotalSeconds),
            "s",
            "Median time from storing a block until a sealer's first vote for it arrives, over the last 20 final blocks. Absent if "
            + "the sealer has missed all. Labels: sealer.");
        meter.CreateObservableGauge(
            "bloom.sealer.missed_ratio", () => MeasureSealers(sealer => sealer.Missed),
            description: "Share of the last 20 final blocks that were final before any vote of a sealer arrived. Such a sealer is "
            + "slower than the quorum, or stopped. Labels: sealer.");

        IEnumerable<Measurement<int>> Measure(Func<Voting, NetworkDefinition, int> read) =>
            _voting.Value is { } voting && parameters.Definition is { HasVotes: true } network ? [new(read(voting, network))] : [];
    }

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(Voting voting) => _voting.Show(() => voting);

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(SealerActivity activity) => _activity.Show(() => activity);

    public void RecordDelay(TimeSpan delay) => _delay.Record(delay.TotalSeconds);

    private IEnumerable<Measurement<double>> MeasureSealers(Func<SealerVitals, double?> read)
    {
        foreach (var sealer in _activity.Value?.ListSealers() ?? [])
        {
            if (read(sealer) is { } value) yield return new(value, new KeyValuePair<string, object?>("sealer", Stall.Short(sealer.Key)));
        }
    }
}
