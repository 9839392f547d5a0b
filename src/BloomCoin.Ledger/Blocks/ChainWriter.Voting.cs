using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Blocks;

// Finality (spec/finality 2): stores each step before its votes leave, and keeps the best chain on the anchor.
internal sealed partial class ChainWriter
{
    /// <summary>
    /// Blocks that do not descend from the final one. A quorum of commits for one of them proves that finality is broken.
    /// </summary>
    private readonly RecentSet<Hash256> _ignored = new(MaxCondemned);

    /// <summary>The node's part in finality; null on mainnet and on the devnet, which can never have votes.</summary>
    public ChainVotes? Votes { get; init; }

    /// <summary>How far the clock has jumped ahead, for which the node does not seal; null if it has not. Thread-safe.</summary>
    public TimeSpan? ClockJump =>
        Votes is null ? null : _clock.FindJump(DateTimeOffset.FromUnixTimeSeconds(TipTimestamp) + parameters.BlockTime);

    private bool MaySeal => ClockJump is null && Votes?.MaySeal != false;

    private StoredTree Tree => new(_best.Tip, _newest, _ignored, store, Votes!.Store);

    private bool HasQuorums => parameters.Definition is { } network && SealerSchedule.Of(network).FirstHeight is not null;

    /// <inheritdoc cref="IFinalityGrain.AddVotes"/>
    /// <remarks>Counts and relays without the lock. Only a vote that completes a quorum waits for a write in progress.</remarks>
    public async Task<bool> AddVotes(VoteSet votes, Guid? source)
    {
        if (Votes?.Count(Tip, votes, source) is not { } count) return false;
        if (count.NeedsDecision) await Settle();
        return count.Relay.Count > 0;
    }

    /// <summary>Does what follows from the votes, the definition and the time.</summary>
    public Task Settle() => Settle(() => { });

    /// <inheritdoc cref="IFinalityGrain.Resume"/>
    public async Task<bool> Resume()
    {
        var wasWaiting = false;
        await Settle(() =>
        {
            wasWaiting = Votes is { Key: not null, State.Wait: not null };
            Votes!.Resume();
        });
        return wasWaiting;
    }

    /// <inheritdoc cref="IFinalityGrain.IsFinal"/>
    public async Task<bool> IsFinal(int height, Hash256 block) => height <= Votes?.State.Final.Height
        && (_newest.FindHash(height) == block || await store.FindHeader(block) is { OnBestChain: true } header && header.Height == height);

    /// <summary>Notes a block whose headers lead back to one that was refused because it does not descend from the final block.</summary>
    public Task Ignore(Hash256 descendant, Hash256 refused) => Settle(() =>
    {
        if (_ignored.Contains(refused)) _ignored.Add(descendant);
    });

    /// <summary>
    /// Runs a change and the steps that follow. It is no call in the sense of <see cref="_calls"/> unless it moves the tip.
    /// </summary>
    private async Task Settle(Action change)
    {
        if (Votes is null) return;
        await _lock.WaitAsync();
        try
        {
            await Prepare();
            change();
            await TakeSteps();
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Decides, stores and applies steps until one changes nothing.</summary>
    private async Task TakeSteps()
    {
        while (Votes is not null)
        {
            var pending = await Votes.Decide(Tree);
            if (pending.MustSave)
            {
                var (replaced, wasUncertain) = (_best.Tip, IsTipUncertain);
                IsTipUncertain = true;
                var fork = await Votes.Save(pending.Step, replaced);
                if (fork is null) await Reload();
                else if (pending.Step.Tip.Hash != replaced.Hash) await FollowAnchor(replaced, fork.Value);
                IsTipUncertain = wasUncertain;
                if (fork is null) continue;
            }

            Votes.Apply(pending, _best.Tip);
            if (!pending.MustSave) return;
        }
    }

    /// <summary>
    /// Publishes the tip to which a step has moved the store's. It can be lower than before, or one that was the tip already.
    /// </summary>
    private async Task FollowAnchor(ChainTip replaced, int fork)
    {
        await ReadTip();
        if (fork < replaced.Height) ReportReorganisation(replaced, _best, fork);
        await Publish(new TipChange(fork, replaced, [await ReadTipBlock()], null) { IsByVotes = true });
    }

    /// <summary>Decides what becomes of blocks on a branch that is not the best one.</summary>
    private async Task<BranchStanding> Judge(Branch parent) =>
        Votes is null ? BranchStanding.Competes : await Votes.Judge(Tree, new BlockId(parent.Height, parent.Hash));

    /// <summary>Returns whether a candidate is a sealed block that does not descend from the final one.</summary>
    /// <param name="parent">The branch of its parent; null if that is not stored.</param>
    /// <param name="candidate">The block.</param>
    private async Task<bool> IsOffFinal(Branch? parent, CandidateBlock candidate)
    {
        if (Votes is null || !HasQuorums || candidate is not { Violation: null, Block: { } block }) return false;
        if (parent is not null) await FindTwin(block, parent.Height + 1);
        return parent is null ? _ignored.Contains(block.Header.PrevHash) : await Judge(parent) == BranchStanding.Ignored;
    }

    /// <summary>Refuses such a block without blaming its sender, and remembers it with the candidates that follow it.</summary>
    private BlockRefusal RefuseAsIgnored(Branch? parent, ReadOnlyMemory<CandidateBlock> candidates)
    {
        var block = candidates.Span[0].Block!;
        _ignored.Add(block.Hash);
        foreach (var follower in candidates.Span[1..])
        {
            if (follower is { Hash: { } hash, Parent: { } before } && _ignored.Contains(before)) _ignored.Add(hash);
        }

        var reason = $"it does not descend from the final block {Votes!.State.Final.Height}";
        return new BlockRefusal(parent?.Height + 1 ?? -1, (int)Rule.Parent, reason, RefusalKind.NotNews, block.Hash);
    }

    /// <summary>Keeps the proof if a sealed block that is not stored has the parent and the sealer of one on the best chain.</summary>
    private async Task FindTwin(Block block, int height)
    {
        if (await store.ReadOutlines(height, 1) is not [var best] || best.Sealer != block.Sealer) return;
        var header = BlockHeader.Read(best.Header);
        if (header.PrevHash != block.Header.PrevHash || !BestChain.AreTwins(header.Timestamp, block.Header.Timestamp)) return;
        var bodies = await store.ReadBlocks([BlockHeader.HashOf(best.Header)], Constants.MaxBlockLength);
        Votes!.Evidence.Add(Branches.Parse(bodies[0]), block, height);
    }
}
