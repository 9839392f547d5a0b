using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Transactions;

/// <summary>
/// Collects the transactions of all peers and submits them to the mempool in batches. A batch costs one grain call and one write, and its
/// signatures are checked on all cores.
/// </summary>
/// <remarks>
/// Three lines take turns: trusted and outbound peers, what was requested from strangers, and what they send unasked. While a line is full,
/// nothing more is requested for it, so a backlog waits at the peers.
/// </remarks>
/// <param name="context">What all sessions share.</param>
/// <param name="requests">The requests for announced transactions.</param>
/// <param name="madeRoom">Called after the mempool has judged a batch.</param>
internal sealed class TransactionInbox(GatewayContext context, TransactionRequests requests, Action madeRoom)
{
    /// <summary>The number of transactions for which a batch waits. It takes more if more are pending, up to the maximum.</summary>
    public const int Enough = 100, MaxBatch = 500;

    /// <summary>The size at which a batch is full, in bytes. Its last transaction may exceed it.</summary>
    public const int MaxBatchBytes = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly Line _chosen = new(Bounds.InboxOfOthers);
    private readonly Line _requested = new(Bounds.InboxOfStrangers), _unasked = new(Bounds.InboxOfStrangers);
    private readonly Signal _arrived = new();
    private readonly OncePerMinute _logDropped = new(context.Time);
    private TaskCompletionSource _full = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count, _bytes, _turn;
    private long _dropped, _logged;

    /// <summary>The pending transactions and their size.</summary>
    public (int Count, int Bytes) Waiting
    {
        get
        {
            lock (_lock) return (_count, _bytes);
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
        lock (_lock) return LineOf(peer.Rank, isRequested: true) is { IsFull: false, Bytes: < Bounds.InboxBytes / 2 };
    }

    /// <summary>Adds a transaction. Returns false if too many are pending and it was dropped.</summary>
    public bool TryAdd(PeerSession session, Transaction transaction, bool isRequested = false)
    {
        lock (_lock)
        {
            var line = LineOf(session.Rank, isRequested);
            if ((line.IsFull && !isRequested) || line.Bytes + transaction.Bytes.Length > Bounds.InboxBytes)
            {
                _dropped++;
                return false;
            }

            line.Arrivals.Enqueue(new Arrival(session, transaction));
            Count(line, transaction, 1);
            if (_count >= Enough || _bytes >= MaxBatchBytes) _full.TrySetResult();
        }

        _arrived.Set();
        return true;
    }

    public async Task Run(CancellationToken stopping)
    {
        var pace = new BatchPace(context.Time, context.HasFastBlocks);
        while (true)
        {
            await _arrived.Wait(stopping);
            if (Waiting.Count == 0) continue;   // they were part of the last batch

            if (pace.Begin() is { Ticks: > 0 } wait) await Task.WhenAny(_full.Task, Task.Delay(wait, context.Time, stopping));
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
            var sources = batch.Select(arrival => arrival.Session.Connection.Id).Distinct().ToList();
            var report = await context.Mempool.Submit(
                TransactionBatch.Of(batch.Select(arrival => arrival.Transaction.Bytes)), sources.Count == 1 ? sources[0] : Guid.Empty);
            foreach (var (arrival, verdict) in batch.Zip(report.Verdicts))
            {
                var txid = arrival.Transaction.Id.ToArray();
                if (verdict.Outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld or SubmitOutcome.Confirmed)
                    requests.Complete(txid, isNew: verdict.Outcome == SubmitOutcome.Accepted);
                else requests.Retry(txid, isInvalid: verdict.Outcome == SubmitOutcome.Invalid);
                if (verdict.Outcome == SubmitOutcome.Accepted) arrival.Session.Merits.BroughtTransaction();
                if (verdict.HasBadSignature)
                    arrival.Session.NoteViolation(PeerEvent.ProtocolViolation, $"transaction {txid} has an invalid signature");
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

    private List<Arrival> TakeBatch()
    {
        var batch = new List<Arrival>();
        lock (_lock)
        {
            var line = NextLine();
            for (var bytes = 0; batch.Count < MaxBatch && bytes < MaxBatchBytes && line.Arrivals.TryDequeue(out var arrival);)
            {
                batch.Add(arrival);
                bytes += arrival.Transaction.Bytes.Length;
                Count(line, arrival.Transaction, -1);
            }

            if (_full.Task.IsCompleted && _count < Enough && _bytes < MaxBatchBytes)
                _full = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        return batch;
    }

    private Line LineOf(PeerRank rank, bool isRequested) => rank != PeerRank.Stranger ? _chosen : isRequested ? _requested : _unasked;

    private Line NextLine()
    {
        ReadOnlySpan<Line> lines = [_chosen, _requested, _unasked];
        do _turn = (_turn + 1) % lines.Length;
        while (_count > 0 && lines[_turn].Arrivals.Count == 0);
        return lines[_turn];
    }

    private void Count(Line line, Transaction transaction, int change)
    {
        _count += change;
        _bytes += change * transaction.Bytes.Length;
        line.Bytes += change * transaction.Bytes.Length;
    }

    private void LogDropped()
    {
        var dropped = Dropped;
        if (dropped == _logged || !_logDropped.TryTake()) return;
        context.Log.TransactionsDropped(dropped - _logged, Bounds.InboxOfStrangers);
        _logged = dropped;
    }

    private readonly record struct Arrival(PeerSession Session, Transaction Transaction);

    private sealed class Line(int limit)
    {
        public Queue<Arrival> Arrivals { get; } = new();

        public int Bytes { get; set; }

        public bool IsFull => Arrivals.Count >= limit;
    }
}
