using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// Finality on a network that can have votes: connects its rules (<see cref="Voter"/>) to the store, behind the fence. The chain's writer
/// calls it under its lock. Only the members that say so may be used beside that.
/// </summary>
/// <param name="chain">The store of the blocks.</param>
/// <param name="store">The store of the votes, in the same database.</param>
/// <param name="parameters">The network, whose definition can change.</param>
/// <param name="key">The sealer's key; null if the node has none.</param>
/// <param name="time">The clock.</param>
/// <param name="knowsAmendments">False only where the simulation plays a node of version 0.3.0.</param>
internal sealed class ChainVotes(
    IChainStore chain, IVoteStore store, ChainParameters parameters, PrivateKey? key, TimeProvider time, bool knowsAmendments = true)
    : IFinality
{
    /// <summary>By how much a timer can be early. A step that comes so shortly before its time asks for another one.</summary>
    private static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(20);

    private readonly VoteFence _fence = new(store);
    private readonly SealerClock _clock = new(time);
    private readonly DateTimeOffset _started = time.GetUtcNow();
    private readonly long _created = time.GetTimestamp();

    /// <summary>Blocks that do not descend from the final one. A quorum of commits for one proves that finality is broken.</summary>
    private readonly RecentSet<Hash256> _ignored = new(Refusals.MaxCondemned);

    /// <summary>The definition under which they were ignored.</summary>
    private NetworkDefinition? _ignoredUnder;

    /// <summary>The news of peers for the next step.</summary>
    private PeerNews _reported = PeerNews.None;

    /// <summary>The news of peers in the last step.</summary>
    private volatile PeerNews _news = PeerNews.None;

    /// <summary>What the last step has decided about the next block.</summary>
    private volatile NextBlock _next = new(null, HasRoom: true, null);

    /// <summary>The uptime for which the host was last asked for a step; null if the round needs none.</summary>
    private TimeSpan? _nextStepAt;

    private WaitCause? _doubt;
    private bool _isResumed;

    /// <summary>The state that the rest of the node knows.</summary>
    private FinalityState _published = FinalityState.Initial(parameters.GenesisHash);

    /// <summary>The definition of the last step; null while the next step must come before anything else.</summary>
    private volatile NetworkDefinition? _settledUnder;

    /// <summary>The rules. Its state and its counting of votes may be used on any thread.</summary>
    public Voter Voter { get; } = new(
        FinalityState.Initial(parameters.GenesisHash),
        key is null ? null : new VoteSigner(key.Address, ballot => key!.Vote(ballot, parameters.GenesisHash)))
    {
        Stops = knowsAmendments ? new StopBlocks(new StoredBodies(chain), parameters.GenesisHash, SignatureCheck.Verifies) : null,
    };

    public ChainAmendments Amendments { get; } = new(store, parameters);

    /// <summary>The stop block in the best chain that is not final; null if there is none. May be read on any thread.</summary>
    public BlockId? Stop => _next.Stop;

    public Hash256? Key => key?.Address;

    /// <summary>The settings of the sealer; null if the node has none.</summary>
    public MinerSettings? Miner { get; init; }

    /// <inheritdoc cref="Replica.ReplicaSetup.KnowsRounds"/>
    public bool KnowsRounds { get; init; } = true;

    /// <summary>Sees each step before it is stored, with its definition and the state before it. Only the simulation looks.</summary>
    public Action<NetworkDefinition, FinalityState, FinalityStep>? OnSaving { get; set; }

    /// <summary>The keys that are in two places. Thread-safe.</summary>
    public EvidenceBook Evidence { get; } = new(store, time);

    /// <summary>Which sealers vote. Thread-safe.</summary>
    public Turnout Turnout { get; } = new(parameters.Heights(seconds: 1));

    /// <summary>Whose blocks split the votes.</summary>
    public SplitVotes Splits { get; } = new(chain, time);

    /// <summary>The stored state. May be read on any thread.</summary>
    public FinalityState State => Voter.State;

    public BlockId? Final => Network.HasVotes ? State.Final : null;

    public bool IsUnsettled => !ReferenceEquals(_settledUnder, Network);

    private bool IsSealingHeld => IsUnsettled || _news.IsBehind || _news.IsClockAhead || !_next.HasRoom || !Voter.MaySeal(Network);

    private TimeSpan Uptime => time.GetElapsedTime(_created);

    private NetworkDefinition Network => parameters.Definition!;

    /// <summary>Returns how far the clock has jumped ahead, for which the node does not seal; null if it has not. Thread-safe.</summary>
    public TimeSpan? FindClockJump(uint tipTimestamp) =>
        _clock.FindJump(DateTimeOffset.FromUnixTimeSeconds(tipTimestamp) + parameters.BlockTime);

    /// <summary>Returns whether a sealer is known to run: it is this node's, or its node is connected. Thread-safe.</summary>
    public bool IsRunning(Hash256 sealer) => sealer == Key || _news.Examined.Contains(sealer.ToString(), StringComparer.Ordinal);

    /// <summary>Gives the next steps the latest news of peers.</summary>
    public void ReportPeers(PeerNews news) => _reported = news;

    /// <inheritdoc cref="Circumstances.AwaitsChain"/>
    public bool AwaitsChain(int tipHeight) =>
        Miner is { GuardsEmptyStore: true } && Miner.MayHaveLostChain(Network, tipHeight, time.GetUtcNow());

    /// <summary>Lets the next step end the sealer's wait.</summary>
    public void Resume() => _isResumed = true;

    /// <summary>Notes a block whose headers lead back to one that was refused because it does not descend from the final block.</summary>
    public void Ignore(Hash256 descendant, Hash256 refused)
    {
        if (_ignored.Contains(refused)) _ignored.Add(descendant);
    }

    public async Task<bool> Load()
    {
        Voter.Reset(_published = Parse(await store.ReadState()));
        await Evidence.Load();
        await Amendments.Load();
        return true;
    }

    /// <remarks>
    /// A store in another place may lack votes. A writer that has read it before notices that by the revision, and stores them again. A
    /// new writer has nothing to compare with, so its sealer may have forgotten.
    /// </remarks>
    public async Task CompareWithStore()
    {
        _settledUnder = null;
        var isFirst = _fence.Place is null;
        var stored = await _fence.Compare();
        var state = _fence.IsUnsaved ? State : Parse(stored);

        // No call may fail before the doubt is noted, because the next comparison is not the first.
        if (isFirst && stored.HasLeft(state.Place) && stored.PromotedFrom != state.Place) _doubt = WaitCause.Moved;
        if (stored.IsRestored) _doubt = WaitCause.Restored;
        await Amendments.Load();
        Voter.Reset(state);
    }

    public Task<bool> IsAt(ChainTip tip) => _fence.IsAt(tip);

    public Task<bool> HasMoved() => _fence.HasMoved();

    public Task<bool> Append(ChainTip expected, IReadOnlyList<StoredBlock> blocks) => chain.Append(_fence.Epoch, expected, blocks);

    public async Task<int?> Reorganise(ChainTip expected, IReadOnlyList<StoredBlock> blocks)
    {
        var fork = await chain.Reorganise(_fence.Epoch, expected, blocks[^1].Hash, blocks);
        Invariant.Assert(fork is null || fork >= State.Anchor.Height);
        return fork;
    }

    public ChainEnd Describe(Func<ChainEnd> readEnd)
    {
        var (final, end, next) = (Final, readEnd(), _next);   // in this order, so that the final block is never above the tip
        return end with
        {
            FinalHeight = final?.Height,
            FinalBlock = final?.Hash,
            IsSealingHeld = FindClockJump(end.Timestamp) is not null || IsSealingHeld,
            IsBlockRequested = _news.IsBlockRequested,
            IsStopped = next.Stop is not null,
            Approved = next.Approved,
            Round = next.Round,
        };
    }

    /// <remarks>It must not be the twin of a block that its sealer has left because of its date.</remarks>
    public bool MaySeal(StoredTip tip, Block block) =>
        FindClockJump(tip.Best.Timestamp) is null && !IsSealingHeld
        && (Stop is not { } stop || AmendmentRules.IsAttempt(block, tip.Best.Height + 1, stop, Network))
        && !Voter.Early.Any(early => early.Parent == block.Header.PrevHash && early.Sealer == block.Sealer
            && BestChain.AreTwins(early.Timestamp, block.Header.Timestamp));

    public async Task<(int Count, string? Refusal)> Screen(StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates)
    {
        var (network, first) = (Network, candidates.Span[0]);
        if (!network.HasVotes || first.Block is not { } block) return (candidates.Length, null);
        if (parent != tip.Best && first.Violation is null && await IsOffFinal(tip, parent, block))
            return (0, $"it does not descend from the final block {State.Final.Height}");
        return parent is null || Voter.Stops is not { } stops
            ? (candidates.Length, null)
            : await Amendments.Screen(stops, network, State.Final, parent.Id, candidates);
    }

    public async Task<bool> Competes(StoredTip tip, Branch branch) => await Judge(tip, branch) == BranchStanding.Competes;

    /// <remarks>Old blocks of the own key that came from elsewhere show that the sealer has forgotten them.</remarks>
    public void NoteStored(IReadOnlyList<StoredBlock> blocks, bool isSealedHere)
    {
        Voter.Stops?.Note([.. blocks.Select(block => block.Block)]);
        foreach (var block in blocks.Where(block => !isSealedHere && block.Block.Sealer == Key))
        {
            var isOld = DateTimeOffset.FromUnixTimeSeconds(block.Block.Header.Timestamp) <= _started + SealerWait.ClockMargin;
            if (State.Wait is { } wait ? wait.Cause == WaitCause.NewKey : isOld && SealerList.At(Network, block.Height) is not null)
                _doubt ??= WaitCause.UsedKey;
        }
    }

    public async Task NoteRefused(StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates)
    {
        if (parent is not null && await Judge(tip, parent) != BranchStanding.Ignored) return;
        _ignored.Add(candidates.Span[0].Hash!.Value);
        foreach (var follower in candidates.Span[1..])
        {
            if (follower is { Hash: { } hash, Parent: { } before }) Ignore(hash, before);
        }
    }

    /// <remarks>
    /// The sealer may have sealed some of them. If the anchor is among them, the node goes back to the stored state, but keeps its own
    /// votes.
    /// </remarks>
    public async Task NoteLostBlocks(StoredTip tip)
    {
        _doubt ??= WaitCause.LostWrites;
        var tree = TreeOf(tip);
        if (await tree.Has(State.Anchor)) return;
        var (known, stored) = (State, Parse(await store.ReadState()));
        Voter.Reset(stored with { Key = known.Key, OwnPrepare = known.OwnPrepare, OwnCommit = known.OwnCommit });
        _fence.IsUnsaved = true;
        if (known.Commits is { } commits) Voter.Count(Network, tree.Tip, commits);
    }

    public async Task<IPendingStep?> Decide(StoredTip tip)
    {
        var (network, news, now, uptime, tree) = (Network, _reported, time.GetUtcNow(), Uptime, TreeOf(tip));
        news = news.Under(network, State.Wait);
        if (!ReferenceEquals(Interlocked.Exchange(ref _ignoredUnder, network), network)) _ignored.Clear();
        await Amendments.LoadApprovals(network);
        var witnesses = State.Wait is null || tree.Tip.Height < Amendments.RefusedHeight ? null : new Witnesses(network, State);
        var hasDialled = witnesses?.HaveDialledAnswered(news) == true;
        var contact = hasDialled && witnesses!.HaveKnownAnswered(news) ? PeerContact.Complete
            : news.Contact == PeerContact.Trying ? PeerContact.Trying : PeerContact.Partial;

        // Only the beginning counts, so that the operator can end the wait before the news have followed the other node's stop.
        var isShared = news.IsKeyShared && !_news.IsKeyShared && network.HasVotes;
        var circumstances = new Circumstances(now, contact)
        {
            Uptime = KnowsRounds && key is not null ? uptime : null,
            Doubt = isShared ? WaitCause.SharedKey : _doubt,
            IsResumed = _isResumed,
            AwaitsChain = AwaitsChain(tree.Tip.Height),
            HasChainsOfPeers = hasDialled && news.Examined.Count > 0,
        };
        var adopted = await Amendments.FindOffered(network, State, tree);
        var step = adopted is null ? await Voter.Decide(network, tree, circumstances) : null;
        adopted ??= step!.Adopts;
        if (adopted is not null)
        {
            network = AmendmentRules.Apply(network, adopted)!;
            step = await Voter.Decide(network, tree, circumstances with { Peers = PeerContact.Trying, HasChainsOfPeers = false });
        }

        step = step! with { State = Annotate(step.State, network, step.Tip, news, now) };
        StepInvariants.Assert(State, step);
        var proofs = Amendments.Unsaved.Append(adopted).OfType<AmendmentProof>().ToList();
        var isChange = !ReferenceEquals(step.State, State) || step.Tip != tree.Tip || step.Quorums.Count + proofs.Count > 0;
        return new PendingStep(this, tip, network, news, step, MustSave: isChange || _fence.IsUnsaved || _doubt == WaitCause.Restored)
        {
            Proofs = proofs,
            Adopted = adopted,
            NextStepAt = step.Round?.FindNextTime(uptime),
        };
    }

    private Task<int?> Save(PendingStep pending)
    {
        var step = pending.Step;
        OnSaving?.Invoke(pending.Network, State, step);
        var quorums = _fence.IsUnsaved && step.State.Commits is { } commits ? [.. step.Quorums, commits] : step.Quorums;
        return _fence.Save(pending.Stored.Best.Hash, new(FinalityJson.Write(step.State), step.State.Final.Height, step.Tip.Hash, quorums)
        {
            StaysFinal = step.StaysFinal,
            Amendments = pending.Proofs,
            NotesRestore = _doubt == WaitCause.Restored,
        });
    }

    private FinalityNews Apply(PendingStep pending)
    {
        var (before, step, tip, network) = (_published, pending.Step, pending.Stored, pending.Network);
        var (wanted, sealing) = (Voter.Wanted, (IsSealingHeld, _news.IsBlockRequested, _next));
        Amendments.NoteStored(pending.Proofs);
        foreach (var proof in Voter.Apply(network, step)) Evidence.Add(proof);
        (_published, _settledUnder, _doubt, _isResumed, _news, Amendments.Offered) = (step.State, network, null, false, pending.News, null);
        _next = Amendments.FindNext(network, step, tip.Best.Timestamp, time.GetUtcNow()) with { Round = FindContestedRound(step) };
        var isNewTime = pending.NextStepAt != _nextStepAt || pending.NextStepAt - Uptime < TimerError;
        _nextStepAt = pending.NextStepAt;

        var final = step.State.Final == before.Final ? null : step.State.Commits ?? pending.Adopted?.Commits;
        foreach (var votes in step.Votes) Turnout.Add(votes);
        if (final is not null) Turnout.CountFinal(final);
        foreach (var votes in step.Votes) Splits.Add(votes.Ballot);
        if (final is not null) Splits.NoteCommitted(final.Ballot.Height);
        var sealingChanged = (IsSealingHeld, _news.IsBlockRequested, _next) != sealing;
        var change = new FinalityChange(before, step.State, tip.Best.Tip, step.StaysFinal, sealingChanged)
        {
            Wanted = Voter.Wanted,
            TipTransactions = tip.Transactions,
            TipSince = tip.Since,
            Adopted = pending.Adopted,
        };
        var news = new VoteNews(step.State.ScopeAt(step.Tip), [.. step.Votes], final, null);
        return new FinalityNews(
            step.Votes.Count > 0 || step.State.Final != before.Final ? news : null,
            !ReferenceEquals(step.State, before) || change.Wanted != wanted || sealingChanged || change.Adopted is not null
                ? change : null)
        {
            Recommended = step.Recommended,
            NextStepIn = isNewTime ? _nextStepAt - Uptime : null,
        };
    }

    /// <summary>Returns the round for the miners. They are not woken for the votes on a single block that go well.</summary>
    private static int? FindContestedRound(FinalityStep step) =>
        step.Round?.Height is { } round && round > step.State.Final.Height + 1
        && !(step.State.Anchor == step.Tip && round == step.Tip.Height + 1 && step.Tip.Height == step.State.Final.Height + 1)
            ? round : null;

    /// <summary>Adds what a later writer needs to notice that it may have forgotten, and to know whom to wait for.</summary>
    private FinalityState Annotate(FinalityState state, NetworkDefinition network, BlockId tip, PeerNews news, DateTimeOffset now)
    {
        var needsChains = Key is { } own && network.MaySeal(own)
            && SealerWait.GetGoalAfterRestore(own, state.ScopeAt(tip).InCharge(network, tip.Height + 1)) != WaitGoal.FinalBlock;
        var known = state.Wait is not null ? State.KnownNodes : needsChains ? KnownNode.Update(State.KnownNodes, news.Examined, now) : null;
        var place = _fence.Place ?? State.Place;
        var members = State.FileMembers ?? DefinitionCheck.NoteMembers(network, parameters.FileDefinition!);
        return state.Place == place && ReferenceEquals(state.KnownNodes, known) && state.FileMembers == members
            ? state
            : state with { Place = place, KnownNodes = known, FileMembers = members };
    }

    /// <summary>Returns whether a sealed block does not descend from the final one. Its parent is null if that is not stored.</summary>
    private async Task<bool> IsOffFinal(StoredTip tip, Branch? parent, Block block)
    {
        if (parent is null) return _ignored.Contains(block.Header.PrevHash);
        await Evidence.FindTwin(chain, block, parent.Height + 1);
        return await Judge(tip, parent) == BranchStanding.Ignored;
    }

    private Task<BranchStanding> Judge(StoredTip tip, Branch parent) => Voter.Judge(Network, TreeOf(tip), parent.Id);

    private StoredTree TreeOf(StoredTip tip) => new(tip.Best.Tip, tip.Newest, _ignored, chain, store);

    private FinalityState Parse(StoredFinality stored) => FinalityJson.Read(stored.State, parameters.GenesisHash);

    /// <summary>A step with the definition and the news by which it was decided. Both may have been replaced since.</summary>
    private sealed record PendingStep(
        ChainVotes Votes, StoredTip Stored, NetworkDefinition Network, PeerNews News, FinalityStep Step, bool MustSave) : IPendingStep
    {
        /// <summary>The proofs that the store lacks.</summary>
        public required IReadOnlyList<AmendmentProof> Proofs { get; init; }

        public required AmendmentProof? Adopted { get; init; }

        public required TimeSpan? NextStepAt { get; init; }

        public Hash256 Tip => Step.Tip.Hash;

        public Task<int?> Save() => Votes.Save(this);

        public FinalityNews Apply() => Votes.Apply(this);
    }
}
