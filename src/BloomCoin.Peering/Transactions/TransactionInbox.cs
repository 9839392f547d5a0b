using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Peering.Transactions;

/// <summary>
/// Collects the transactions of all peers and submits them to the mempool in batches. A batch costs one grain call and one write, and its
/// signatures are checked on all cores.
/// </summary>
/// <remarks>
/// A batch is what has arrived while the mempool was judging the last one. Nothing waits for a timer, because the node would meanwhile tell
/// clients that it does not know a payment which it has received.
/// Three queues take turns: trusted and outbound peers, what was requested from strangers, and what they send unasked. While a peer's line
/// is full, nothing more is requested from it, so a backlog waits at the peers.
/// </remarks>
/// <param name="context">What the gateway's relays share.</param>
/// <param name="host">The mempool.</param>
/// <param name="requests">The requests for announced transactions.</param>
/// <param name="madeRoom">Called after the mempool has judged a batch.</param>
public sealed class TransactionInbox(IRelayContext context, ITransactionHost host, TransactionRequests requests, Action madeRoom)
{
    /// <summary>The most transactions in a batch.</summary>
    public const int MaxBatch = 500;

    /// <summary>The size at which a batch is full, in bytes. Its last transaction may exceed it.</summary>
    public const int MaxBatchBytes = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly ArrivalQueue _chosen = new(Bounds.InboxOfOthers);
    private readonly ArrivalQueue _requested = new(Bounds.InboxOfStrangers), _unasked = new(Bounds.InboxOfStrangers);
    private readonly Signal _arrived = new();
    private readonly OncePerMinute _logDropped = new(context.Time);
    private int _turn;
    private long _dropped, _logged;

    /// <summary>The pending transactions and their size.</summary>
    public (int Count, int Bytes) Waiting
    {
        get
        {
            lock (_lock) return (_chosen.Count + _requested.Count + _unasked.Count, _chosen.Bytes + _requested.Bytes + _unasked.Bytes);
        }
    }

    /// <summary>The number of transactions dropped since the start because too many were pending.</summary>
    public long Dropped
    {
        get
        {
            lock (_lock) return _dropped;
        }
    }

    /// <summary>Returns whether more transactions may be requested from a peer.</summary>
    public bool HasRoomFor(TransactionPeer peer)
    {
        lock (_lock) return QueueOf(peer.Rank, isRequested: true).HasRoom(peer.Party);
    }

    /// <summary>Adds a transaction. Returns false if too many are pending and it was dropped.</summary>
    public bool TryAdd(TransactionPeer peer, Transaction transaction, bool isRequested = false)
    {
        lock (_lock)
        {
            if (!QueueOf(peer.Rank, isRequested).TryAdd(peer, transaction, isRequested))
            {
                _dropped++;
                return false;
            }
        }

        _arrived.Set();
        return true;
    }

    public async Task Run(CancellationToken stopping)
    {
        while (true)
        {
            await _arrived.Wait(stopping);
            while (await SubmitNext())
            {
            }
        }
    }

    /// <summary>Submits the next batch. Returns false if nothing is pending.</summary>
    public async Task<bool> SubmitNext()
    {
        var batch = TakeBatch();
        LogDropped();
        if (batch.Count == 0) return false;
        using var span = Instrumentation.StartTrace("bloom.transactions.received", ActivityKind.Consumer);
        span?.SetTag("bloom.transactions", batch.Count);
        try
        {
            var source = batch.TrueForAll(arrival => arrival.Peer == batch[0].Peer)
                ? batch[0].Peer.Connection
                : TransactionNews.SeveralConnections;
            var transactions = TransactionBatch.Of(batch.Select(arrival => arrival.Transaction.Bytes));
            var report = await host.Submit(transactions with { Senders = FindSenders(batch) }, source);
            foreach (var (arrival, verdict) in batch.Zip(report.Verdicts))
            {
                var txid = arrival.Transaction.Id.ToArray();
                if (verdict.Outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld or SubmitOutcome.Confirmed)
                    requests.Complete(txid, isNew: verdict.Outcome == SubmitOutcome.Accepted);
                else requests.Retry(txid, isInvalid: verdict.Outcome == SubmitOutcome.Invalid);
                arrival.Peer.OnJudged(arrival.Transaction.Id, verdict);
            }

            madeRoom();
            context.Log.TransactionsJudged(batch.Count, report.Verdicts.Count(verdict => verdict.Outcome == SubmitOutcome.Accepted));
        }
        catch (Exception exception)
        {
            span.Fail(exception);
            context.Log.MempoolUnavailable(exception);
            foreach (var arrival in batch) requests.Postpone(arrival.Transaction.Id.ToArray());
        }

        return true;
    }

    private static Dictionary<Hash256, Hash256>? FindSenders(List<Arrival> batch)
    {
        Dictionary<Hash256, Hash256>? senders = null;
        foreach (var arrival in batch)
        {
            if (arrival.Peer is { Links: not null, Key: { } sealer }) (senders ??= [])[arrival.Transaction.Id] = sealer;
        }

        return senders;
    }

    private List<Arrival> TakeBatch()
    {
        using var locked = _lock.EnterScope();
        if (Waiting.Count == 0) return [];
        ReadOnlySpan<ArrivalQueue> queues = [_chosen, _requested, _unasked];
        do _turn = (_turn + 1) % queues.Length;
        while (queues[_turn].Count == 0);
        return queues[_turn].DequeueBatch(MaxBatch, MaxBatchBytes);
    }

    private ArrivalQueue QueueOf(PeerRank rank, bool isRequested) => rank.IsChosen() ? _chosen : isRequested ? _requested : _unasked;

    private void LogDropped()
    {
        var dropped = Dropped;
        if (dropped == _logged || !_logDropped.TryTake()) return;
        context.Log.TransactionsDropped(dropped - _logged, Bounds.InboxOfStrangers);
        _logged = dropped;
    }
}
