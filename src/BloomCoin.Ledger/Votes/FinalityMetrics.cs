using System.Diagnostics.Metrics;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Votes;

/// <summary>The metrics of finality. The silo of the chain's writer reports them, on a network with votes.</summary>
internal sealed class FinalityMetrics
{
    private readonly HeldHere<Voting> _voting = new();
    private readonly Histogram<double> _delay;

    public FinalityMetrics(IMeterFactory meters, ChainParameters parameters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge(
            "bloom.finality.height", () => Measure((voting, _) => voting.Votes.State.Final.Height),
            "{block}", "Height of the final block.");
        meter.CreateObservableGauge(
            "bloom.finality.open",
            () => Measure((voting, network) => DueBlocks.CountOpen(network, voting.Votes.State.Final.Height, voting.Writer.Tip.Height)),
            "{block}", "Blocks above the final one that wait for votes.");
        meter.CreateObservableGauge(
            "bloom.finality.votes", () => Measure((voting, _) => voting.Votes.Voter.Votes), "{vote}", "Votes in memory.");
        _delay = meter.CreateTimes("bloom.finality.delay", "Time from storing a new tip until it is final.");

        IEnumerable<Measurement<int>> Measure(Func<Voting, NetworkDefinition, int> read) =>
            _voting.Value is { } voting && parameters.Definition is { HasVotes: true } network ? [new(read(voting, network))] : [];
    }

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(Voting voting) => _voting.Show(() => voting);

    public void RecordDelay(TimeSpan delay) => _delay.Record(delay.TotalSeconds);
}
