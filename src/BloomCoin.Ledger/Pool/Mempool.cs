using System.Diagnostics;
using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// Judges, stores and serves the transactions that wait for a block. <see cref="IMempoolGrain"/> documents the public methods.
/// </summary>
/// <remarks>
/// <para>
/// Calls may overlap, but must run on one scheduler, such as that of a reentrant grain. Calls that submit transactions wait in the
/// <see cref="SubmitQueue"/>, and one call at a time changes the pool (<see cref="InTurn{T}"/>). Reads do not wait, so they may show a
/// transaction shortly before it is durable.
/// </para>
/// <para>
/// After a failure of the store, the pool is compared with it (<see cref="Recovery"/>): another writer may have changed the store, or a
/// standby may have taken over that lacks the last transactions.
/// </para>
/// <para>
/// The pool follows the best chain: every submission, every selection for a block, every notification of a new tip and a timer bring it to
/// the current tip first (<see cref="CatchUp"/>), so a lost notification costs nothing but a delay.
/// </para>
/// </remarks>
internal sealed partial class Mempool : IDisposable
{
    /// <summary>The largest number of transactions in one call.</summary>
    private const int MaxBatch = 1000;

    /// <summary>The largest number of txids in one message, and so in one call (spec/wire-protocol 2, MEMPOOL).</summary>
    public const int MaxInventory = 5000;

    /// <summary>The largest number of txids with which a gateway fills its list of announcements.</summary>
    private const int MaxBacklog = 40_000;

    /// <summary>The largest number of transactions that pay one address in one answer.</summary>
    private const int MaxPaying = 500;

    private readonly IMempoolHost _host;
    private readonly IMempoolStore _store;
    private readonly IChainStore _chain;
    private readonly IWriterFence _fence;
    private readonly ChainParameters _network;
    private readonly MempoolLimits _limits;
    private readonly MempoolMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly PoolAdmission _admission;
    private readonly DisplacedTransactions _displaced;
    private readonly DeferredWrites _deferred;
    private readonly Recovery _recovery;
    private readonly Reorganisation _reorganisation;
    private readonly ConnectedBlocks _connected;
    private readonly Rebroadcast _rebroadcast;
    private readonly RefusedTransactions _refused = new();
    private readonly OrphanTransactions _orphans = new();
    private readonly PaymentTraces _traces = new();
    private readonly SubmitQueue _waiting;
    private readonly DrainRate? _drain;
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>Completes when the stored transactions are loaded. Reads wait for it.</summary>
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private TransactionPool _pool;

    /// <summary>The tip at which the pool is valid; null if the pool must be compared with the store.</summary>
    private ChainTip? _poolTip;

    /// <summary>True while <see cref="JudgeWaiting"/> runs.</summary>
    private bool _isJudging;

    public Mempool(
        IMempoolHost host, IMempoolStore store, IWriterFence fence, ICoinStore coins, IChainStore chain, ISignatureChecks signatures,
        VerifiedTransactions verified, ChainParameters network, MempoolLimits limits, MempoolMetrics metrics, TimeProvider time,
        Random random, ILogger log)
    {
        _deferred = new DeferredWrites(store, isOn: network.MinBlockTime is not null);
        store = _displaced = new DisplacedTransactions(_deferred, network, time);
        (_host, _store, _fence, _chain, _limits, _metrics, _time, _log) = (host, store, fence, chain, limits, metrics, time, log);
        (_network, _signersFrom) = (network, network.Definition?.SignersFrom);
        _admission = new PoolAdmission(coins, signatures, verified, network, _displaced, new FormerFeeRate(chain, limits.Expiry, time));
        _recovery = new Recovery(store, fence, _admission, limits, time);
        _reorganisation = new Reorganisation(store, fence, coins, _admission, time);
        _connected = new ConnectedBlocks(chain, network.Heights(ConnectedBlocks.MaxBlocks));
        _rebroadcast = new Rebroadcast(host.Announce, limits.AnnounceAgain, time, random);
        _pool = new TransactionPool(limits.MaxBytes);
        _drain = network.Definition is { } definition ? new DrainRate(definition.BusyBlockTime, time) : null;
        _waiting = new SubmitQueue(time, () => _drain?.GetAllowance(host.FinalHeight) - _pool.LocalLength, StartJudging);
    }

    /// <summary>True while transactions wait for a block. May be read on any thread.</summary>
    public bool HasPayments => _pool.Count > 0;

    /// <summary>The number of blocks that the waiting transactions would fill; 0 on mainnet, for which the node seals none.</summary>
    private double Backlog => _network.Definition is { } network ? (double)_pool.Length / BlockTemplate.CapacityOf(network) : 0;

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable ShowMetrics() => _metrics.Show(() => (_pool, _waiting));

    public void Dispose() => _turn.Dispose();

    /// <summary>Returns the text of <see cref="Peering.ConditionKind.MempoolSaturated"/>; null if the pool keeps up.</summary>
    public string? DescribeSaturation() =>
        _waiting.IsSaturated
            ? "the mempool is saturated: payments arrive faster than they can be checked, stored and put into blocks"
        : Backlog > 2
            ? "the mempool is saturated: more payments wait than two blocks can take, and the highest fee rates go first"
            : null;

    public Task<SubmitReport> Submit(TransactionBatch transactions, Guid? source) => Submit(new Submission(transactions, source));

    /// <summary>Submits the payments of several clients, each of which has sent one. They wait as single payments do.</summary>
    public Task<SubmitReport> SubmitSingles(TransactionBatch transactions) =>
        Submit(new Submission(transactions, source: null) { HasSingles = true });

    public async Task<byte[]> FindUnknown(byte[] txids)
    {
        await _loaded.Task;
        return Hash256.Join([.. Hash256.Split(txids).Take(MaxInventory).Where(id => !_pool.Contains(id) && !_refused.Contains(id))]);
    }

    public async Task<TransactionAnswer> Find(byte[] txids, int maxBytes)
    {
        await _loaded.Task;
        var found = new List<ReadOnlyMemory<byte>>();
        var missing = new List<Hash256>();
        var (answered, length) = (0, 0);
        for (; answered < txids.Length / Hash256.Length && (answered == 0 || length < maxBytes); answered++)
        {
            var txid = new Hash256(txids.AsSpan(answered * Hash256.Length));
            if (_pool.Find(txid) is { } held)
            {
                found.Add(held.Transaction.Bytes);
                length += LengthPrefixed.PrefixLength + held.Length;
            }
            else
            {
                missing.Add(txid);
            }
        }

        return new TransactionAnswer(TransactionBatch.Of(found), answered, Hash256.Join([.. missing]));
    }

    public async Task<byte[]> GetInventory(int count)
    {
        await _loaded.Task;
        var first = _pool.ParentsFirst.Where(held => held.IsRelayed).Take(Math.Clamp(count, 1, MaxBacklog));
        return Hash256.Join([.. first.Select(held => held.Id)]);
    }

    public async Task<MempoolView> List(int count)
    {
        await _loaded.Task;
        return new MempoolView(_pool.Count, _pool.Bytes, _pool.MaxBytes,
        [
            .. _pool.BestFirst.Take(Math.Clamp(count, 1, 1000)).Select(held => new MempoolEntry(
                held.Id, held.Length, held.Fee, held.Received, held.IsLocal, [.. held.Parents.Select(parent => parent.Id)])),
        ]);
    }

    public Task<BlockSelection> SelectForBlock(int maxBytes) => InTurn(async () =>
    {
        var tip = await CatchUp();
        var chosen = _pool.SelectForBlock(maxBytes).ToList();
        var fees = chosen.Aggregate(0UL, (sum, one) => sum + one.Fee);
        return new BlockSelection(tip.Hash, fees, TransactionBatch.Of(chosen.Select(one => one.Transaction.Bytes))) { Trace = _traces.OfBlock(chosen) };
    });

    public async Task<Hash256[]> FindPaying(Hash256 address)
    {
        await _loaded.Task;
        return [.. _pool.FindPaying(address).Take(MaxPaying)];
    }

    public async Task<bool[]> FindContested(Hash256[] txids)
    {
        if (txids.Length > MaxBatch) throw new ArgumentException($"{txids.Length} txids were requested; the limit is {MaxBatch}", nameof(txids));
        await _loaded.Task;
        return Array.ConvertAll(txids, _pool.IsContested);
    }

    private async Task<SubmitReport> Submit(Submission call)
    {
        if (call.Transactions.Count > MaxBatch)
            throw new ArgumentException($"{call.Transactions.Count} transactions were submitted; a call may have {MaxBatch}", nameof(call));

        try
        {
            return await _waiting.Wait(call);
        }
        catch (LimitExceededException)
        {
            _metrics.Dropped(call);
            throw;
        }
    }

    /// <summary>Runs work that changes the pool, or needs it at the current tip, while no other such work runs.</summary>
    private async Task<T> InTurn<T>(Func<Task<T>> work)
    {
        await _turn.WaitAsync();
        try
        {
            return await work();
        }
        finally
        {
            _turn.Release();
            _host.ReportPayments(HasPayments);
        }
    }

    private void StartJudging()
    {
        if (!_isJudging) _ = JudgeWaiting();
    }

    /// <summary>Judges the waiting calls until none is ready.</summary>
    private async Task JudgeWaiting()
    {
        const double HalfBlock = 0.5;   // with a smaller backlog, a pause would only make payments miss the next block
        _isJudging = true;
        while (_waiting.HasReady)
        {
            // DrainRate limits only the batches of clients. A flood from peers would otherwise take the processor from the blocks.
            if (Backlog >= HalfBlock) await _host.WaitForSlowBlocks();
            await InBackground(JudgeNext);
        }

        _isJudging = false;
    }

    /// <summary>Judges the transactions of the next calls together and completes the calls.</summary>
    /// <returns>The number of calls; 0 if all have given up in the meantime.</returns>
    private async Task<int> JudgeNext()
    {
        var calls = _waiting.TakeNext();
        if (calls.Count == 0) return 0;
        var source = calls[0].Source;
        Activity.Current = (calls.FirstOrDefault(call => call.Trace is { Recorded: true }) ?? calls[0]).Trace;   // of a caller, not of the one that has started this loop
        try
        {
            var tip = await CatchUp();
            var now = _time.GetUtcNow();
            var candidates = calls.SelectMany(call => call.Transactions).Select(bytes => CandidateTransaction.ReadNew(bytes, now, isLocal: source is null)).ToList();
            candidates.ForEach(_refused.RefuseForged);
            Announce(await Admit(candidates, tip, isFromPeers: source is not null), calls);
            AnnounceRivals(candidates, source);
            if (source is null) _rebroadcast.AnnounceResubmitted(_pool, candidates);
            foreach (var candidate in candidates) _metrics.Judged(candidate.Verdict!.Outcome);

            var next = 0;
            foreach (var call in calls)
            {
                var judged = candidates.GetRange(next, call.Transactions.Count);
                next += judged.Count;
                _traces.Judged(call, judged);
                call.Report.SetResult(new SubmitReport([.. judged.Select(candidate => candidate.Verdict!)]));
            }
        }
        catch (Exception exception)
        {
            foreach (var call in calls) call.Report.SetException(exception);
        }

        return calls.Count;
    }

    /// <summary>Judges a batch, stores the valid transactions, and judges the orphans that were waiting for them.</summary>
    /// <returns>The accepted transactions, parents before children.</returns>
    private async Task<List<CandidateTransaction>> Admit(List<CandidateTransaction> candidates, ChainTip tip, bool isFromPeers)
    {
        var judged = new List<CandidateTransaction>();
        var evicted = new List<PooledTransaction>();
        try
        {
            for (var batch = candidates; batch.Count > 0;)
            {
                evicted.AddRange(await _admission.Admit(_pool, batch, tip));
                judged.AddRange(batch);
                var parents = batch.Where(candidate => candidate.IsAccepted).Select(candidate => candidate.Transaction!.Id);
                batch = [.. _orphans.TakeChildrenOf(parents).Select(orphan => orphan.Reopen())];
            }

            foreach (var candidate in judged.Where(one => IsHeld(one) && !_pool.Contains(one.Transaction!.Id)))
                candidate.Refuse(new PoolRefusal(SubmitOutcome.FeeTooLow, "the mempool is full, and other transactions of the batch have higher fee rates"));
            var accepted = judged.Where(one => one.IsAccepted).OrderBy(one => _pool.Find(one.Transaction!.Id)!.Arrival).ToList();
            await Save(accepted, evicted);

            // "Already held" acknowledges a transaction that a peer has sent.
            if (!isFromPeers) await _deferred.Flush(judged.Where(IsHeld).Select(one => one.Transaction!.Id));

            foreach (var candidate in judged)
            {
                _refused.Remember(candidate);
                if (isFromPeers && candidate.IsOrphan) _orphans.Add(candidate);
            }

            return accepted;
        }
        catch
        {
            // The pool keeps acknowledged transactions only. Whether the store has these, its next comparison with the pool shows.
            foreach (var candidate in judged.Where(one => one.IsAccepted)) _pool.Remove(candidate.Transaction!.Id);
            _poolTip = null;
            _fence.NoteFailure();
            throw;
        }
    }

    private async Task Save(List<CandidateTransaction> accepted, List<PooledTransaction> evicted)
    {
        if (accepted.Count == 0 && evicted.Count == 0)
        {
            await _fence.Confirm();   // answers such as "already held" and "conflict" are correct only from the newest activation
            return;
        }

        var change = new MempoolChange(accepted.ConvertAll(one => one.ToKept()), evicted.ConvertAll(one => one.Id), []);
        await _store.Change(_fence.Epoch, change);
        if (evicted.Count > 0) _log.TransactionsEvicted(evicted.Count, _pool.Bytes);
    }

    private void Announce(List<CandidateTransaction> accepted, IReadOnlyList<Submission> calls)
    {
        var source = calls[0].Source;
        var senders = calls is [var only]
            ? only.Senders
            : calls.SelectMany(call => call.Senders ?? []).DistinctBy(sender => sender.Key).ToDictionary();
        var txids = Hash256.Join(CollectionsMarshal.AsSpan(accepted.ConvertAll(one => one.Transaction!.Id)));
        var isPushable = _network.MinBlockTime is not null && accepted.Count is > 0 and <= TransactionPushes.MaxBatch
            && accepted.TrueForAll(one => one.Transaction!.Bytes.Length <= TransactionPushes.MaxLength);
        var pushable = isPushable ? TransactionBatch.Of(accepted.Select(one => one.Transaction!.Bytes)) : null;
        foreach (var some in txids.Chunk(MaxInventory * Hash256.Length))
            _host.Announce(new TransactionNews(some, source, Again: false) { Pushable = pushable, Senders = senders });
        var events = txids.Chunk(TransactionsAccepted.MaxTransactions * Hash256.Length).Select(some => new TransactionsAccepted(some));
        _host.Publish([.. events]);
    }

    private static bool IsHeld(CandidateTransaction candidate) =>
        candidate.Verdict!.Outcome is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld;

    /// <summary>
    /// Passes on the first rival of each pending transaction. Otherwise only nodes with a peer that holds the rival would learn that the payment can be lost.
    /// </summary>
    private void AnnounceRivals(List<CandidateTransaction> candidates, Guid? source)
    {
        var rivals = candidates.Where(one => one.IsNewRival).Select(one => one.Transaction!).ToList();
        if (rivals.Count == 0) return;
        _host.Announce(new TransactionNews(Hash256.Join([.. rivals.Select(rival => rival.Id)]), source, Again: false)
        {
            Rivals = TransactionBatch.Of(rivals.Select(rival => rival.Bytes)),
        });
    }
}
