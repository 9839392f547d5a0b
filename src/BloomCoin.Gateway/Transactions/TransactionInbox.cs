using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Transactions;

/// <summary>
/// Collects the transactions of all peers and submits them to the mempool in batches. A batch costs one grain call and one write, and its
/// signatures are checked on all cores.
/// </summary>
internal sealed class TransactionInbox(GatewayContext context, TransactionRequests requests) : IDisposable
{
    /// <summary>The number of transactions for which a batch waits. It takes more if more are pending, up to the maximum.</summary>
    public const int Enough = 100, MaxBatch = 500;

    /// <summary>The size at which a batch is full, in bytes. Its last transaction may exceed it.</summary>
    public const int MaxBatchBytes = 1024 * 1024;

    /// <summary>The maximum number of pending transactions. Further ones are dropped; they are requested or announced again later.</summary>
    public const int MaxWaiting = 2000;

    /// <summary>The same for trusted peers. A dropped transaction would wait until the sealer that has it seals.</summary>
    public const int MaxWaitingTrusted = 20_000;

    /// <summary>The maximum size of the pending transactions: eight batches.</summary>
    public const int MaxWaitingBytes = 8 * MaxBatchBytes;

    private readonly Lock _lock = new();
    private readonly Queue<Arrival> _waiting = new();
    private readonly Signal _arrived = new();
    private readonly OncePerMinute _logDropped = new(context.Time);
    private TaskCompletionSource _full = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _bytes;
    private long _dropped, _logged;

    /// <summary>The pending transactions and their size.</summary>
    public (int Count, int Bytes) Waiting
    {
        get
        {
            lock (_lock) return (_waiting.Count, _bytes);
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

    /// <summary>Adds a transaction. Returns false if too many are pending and it was dropped.</summary>
    public bool TryAdd(PeerSession session, Transaction transaction)
    {
        lock (_lock)
        {
            var limit = session.IsTrusted ? MaxWaitingTrusted : MaxWaiting;
            if (_waiting.Count >= limit || _bytes + transaction.Bytes.Length > MaxWaitingBytes)
            {
                _dropped++;
                return false;
            }

            _waiting.Enqueue(new Arrival(session, transaction));
            _bytes += transaction.Bytes.Length;
            if (_waiting.Count >= Enough || _bytes >= MaxBatchBytes) _full.TrySetResult();
        }

        _arrived.Set();
        return true;
    }

    public async Task Run(CancellationToken stopping)
    {
        var pace = new BatchPace(context.Time);
        while (true)
        {
            await _arrived.Wait(stopping);
            if (Waiting.Count == 0) continue;   // they were part of the last batch
            await Task.WhenAny(_full.Task, Task.Delay(pace.Begin(), context.Time, stopping));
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
            var report = await context.Grains.GetGrain<IMempoolGrain>(0).Submit(
                TransactionBatch.Of(batch.Select(arrival => arrival.Transaction.Bytes)), sources.Count == 1 ? sources[0] : Guid.Empty);
            foreach (var (arrival, verdict) in batch.Zip(report.Verdicts))
            {
                var txid = arrival.Transaction.Id.ToArray();
                if (verdict.Outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld or SubmitOutcome.Confirmed) requests.Complete(txid);
                else requests.Retry(txid, isInvalid: verdict.Outcome == SubmitOutcome.Invalid);
                if (verdict.Outcome == SubmitOutcome.Accepted) arrival.Session.Merits.BroughtTransaction();
                if (verdict.HasBadSignature) arrival.Session.Note(PeerEvent.ProtocolViolation, 1);
            }

            context.Log.TransactionsJudged(batch.Count, report.Verdicts.Count(verdict => verdict.Outcome == SubmitOutcome.Accepted));
        }
        catch (Exception exception)
        {
            span.Fail(exception);
            context.Log.MempoolUnavailable(exception);
            foreach (var arrival in batch) requests.Retry(arrival.Transaction.Id.ToArray(), isInvalid: false);
        }

        return true;
    }

    public void Dispose() => _arrived.Dispose();

    private List<Arrival> TakeBatch()
    {
        var batch = new List<Arrival>();
        lock (_lock)
        {
            for (var bytes = 0; batch.Count < MaxBatch && bytes < MaxBatchBytes && _waiting.TryDequeue(out var arrival);)
            {
                batch.Add(arrival);
                bytes += arrival.Transaction.Bytes.Length;
                _bytes -= arrival.Transaction.Bytes.Length;
            }

            if (_full.Task.IsCompleted && _waiting.Count < Enough && _bytes < MaxBatchBytes)
                _full = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        return batch;
    }

    private void LogDropped()
    {
        var dropped = Dropped;
        if (dropped == _logged || !_logDropped.TryTake()) return;
        context.Log.TransactionsDropped(dropped - _logged, MaxWaiting);
        _logged = dropped;
    }

    private readonly record struct Arrival(PeerSession Session, Transaction Transaction);
}

/// <summary>
/// The answer to GET_TX: one TX for each txid in the mempool or among the rivals of its transactions, then NOT_FOUND for the rest (spec/wire-protocol 5).
/// Transactions are read in pieces of 1 MiB as the peer takes them.
/// </summary>
/// <param name="Peer">The peer.</param>
/// <param name="Rivals">The rivals of pending transactions.</param>
/// <param name="Txids">1 to 1000 txids of 32 bytes.</param>
internal sealed record TransactionsAnswer(PeerTransactions Peer, RivalTransactions Rivals, byte[] Txids) : IAnswer
{
    private const int PieceBytes = 1024 * 1024;

    public async Task Send()
    {
        var session = Peer.Session;
        var mempool = session.Context.Grains.GetGrain<IMempoolGrain>(0);
        var missing = new List<byte>();
        for (var offset = 0; offset < Txids.Length && session.Connection.IsOpen;)
        {
            await session.Connection.WaitForRoom();
            if (await session.Answers.Fetch(() => mempool.Find(Txids[offset..], PieceBytes)) is not { } answer)
            {
                missing.AddRange(Txids[offset..]);   // tells the peer at once to request them from others
                break;
            }

            var absent = Hash256.Split(answer.Missing).ToHashSet();
            var found = answer.Found.Split();
            for (var (asked, next) = (0, 0); asked < answer.Answered; asked++)
            {
                var txid = Txids.AsMemory(offset + (asked * Hash256.Length), Hash256.Length);
                var id = new Hash256(txid.Span);
                if ((absent.Contains(id) ? Rivals.Find(id) : found[next++]) is not { } transaction || !await TrySend(txid, transaction)) missing.AddRange(txid.Span);
            }

            offset += answer.Answered * Hash256.Length;
        }

        if (missing.Count > 0) session.Send(new NotFoundMessage(MessageType.Tx, new HashList(missing.ToArray())));
    }

    /// <summary>Sends a transaction. Returns false if it is too long for TX, which can happen when a reorganisation returns it from a block.</summary>
    private async Task<bool> TrySend(ReadOnlyMemory<byte> txid, ReadOnlyMemory<byte> transaction)
    {
        if (transaction.Length > TxMessage.MaxLength) return false;
        await Peer.Session.Connection.WaitForRoom();
        Peer.Session.Send(new TxMessage(transaction.Span));
        Peer.Known.Add(txid.Span);
        return true;
    }
}

/// <summary>The answer to an empty MEMPOOL: the txids with the highest fee rates, at most 5000 (spec/wire-protocol 2).</summary>
internal sealed record InventoryAnswer(PeerTransactions Peer) : IAnswer
{
    public async Task Send()
    {
        var session = Peer.Session;
        await session.Connection.WaitForRoom();
        var mempool = session.Context.Grains.GetGrain<IMempoolGrain>(0);
        if (await session.Answers.Fetch(() => mempool.GetInventory(MempoolMessage.MaxCount)) is not { } txids) return;
        session.Send(new MempoolMessage(new HashList(txids)));
        foreach (var txid in Hash256.Split(txids).Take(TransactionPeer.MaxKnown)) Peer.Known.Add(txid);
    }
}
