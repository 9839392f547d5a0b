using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// Runs one writer's <see cref="VoteMemory"/>: gathers its inputs from the store, the peers and the operator before each step, and adds its
/// result to the step's state. Called under the writer's lock, except for <see cref="Status"/>.
/// </summary>
/// <param name="key">The sealer's key; null if the node has none.</param>
/// <param name="voter">The rules of finality, with the stored state.</param>
/// <param name="time">The clock.</param>
/// <param name="consumeFirstStart">See <see cref="Sealing.MinerSettings.ConsumeFirstStart"/>.</param>
internal sealed class SealerRecovery(Hash256? key, Voter voter, TimeProvider time, Func<bool> consumeFirstStart)
{
    /// <summary>The time between two records of <see cref="FinalityState.RanAt"/>.</summary>
    private static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromSeconds(10);

    private readonly DateTimeOffset _started = time.GetUtcNow();

    /// <summary>The declarations that the next step stores; null if the operator has made no new one.</summary>
    private LostNodes? _declared;

    private volatile RecoveryStatus _status = new(Standing.Tries, [], MayLackBlocks: false);

    private WaitCause? _doubt;
    private bool _hasStarted, _hasTriedNodes, _hasSeenOwnBlock, _isResumed, _isPermitted;

    /// <summary>What the first step has found, for its repetitions; null before it.</summary>
    private bool? _isFirstStart;

    /// <summary>Whether the key could seal the next block in the last stored step; null before the first.</summary>
    private bool? _wasInCharge;

    /// <summary>The result of the last stored step. May be read on any thread.</summary>
    public RecoveryStatus Status => _status;

    public NodeRecorder Nodes { get; } = new(key, time);

    /// <summary>Whether the next step records a restore, and so must clear the store's flag.</summary>
    public bool NotesRestore => _doubt == WaitCause.Restored;

    /// <summary>Whether the operator may end a wait, or drop a node from it. An earlier decision could overtake a running node.</summary>
    public bool MayOperatorDecide => _doubt is null && _status.HasHeardRunningNodes;

    private LostNodes? Lost => _declared ?? voter.State.Lost;

    /// <summary>Notes the store as it is read before the first step, because the node answers queries from then on.</summary>
    public void Load(StoredFinality stored) => _status = _status with
    {
        MayLackBlocks = key is not null && (stored.IsRestored || voter.State is { Wait: not null } or { KnownNodes.Count: > 0 }),
    };

    /// <summary>Lets the next step begin a wait. A restore replaces any other cause, because its flag must be cleared.</summary>
    public void Suspect(WaitCause cause) => _doubt = cause == WaitCause.Restored ? cause : _doubt ?? cause;

    /// <summary>Notes a block of the own key that came from another node.</summary>
    /// <remarks>A newer block is that of a twin, which the guard against one key on two nodes handles.</remarks>
    public void NoteOwnBlock(NetworkDefinition network, StoredBlock block) => _hasSeenOwnBlock |= voter.State.Wait is not null
        || (DateTimeOffset.FromUnixTimeSeconds(block.Block.Header.Timestamp) <= _started + SealerWait.ClockMargin
            && SealerList.At(network, block.Height) is not null);

    /// <summary>Lets the next step end the sealer's wait, unless a founder would then begin a chain.</summary>
    public void Resume() => _isResumed = true;

    /// <summary>Gives the next step the permission of a first start, as if the node had found its file.</summary>
    public void PermitFirstStart() => _isPermitted = true;

    /// <summary>Stops waiting for one node. Returns false unless the word names exactly one awaited node, or has done so before.</summary>
    /// <remarks>An ID names only a database. Another one may be at its address now, so the sealer still waits for the address.</remarks>
    public bool DeclareLost(string word)
    {
        var (awaited, isRepeated) = (Status.Nodes, Lost?.Words.Contains(word) == true);
        var labelled = awaited.Where(node => node.Label == word || node.HasId(word)).ToList();
        var named = labelled.Count > 0 || isRepeated ? labelled : [.. awaited.Where(node => node.Aliases.Contains(word))];
        if (voter.State.Wait is null || named is not [var only]) return isRepeated;
        Declare(word, only.HasId(word) ? [only.Record!.Identity] : only.Identities);
        return true;
    }

    /// <summary>Stops waiting for the absent nodes of an IP address. Returns false unless there are some, or were before.</summary>
    /// <remarks>The addresses that the sealer dials stay, because the operator has chosen each of them.</remarks>
    public bool DeclareAllLost(string host)
    {
        var absent = Status.Nodes.Where(node => !node.IsConnected).Select(node => node.Record).OfType<KnownNode>()
            .Where(node => node.Address is null && (node.Host ?? node.Name) == host).ToList();
        if (voter.State.Wait is not null && absent.Count > 0) Declare(host, absent.Select(node => node.Identity));
        return Lost?.Words.Contains(host) == true;
    }

    /// <summary>Returns the state from which the next step is decided, and whether the sealer may vote in that step.</summary>
    /// <param name="network">The definition of the step.</param>
    /// <param name="tree">The stored blocks.</param>
    /// <param name="news">The news of peers.</param>
    public async Task<Assessment> Assess(NetworkDefinition network, IBlockTree tree, PeerNews news)
    {
        var (state, now) = (voter.State, time.GetUtcNow());
        var memory = new VoteMemory(state.Wait, state.SuspendedWait, _hasTriedNodes);
        var isKeyNew = key is not null && key != state.Key;

        // A declaration lasts for one wait. In another one, its node may have come back and had the key.
        state = With(state, Nodes.Prepare(network, state, tree.Tip), key is null || isKeyNew || _doubt is not null ? null : Lost);
        if (isKeyNew)
        {
            // A node that has followed a network without votes has nothing to forget.
            var isSafe = !network.HasVotes && tree.Tip.Height > 0 && state.Wait is null;
            if (!isSafe) memory = memory.StartWithNewKey(WasSealer(network, state), now);
            state = state with { Key = key, OwnPrepare = null, OwnCommit = null };
        }
        else if (!_hasStarted && state.Key is not null)
        {
            memory = key is null ? memory.StartWithoutKey(HasVoted(state), now) : memory.StartWithSameKey(now);
        }

        // Any start uses the permission up, because a founder whose store has the chain must not keep it for an empty one.
        if (IsFounder(network) && ((!_hasStarted && (_isFirstStart ??= consumeFirstStart())) || _isPermitted) && tree.Tip.Height == 0)
            memory = memory.PermitFirstStart();
        var lists = InCharge(network, state, tree.Tip);
        var isInCharge = key is { } own
            && (lists.Count > 0 ? lists.Any(list => list.Contains(own)) : network.SealersAt(tree.Tip.Height + 1).Contains(own));
        if (isInCharge && _wasInCharge == false && !HasVoted(state) && !WasSealer(network, state)
            && lists.Any(list => list.ToleratesOnlyCrashes && list.Contains(key!.Value)))
            memory = memory.JoinList(_started);
        if (_doubt is { } cause && state.Key is not null) memory = memory.Suspect(cause, isKeyNew, now);
        if (_hasSeenOwnBlock) memory = memory.SeeOwnSignature(now);
        if (_isResumed && key is not null && !AwaitsChain(network, memory.Wait, tree.Tip.Height)) memory = memory.Resume();
        if (!network.HasVotes) memory = memory with { HasTriedNodes = true };
        if (key is not null && memory.Standing != Standing.Votes)
        {
            var found = await Examine(network, state with { Wait = memory.Wait }, tree, news.Under(network, memory.Wait));
            memory = memory.Learn(found, now);
        }

        return new Assessment(With(state, memory), memory, MayVote: key is not null && memory.Standing == Standing.Votes, isInCharge);
    }

    /// <summary>Adds to a decided step what it means for the wait, and whom a later writer must ask.</summary>
    public Assessment Conclude(NetworkDefinition network, Assessment before, FinalityStep step, PeerNews news)
    {
        var (state, memory, now) = (step.State, before.Memory, time.GetUtcNow());
        if (step.StaysFinal is not null || state.Final != before.State.Final) memory = memory.SeeFinal(step.StaysFinal is not null);
        if (step.HasFoundOwnVote) memory = memory.SeeOwnSignature(now);
        var isOnlySealer = FindGoal(network, state, step.Tip) == WaitGoal.Operator;
        if (isOnlySealer && step.StaysFinal is not null && !HasVoted(state) && !WasSealer(network, state))
            memory = memory.BecomeOnlySealer(now);

        var ranAt = isOnlySealer ? before.State.RanAt : null;
        if (isOnlySealer && memory.Standing == Standing.Votes && !((now - ranAt)?.Duration() < HeartbeatPeriod)) ranAt = now;
        if (ranAt != state.RanAt) state = state with { RanAt = ranAt };

        // A sealer that does not vote must not forget the nodes that it waits for, and strangers must not add to them.
        var (known, lost) = (before.State.KnownNodes, before.State.Lost);
        if (key is null || memory.Standing == Standing.Votes) known = Nodes.Record(network, step, known, lost?.Identities ?? [], news);
        state = With(state, known, memory is { Wait: null, Suspended: null } ? null : lost);
        return before with { State = With(state, memory), Memory = memory };
    }

    /// <summary>Takes over a step that is stored.</summary>
    public void Apply(NetworkDefinition network, Assessment step, PeerNews news, BlockId tip)
    {
        var (state, standing) = (step.State, step.Memory.Standing);
        (_hasStarted, _hasTriedNodes, _doubt, _hasSeenOwnBlock, _isResumed) = (true, step.Memory.HasTriedNodes, null, false, false);
        (_declared, _isPermitted, _wasInCharge) = (null, false, step.IsInCharge);
        Nodes.Apply();

        var witnesses = key is { } own && standing != Standing.Votes && state.IsSealer(network, own)
            ? Ask(network, state, tip.Height, news) : null;
        var (awaited, isHeld) = (witnesses?.ListAwaited() ?? [], witnesses is not null && standing != Standing.Paused);
        var awaitsChain = AwaitsChain(network, state.Wait, tip.Height);
        var unheard = isHeld && !awaitsChain && state.Wait is { Cause: WaitCause.NewKey, IsFirstStart: false }
            ? witnesses!.ListUnheardSealers(InCharge(network, state, tip)) : [];
        var mayLackBlocks = isHeld && (standing == Standing.Waits || awaited.Count + unheard.Count > 0 || awaitsChain);
        _status = new RecoveryStatus(standing, awaited, mayLackBlocks)
        {
            UnheardSealers = unheard,
            AwaitsChain = awaitsChain,
            NeedsResume = (awaitsChain && network.Sealers.Count == 1)
                || (standing == Standing.Waits && !state.Wait!.IsAfterStop && FindGoal(network, state, tip) == WaitGoal.Operator),
            HasTriedLongEnough = news.HasTriedLongEnough,
            HasHeardRunningNodes = news.HasHeardRunningNodes && news.WasAskedUnder(network, state.Wait),
            IsKeyConnected = isHeld && network.HasVotes && news.IsConnected(key!.Value),
            IsCatchingUp = news.IsBehind,
        };
    }

    /// <summary>Returns whether some sealer is needed for every quorum, so that any node can be the only one with a final block.</summary>
    public static bool IsEveryNodeAWitness(IReadOnlyList<SealerList> inCharge) => inCharge.Any(list => list.MayFail == 0);

    private static FinalityState With(FinalityState state, VoteMemory memory) =>
        (state.Wait, state.SuspendedWait) == (memory.Wait, memory.Suspended)
            ? state
            : state with { Wait = memory.Wait, SuspendedWait = memory.Suspended };

    private static FinalityState With(FinalityState state, IReadOnlyList<KnownNode>? known, LostNodes? lost) =>
        ReferenceEquals(state.KnownNodes, known) && ReferenceEquals(state.Lost, lost)
            ? state
            : state with { KnownNodes = known, Lost = lost };

    private static Witnesses Ask(NetworkDefinition network, FinalityState state, int tipHeight, PeerNews news) =>
        new(network, state, tipHeight, news, (state.Lost?.Identities ?? []).ToHashSet());

    private static IReadOnlyList<SealerList> InCharge(NetworkDefinition network, FinalityState state, BlockId tip) =>
        state.ScopeAt(tip).InCharge(network, tip.Height + 1);

    private static bool HasVoted(FinalityState state) => state is not { OwnPrepare: null, OwnCommit: null };

    /// <summary>Returns the list that has committed the final block. The state lacks it after an amendment.</summary>
    private static SealerList? FinalListOf(NetworkDefinition network, FinalityState state) =>
        state.FinalList ?? (state.Final.Height == 0 ? null : SealerList.At(network, state.Final.Height));

    private void Declare(string word, IEnumerable<string> identities) =>
        _declared = new([.. (Lost?.Identities ?? []).Union(identities)], [.. (Lost?.Words ?? []).Union([word])]);

    private bool WasSealer(NetworkDefinition network, FinalityState state) => FinalListOf(network, state)?.Contains(key!.Value) == true;

    /// <summary>Returns whether the key may seal the first block, and is secret.</summary>
    private bool IsFounder(NetworkDefinition network) => key is { } own && network.Sealers.Contains(own) && !NetworkKeys.IsPublic(own);

    private bool AwaitsChain(NetworkDefinition network, SealerWait? wait, int tipHeight) =>
        tipHeight == 0 && IsFounder(network) && wait is { IsFirstStart: false, IsAfterStop: false };

    private WaitGoal? FindGoal(NetworkDefinition network, FinalityState state, BlockId tip) =>
        key is { } own ? SealerWait.GetGoal(own, InCharge(network, state, tip)) : null;

    private async Task<Findings> Examine(NetworkDefinition network, FinalityState state, IBlockTree tree, PeerNews news)
    {
        var (own, lists) = (key!.Value, InCharge(network, state, tree.Tip));
        var witnesses = Ask(network, state, tree.Tip.Height, news);

        // A block with a quorum that the node lacks is in a chain that it has not got, whoever has answered.
        var hasBlocks = voter.Wanted is null && !news.HasRefusedBlocks;

        // A store that is new to the key may not know the nodes that dial it.
        var isTrying = news.Contact == PeerContact.Trying
            || (state.Wait?.Cause == WaitCause.NewKey && network.HasVotes && !news.HasTriedLongEnough && !witnesses.HaveSealersAnswered);
        var found = new Findings
        {
            Goal = SealerWait.GetGoal(own, lists),
            Contact = isTrying ? PeerContact.Trying : hasBlocks && witnesses.HaveAnswered ? PeerContact.Complete : PeerContact.Partial,
            HasChainsOfPeers = !isTrying && hasBlocks && !witnesses.IsOnlySealer && news.Nodes.Any(peer => peer.IsExamined)
                && (witnesses.HaveDialledAnswered || witnesses.HaveSealersAnswered),
            HasTriedLongEnough = news.HasTriedLongEnough,
            WasStoppedLong = (time.GetUtcNow() - state.RanAt)?.Duration() > SealerWait.LongestQuickStop,
            LacksConfiguredPeers = news.LacksGateway || witnesses.SilentConfiguredPeers.Any(),
            LacksSealers = witnesses.ListUnheardSealers(lists).Count > 0,
            LacksBlocks = !hasBlocks,
            AwaitsChain = AwaitsChain(network, state.Wait, tree.Tip.Height),
            IsKeyConnected = network.HasVotes && news.IsConnected(own),
            IsInCharge = lists.Any(list => list.Contains(own)),
            WasSealer = WasSealer(network, state),
        };
        if (state.Wait is not { } wait) return found;
        return found with
        {
            WasKeyUsed = (wait.IsKeyNew || wait.Cause == WaitCause.NewKey) && found.Contact != PeerContact.Trying
                && await WasKeyUsed(network, state, tree),
            FinalWithoutKey = await FindFinalWithoutKey(network, state, tree),
            HasStopBlock = voter.Stops is { } stops && await stops.Find(network, state.Final, tree.Tip) is not null,
        };
    }

    /// <summary>Looks for the key in the stored votes and blocks. Votes for blocks far below the final one bind nobody any more.</summary>
    private async Task<bool> WasKeyUsed(NetworkDefinition network, FinalityState state, IBlockTree tree) =>
        HasVoted(state) || state.Prepares.Append(state.Commits).Any(stored => stored?.Keys.Contains(key!.Value) == true)
        || (SealerSchedule.Of(network).FirstHeight is { } first
            && await tree.HasBlockOf(key!.Value, Math.Max(first, state.Final.Height - SealerHistory.Length)));

    /// <remarks>A stop block has its commits in the amendment's proof.</remarks>
    private async Task<DateTimeOffset?> FindFinalWithoutKey(NetworkDefinition network, FinalityState state, IBlockTree tree) =>
        (state.Commits ?? network.Amendments.LastOrDefault(proof => proof.Block == state.Final.Hash)?.Commits) is { } commits
        && FinalListOf(network, state)?.IsQuorum(commits.Keys.Where(other => other != key)) == true
        && await tree.Find(state.Final.Hash) is { } final
            ? DateTimeOffset.FromUnixTimeSeconds(final.Timestamp)
            : null;
}

/// <summary>A state of finality with its <see cref="VoteMemory"/>.</summary>
/// <param name="State">The state, whose wait is that of the memory.</param>
/// <param name="Memory">The memory.</param>
/// <param name="MayVote">Whether the sealer may vote in the step.</param>
/// <param name="IsInCharge">Whether the key is among the sealers of the next block.</param>
internal sealed record Assessment(FinalityState State, VoteMemory Memory, bool MayVote, bool IsInCharge);

/// <summary>Where a sealer stands, for its miner and its operator.</summary>
/// <param name="Standing">The state of its <see cref="VoteMemory"/>.</param>
/// <param name="Nodes">The nodes whose chains it lacks while it does not vote.</param>
/// <param name="MayLackBlocks">Whether the node knows that others may have later final blocks.</param>
internal sealed record RecoveryStatus(Standing Standing, IReadOnlyList<ListedNode> Nodes, bool MayLackBlocks)
{
    /// <summary>How long a start may take before an operator is asked: as long as the live view waits for an unready silo.</summary>
    public static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(90);

    /// <inheritdoc cref="PeerNews.IsBehind"/>
    public bool IsCatchingUp { get; init; }

    /// <summary>The labels of <see cref="Nodes"/>.</summary>
    public IReadOnlyList<string> Awaited => [.. Nodes.Select(node => node.Label)];

    /// <summary>The other sealers without whose answers a key that is new to the store does not count as unused.</summary>
    public IReadOnlyList<Hash256> UnheardSealers { get; init; } = [];

    /// <inheritdoc cref="Findings.AwaitsChain"/>
    public bool AwaitsChain { get; init; }

    /// <summary>Whether the key is the only sealer, and no answer of a known node can let it go on.</summary>
    public bool NeedsResume { get; init; }

    /// <inheritdoc cref="Findings.HasTriedLongEnough"/>
    public bool HasTriedLongEnough { get; init; }

    /// <inheritdoc cref="PeerNews.HasHeardRunningNodes"/>
    public bool HasHeardRunningNodes { get; init; }

    /// <inheritdoc cref="Findings.IsKeyConnected"/>
    public bool IsKeyConnected { get; init; }

    /// <summary>Returns whether the sealer is in the part of each start that ends by itself, as after a silo has failed.</summary>
    /// <param name="uptime">The time since the chain's writer has started.</param>
    public bool IsStarting(TimeSpan uptime) => Standing == Standing.Tries && !AwaitsChain
        && (IsCatchingUp || (uptime < LongestStart && !(UnheardSealers.Count > 0 && HasHeardRunningNodes)));
}
