using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Blocks;

/// <summary>
/// The single writer of the chain: locks, judges each block on its own branch, commits, and publishes. Independent of Orleans.
/// </summary>
/// <remarks>
/// <para>
/// Every stored block is valid on its branch by all rules (spec/chain 7), so a reorganisation cannot fail halfway. The tip is always the
/// best of all stored blocks on top of the anchor (spec/finality 2): a branch that overtakes it is stored and becomes the best chain in one
/// transaction.
/// </para>
/// <para>
/// Calls may overlap. They run one at a time, in the order of their arrival. Only while a call verifies signatures, which can take seconds
/// for one block, do the others continue (<see cref="VerifyWithoutLock"/>). Calls that wait together share their work: pushed blocks one
/// write, and votes one step. So a slow store makes the writes larger, and the queue no longer.
/// </para>
/// <para>
/// Blocks that were judged by the outputs of an outdated chain may be judged wrongly, so every result is checked against the store's tip: a
/// write applies only to the expected tip, and a refusal or a side branch is preceded by <see cref="StoredTip.MatchesStore"/>.
/// </para>
/// </remarks>
internal sealed class ChainWriter : IDisposable
{
    /// <summary>The largest distance of an unsolicited block below the tip. A branch that starts deeper hardly ever wins.</summary>
    public const int NewsDepth = 100;

    private readonly IChainStore _store;
    private readonly ICoinStore _coins;
    private readonly ChainParameters _parameters;
    private readonly ChainMetrics _metrics;
    private readonly SealerKeys _keys;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly IFinality _finality;
    private readonly Branches _branches;
    private readonly Refusals _refusals;
    private readonly Arrivals _arrivals;
    private readonly BlockCopies _copies;
    private readonly AppendPipeline _pipeline = new();
    private readonly WaitingOffers _offers = new();
    private readonly WriterLock _lock;

    /// <summary>The number of calls that may have stored blocks.</summary>
    private long _calls;

    /// <summary>The number of calls of <see cref="Settle"/>, and how many of them had come when the last complete steps began.</summary>
    private long _settleCalls, _settledCalls;

    public ChainWriter(
        IChainStore store, ICoinStore coins, ChainParameters parameters, ChainMetrics metrics, SealerKeys keys, TimeProvider time,
        ILogger log, Func<TipChange, Task> publish, IFinality? finality = null)
    {
        (_store, _coins, _parameters, _metrics, _keys, _time, _log) = (store, coins, parameters, metrics, keys, time, log);
        (_arrivals, _lock) = (new Arrivals(time), new WriterLock(time));
        (_finality, _branches) = (finality ?? new NoVotes(store), new Branches(store, coins, parameters.Rules));
        _refusals = new Refusals(parameters, metrics, log);
        Stored = new StoredTip(store, _branches, _finality, keys, time, log, publish)
        {
            Newest = new NewestBlocks(parameters.Heights(NewestBlocks.MaxKept)),
        };
        _copies = new BlockCopies(() => Stored.IsUncertain ? null : Tip);
    }

    /// <summary>The transactions whose signatures need no second check.</summary>
    public VerifiedTransactions Verified { get; init; } = new();

    /// <summary>Runs the work that takes processor time.</summary>
    public Cores Cores { get; init; } = new();

    /// <summary>Gets the news of finality. It must neither wait nor fail.</summary>
    public Action<FinalityNews> PublishFinality { get; init; } = _ => { };

    public StoredTip Stored { get; }

    public ChainTip Tip => Best.Tip;

    /// <summary>The end of the best chain, as miners need it.</summary>
    public ChainEnd End => _finality.Gate?.Describe(Stored) ?? Best.ToEnd();

    /// <summary>Whether a block was refused on this tip because it is dated too far ahead. This machine's clock may be behind.</summary>
    public bool HasRefusedEarlyBlock => _refusals.RefusedEarlyOn == Best.Hash;

    /// <summary>The number of blocks that wait for their parent.</summary>
    public int Orphans => _refusals.Orphans.Count;

    /// <summary>Whether calls are failing, or have kept the writer busy for seconds. Blocks and votes may then be waiting.</summary>
    public bool IsHeldUp => Stored.IsUncertain || _lock.IsCongested;

    private Branch Best => Stored.Best;

    /// <summary>Changes whenever something happens after which a run must be judged again.</summary>
    private (long Calls, long Readings) Age => (_calls, Stored.Readings);

    /// <summary>Reads the tip. Must be called once, before the first block.</summary>
    public async Task Load()
    {
        await Stored.Load();
        Stored.IsUncertain = await _finality.Load();
    }

    public void Dispose() => _lock.Dispose();

    /// <inheritdoc cref="IChainGrain.FindCondemned"/>
    public int FindCondemned(ReadOnlySpan<byte> hashes) => _refusals.FindCondemned(hashes);

    /// <inheritdoc cref="IChainGrain.Offer"/>
    public Task<AppendReport> Offer(BlockBatch block, Guid? source) => _copies.Judge(block, () => _arrivals.Track(block, async () =>
    {
        var candidates = await CandidateBlock.JudgeAll(block, _parameters, Cores);
        if (candidates.Length != 1) throw new ArgumentException($"{candidates.Length} blocks were offered; expected 1", nameof(block));
        var offer = new BlockOffer(candidates[0], source);
        var report = await _offers.Run(offer, () => WithLock(async () =>
        {
            if (_offers.Remove(offer)) await TakeOffers(offer);
            return Tip;
        }));
        if (report.New > 0) _keys.TakeNews(candidates[0].Block!);
        return report;
    }));

    /// <inheritdoc cref="IChainGrain.Append"/>
    public async Task<AppendReport> Append(BlockBatch blocks)
    {
        if (blocks.IsSealedHere) await _arrivals.WaitForRivals(blocks, longest: _parameters.BlockTime);
        return await _arrivals.Track(blocks, () => AppendInOrder(blocks));
    }

    /// <inheritdoc cref="Arrivals.GetAge"/>
    public TimeSpan GetAge(Hash256 block) => _arrivals.GetAge(block);

    /// <inheritdoc cref="Arrivals.WaitForSlow"/>
    public Task WaitForSlowBlocks() => _arrivals.WaitForSlow();

    /// <summary>Compares the tip with the store's, and publishes the store's if it differs.</summary>
    public Task CheckTip() => WithLock(async () =>
    {
        Stored.Missing.Forget();   // another writer can store a side branch without moving the tip
        if (!await Stored.MatchesStore() || await _finality.Fence.HasMoved()) await CatchUp();
        return Tip;
    });

    /// <summary>Does what follows from the votes, the definition and the time. Calls that wait together share their steps.</summary>
    /// <param name="change">A change to finality that is made first, under the lock.</param>
    public Task Settle(Action? change = null)
    {
        var call = Interlocked.Increment(ref _settleCalls);
        return WithLock(async () =>
        {
            change?.Invoke();
            if (change is not null || call > _settledCalls) await TakeSteps();
            return Tip;
        });
    }

    private async Task<AppendReport> AppendInOrder(BlockBatch blocks)
    {
        var batch = _pipeline.Begin(blocks);
        try
        {
            var candidates = await CandidateBlock.JudgeAll(blocks, _parameters, Cores);
            if (candidates.Length > 0) await batch.Follow(candidates[0].Parent, branch => JudgeAhead(branch, candidates));
            return await WithLock(() => Take(candidates, null, batch));
        }
        finally
        {
            _pipeline.End(batch);
        }
    }

    /// <summary>Runs a call while no other runs. If it fails, it may have moved the store's tip all the same.</summary>
    private async Task<T> WithLock<T>(Func<Task<T>> call)
    {
        await _lock.Enter();
        try
        {
            await Prepare();
            return await call();
        }
        catch
        {
            Stored.IsUncertain = true;
            throw;
        }
        finally
        {
            _lock.Exit();
        }
    }

    /// <summary>Catches up with the store and with the definition, before anything is decided.</summary>
    private Task Prepare() => Stored.IsUncertain ? CatchUp() : _finality.IsUnsettled ? TakeSteps() : Task.CompletedTask;

    /// <summary>Follows a store that may not be where this writer has left it.</summary>
    private async Task CatchUp()
    {
        await Stored.Reload();
        await TakeSteps();
    }

    /// <summary>Decides, stores and publishes steps of finality until one changes nothing.</summary>
    private async Task TakeSteps()
    {
        var calls = Interlocked.Read(ref _settleCalls);
        while (await _finality.Decide(Stored) is { } step)
        {
            var replaced = Tip;
            if ((step.MustSave ? await step.Save() : replaced.Height) is not { } fork)
            {
                await Stored.Reload();
                continue;
            }

            if (step.Tip != replaced.Hash) await Stored.FollowAnchor(fork);
            if (fork < replaced.Height) ReportReorganisation(replaced, Best, fork);
            PublishFinality(step.Apply());
            if (!step.MustSave) break;
        }

        _settledCalls = calls;
    }

    /// <summary>
    /// Returns whether a block of this node's miner still follows the tip. If another one came first, the miner gives its block up.
    /// Otherwise two miners with the same key could seal two blocks on one parent, by which others recognise a key on two nodes.
    /// </summary>
    /// <remarks>It needs no query: the write fails if the store has another tip, and the block is then judged again.</remarks>
    private bool IsNext(CandidateBlock candidate) =>
        candidate.Parent == Best.Hash && (candidate.Block is not { } block || _finality.Gate?.MaySeal(Stored, block) != false);

    private async Task<BranchRun?> JudgeAhead(Branch branch, CandidateBlock[] candidates)
    {
        var run = await branch.Extend(candidates, _parameters, _time.GetUtcNow(), Cores);
        return await run.Signatures.Verify(Verified, Cores) ? run : null;
    }

    /// <summary>Stores a pushed block together with its descendants that wait, and gives each of them its report.</summary>
    private async Task TakeOffers(BlockOffer first)
    {
        var parent = first.Block.Parent is { } hash && hash != Best.Hash ? await _store.FindHeader(hash) : null;
        if (parent?.Height + 1 < Best.Height - NewsDepth)
        {
            var reason = $"it was not requested and lies more than {NewsDepth} blocks below the tip";
            first.Report.SetResult(new AppendReport(0, Tip, Refusals.NotNews(parent!.Height + 1, first.Block, reason)));
            return;
        }

        BlockOffer[] line = [first, .. _offers.RemoveFollowers(first)];
        try
        {
            var source = Array.TrueForAll(line, offer => offer.Source == first.Source) ? first.Source : null;
            var (accepted, tip, refusal, stored) = await Take(Array.ConvertAll(line, offer => offer.Block), source, batch: null);
            foreach (var (index, offer) in line.Index())
            {
                offer.Report.SetResult(index < accepted
                    ? new AppendReport(1, tip, null, New: index < accepted - stored ? 0 : 1)
                    : new AppendReport(0, tip, index == accepted ? refusal : Note(_refusals.RefuseFollower(offer.Block), offer.Block)));
            }
        }
        catch (Exception failure)
        {
            foreach (var follower in line.Skip(1)) follower.Report.TrySetException(failure);
            throw;
        }
    }

    /// <summary>Stores candidates up to the first that is refused, and the orphans that follow them. Finality follows each write.</summary>
    private async Task<AppendReport> Take(Memory<CandidateBlock> candidates, Guid? source, AppendedBatch? batch)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.chain.take");
        _calls++;
        var (accepted, stored, taken) = (0, 0, -1);
        BlockRefusal? refusal = null;
        while (accepted < candidates.Length && refusal is null && taken != 0)
        {
            (taken, var areNew, refusal) = await TakeRun(candidates[accepted..], source, batch);
            var haveOrphansFollowed = await TakeOrphans(candidates.Slice(accepted, taken));
            accepted += taken;
            if (areNew) stored += taken;
            if (refusal is not null) Note(refusal, candidates.Span[accepted]);
            if ((areNew && taken > 0) || haveOrphansFollowed || refusal?.Kind == RefusalKind.NotNews) await TakeSteps();
        }

        span?.SetTag("bloom.blocks", candidates.Length).SetTag("bloom.accepted", accepted).SetTag("bloom.height", Best.Height)
            .SetTag("bloom.refusal", refusal?.Kind);
        return new AppendReport(accepted, Tip, refusal, stored);
    }

    private BlockRefusal Note(BlockRefusal refusal, CandidateBlock refused)
    {
        if (refusal.Kind == RefusalKind.Orphan) _refusals.Orphans.Add(refused);
        _refusals.Report(refusal, Best.Hash);
        return refusal;
    }

    /// <summary>Stores the orphans that descend from blocks that were just stored, a whole line of them in one write.</summary>
    /// <returns>Whether there were any.</returns>
    private async Task<bool> TakeOrphans(ReadOnlyMemory<CandidateBlock> stored)
    {
        if (Orphans == 0) return false;
        var (orphans, parents) = (_refusals.Orphans, new Queue<Hash256>(stored.ToArray().Select(candidate => candidate.Hash!.Value)));
        var known = parents.ToHashSet();
        while (Orphans > 0 && parents.TryDequeue(out var parent))
        {
            foreach (var child in orphans.TakeChildren(parent).Where(child => !known.Contains(child.Hash!.Value)))
            {
                CandidateBlock[] line = [child, .. child.FindFollowers(orphans.All)];
                var (count, _, refusal) = await TakeRun(line, source: null, batch: null);
                foreach (var hash in line[..count].Select(block => block.Hash!.Value).Where(known.Add)) parents.Enqueue(hash);
                if (refusal is null) continue;
                orphans.Remove(line[count]);
                _refusals.Report(refusal, Best.Hash);
            }
        }

        return known.Count > stored.Length;
    }

    /// <summary>Stores a run: the leading candidates that follow each other on one branch.</summary>
    private async Task<TakenRun> TakeRun(Memory<CandidateBlock> candidates, Guid? source, AppendedBatch? batch)
    {
        while (true)
        {
            _refusals.FollowDefinition();
            if (await CandidateBlock.FollowDefinition(candidates, _parameters, Cores)) batch?.Ahead = null;
            if (await TryTakeRun(candidates, source, batch) is { } taken) return taken;
        }
    }

    /// <summary>Judges a run once. Returns null if it must be judged again, because the tip has moved or a signature is invalid.</summary>
    private async Task<TakenRun?> TryTakeRun(ReadOnlyMemory<CandidateBlock> candidates, Guid? source, AppendedBatch? batch)
    {
        var first = candidates.Span[0];
        if (_refusals.CheckCondemned(first) is { } known) return new(0, false, _refusals.Refuse(-1, candidates, known));

        var onTip = first.Parent == Best.Hash;
        if (batch is { IsSealedHere: true } && !IsNext(first)) return new(0, false, null);
        if (!onTip && await CountStored(candidates) is > 0 and var stored) return new(stored, false, null);

        var branch = onTip ? Best : first.Parent is { } parent ? await _branches.Find(parent) : null;
        var (count, reason) = await _finality.Branches.Screen(Stored, branch, candidates, _refusals.Orphans, batch is not null);
        if (reason is not null)
        {
            // A store that has lost blocks makes even the final block look foreign, and the verdict would be remembered.
            if (!await Stored.MatchesStore()) return await StartOver();
            await _finality.Branches.NoteRefused(Stored, branch, candidates);
            return new(0, false, Refusals.NotNews(branch?.Height + 1 ?? -1, first, reason));
        }

        if (branch is null) return new(0, false, _refusals.RefuseWithoutParent(candidates));
        if (!onTip && batch is null) count = 1;   // each block of a side branch that nobody has requested counts against its key
        var run = _pipeline.TakeAhead(batch, Stored) is { } ahead && count == candidates.Length
            ? ahead
            : await branch.Extend(candidates[..count], _parameters, _time.GetUtcNow(), Cores);
        if (!onTip && branch.HasCoins) _branches.Cache(branch, branch.Hash);
        if (run.Signatures.Any && !(await VerifyWithoutLock(run) && first.IsJudgedBy(_parameters))) return null;
        if (!await (run.Blocks.Count > 0 ? Commit(branch, run, source, batch) : Stored.MatchesStore())) return await StartOver();

        Stored.Missing.Forget();
        _finality.NoteStored(run.Blocks, batch?.IsSealedHere == true);
        var rest = candidates[run.Blocks.Count..];
        return new(run.Blocks.Count, true, run.Violation is null ? null : _refusals.Refuse(run.Trial.Height + 1, rest, run.Violation));

        async Task<TakenRun?> StartOver()
        {
            await CatchUp();
            return null;
        }
    }

    private Task<int> CountStored(ReadOnlyMemory<CandidateBlock> candidates) =>
        _store.CountStored([.. candidates.ToArray().TakeWhile(one => one.Block is not null).Select(one => one.Block!.Hash)]);

    /// <summary>Verifies the signatures of a run and lets other calls proceed meanwhile.</summary>
    /// <returns>True if the run can be stored as it was judged: all signatures are valid, and nothing has happened to the chain.</returns>
    private async Task<bool> VerifyWithoutLock(BranchRun run)
    {
        var age = Age;
        _lock.Exit();
        bool isValid;
        try
        {
            isValid = await run.Signatures.Verify(Verified, Cores);
        }
        finally
        {
            await _lock.Enter();
        }

        await Prepare();
        var isUndisturbed = age == Age;
        _calls++;   // for a call that has begun to verify meanwhile
        return isValid && isUndisturbed;
    }

    /// <summary>Stores a run, and makes its branch the best chain if it is better than the current one.</summary>
    /// <returns>False, and nothing is stored, if another writer has moved the tip: the run was then judged by outdated outputs.</returns>
    private async Task<bool> Commit(Branch branch, BranchRun run, Guid? source, AppendedBatch? batch)
    {
        var (replaced, trial) = (Tip, run.Trial);
        Invariant.Assert(run.Blocks[0].ParentHash == branch.Hash && trial.Height == branch.Height + run.Blocks.Count);
        if (branch != Best && _finality.Final is null) _keys.Compare(Best.Sealers, Best.Height, run.Blocks);
        int? fork;
        if (branch == Best)
        {
            _pipeline.WriteBegins(batch, Stored, trial);
            fork = await _finality.Fence.Append(replaced, run.Blocks) ? replaced.Height : null;
        }
        else if (_parameters.Rules.IsBetter(trial.Tip, replaced) && await _finality.Branches.Competes(Stored, branch))
        {
            fork = await _finality.Fence.Reorganise(replaced, run.Blocks);
            if (fork is { } common) ReportReorganisation(replaced, trial, common);
        }
        else
        {
            return await Stored.MatchesStore() && await StoreBranch(branch, run);
        }

        if (fork is null) return false;
        if (branch != Best) _branches.Clear();
        _metrics.Stored(run.Blocks.Count, onBest: true);
        await Stored.Advance(trial.AcceptAsBest(_coins), new TipChange(fork.Value, replaced, run.Blocks, source));
        return true;
    }

    private async Task<bool> StoreBranch(Branch branch, BranchRun run)
    {
        await _store.StoreBranch(run.Blocks);
        _metrics.Stored(run.Blocks.Count, onBest: false);
        _branches.Cache(run.Trial.Accept(), branch.Hash);
        _log.BranchStored(run.Blocks.Count, run.Trial.Height, run.Trial.Hash);
        return true;
    }

    private void ReportReorganisation(ChainTip replaced, Branch best, int common)
    {
        _metrics.Reorganised(replaced.Height - common);
        _log.Reorganised(replaced.Height, replaced.Hash, best.Height, best.Hash, common);
    }

    /// <param name="Count">How many candidates are stored now.</param>
    /// <param name="AreNew">Whether this call has stored them.</param>
    /// <param name="Refusal">Why the next one was refused; null also if the miner must give its block up.</param>
    private readonly record struct TakenRun(int Count, bool AreNew, BlockRefusal? Refusal);
}
