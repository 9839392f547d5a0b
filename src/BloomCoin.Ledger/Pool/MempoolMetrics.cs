using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// The metrics of the mempool. The silo that holds the mempool reports its size and its queue; every silo reports the transactions that it judged.
/// </summary>
internal sealed class MempoolMetrics
{
    private readonly HeldHere<(TransactionPool Pool, SubmitQueue Queue)> _held = new();
    private readonly KindCounts<SubmitOutcome> _submitted = new("outcome");
    private readonly KindCounts<Sender> _dropped = new("sender");

    public MempoolMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.mempool.transactions", () => _held.Measure(held => held.Pool.Count), "{transaction}", "Transactions that wait for a block.");
        meter.CreateObservableGauge("bloom.mempool.size", () => _held.Measure(held => held.Pool.Bytes), "By",
            "Memory that pending transactions use.");
        meter.CreateObservableGauge("bloom.mempool.limit", () => _held.Measure(held => held.Pool.MaxBytes), "By",
            "Memory that pending transactions may use.");
        meter.CreateObservableCounter("bloom.mempool.submitted", () => _submitted.Measure(), "{transaction}",
            "Transactions judged. Labels: outcome.");
        meter.CreateObservableGauge(
            "bloom.mempool.queue", () => MeasureQueue(Sender.Client).Concat(MeasureQueue(Sender.Peer)), "{transaction}",
            "Transactions that wait to be judged, from clients of this node (Client) or from peers (Peer). Labels: sender.");
        meter.CreateObservableCounter("bloom.mempool.queue_dropped", () => _dropped.Measure(), "{transaction}",
            "Transactions that were not judged, because too many waited or they had waited too long. Their senders repeat them. "
            + "Labels: sender.");
    }

    /// <summary>Who has sent a transaction to this node.</summary>
    private enum Sender
    {
        Client,
        Peer,
    }

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(Func<(TransactionPool Pool, SubmitQueue Queue)> held) => _held.Show(held);

    public void Judged(SubmitOutcome outcome) => _submitted.Add(outcome);

    public void Dropped(Submission call) => _dropped.Add(call.Source is null ? Sender.Client : Sender.Peer, call.Transactions.Count);

    private IEnumerable<Measurement<int>> MeasureQueue(Sender sender) => _held.Measure(
        held => sender == Sender.Client ? held.Queue.OfClients : held.Queue.OfPeers,
        new KeyValuePair<string, object?>("sender", sender.ToString()));
}
