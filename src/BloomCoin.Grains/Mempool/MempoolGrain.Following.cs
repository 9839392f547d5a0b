using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Storage;

namespace BloomCoin.Grains.Mempool;

// Follows the best chain, removes expired transactions and announces those of clients again.
internal sealed partial class MempoolGrain
{
    /// <summary>The number of transactions that one write deletes. Payments wait for that write, and take turns with the next ones.</summary>
    public const int DeletedAtOnce = 500;

    /// <summary>The transactions that blocks have removed from the pool, and that the store still has. After a crash, <see cref="Recovery"/> deletes them.</summary>
    private readonly Queue<Hash256> _decided = new();

    private IChainGrain Writer => field ??= GrainFactory.GetGrain<IChainGrain>(0);

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        await StoreFailures.Translated(() => _fence.TakeOver(this, "mempool", cancellationToken, CompareWithStore));

        // The timer's first tick loads the stored transactions, which can take longer than an activation may.
        this.RegisterGrainTimer(Upkeep, new GrainTimerCreationOptions(TimeSpan.Zero, _limits.Upkeep) { KeepAlive = true });
        _shown = _metrics.Show(() => (_pool, _waiting));
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _shown?.Dispose();
        return Task.CompletedTask;
    }

    public Task OnTip() => InBackground(CatchUp);

    private Task Upkeep(CancellationToken stopping) => InBackground(async () =>
    {
        var tip = await CatchUp();
        await RemoveExpired();
        if (_rebroadcast.IsDue()) AnnounceAgain();
        return tip;
    });

    /// <summary>Runs when the store answers again after a failure.</summary>
    private Task CompareWithStore(CancellationToken stopping) => InTurn(() =>
    {
        _poolTip = null;
        return CatchUp();
    });

    /// <summary>Runs work for which nobody waits, so that no caller would see an exception. The next call or the next tick tries again.</summary>
    private async Task InBackground<T>(Func<Task<T>> work)
    {
        try
        {
            await InTurn(work);
        }
        catch (Exception exception)
        {
            _log.MempoolFellBehind(exception);
        }
    }

    /// <summary>
    /// Brings the pool to the current tip and returns that. Costs at most one grain call while the tip is unchanged, and two queries for each new tip while
    /// the pool is empty.
    /// </summary>
    private async Task<ChainTip> CatchUp()
    {
        var known = _local.End?.Tip ?? await Writer.GetTip();
        if (_poolTip is { } current && current.Hash == known.Hash) return current;

        // The store's tip may be newer. All outputs are read from this state or a later one, so none is reported as immature that has matured.
        var tip = await _chain.ReadTip() ?? known;
        if (tip.Hash != known.Hash && await _chain.FindHeader(known.Hash) is null)
            throw new StoreUnavailableException("the store has lost the newest blocks; within seconds, the chain stores them again or continues without them");

        var before = _poolTip;
        _poolTip = null;   // an exception below leaves the pool to be rebuilt
        if (before is null || (await _store.ReadUndone(1)).Count > 0) await Rebuild(tip);
        else if (_pool.Count > 0 && before.Hash != tip.Hash) await Advance(before, tip);

        _refused.Clear();
        _orphans.Clear();
        _poolTip = tip;
        _loaded.TrySetResult();
        return tip;
    }

    private async Task Rebuild(ChainTip tip)
    {
        _decided.Clear();   // a reorganisation can have made them valid again
        (_pool, var storedAgain) = await _recovery.Run(tip.Height + 1, previous: _pool);
        if (_pool.Count > 0) _log.MempoolRecovered(_pool.Count, tip.Height);
        if (storedAgain > 0) _log.TransactionsStoredAgain(storedAgain);
    }

    /// <summary>Removes the transactions that the new blocks contain, and those that conflict with the blocks.</summary>
    private async Task Advance(ChainTip from, ChainTip to)
    {
        if (await _connected.Find(from, to) is not { } blocks)
        {
            await Rebuild(to);
            return;
        }

        var isDeleting = _decided.Count > 0;
        await foreach (var block in _connected.Read(blocks))
        {
            foreach (var transaction in block.Transactions.Where(one => !one.IsCoinbase))
            {
                Confirm(transaction);
                _traces.Confirmed(transaction.Id, block.Hash);
            }
        }

        if (!isDeleting && _decided.Count > 0) InBackground(DeleteDecided).Ignore();
    }

    private void Confirm(Transaction transaction)
    {
        if (_pool.Confirm(transaction.Id)) _decided.Enqueue(transaction.Id);
        else foreach (var lost in transaction.Inputs.SelectMany(input => RemoveSpender(input.Spends))) _decided.Enqueue(lost);
    }

    /// <summary>Deletes the next decided transactions from the store, and waits for another turn if some are left.</summary>
    private async Task<int> DeleteDecided()
    {
        var some = new List<Hash256>();
        while (some.Count < DeletedAtOnce && _decided.TryDequeue(out var txid)) some.Add(txid);
        await Delete(some);
        if (_decided.Count > 0) InBackground(DeleteDecided).Ignore();
        return some.Count;
    }

    private IEnumerable<Hash256> RemoveSpender(OutPoint output) =>
        _pool.FindSpender(output) is { } rival ? _admission.Lost.Add(_pool.Remove(rival.Id), output).Select(one => one.Id) : [];

    private async Task RemoveExpired()
    {
        var oldest = _time.GetUtcNow() - _limits.Expiry;
        var expired = _pool.BestFirst.Where(held => held.Received <= oldest).Select(held => held.Id).ToList();
        if (expired.Count == 0) return;
        _log.TransactionsExpired(expired.Count);
        await Delete([.. expired.SelectMany(id => _pool.Remove(id).Select(one => one.Id))]);
    }

    private async Task Delete(List<Hash256> removed)
    {
        try
        {
            if (removed.Count > 0) await _store.Change(_fence.Epoch, new MempoolChange([], removed, []));
        }
        catch
        {
            _poolTip = null;
            throw;
        }
    }

    private void AnnounceAgain()
    {
        var local = Txids(_pool.ParentsFirst.Where(held => held.IsLocal && IsRelayed(held)).Take(MaxInventory));
        if (local.Length > 0) _gateways.PushTransactions(new TransactionNews(local, null, Again: true));
    }
}

/// <summary>
/// Schedules the repeated announcements of clients' transactions at random times, so that their timing reveals less about the sender.
/// </summary>
internal sealed class Rebroadcast(TimeSpan every, TimeProvider time, Random random)
{
    /// <summary>The largest deviation from the mean interval, as a fraction of it.</summary>
    private const double Jitter = 0.25;

    private long _last = time.GetTimestamp();
    private TimeSpan _pause = Next(every, random);

    /// <summary>Returns true once for each announcement that is due.</summary>
    public bool IsDue()
    {
        if (time.GetElapsedTime(_last) < _pause) return false;
        (_last, _pause) = (time.GetTimestamp(), Next(every, random));
        return true;
    }

    private static TimeSpan Next(TimeSpan every, Random random) => every * (1 - Jitter + (2 * Jitter * random.NextDouble()));
}
