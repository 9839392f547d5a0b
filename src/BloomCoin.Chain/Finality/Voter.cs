using BloomCoin.Chain.Amendments;

namespace BloomCoin.Chain.Finality;

/// <summary>
/// One node's part in finality (spec/finality 2): counts votes, decides what is final and where the best chain must lead, and votes if the
/// node is a sealer. It has no clock, store or socket, so the node and the simulation run this very code.
/// </summary>
/// <remarks>
/// <para>
/// Its host calls <see cref="Decide"/> after every new tip, new definition and <see cref="VoteCount.NeedsDecision"/>, and every few
/// seconds. It stores the step's state and tip in one transaction, calls <see cref="Apply"/>, and only then sends the step's votes. It
/// repeats that until a step changes nothing.
/// </para>
/// <para>
/// <see cref="Count"/> and <see cref="GetGreeting"/> may be called at any time and on any thread, so that votes never wait for the store.
/// The other members are called one at a time, while the blocks do not change.
/// </para>
/// </remarks>
/// <param name="state">The stored state.</param>
/// <param name="signer">The node's key; null if it has none.</param>
internal sealed class Voter(FinalityState state, VoteSigner? signer)
{
    private readonly VotePool _pool = new();

    private volatile FinalityState _state = state;

    /// <summary>The definition under which the best chain was last chosen; null if the next step must choose it.</summary>
    private NetworkDefinition? _chosenUnder;

    private IReadOnlyList<BlockId> _dropped = [];
    private Round? _round;

    /// <summary>The stored state.</summary>
    public FinalityState State => _state;

    /// <summary>A block that the node must fetch even if it is not better than the tip; null if there is none.</summary>
    public BlockId? Wanted { get; private set; }

    /// <inheritdoc cref="BestChain.Early"/>
    public IReadOnlyList<TreeBlock> Early { get; private set; } = [];

    /// <summary>The number of votes in memory.</summary>
    public int Votes => _pool.Count;

    /// <summary>Finds stop blocks; null if no block counts as one.</summary>
    public StopBlocks? Stops { get; init; }

    /// <summary>Counts votes whose signatures were verified.</summary>
    public VoteCount Count(NetworkDefinition network, BlockId tip, VoteSet votes)
    {
        var (scope, proofs) = (_state.ScopeAt(tip), new List<DoubleVote>());
        var (verdict, counted) = scope.Screen(network, votes);
        if (counted is null) return new VoteCount([], NeedsDecision: false, proofs);

        var ballot = counted.Ballot;
        var isQuorum = scope.IsQuorum(network, ballot, counted.Keys);
        var (added, all) = _pool.Add(counted, isQuorum, proofs);
        if (verdict == VoteVerdict.PastQuorum) return new VoteCount([], NeedsDecision: true, proofs);
        if (added.Count == 0) return new VoteCount([], NeedsDecision: false, proofs);

        var movesRound = signer is not null && ballot.Kind == VoteKind.Prepare && _round?.Height >= scope.FinalHeight + Round.WithoutLeader
            && ballot.Height >= scope.FinalHeight + Round.WithoutLeader;
        var matters = movesRound || added.Any(vote => vote.Key == signer?.Key)
            || scope.IsQuorum(network, ballot, all.Select(vote => vote.Key));
        return new VoteCount(isQuorum ? [counted] : VotePool.Split(ballot, added), matters, proofs);
    }

    /// <summary>Decides the next step. Nothing of it takes effect before <see cref="Apply"/>.</summary>
    /// <param name="network">The definition.</param>
    /// <param name="tree">The stored blocks.</param>
    /// <param name="before">The stored state, with the key and the wait that hold for this step.</param>
    /// <param name="circumstances">The time, and whether the sealer may vote.</param>
    public async Task<FinalityStep> Decide(NetworkDefinition network, IBlockTree tree, FinalityState before, Circumstances circumstances)
    {
        var votes = _pool.Sweep(network, _state.ScopeAt(tree.Tip));
        var decision = new Decision(network, tree, before, votes, signer, Stops, _round);
        return await decision.Make(circumstances, mustChooseChain: !ReferenceEquals(_chosenUnder, network));
    }

    /// <summary>Takes over a step whose state is stored.</summary>
    /// <returns>Proofs that this node's key has voted elsewhere for other blocks.</returns>
    public IReadOnlyList<DoubleVote> Apply(NetworkDefinition network, FinalityStep step)
    {
        (_state, Wanted, _round) = (step.State, step.Wanted, step.Round);
        if (step.Dropped is { } dropped) (_chosenUnder, _dropped, Early) = (step.Early.Count > 0 ? null : network, dropped, step.Early);
        _pool.Forget(step.Quorums);   // otherwise the next step would ask the store about each of them
        var proofs = new List<DoubleVote>();
        foreach (var own in (VoteSet?[])[.. step.Votes, _state.OwnPrepare, _state.OwnCommit])
        {
            if (own?.Ballot.Height > _state.Final.Height) _pool.Add(own, isQuorum: false, proofs);
        }

        return proofs;
    }

    /// <summary>Replaces the state by one that the host has read from its store or written to it. The votes in memory stay.</summary>
    public void Reset(FinalityState stored) => (_state, _chosenUnder) = (stored, null);

    /// <summary>Decides what becomes of valid new blocks on a stored parent.</summary>
    public async Task<BranchStanding> Judge(NetworkDefinition network, IBlockTree tree, BlockId parent)
    {
        // The block that parent names may contradict the final one, and its branch must be stored.
        if (!await tree.Descends(parent, _state.Final) && _state.FindNewParent(network) is null) return BranchStanding.Ignored;
        foreach (var dropped in _dropped)
        {
            if (await tree.Descends(parent, dropped)) return BranchStanding.Side;
        }

        return await tree.Descends(parent, _state.Anchor) ? BranchStanding.Competes : BranchStanding.Side;
    }

    /// <summary>Returns whether the votes need a block, or another key than its sealer has voted for it.</summary>
    public bool Names(BlockId block, Hash256 sealer) => Wanted == block || _pool.HasVoteFor(block, except: sealer);

    /// <summary>Returns whether the node follows a definition: it has the block that its <c>parent</c> names, and finds no fault.</summary>
    public bool Follows(NetworkDefinition network) =>
        _state is var current && current.FindNewParent(network) is null && current.FindFault(network) is null;

    /// <summary>Returns the votes for a new connection, which are repeated while the tip is not final.</summary>
    public IReadOnlyList<VoteSet> GetGreeting()
    {
        var current = _state;
        var newest = _pool.FindNewest(above: current.Final.Height);
        newest.RemoveAll(votes => current.Prepares.Any(sent => sent.Ballot == votes.Ballot && !votes.Keys.Except(sent.Keys).Any()));
        return current.Commits is { } commits ? [commits, .. current.Prepares, .. newest] : [.. current.Prepares, .. newest];
    }
}

/// <summary>A sealer's public key, and what signs with its private one. <c>Sign</c> returns null while the signer is down.</summary>
internal sealed record VoteSigner(Hash256 Key, Func<Ballot, Vote?> Sign);

/// <summary>What a node knows beside its blocks and votes when it decides.</summary>
/// <param name="Now">The time of its clock.</param>
/// <param name="MayVote">Whether the sealer's <see cref="VoteMemory"/> lets it vote.</param>
internal sealed record Circumstances(DateTimeOffset Now, bool MayVote)
{
    /// <summary>The time of a clock that never jumps; null for a node without a key, which needs no rounds.</summary>
    public TimeSpan? Uptime { get; init; }
}

/// <summary>The result of counting a message.</summary>
/// <param name="Relay">The votes to pass on to peers; none if nothing was new.</param>
/// <param name="NeedsDecision">Whether a quorum is complete, the round may move, or a vote of the own key has arrived.</param>
/// <param name="Proofs">Keys that have now voted twice.</param>
internal sealed record VoteCount(IReadOnlyList<VoteSet> Relay, bool NeedsDecision, IReadOnlyList<DoubleVote> Proofs);

/// <summary>What a node stores in one transaction, and sends after it.</summary>
/// <param name="State">The new state; the same instance as before if nothing has changed.</param>
/// <param name="Tip">The end of the best chain. It can be lower than before.</param>
/// <param name="Votes">The node's new votes.</param>
/// <param name="Quorums">Quorums of commits for final blocks, which the node keeps for good.</param>
internal sealed record FinalityStep(FinalityState State, BlockId Tip, IReadOnlyList<VoteSet> Votes, IReadOnlyList<VoteSet> Quorums)
{
    /// <inheritdoc cref="Voter.Wanted"/>
    public BlockId? Wanted { get; init; }

    /// <summary>Whether the step has adopted a vote of the sealer's key that the store lacked.</summary>
    public bool HasFoundOwnVote { get; init; }

    /// <inheritdoc cref="Finality.Round.Find"/>
    public Round? Round { get; init; }

    /// <summary>A block that the sealer would prepare if it were stored; null if there is none.</summary>
    public BlockId? Recommended { get; init; }

    /// <summary>The result of <see cref="BestChain.Dropped"/>; null if the best chain was not chosen anew.</summary>
    public IReadOnlyList<BlockId>? Dropped { get; init; }

    /// <inheritdoc cref="BestChain.Early"/>
    public IReadOnlyList<TreeBlock> Early { get; init; } = [];

    /// <summary>If the step obeys a <c>parent</c>: the height up to which the earlier final blocks stay final.</summary>
    public int? StaysFinal { get; init; }

    /// <summary>The stop block that the tip is or descends from; null if there is none.</summary>
    public BlockId? Stop { get; init; }

    /// <summary>
    /// An amendment that has become final; null if none has. The step is then void: the host decides again under the amended definition,
    /// and stores the proof with that step.
    /// </summary>
    public AmendmentProof? Adopts { get; init; }
}

/// <summary>What becomes of a valid branch.</summary>
internal enum BranchStanding
{
    /// <summary>It contains the anchor, and becomes the best chain if it is better.</summary>
    Competes,

    /// <summary>It is stored, because a later anchor may be on it.</summary>
    Side,

    /// <summary>It does not descend from the final block, and is not stored.</summary>
    Ignored,
}
