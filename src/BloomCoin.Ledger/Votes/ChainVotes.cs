using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// Finality on a network that can have votes: connects its rules (<see cref="Voter"/>) to the store, behind the fence. The chain's writer
/// calls it under its lock. Only the members that say so may be used beside that.
/// </summary>
internal sealed class ChainVotes : IFinality
{
    /// <summary>By how much a timer can be early. A step that comes so shortly before its time asks for another one.</summary>
    private static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(20);

    private readonly IVoteStore _store;
    private readonly ChainParameters _parameters;
    private readonly TimeProvider _time;
    private readonly VoteFence _fence;
    private readonly DateTimeOffset _started;
    private readonly long _created;

    /// <summary>The news of peers for the next step.</summary>
    private PeerNews _reported = PeerNews.None;

    /// <summary>The uptime for which the host was last asked for a step; null if the round needs none.</summary>
    private TimeSpan? _nextStepAt;

    private WaitCause? _doubt;
    private bool _isResumed;

    /// <summary>The state that the rest of the node knows.</summary>
    private FinalityState _published;

    /// <summary>The definition of the last step; null while the next step must come before anything else.</summary>
    private volatile NetworkDefinition? _settledUnder;

    /// <param name="chain">The store of the blocks.</param>
    /// <param name="store">The store of the votes, in the same database.</param>
    /// <param name="parameters">The network, whose definition can change.</param>
    /// <param name="key">The sealer's key; null if the node has none.</param>
    /// <param name="time">The clock.</param>
    /// <param name="knowsAmendments">False only where the simulation plays a node of version 0.3.0.</param>
    public ChainVotes(
        IChainStore chain, IVoteStore store, ChainParameters parameters, PrivateKey? key, TimeProvider time, bool knowsAmendments = true)
    {
        var genesis = parameters.GenesisHash;
        (_store, _parameters, _time, _started, _created) = (store, parameters, time, time.GetUtcNow(), time.GetTimestamp());
        (_published, Key) = (FinalityState.Initial(genesis), key?.Address);
        Voter = new(_published, key is null ? null : new VoteSigner(key.Address, ballot => key.Vote(ballot, genesis)))
        {
            Stops = knowsAmendments ? new StopBlocks(new StoredBodies(chain), genesis, SignatureCheck.Verifies) : null,
        };
        (Amendments, Evidence) = (new ChainAmendments(store, parameters), new EvidenceBook(store, time));
        (Turnout, Splits, Writes) = (new(parameters.Heights(seconds: 1)), new(chain, time), new(parameters, time));
        _fence = new VoteFence(chain, store, Voter);
        Branches = new BranchJudge(chain, store, parameters, Voter, Amendments, Evidence);
        Gate = new SealGate(this, Voter, parameters, time);
    }

    /// <summary>The rules. Its state and its counting of votes may be used on any thread.</summary>
    public Voter Voter { get; }

    public IChainFence Fence => _fence;

    public BranchJudge Branches { get; }

    IBranchJudge IFinality.Branches => Branches;

    public SealGate Gate { get; }

    public ChainAmendments Amendments { get; }

    public Hash256? Key { get; }

    /// <summary>The settings of the sealer; null if the node has none.</summary>
    public MinerSettings? Miner { get; init; }

    /// <inheritdoc cref="Replica.ReplicaSetup.KnowsRounds"/>
    public bool KnowsRounds { get; init; } = true;

    /// <summary>Sees each step before it is stored, with its definition and the state before it. Only the simulation looks.</summary>
    public Action<NetworkDefinition, FinalityState, FinalityStep>? OnSaving { get; set; }

    /// <summary>The keys that are in two places. Thread-safe.</summary>
    public EvidenceBook Evidence { get; }

    /// <summary>Which sealers vote. Thread-safe.</summary>
    public Turnout Turnout { get; }

    /// <summary>Whose blocks split the votes.</summary>
    public SplitVotes Splits { get; }

    /// <summary>How long the store takes for a step. Thread-safe.</summary>
    public WriteTimes Writes { get; }

    /// <summary>The stored state. May be read on any thread.</summary>
    public FinalityState State => Voter.State;

    public BlockId? Final => Network.HasVotes ? State.Final : null;

    public bool IsUnsettled => !ReferenceEquals(_settledUnder, Network);

    private TimeSpan Uptime => _time.GetElapsedTime(_created);

    private NetworkDefinition Network => _parameters.Definition!;

    /// <summary>Returns whether a sealer is known to run: it is this node's, or its node is connected. Thread-safe.</summary>
    public bool IsRunning(Hash256 sealer) => sealer == Key || Gate.News.IsConnected(sealer);

    /// <summary>Shows new votes to those that only watch them. Thread-safe.</summary>
    public void Observe(VoteSet votes)
    {
        Turnout.Add(votes);
        Splits.Add(votes.Ballot);
    }

    /// <summary>Gives the next steps the latest news of peers.</summary>
    public void ReportPeers(PeerNews news) => _reported = news;

    /// <inheritdoc cref="Circumstances.AwaitsChain"/>
    public bool AwaitsChain(int tipHeight) =>
        Miner is { GuardsEmptyStore: true } && Miner.MayHaveLostChain(Network, tipHeight, _time.GetUtcNow());

    /// <summary>Lets the next step end the sealer's wait.</summary>
    public void Resume() => _isResumed = true;

    public async Task<bool> Load()
    {
        Voter.Reset(_published = Parse(await _store.ReadState()));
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

    /// <remarks>
    /// The sealer may have sealed some of them. If the anchor is among them, the node goes back to the stored state, but keeps its own
    /// votes.
    /// </remarks>
    public async Task NoteLostBlocks(StoredTip tip)
    {
        _doubt ??= WaitCause.LostWrites;
        var tree = Branches.TreeOf(tip);
        if (await tree.Has(State.Anchor)) return;
        var (known, stored) = (State, Parse(await _store.ReadState()));
        Voter.Reset(stored with { Key = known.Key, OwnPrepare = known.OwnPrepare, OwnCommit = known.OwnCommit });
        _fence.IsUnsaved = true;
        if (known.Commits is { } commits) Voter.Count(Network, tree.Tip, commits);
    }

    public async Task<IPendingStep?> Decide(StoredTip tip)
    {
        var (network, news, now, uptime, tree) = (Network, _reported, _time.GetUtcNow(), Uptime, Branches.TreeOf(tip));
        news = news.Under(network, State.Wait);
        Branches.Follow(network);
        await Amendments.LoadApprovals(network);
        var witnesses = State.Wait is null || tree.Tip.Height < Amendments.RefusedHeight ? null : new Witnesses(network, State);
        var hasDialled = witnesses?.HaveDialledAnswered(news) == true;
        var contact = hasDialled && witnesses!.HaveKnownAnswered(news) ? PeerContact.Complete
            : news.Contact == PeerContact.Trying ? PeerContact.Trying : PeerContact.Partial;

        // Only the beginning counts, so that the operator can end the wait before the news have followed the other node's stop.
        var isShared = news.IsKeyShared && !Gate.News.IsKeyShared && network.HasVotes;
        var circumstances = new Circumstances(now, contact)
        {
            Uptime = KnowsRounds && Key is not null ? uptime : null,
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
        var write = new FinalityWrite(FinalityJson.Write(step.State), step.State.Final.Height, step.Tip.Hash, quorums)
        {
            StaysFinal = step.StaysFinal,
            Amendments = pending.Proofs,
            NotesRestore = _doubt == WaitCause.Restored,
        };
        return Writes.Measure(() => _fence.Save(pending.Stored.Best.Hash, write));
    }

    private FinalityNews Apply(PendingStep pending)
    {
        var (before, step, tip, network) = (_published, pending.Step, pending.Stored, pending.Network);
        var (wanted, sealing) = (Voter.Wanted, Gate.Summary);
        Amendments.NoteStored(pending.Proofs);
        foreach (var proof in Voter.Apply(network, step)) Evidence.Add(proof);
        var next = Amendments.FindNext(network, step, tip.Best.Timestamp, _time.GetUtcNow());
        next = next with { Round = FindContestedRound(step), RoundNumber = step.Round?.Number };
        Gate.Follow(pending.News, next, network.SealersAt(step.Tip.Height + 1));
        (_published, _settledUnder, _doubt, _isResumed, Amendments.Offered) = (step.State, network, null, false, null);
        var isNewTime = pending.NextStepAt != _nextStepAt || pending.NextStepAt - Uptime < TimerError;
        _nextStepAt = pending.NextStepAt;

        var final = step.State.Final == before.Final ? null : step.State.Commits ?? pending.Adopted?.Commits;
        foreach (var votes in step.Votes) Observe(votes);
        if (final is not null) ObserveFinal(final);
        var sealingChanged = Gate.Summary != sealing;
        var change = new FinalityChange(before, step.State, tip.Best.Tip, step.StaysFinal, sealingChanged)
        {
            Wanted = Voter.Wanted,
            TipTransactions = tip.Transactions,
            TipSince = tip.Since,
            Adopted = pending.Adopted,
        };
        var news = new VoteNews(step.State.ScopeAt(step.Tip), [.. FindJustification(step), .. step.Votes], final, null);
        return new FinalityNews(
            step.Votes.Count > 0 || step.State.Final != before.Final ? news : null,
            !ReferenceEquals(step.State, before) || change.Wanted != wanted || sealingChanged || change.Adopted is not null
                ? change : null)
        {
            Recommended = step.Recommended ?? (step.Round?.Leader is null ? null : step.Wanted),
            NextStepIn = isNewTime ? _nextStepAt - Uptime : null,
        };
    }

    private void ObserveFinal(VoteSet commits)
    {
        Turnout.CountFinal(commits);
        Splits.NoteCommitted(commits.Ballot.Height);
    }

    /// <summary>
    /// Returns the prepares behind a commit of the step, unless the votes go well. A liar can make the others drop its single prepare, and
    /// the next leader would not know what binds this sealer. A quorum in one message always counts (spec/finality 2.4).
    /// </summary>
    private static IReadOnlyList<VoteSet> FindJustification(FinalityStep step) =>
        FindContestedRound(step) is not null && step.Votes.Any(vote => vote.Ballot.Kind == VoteKind.Commit) ? step.State.Prepares : [];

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
        var members = State.FileMembers ?? DefinitionCheck.NoteMembers(network, _parameters.FileDefinition!);
        return state.Place == place && ReferenceEquals(state.KnownNodes, known) && state.FileMembers == members
            ? state
            : state with { Place = place, KnownNodes = known, FileMembers = members };
    }

    private FinalityState Parse(StoredFinality stored) => FinalityJson.Read(stored.State, _parameters.GenesisHash);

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
