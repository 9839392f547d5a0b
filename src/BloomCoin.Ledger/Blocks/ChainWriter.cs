using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Blocks;

/// <summary>
/// The single writer of the chain: judges each block on its own branch, stores the valid ones and moves the tip. Independent of Orleans.
/// </summary>
/// <remarks>
/// <para>
/// Every stored block is valid on its branch by all rules (spec/chain 7), so a reorganisation cannot fail halfway. The tip is always the best of all
/// stored blocks (<see cref="IRuleSet.IsBetter"/>) on top of the anchor (spec/finality 2): a branch that overtakes it is stored and becomes
/// the best chain in one transaction.
/// </para>
/// <para>
/// Calls may overlap. They run one at a time, in the order of their arrival. Only while a call verifies signatures, which can take seconds for
/// one block, do the others continue (<see cref="VerifyWithoutLock"/>).
/// </para>
/// <para>
/// The store's tip is authoritative. Another writer can move it, and so can a write of this one whose acknowledgement was lost. Blocks that were
/// judged by the outputs of an outdated chain may be judged wrongly, so every result is checked against the store's tip: a write applies only to the
/// expected tip, and a result without such a write (a refusal, or a side branch) is preceded by <see cref="IsAtTip"/>.
/// </para>
/// </remarks>
internal sealed partial class ChainWriter(
    IChainStore store, ICoinStore coins, ChainParameters parameters, ChainMetrics metrics, SealerKeys keys, TimeProvider time, ILogger log,
    Func<TipChange, Task> publish) : IDisposable
{
    /// <summary>The largest distance of an unsolicited block below the tip. A branch that starts deeper hardly ever becomes the best chain.</summary>
    public const int NewsDepth = 100;

    /// <summary>The largest number of condemned blocks that are remembered. A forgotten one only costs another judgement.</summary>
    public const int MaxCondemned = 10_000;

    private readonly Branches _branches = new(store, coins, parameters.Rules);

    /// <summary>
    /// Blocks that break a rule by what their hash covers, so that no other body can make them valid, and their descendants. They are neither judged
    /// nor downloaded again.
    /// </summary>
    private readonly RecentSet<Hash256> _condemned = new(MaxCondemned);

    private readonly OrphanBlocks _orphans = new();
    private readonly NewestBlocks _newest = new();
    private readonly SealerClock _clock = new(time);

    /// <summary>The definition of the network by which blocks were condemned and orphans checked.</summary>
    private NetworkDefinition? _judgedBy = parameters.Definition;

    /// <summary>The last batch that <see cref="Append"/> received and that is not finished.</summary>
    private AppendedBatch? _lastBatch;

    /// <summary>
    /// The end of the last batch that was written as a whole, for judging the next one on top of it. Null if another write followed, or if the tip was
    /// read again: the outputs may then have been read from another chain.
    /// </summary>
    private Branch? _written;

    private readonly SemaphoreSlim _lock = new(1, 1);

    /// <summary>The number of calls so far. A call that has verified signatures compares it, to find out whether others ran meanwhile.</summary>
    private long _calls;

    /// <summary>The end of the best chain. Replaced, never modified, so a reader beside a write sees the old tip or the new one.</summary>
    private Branch _best = null!;

    /// <summary>The last tip that was published.</summary>
    private ChainTip _published = null!;

    /// <summary>The tip when a block was last refused because it is dated too far ahead.</summary>
    private Hash256? _refusedEarlyOn;

    /// <summary>The last blocks that the store has lost, until <see cref="TakeLoss"/> returns them.</summary>
    private StoreLoss? _loss;

    /// <summary>
    /// True after a call that failed: its write may have moved the store's tip all the same. The next call reads the tip before it decides anything.
    /// </summary>
    public bool IsTipUncertain { get; private set; }

    /// <summary>The transactions whose signatures need no second check.</summary>
    public VerifiedTransactions Verified { get; init; } = new();

    /// <summary>Runs the work that takes processor time.</summary>
    public Cores Cores { get; init; } = new();

    public ChainTip Tip => _best.Tip;

    /// <summary>The tip's own timestamp, in Unix seconds.</summary>
    public uint TipTimestamp => _best.Timestamp;

    /// <summary>The number of transactions in the tip; 0 if it has not changed since this writer was created.</summary>
    public int TipTransactions { get; private set; }

    /// <summary>The end of the best chain, as miners need it.</summary>
    public ChainEnd End
    {
        get
        {
            var (final, best) = (Votes?.State.Final, _best);   // in this order, so that the final block is never above the tip
            return new ChainEnd(best.Tip, best.Timestamp, best.Difficulty, [.. best.Sealers.Sealers])
            {
                BlocksSincePayment = best.Sealers.BlocksSincePayment,
                FinalHeight = HasQuorums ? final?.Height : null,
                FinalBlock = HasQuorums ? final?.Hash : null,
                IsSealingHeld = !MaySeal,
                IsBlockRequested = Votes?.IsBlockRequested == true,
            };
        }
    }

    /// <summary>The clock's timestamp of the last change of the tip; at first, of the creation of this writer.</summary>
    public long TipSince { get; private set; } = time.GetTimestamp();

    /// <summary>Whether a block was refused on this tip because it is dated too far ahead. The clock of this machine may then be behind.</summary>
    public bool HasRefusedEarlyBlock => _refusedEarlyOn == _best.Hash;

    /// <summary>The number of blocks that wait for their parent.</summary>
    public int Orphans => _orphans.Count;

    /// <summary>Reads the tip. Must be called once, before the first block.</summary>
    public async Task Load()
    {
        await ReadTip();
        _published = _best.Tip;
        if (Votes is null) return;
        await Votes.Load();
        IsTipUncertain = true;   // until the first call has taken over
    }

    public void Dispose() => _lock.Dispose();

    /// <inheritdoc cref="IChainGrain.Offer"/>
    public async Task<AppendReport> Offer(BlockBatch block, Guid? source)
    {
        var candidates = await CandidateBlock.JudgeAll(block, parameters.Rules, Cores);
        if (candidates.Length != 1) throw new ArgumentException($"{candidates.Length} blocks were offered; expected 1", nameof(block));
        var report = await WithLock(() => TakeUnsolicited(candidates, source));
        if (report.New > 0) keys.TakeNews(candidates[0].Block!);
        return report;
    }

    /// <inheritdoc cref="IChainGrain.FindCondemned"/>
    public int FindCondemned(ReadOnlySpan<byte> hashes)
    {
        FollowDefinition();
        for (var i = 0; i < hashes.Length / Hash256.Length; i++)
        {
            if (_condemned.Contains(new Hash256(hashes[(i * Hash256.Length)..]))) return i;
        }

        return -1;
    }

    /// <summary>Returns the blocks that the store has lost since the last call; null if there are none.</summary>
    public StoreLoss? TakeLoss() => Interlocked.Exchange(ref _loss, null);

    /// <summary>Compares the tip with the store's, and publishes the store's if it differs.</summary>
    public Task CheckTip() => WithLock(async () =>
    {
        IsTipUncertain = !await IsAtTip() || (Votes is not null && await Votes.HasMoved());
        await Prepare();
        return Tip;
    });

    /// <inheritdoc cref="IChainGrain.Append"/>
    /// <remarks>
    /// A sync sends the next batch before the last one is stored. It is judged on top of the last one while the store writes that, so that neither the
    /// processor nor the store waits for the other. The result is used only if that write succeeded and nothing else changed the best chain since.
    /// </remarks>
    public async Task<AppendReport> Append(BlockBatch blocks)
    {
        var batch = new AppendedBatch(blocks);
        var before = Interlocked.Exchange(ref _lastBatch, batch);
        try
        {
            var candidates = await CandidateBlock.JudgeAll(blocks, parameters.Rules, Cores);
            if (before is not null && candidates.Length > 0 && candidates[0].Parent == before.End)
            {
                if (await before.Written.Task is { } branch) batch.Ahead = await JudgeAhead(branch, candidates);
                await before.Done.Task;
            }

            return await WithLock(async () => blocks.IsSealedHere && !await IsNext(candidates) ? new AppendReport(0, Tip, null) : await Take(candidates, null, batch));
        }
        finally
        {
            batch.Written.TrySetResult(null);
            batch.Done.SetResult();
            if (Interlocked.CompareExchange(ref _lastBatch, null, batch) == batch) _written = null;   // no batch follows
        }
    }

    private async Task<AppendReport> TakeUnsolicited(CandidateBlock[] candidates, Guid? source)
    {
        var parent = candidates[0].Parent is { } hash && hash != _best.Hash ? await store.FindHeader(hash) : null;
        if (parent is not null && parent.Height + 1 < _best.Height - NewsDepth)
            return new AppendReport(0, _best.Tip, NotNews(candidates[0], parent.Height + 1));
        return await Take(candidates, source);
    }

    /// <summary>Runs a call while no other runs, after an uncertain tip was read again.</summary>
    private async Task<T> WithLock<T>(Func<Task<T>> call)
    {
        await _lock.WaitAsync();
        try
        {
            _calls++;
            await Prepare();
            return await call();
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Verifies the signatures of a run and lets other calls proceed meanwhile.</summary>
    /// <returns>True if the run can be stored as it was judged: all signatures are valid, and no other call ran.</returns>
    private async Task<bool> VerifyWithoutLock(BranchRun run)
    {
        var calls = _calls;
        IsTipUncertain = false;   // this call has no write in flight
        _lock.Release();
        bool isValid;
        try
        {
            isValid = await run.Signatures.Verify(Verified, Cores);
        }
        finally
        {
            await _lock.WaitAsync();
        }

        await Prepare();
        IsTipUncertain = true;
        return isValid && calls == _calls;
    }

    /// <summary>Catches up with the definition and with the store, before anything is decided.</summary>
    private async Task Prepare()
    {
        FollowDefinition();
        if (IsTipUncertain) await Reload();
        IsTipUncertain = false;
        if (Votes?.IsUnsettled == true) await TakeSteps();
    }

    /// <summary>Reads the tip again and publishes it if it changed, because the writer that moved it may not have done so.</summary>
    /// <remarks>
    /// A database that was restored from a backup, or failed over to a replica that lagged, has lost blocks that it had acknowledged. The node
    /// logs an error and stores them again if they are still in memory; otherwise it continues from what is left.
    /// </remarks>
    private async Task Reload()
    {
        if (Votes is not null) await Votes.CompareWithStore();
        await ReadTip();
        if (_best.Hash == _published.Hash) return;
        var old = await store.FindBranch(_published.Hash);
        if (old is null)
        {
            log.StoreWentBack(_published.Height, _published.Hash, _best.Height);
            keys.ForgetOwnBlocks();
            var from = Math.Min(_best.Height + 1, _published.Height);
            var isRepaired = await StoreAgain();
            _loss = new StoreLoss(from, _published.Height, isRepaired);
            if (isRepaired) return;
        }
        else
        {
            log.TipMovedElsewhere(_published.Height);
        }

        var change = new TipChange(old?.ForkHeight ?? -1, _published, [await ReadTipBlock()], null) { IsByVotes = HasQuorums };
        if (change.IsLoss && Votes is not null)
        {
            _newest.Add(change.Blocks);   // at once, because the tree must not find the lost blocks in memory
            await Votes.NoteLostBlocks(Tree);
        }

        await Publish(change);
    }

    private async Task<StoredBlock> ReadTipBlock() =>
        new(Branches.Parse((await store.ReadBlocks([_best.Hash], Constants.MaxBlockLength))[0]), _best.Height, _best.Work);

    private Task<bool> AppendToStore(ChainTip expected, IReadOnlyList<StoredBlock> blocks) =>
        Votes is null ? store.Append(expected, blocks) : store.Append(Votes.Epoch, expected, blocks);

    /// <summary>Stores the blocks after the store's tip again. They are valid there, because they were before.</summary>
    /// <returns>False if they are not in memory, or if another writer has moved the tip.</returns>
    private async Task<bool> StoreAgain()
    {
        var lost = _newest.After(_best.Hash);
        if (lost.Count == 0 || !await AppendToStore(_best.Tip, lost)) return false;
        await ReadTip();
        log.BlocksStoredAgain(lost.Count, _best.Height);
        return true;
    }

    /// <summary>Returns whether the store's tip is still the one that this writer judges by.</summary>
    /// <remarks>
    /// If it is, it was during the whole call, and everything that the call read belongs to this chain. Without votes every new tip is
    /// better than the last, so the store never returns to an earlier one. Votes can take it back there, but only those of the writer with
    /// the newest epoch, which is compared too.
    /// </remarks>
    private async Task<bool> IsAtTip() => Votes is null ? (await store.ReadTip())?.Hash == _best.Hash : await Votes.IsAt(_best.Tip);

    private async Task Publish(TipChange change)
    {
        _newest.Add(change.Blocks);
        await publish(change);
        (_published, TipSince, TipTransactions) = (_best.Tip, time.GetTimestamp(), change.Blocks[^1].Block.Transactions.Count);
    }

    private async Task ReadTip()
    {
        var tip = await store.ReadTip() ?? throw new InvalidOperationException("the store has no genesis block any more");
        _calls++;
        _branches.Clear();
        _written = null;
        var before = _best?.Hash;
        _best = await _branches.Find(tip.Hash) ?? throw new InvalidOperationException($"the store has no block for its tip {tip.Hash}");
        if (before != _best.Hash) log.TipLoaded(_best.Height, _best.Hash);
    }

    /// <summary>
    /// Returns whether a block of this node's miner still follows the tip. If another one came first, the miner gives its block up. Otherwise two miners with the
    /// same key could seal two blocks on one parent, by which others recognise a key on two nodes. It also gives it up while the sealer
    /// must wait.
    /// </summary>
    private async Task<bool> IsNext(CandidateBlock[] candidates) =>
        candidates[0].Parent == _best.Hash && MaySeal && !(candidates[0].Block is { } block && Votes?.IsTwin(block) == true)
        && await IsAtTip();

    private async Task<BranchRun?> JudgeAhead(Branch branch, CandidateBlock[] candidates)
    {
        var run = await branch.Extend(candidates, parameters, time.GetUtcNow(), Cores);
        return await run.Signatures.Verify(Verified, Cores) ? run : null;
    }

    /// <summary>Returns the judgement of a whole batch that was made ahead; null if there is none, or if it is outdated.</summary>
    private BranchRun? TakeAhead(AppendedBatch? batch)
    {
        var run = batch?.Ahead;
        if (run is not null) batch!.Ahead = null;
        return run is not null && run.Parent == _written && _written.Hash == _best.Hash ? run : null;
    }

    /// <summary>Lets the next batch be judged on top of this one, which the store is about to write.</summary>
    private void WriteBegins(Branch branch, Branch trial, AppendedBatch? batch)
    {
        _written = trial.Hash == batch?.End ? trial.Above(branch.Height) : null;
        if (_written is not null) batch!.Written.TrySetResult(_written);
    }

    /// <summary>A batch from its arrival until the end of its append.</summary>
    private sealed class AppendedBatch(BlockBatch blocks)
    {
        public bool IsSealedHere => blocks.IsSealedHere;

        /// <summary>The hash of its last block; null if it has none.</summary>
        public Hash256? End { get; } = blocks.Split() is [.., var last] && last.Length >= BlockHeader.Length ? BlockHeader.HashOf(last.Span) : null;

        /// <summary>The branch that ends with this batch, from the start of its write on; null if the batch is not written as a whole.</summary>
        public TaskCompletionSource<Branch?> Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes when the append has ended, even if it failed.</summary>
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The judgement on top of the batch before it; null if there is none.</summary>
        public BranchRun? Ahead { get; set; }
    }
}
