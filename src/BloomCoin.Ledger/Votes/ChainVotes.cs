using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// Connects the rules of finality (<see cref="Voter"/>) to the store, behind the fence. It belongs to the chain's writer, which calls it
/// under its lock. Only the members that say so may be used beside that.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="parameters">The network, whose definition can change.</param>
/// <param name="key">The sealer's key; null if the node has none.</param>
/// <param name="host">Gets the votes to send, and the changes.</param>
/// <param name="time">The clock.</param>
internal sealed class ChainVotes(IVoteStore store, ChainParameters parameters, PrivateKey? key, IVoteHost host, TimeProvider time)
{
    /// <summary>A node that joins asks for one quorum of commits in this many heights, so that every old payment has a receipt.</summary>
    public const int QuorumDistance = 2_000;

    private readonly Voter _voter = new(
        FinalityState.Initial(parameters.GenesisHash),
        key is null ? null : new VoteSigner(key.Address, ballot => key!.Vote(ballot, parameters.GenesisHash)));

    private readonly DateTimeOffset _started = time.GetUtcNow();

    /// <summary>This writer's epoch; null until it has taken over.</summary>
    private long? _epoch;

    private long _revision;

    /// <summary>True while the store lacks the state in memory, because it has lost writes.</summary>
    private bool _isUnsaved;

    /// <summary>Where the store lives, as of the last comparison with it. The next step records it.</summary>
    private string? _place;

    /// <summary>The <see cref="News"/> of the last step.</summary>
    private volatile PeerNews _news = PeerNews.None;

    private WaitCause? _doubt;
    private bool _isResumed;

    /// <summary>The state that the host knows.</summary>
    private FinalityState _published = null!;

    /// <summary>The definition of the last step; null while the next step must come before anything else.</summary>
    private volatile NetworkDefinition? _settledUnder;

    public IVoteStore Store => store;

    public Hash256? Key => key?.Address;

    /// <summary>The keys that are in two places. Thread-safe.</summary>
    public EvidenceBook Evidence { get; } = new(store, time);

    /// <summary>Which sealers vote. Thread-safe.</summary>
    public Turnout Turnout { get; } = new();

    /// <summary>The stored state. May be read on any thread.</summary>
    public FinalityState State => _voter.State;

    /// <inheritdoc cref="Voter.Wanted"/>
    public BlockId? Wanted => _voter.Wanted;

    /// <summary>The number of votes in memory. May be read on any thread.</summary>
    public int InMemory => _voter.Votes;

    /// <summary>How far the node has come with its peers. May be set on any thread.</summary>
    public PeerContact Peers { get; set; }

    /// <summary>What else the node knows of its peers. It takes effect with the next step. May be set on any thread.</summary>
    public PeerNews News { get; set; } = PeerNews.None;

    /// <inheritdoc cref="PeerNews.IsBlockRequested"/>
    public bool IsBlockRequested => _news.IsBlockRequested;

    /// <summary>The epoch that the writes of blocks must carry.</summary>
    public long Epoch => _epoch ?? throw new InvalidOperationException($"{nameof(CompareWithStore)} must be called before the first write");

    /// <summary>Whether a step must be decided before the next block is judged. May be read on any thread.</summary>
    public bool IsUnsettled => !ReferenceEquals(_settledUnder, Network);

    /// <summary>Whether the node may seal the next block, as far as finality decides that. May be read on any thread.</summary>
    public bool MaySeal => !IsUnsettled && _news is { IsBehind: false, IsClockAhead: false } && _voter.MaySeal(Network);

    private NetworkDefinition Network => parameters.Definition!;

    /// <summary>Reads the state without taking over, so that a node whose database cannot be written still answers.</summary>
    public async Task Load()
    {
        _published = FinalityJson.Read((await store.ReadState()).State, parameters.GenesisHash);
        _voter.Reset(_published);
        await Evidence.Load();
    }

    /// <summary>Takes over if this writer has not yet, and finds out what the store has after a write that failed.</summary>
    /// <remarks>
    /// A store in another place may lack votes. A writer that has read it before notices that by the revision, and stores them again. A
    /// new writer has nothing to compare with, so its sealer may have forgotten.
    /// </remarks>
    /// <exception cref="SupersededException">Another writer has taken over.</exception>
    public async Task CompareWithStore()
    {
        _settledUnder = null;
        var epoch = (await store.ReadFence()).Epoch;
        if (epoch > _epoch) throw new SupersededException(new WriterEpoch("chain", _epoch.Value));
        if (epoch != _epoch) _epoch = (await store.TakeOver()).Epoch;   // it is lower if the database has lost the take-over

        var stored = await store.ReadState();
        _isUnsaved = stored.Revision < _revision || (_isUnsaved && stored.Revision == _revision);
        _revision = stored.Revision;
        _voter.Reset(_isUnsaved ? State : FinalityJson.Read(stored.State, parameters.GenesisHash));
        if (_place is null && stored.Place is not null && State.Place is not null && State.Place != stored.Place) _doubt = WaitCause.Moved;
        _place = stored.Place ?? _place;
        if (stored.IsRestored) _doubt = WaitCause.Restored;
    }

    /// <summary>
    /// Handles blocks that the store has lost for good. The sealer may have sealed some of them. If the anchor is among them, the node
    /// goes back to the stored state, but keeps its own votes.
    /// </summary>
    public async Task NoteLostBlocks(IBlockTree tree)
    {
        _doubt ??= WaitCause.LostWrites;
        if (await tree.Has(State.Anchor)) return;
        var (known, stored) = (State, FinalityJson.Read((await store.ReadState()).State, parameters.GenesisHash));
        _voter.Reset(stored with { Key = known.Key, OwnPrepare = known.OwnPrepare, OwnCommit = known.OwnCommit });
        _isUnsaved = true;
        if (known.Commits is { } commits) _voter.Count(Network, tree.Tip, commits);
    }

    /// <summary>Notices stored blocks of the own key that came from elsewhere. Old ones show that the sealer has forgotten them.</summary>
    public void NoteReceived(IReadOnlyList<StoredBlock> blocks)
    {
        foreach (var block in blocks.Where(block => block.Block.Sealer == Key))
        {
            var isOld = DateTimeOffset.FromUnixTimeSeconds(block.Block.Header.Timestamp) <= _started + SealerWait.ClockMargin;
            if (State.Wait is { } wait ? wait.Cause == WaitCause.NewKey : isOld && SealerList.At(Network, block.Height) is not null)
                _doubt ??= WaitCause.UsedKey;
        }
    }

    /// <summary>Returns whether a new block would be the twin of one that its sealer has left because of its date.</summary>
    public bool IsTwin(Block block) => _voter.Early.Any(early => early.Parent == block.Header.PrevHash && early.Sealer == block.Sealer
        && BestChain.AreTwins(early.Timestamp, block.Header.Timestamp));

    /// <summary>Lets the next step end the sealer's wait.</summary>
    public void Resume() => _isResumed = true;

    /// <summary>Returns whether the store's tip is the given one, and this writer still the only one.</summary>
    public async Task<bool> IsAt(ChainTip tip) => await store.ReadFence() == new ChainFence(tip.Hash, Epoch, _revision);

    /// <summary>
    /// Returns whether the store is in another place than at the last comparison. A failover that loses nothing shows only in this, and
    /// the next writer would wait if it were not recorded.
    /// </summary>
    public async Task<bool> HasMoved() => (await store.ReadState()).Place is { } place && place != _place;

    /// <inheritdoc cref="Voter.Judge"/>
    public Task<BranchStanding> Judge(IBlockTree tree, BlockId parent) => _voter.Judge(Network, tree, parent);

    /// <summary>Counts verified votes, and relays the new ones at once. May be called on any thread.</summary>
    public VoteCount Count(ChainTip tip, VoteSet votes, Guid? source)
    {
        var count = _voter.Count(Network, new BlockId(tip.Height, tip.Hash), votes);
        foreach (var proof in count.Proofs) Evidence.Add(proof);
        foreach (var news in count.Relay) Turnout.Add(news);
        if (count.Relay.Count > 0) host.Send(new VoteNews(ScopeAt(tip), [.. count.Relay], null, source));
        return count;
    }

    /// <summary>Returns what gateways need. May be called on any thread.</summary>
    public FinalityView GetView(ChainTip tip) =>
        new(ScopeAt(tip), [.. _voter.GetGreeting()], DueBlocks.CountOpen(Network, State.Final.Height, tip.Height) == 0)
        {
            NeedsBlock = Key is { } own && State.Wait is { } wait && Network.MaySeal(own)
                && wait.GetGoal(own, ScopeAt(tip).InCharge(Network, tip.Height + 1)) == WaitGoal.FinalBlock
                && time.GetUtcNow() > wait.NewAfter + TimeSpan.FromSeconds(1),   // blocks are dated in whole seconds
        };

    /// <inheritdoc cref="IFinalityGrain.FindMissing"/>
    /// <remarks>Stretches begin at the first height with a quorum. May be called on any thread.</remarks>
    public async Task<int?> FindMissing(int from, ChainTip tip)
    {
        if (SealerSchedule.Of(Network).FirstHeight is not { } first) return null;
        var start = first + ((Math.Max(0L, (long)from - first) + QuorumDistance - 1) / QuorumDistance * QuorumDistance);
        return start > tip.Height ? null : await store.FindGap((int)start, QuorumDistance, tip.Height);
    }

    /// <summary>Decides the next step. Nothing of it takes effect before <see cref="Apply"/>.</summary>
    public async Task<PendingStep> Decide(IBlockTree tree)
    {
        var (network, news, now) = (Network, News, time.GetUtcNow());
        var peers = Peers == PeerContact.Complete && !KnownNode.AreAllAmong(State.KnownNodes, news.Examined) ? PeerContact.Partial : Peers;

        // Only the beginning counts, so that the operator can end the wait before the news have followed the other node's stop.
        var isShared = news.IsKeyShared && !_news.IsKeyShared && SealerSchedule.Of(network).FirstHeight is not null;
        var step = await _voter.Decide(
            network, tree, new Circumstances(now, peers) { Doubt = isShared ? WaitCause.SharedKey : _doubt, IsResumed = _isResumed });
        step = step with { State = Annotate(step.State, network, step.Tip, news, now) };
        var isChange = !ReferenceEquals(step.State, State) || step.Tip != tree.Tip || step.Quorums.Count > 0;
        return new PendingStep(network, step, MustSave: isChange || _isUnsaved || _doubt == WaitCause.Restored) { News = news };
    }

    /// <inheritdoc cref="IVoteStore.Save"/>
    public async Task<int?> Save(FinalityStep step, ChainTip tip)
    {
        var quorums = _isUnsaved && step.State.Commits is { } commits ? [.. step.Quorums, commits] : step.Quorums;
        var write = new FinalityWrite(FinalityJson.Write(step.State), step.State.Final.Height, step.Tip.Hash, quorums)
        {
            StaysFinal = step.StaysFinal,
            NotesRestore = _doubt == WaitCause.Restored,
        };
        var fork = await store.Save(new ChainFence(tip.Hash, Epoch, _revision), write);
        if (fork is not null) (_revision, _isUnsaved) = (_revision + 1, false);
        return fork;
    }

    /// <summary>Takes over a step that is stored, and only now sends its votes.</summary>
    public void Apply(PendingStep pending, ChainTip tip)
    {
        var (before, step, wanted, sealing) = (_published, pending.Step, Wanted, (MaySeal, IsBlockRequested));
        foreach (var proof in _voter.Apply(pending.Network, step)) Evidence.Add(proof);
        (_published, _settledUnder, _doubt, _isResumed, _news) = (step.State, pending.Network, null, false, pending.News);

        var final = step.State.Final == before.Final ? null : step.State.Commits;
        foreach (var votes in step.Votes) Turnout.Add(votes);
        if (final is not null) Turnout.CountFinal(final);
        if (step.Votes.Count > 0 || step.State.Final != before.Final) host.Send(new VoteNews(ScopeAt(tip), [.. step.Votes], final, null));
        var sealingChanged = (MaySeal, IsBlockRequested) != sealing;
        if (!ReferenceEquals(step.State, before) || Wanted != wanted || sealingChanged)
            host.OnStep(new FinalityChange(before, step.State, tip, step.StaysFinal, sealingChanged));
    }

    /// <summary>Adds what a later writer needs to notice that it may have forgotten, and to know whom to wait for.</summary>
    private FinalityState Annotate(FinalityState state, NetworkDefinition network, BlockId tip, PeerNews news, DateTimeOffset now)
    {
        var needsChains = Key is { } own && network.MaySeal(own)
            && SealerWait.GetGoalAfterRestore(own, state.ScopeAt(tip).InCharge(network, tip.Height + 1)) != WaitGoal.FinalBlock;
        var known = state.Wait is not null ? State.KnownNodes : needsChains ? KnownNode.Update(State.KnownNodes, news.Examined, now) : null;
        var place = _place ?? State.Place;
        return state.Place == place && ReferenceEquals(state.KnownNodes, known) ? state : state with { Place = place, KnownNodes = known };
    }

    private VoteScope ScopeAt(ChainTip tip) => State.ScopeAt(new BlockId(tip.Height, tip.Hash));
}

/// <summary>A step that is decided, under a definition that may have been replaced since.</summary>
internal sealed record PendingStep(NetworkDefinition Network, FinalityStep Step, bool MustSave)
{
    /// <summary>The news by which it was decided.</summary>
    public PeerNews News { get; init; } = PeerNews.None;
}

/// <summary>The rest of the node, as <see cref="ChainVotes"/> sees it. Neither call may wait or fail.</summary>
internal interface IVoteHost
{
    /// <summary>Passes votes to the gateways.</summary>
    void Send(VoteNews news);

    /// <summary>Reports a step that has changed something.</summary>
    void OnStep(FinalityChange change);
}

/// <summary>A stored step of finality.</summary>
/// <param name="Before">The state before.</param>
/// <param name="After">The state after.</param>
/// <param name="Tip">The tip after.</param>
/// <param name="StaysFinal">If the step has obeyed a <c>parent</c>: the height up to which the earlier final blocks stay final.</param>
/// <param name="SealingChanged">Whether the node may seal, or whether a block is requested, has changed.</param>
internal sealed record FinalityChange(FinalityState Before, FinalityState After, ChainTip Tip, int? StaysFinal, bool SealingChanged)
{
    /// <summary>The heights whose blocks were final and no longer are; null if there are none.</summary>
    public (int From, int To)? Undone => StaysFinal < Before.Final.Height ? (StaysFinal.Value + 1, Before.Final.Height) : null;
}
