using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

// Follows the best chain, and removes expired transactions.
internal sealed partial class Mempool
{
    /// <summary>The number of transactions that one write deletes. Payments wait for that write, and take turns with the next ones.</summary>
    public const int DeletedAtOnce = 500;

    /// <summary>
    /// The most changes of the tip that wait with their blocks in memory. If older ones were dropped, the pool reads the store.
    /// </summary>
    private const int MaxChanges = 8;

    /// <summary>The transactions that blocks have removed from the pool, and that the store still has. After a crash, <see cref="Recovery"/> deletes them.</summary>
    private readonly Queue<Hash256> _decided = new();

    /// <summary>The claims of new blocks' transactions that the pool did not hold. Only the store knows their payers.</summary>
    private readonly List<ClaimRow> _foreignClaims = [];

    /// <summary>The first inputs of new blocks' records of signers. The signers of their owners may have changed.</summary>
    private readonly List<OutPoint> _recordInputs = [];

    /// <summary>The changes of the tip that the pool has not followed yet, oldest first.</summary>
    private readonly ConcurrentQueue<TipChange> _changes = new();

    /// <summary>
    /// The lowest fork of the reorganisations that the pool has not followed yet; null if there are none. Votes can return the chain to the
    /// pool's tip, although outputs were read from another branch meanwhile.
    /// </summary>
    private int? _fork;

    /// <summary>The bytes of clients' transactions that blocks have taken since the pool's last tip.</summary>
    private long _taken;

    /// <summary>True if the pool has followed a reorganisation, which may have changed the signers of any address.</summary>
    private bool _mayAllSignersDiffer;

    /// <summary>
    /// The first height of the rule of signers when the pool was last judged. A silo can hear of an amendment after later blocks.
    /// </summary>
    private int? _signersFrom;

    public PaymentTraces Traces => _traces;

    /// <summary>Receives the hash of a new block, and when the pool had accepted those of its transactions that it held.</summary>
    public Action<Hash256, DateTimeOffset[]>? OnConfirmed { get; init; }

    /// <summary>
    /// Receives a change of the tip with its blocks from the chain's writer, on any thread. <see cref="FollowTip"/> applies it.
    /// </summary>
    public void Enqueue(TipChange change)
    {
        _changes.Enqueue(change);
        if (_changes.Count > MaxChanges) _changes.TryDequeue(out _);
    }

    /// <summary>Brings the pool to the chain's tip.</summary>
    /// <param name="readsStore">
    /// Whether to compare it with the store's tip, which is newer while the chain has not announced a block yet.
    /// </param>
    public Task FollowTip(bool readsStore) => InBackground(() => CatchUp(readsStore));

    /// <summary>
    /// Loads the stored transactions if necessary, removes expired ones, and announces those of clients again when that is due.
    /// </summary>
    public Task Upkeep() => InBackground(async () =>
    {
        var tip = await CatchUp();
        await RemoveExpired();
        _rebroadcast.AnnounceOwn(_pool);
        return tip;
    });

    /// <summary>
    /// Announces waiting transactions again, judges the displaced ones again, and makes the deferred writes. Call it once in each block
    /// time.
    /// </summary>
    public async Task Retry()
    {
        if (_network.Definition is not null) _rebroadcast.AnnounceWaiting(_pool);
        if (!_displaced.IsEmpty) await InBackground(ReturnDisplaced);
        if (!_deferred.IsEmpty) await InBackground(_deferred.Flush);
    }

    /// <summary>Rebuilds the pool. Call it when the store answers again after a failure.</summary>
    public Task CompareWithStore() => InTurn(() =>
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
    /// Brings the pool to the current tip and returns that. Needs no query while the chain's writer hands over blocks that extend the
    /// pool's tip. The store is read after a reorganisation, and when the writer runs in another process.
    /// </summary>
    private async Task<ChainTip> CatchUp(bool readsStore = false)
    {
        while (_changes.TryDequeue(out var change))
        {
            if (change.IsExtension && change.Replaced.Hash == _poolTip?.Hash) Extend(change.Blocks);
            else if (change.Undone > 0) _fork = Math.Min(_fork ?? int.MaxValue, change.Fork);
            else readsStore = true;
        }

        if (_poolTip is { } extended) await RemoveInvalidated(extended);
        var known = await _host.ReadTip();
        if (!readsStore && _fork is null && _poolTip is { } current && current.Hash == known.Hash) return current;

        // The store's tip may be newer. All outputs are read from this state or a later one, so none is reported as immature that has matured.
        var tip = await _chain.ReadTip() ?? known;
        if (tip.Hash != known.Hash && await _chain.FindHeader(known.Hash) is null)
            throw new StoreUnavailableException("the store has lost the newest blocks; within seconds, the chain stores them again or continues without them");

        var (before, fork) = (_poolTip, _fork);
        (_poolTip, _fork) = (null, null);   // an exception below leaves the pool to be rebuilt
        if (before is null || !await TryFollow(before, tip, fork)) await Rebuild(tip);

        if (before?.Hash == tip.Hash) return _poolTip = tip;
        return MoveTo(tip);
    }

    private async Task<int> ReturnDisplaced()
    {
        var tip = await CatchUp();
        var candidates = _displaced.Rows.Select(row => CandidateTransaction.ReadStored(row.Bytes, row.Received, row.IsLocal)).ToList();
        var returned = await Admit(candidates, tip, isFromPeers: false);
        _rebroadcast.Announce(returned.Select(one => _pool.Find(one.Transaction!.Id)!));
        await _displaced.Expire(_fence.Epoch);
        return returned.Count;
    }

    private ChainTip MoveTo(ChainTip tip)
    {
        _refused.Clear();
        _orphans.Clear();
        _poolTip = tip;
        _loaded.TrySetResult();
        _drain?.NoteTip(tip.Height, _taken);
        _taken = 0;
        StartJudging();   // batches may have waited for these blocks
        return tip;
    }

    private void Extend(IReadOnlyList<StoredBlock> blocks)
    {
        foreach (var block in blocks) Confirm(block.Block);
        MoveTo(new ChainTip(blocks[^1].Hash, blocks[^1].Height, blocks[^1].Work));
    }

    private async Task Rebuild(ChainTip tip)
    {
        _decided.Clear();   // a reorganisation can have made them valid again
        _foreignClaims.Clear();
        _recordInputs.Clear();
        (_pool, var returned, var storedAgain, var expired) = await _recovery.Run(tip, previous: _pool);
        if (expired > 0) _log.TransactionsExpired(expired);
        if (_pool.Count > 0) _log.MempoolRecovered(_pool.Count, tip.Height);
        if (storedAgain > 0) _log.TransactionsStoredAgain(storedAgain);
        if (returned.Count > 0) _rebroadcast.AnnounceReturned(_pool, returned);
    }

    /// <summary>
    /// Removes the transactions that the new blocks contain or conflict with, and returns those of undone blocks. No other transaction is
    /// judged again, so payments do not wait for the whole pool.
    /// </summary>
    /// <returns>False if the new blocks are too many or have changed again. The pool is then as before.</returns>
    private async Task<bool> TryFollow(ChainTip from, ChainTip to, int? fork)
    {
        if (await _store.ReadUndone(1) is [var lowest]) fork = Math.Min(fork ?? int.MaxValue, lowest.Height - 1);
        if (fork is null && (_pool.Count == 0 || from.Hash == to.Hash)) return true;
        if (await _connected.Find(from, to, fork) is not { } blocks) return false;

        await foreach (var block in _connected.Read(blocks)) Confirm(block);
        _mayAllSignersDiffer |= fork is not null;
        await RemoveInvalidated(to);
        if (fork is not null) _rebroadcast.AnnounceReturned(_pool, await _reorganisation.Run(_pool, to));
        if (to.Height < from.Height) await Remove([.. _pool.BestFirst.Where(held => held.ValidFrom > to.Height + 1)]);
        return true;
    }

    private void Confirm(Block block)
    {
        if (_pool.Count == 0) return;
        var isDeleting = _decided.Count > 0;
        var accepted = new List<DateTimeOffset>();
        foreach (var transaction in block.Transactions.Where(one => !one.IsCoinbase))
        {
            if (_pool.Find(transaction.Id) is { } held)
            {
                accepted.Add(held.Received);
                if (held.IsLocal) _taken += held.Length;
            }

            Confirm(transaction);
            if (SignerRecord.IsIn(transaction)) _recordInputs.Add(transaction.Inputs[0].Spends);
            _traces.Confirmed(transaction.Id, block.Hash);
        }

        if (accepted.Count > 0) OnConfirmed?.Invoke(block.Hash, [.. accepted]);
        if (!isDeleting && _decided.Count > 0) _ = InBackground(DeleteDecided);
    }

    private void Confirm(Transaction transaction)
    {
        if (_pool.Confirm(transaction.Id))
        {
            _decided.Enqueue(transaction.Id);
            return;
        }

        foreach (var lost in transaction.Inputs.SelectMany(input => _admission.RemoveSpender(_pool, input.Spends)))
            _decided.Enqueue(lost.Id);
        if (Mark.Of(transaction) is { } mark) _foreignClaims.Add(new ClaimRow(mark.Name, transaction.Inputs[0].Spends, default));
    }

    /// <summary>Removes the transactions whose claims the new blocks have given to others, and those whose signers have changed.</summary>
    private async Task RemoveInvalidated(ChainTip tip)
    {
        var signersFrom = _network.Definition?.SignersFrom;
        var checksAll = signersFrom != _signersFrom || (_mayAllSignersDiffer && signersFrom is not null);
        var checksSigners = _pool.Count > 0 && (checksAll || (_recordInputs.Count > 0 && signersFrom is not null));
        OutPoint[]? records = checksAll ? null : [.. _recordInputs];
        (_signersFrom, _mayAllSignersDiffer) = (signersFrom, false);
        _recordInputs.Clear();
        if (_foreignClaims.Count == 0 && !checksSigners) return;
        var isDeleting = _decided.Count > 0;
        try
        {
            var claimants = _foreignClaims.Count > 0 ? await _admission.RemoveClaimants(_pool, _foreignClaims) : [];
            var unsigned = checksSigners ? await _admission.RemoveUnsigned(_pool, tip, records) : [];
            foreach (var lost in claimants.Concat(unsigned)) _decided.Enqueue(lost.Id);
        }
        catch
        {
            _poolTip = null;
            throw;
        }
        finally
        {
            _foreignClaims.Clear();
        }

        if (!isDeleting && _decided.Count > 0) _ = InBackground(DeleteDecided);
    }

    /// <summary>Deletes the next decided transactions from the store, and waits for another turn if some are left.</summary>
    private async Task<int> DeleteDecided()
    {
        var some = new List<Hash256>();
        while (some.Count < DeletedAtOnce && _decided.TryDequeue(out var txid))
        {
            if (!_pool.Contains(txid)) some.Add(txid);   // a reorganisation can have returned it
        }

        await Delete(some);
        if (_decided.Count > 0) _ = InBackground(DeleteDecided);
        return some.Count;
    }

    private async Task RemoveExpired()
    {
        var oldest = _time.GetUtcNow() - _limits.Expiry;
        var expired = _pool.BestFirst.Where(held => held.Received <= oldest).ToList();
        if (expired.Count == 0) return;
        _log.TransactionsExpired(expired.Count);
        await Remove(expired);
    }

    /// <summary>Removes transactions and their descendants from the pool and the store.</summary>
    private Task Remove(List<PooledTransaction> invalid) =>
        Delete([.. invalid.SelectMany(held => _pool.Remove(held.Id)).Select(one => one.Id)]);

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
}
