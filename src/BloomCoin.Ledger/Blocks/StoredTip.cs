using BloomCoin.Chain;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Blocks;

/// <summary>The end of the best chain as the writer believes it, and what it does when the store disagrees.</summary>
/// <remarks>
/// The store's tip is authoritative. Another writer can move it, and so can a write of this one whose acknowledgement was lost. A database
/// that was restored, or has failed over to a replica that lagged, can even lose blocks. Used under the writer's lock; properties may be
/// read beside it.
/// </remarks>
internal sealed class StoredTip(
    IChainStore store, Branches branches, IFinality finality, SealerKeys keys, TimeProvider time, ILogger log,
    Func<TipChange, Task> publish)
{
    /// <summary>The last tip that was published.</summary>
    private ChainTip? _published;

    /// <summary>The last blocks that the store has lost, until <see cref="TakeLoss"/> returns them.</summary>
    private StoreLoss? _loss;

    /// <summary>Replaced, never modified, so a reader beside a write sees the old tip or the new one.</summary>
    public Branch Best { get => field ?? throw new InvalidOperationException($"{nameof(Load)} must be called first"); private set; }

    public required NewestBlocks Newest { get; init; }

    public MissingBlocks Missing { get; } = new(store);

    /// <summary>Whether the store may have another tip, because a call has failed. It is read again before anything is decided.</summary>
    public bool IsUncertain { get; set; }

    /// <summary>How often the tip was read from the store. What was judged before a reading may belong to another chain.</summary>
    public long Readings { get; private set; }

    /// <summary>The clock's timestamp of the last change; at first, of the creation of this writer.</summary>
    public long Since { get; private set; } = time.GetTimestamp();

    /// <summary>The number of transactions in the tip; 0 if it has not changed since this writer was created.</summary>
    public int Transactions { get; private set; }

    public async Task Load()
    {
        await Read();
        _published = Best.Tip;
    }

    /// <summary>Returns the blocks that the store has lost since the last call; null if there are none. Thread-safe.</summary>
    public StoreLoss? TakeLoss() => Interlocked.Exchange(ref _loss, null);

    /// <summary>Returns whether the store's tip is still this one.</summary>
    /// <remarks>
    /// If it is, it was during the whole call, and everything that the call has read belongs to this chain. Without votes every new tip is
    /// better than the last, so the store never returns to an earlier one. Votes can take it back there, but only those of the writer with
    /// the newest epoch, which is compared too.
    /// </remarks>
    public Task<bool> MatchesStore() => finality.Fence.IsAt(Best.Tip);

    /// <summary>Publishes a branch that the store has made the best chain.</summary>
    public Task Advance(Branch best, TipChange change)
    {
        Invariant.Assert(best.Hash == change.Blocks[^1].Hash && change.Replaced.Hash == Best.Hash);
        Best = best;
        return Publish(change);
    }

    /// <summary>
    /// Publishes the tip to which votes have moved the store's. It can be lower than before, or one that was the tip already.
    /// </summary>
    public async Task FollowAnchor(int fork)
    {
        var replaced = Best.Tip;
        await Read();
        await Publish(new TipChange(fork, replaced, [await ReadBlock()], null) { IsByVotes = true });
    }

    /// <summary>Reads the tip again and publishes it if it has changed, because the writer that moved it may not have done so.</summary>
    /// <remarks>Lost blocks are stored again if they are still in memory; otherwise the node continues from what is left.</remarks>
    public async Task Reload()
    {
        await finality.CompareWithStore();
        await Read();
        if (Best.Hash != _published!.Hash) await PublishSurprise(_published);
        IsUncertain = false;
    }

    private async Task PublishSurprise(ChainTip published)
    {
        var old = await store.FindBranch(published.Hash);
        if (old is not null) log.TipMovedElsewhere(published.Height);
        else if (await Repair(published)) return;

        var change = new TipChange(old?.ForkHeight ?? -1, published, [await ReadBlock()], null) { IsByVotes = finality.Final is not null };
        if (change.IsLoss)
        {
            Newest.Add(change.Blocks);   // at once, because the votes must not find the lost blocks in memory
            await finality.NoteLostBlocks(this);
        }

        await Publish(change);
    }

    /// <summary>Stores the blocks after the store's tip again. They are valid there, because they were before.</summary>
    /// <returns>False if they are not in memory, or if another writer has moved the tip.</returns>
    private async Task<bool> Repair(ChainTip published)
    {
        log.StoreWentBack(published.Height, published.Hash, Best.Height);
        keys.ForgetOwnBlocks();
        var (from, lost) = (Math.Min(Best.Height + 1, published.Height), Newest.After(Best.Hash));
        var isRepaired = lost.Count > 0 && await finality.Fence.Append(Best.Tip, lost);
        if (isRepaired)
        {
            await Read();
            log.BlocksStoredAgain(lost.Count, Best.Height);

            // A peer that has asked for them meanwhile may be the only sealer whose turn it is.
            if (finality.Final is not null) await publish(new TipChange(Best.Height, Best.Tip, [lost[^1]], null) { IsByVotes = true });
        }

        _loss = new StoreLoss(from, published.Height, isRepaired);
        return isRepaired;
    }

    private async Task Publish(TipChange change)
    {
        Newest.Add(change.Blocks);
        await publish(change);
        (_published, Since, Transactions) = (Best.Tip, time.GetTimestamp(), change.Blocks[^1].Block.Transactions.Count);
    }

    private async Task Read()
    {
        var tip = await store.ReadTip() ?? throw new InvalidOperationException("the store has no genesis block any more");
        var before = _published is null ? (Hash256?)null : Best.Hash;
        Readings++;
        branches.Clear();
        Missing.Forget();
        Best = await branches.Find(tip.Hash) ?? throw new InvalidOperationException($"the store has no block for its tip {tip.Hash}");
        if (before != Best.Hash) log.TipLoaded(Best.Height, Best.Hash);
    }

    private async Task<StoredBlock> ReadBlock() =>
        new(AcceptedBlock.Parse((await store.ReadBlocks([Best.Hash], Constants.MaxBlockLength))[0]), Best.Height, Best.Work);
}
