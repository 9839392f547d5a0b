using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Pool;

/// <summary>Continues the trace of a client's payment until it is final.</summary>
/// <remarks>
/// Payments share a write to the store, and a block. This work belongs to the trace of the first of them, and the others have a span with a link to it.
/// </remarks>
internal sealed class PaymentTraces
{
    /// <summary>The largest number of traces. The oldest are forgotten first, and end with the acknowledgement.</summary>
    // Memory: 4 MB. Tests: PaymentTracesTests.
    public const int Limit = 10_000;

    private readonly RecentMap<Hash256, (string Parent, DateTimeOffset Since)> _pending = new(Limit);

    /// <summary>The traced payments in blocks that are not known to be final, oldest first.</summary>
    private readonly Queue<(Hash256 Txid, Hash256 Block)> _confirmed = new();

    /// <summary>The oldest payment that waits for <see cref="Settle"/>; null if there is none.</summary>
    public (Hash256 Txid, Hash256 Block)? Unsettled => _confirmed.TryPeek(out var oldest) ? oldest : null;

    /// <summary>Adds a span to the trace of a call that was judged, and follows its first accepted transaction.</summary>
    public void Judged(Submission call, IReadOnlyList<CandidateTransaction> judged)
    {
        if (call.Source is not null || call.Trace is not { Recorded: true, Id: { } parent }) return;
        if (judged.FirstOrDefault(one => one.IsAccepted) is not { Transaction.Id: var txid, Received: var received }) return;
        Record("bloom.payment.store", txid, parent, received);
        _pending.Set(txid, (parent, received));
    }

    /// <summary>Returns the span under which the block with these transactions is traced; null if none of them has a trace.</summary>
    public string? OfBlock(IEnumerable<PooledTransaction> chosen) =>
        chosen.Select(one => _pending.TryGetValue(one.Id, out var trace) ? trace.Parent : null)
            .FirstOrDefault(parent => parent is not null);

    /// <summary>Adds a span to the trace of a transaction that is in a block, whichever node has sealed it.</summary>
    public void Confirmed(Hash256 txid, Hash256 block)
    {
        if (!_pending.TryGetValue(txid, out var trace)) return;
        Record("bloom.payment.confirm", txid, trace.Parent, trace.Since, block);
        if (_confirmed.Count < Limit) _confirmed.Enqueue((txid, block));
    }

    /// <summary>Ends the traces of the oldest block if it is final. The payments of an undone block wait for another one.</summary>
    public void Settle(Hash256 block, bool isFinal)
    {
        for (; Unsettled is var (txid, oldest) && oldest == block; _confirmed.Dequeue())
        {
            if (isFinal && _pending.Remove(txid, out var trace)) Record("bloom.payment.final", txid, trace.Parent, trace.Since, block);
        }
    }

    /// <summary>Records a span that ends now, with a link to the current one.</summary>
    private static void Record(string name, Hash256 txid, string parent, DateTimeOffset start, Hash256? block = null)
    {
        ActivityLink[] shared = Activity.Current is { Recorded: true } work ? [new(work.Context)] : [];
        using var span = Instrumentation.Source.StartActivity(name, ActivityKind.Internal, parent, links: shared, startTime: start);
        span?.SetTag("bloom.txid", txid.ToString()).SetTag("bloom.block", block?.ToString());
    }
}
