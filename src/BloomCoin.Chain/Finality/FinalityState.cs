namespace BloomCoin.Chain.Finality;

/// <summary>What a node must not forget about finality. It is stored as a whole, before any of its votes leaves the node.</summary>
/// <param name="Final">The highest block with commits of a quorum, or the one that <c>parent</c> names; at first the genesis block.</param>
/// <param name="Anchor">The highest prepared block on top of the final one, else the final block. The best chain contains it.</param>
internal sealed record FinalityState(BlockId Final, BlockId Anchor)
{
    /// <summary>The commits of the final block; null if no votes made it final.</summary>
    public VoteSet? Commits { get; init; }

    /// <summary>The list of these commits. A later definition may have another one at that height.</summary>
    public SealerList? FinalList { get; init; }

    /// <summary>The prepares of the anchor; none if it is the final block, or if only this sealer's own commit has raised it.</summary>
    public IReadOnlyList<VoteSet> Prepares { get; init; } = [];

    /// <summary>The key whose votes this state records; null if the node never had one.</summary>
    public Hash256? Key { get; init; }

    /// <summary>The highest prepare of <see cref="Key"/>.</summary>
    public VoteSet? OwnPrepare { get; init; }

    /// <summary>The highest commit of <see cref="Key"/>.</summary>
    public VoteSet? OwnCommit { get; init; }

    /// <summary>Why the sealer neither seals nor votes; null if it does.</summary>
    public SealerWait? Wait { get; init; }

    /// <summary>
    /// A wait that has ended while a stop block was in the best chain; null if there is none. It goes on after the adoption, because the
    /// sealer may have forgotten votes under the new list too.
    /// </summary>
    public SealerWait? SuspendedWait { get; init; }

    /// <summary>
    /// The terms under which the node has voted or made a block final. Only a definition with a new <c>parent</c> may drop one.
    /// </summary>
    public IReadOnlyList<TermId> Used { get; init; } = [];

    /// <summary>The terms with <c>parent</c> that the node has obeyed or passed. None of them restarts the votes again.</summary>
    public IReadOnlyList<TermId> Restarts { get; init; } = [];

    /// <summary>
    /// What was voted for a block of the best chain at a height that a late definition has changed; null if there is none. If no later
    /// block becomes final, the definition needs <c>parent</c>.
    /// </summary>
    public Ballot? Misfit { get; init; }

    /// <summary>A quorum that contradicts the final block; null if the node has seen none.</summary>
    public Contradiction? Contradiction { get; init; }

    /// <summary>Where the store lived when this state was written; null if that is not recorded, as by version 0.3.0.</summary>
    public string? Place { get; init; }

    /// <summary>The secret from which the node's ID follows (spec/finality 4.3); null before the first step of version 0.9.0.</summary>
    public Hash256? IdSeed { get; init; }

    /// <summary>The nodes that a sealer on this store asks after a start, and waits for after a restore; null if there are none.</summary>
    public IReadOnlyList<KnownNode>? KnownNodes { get; init; }

    /// <summary>The nodes that the operator has declared lost during the present wait; null if there are none.</summary>
    public LostNodes? Lost { get; init; }

    /// <summary>When the key was last free to vote as the only sealer, up to a few seconds; null for any other key.</summary>
    public DateTimeOffset? RanAt { get; init; }

    /// <summary>The height and the list of the stop block that the anchor is or descends from; null if there is none.</summary>
    public TermId? Stop { get; init; }

    /// <summary>The hash of the members in the file when an amendment first replaced them, by which a later edit is noticed.</summary>
    public Hash256? FileMembers { get; init; }

    /// <summary>Returns the state of a node that has seen no votes.</summary>
    public static FinalityState Initial(Hash256 genesis) => new(new BlockId(0, genesis), new BlockId(0, genesis));

    public VoteScope ScopeAt(BlockId tip) => new(Final.Height, Final.Hash, FinalList, tip.Height);

    /// <summary>Returns whether a key is in charge, or will be. The wait of any other key holds nothing up.</summary>
    public bool IsSealer(NetworkDefinition network, Hash256 key) =>
        FinalList?.Contains(key) == true || network.SealersAt(Final.Height + 1).Contains(key)
        || network.Changes.Any(entry => entry.Height > Final.Height && entry.Sealers.Contains(key));

    /// <summary>Returns the block that the newest <c>parent</c> of a definition names, unless the node has obeyed it already.</summary>
    public BlockId? FindNewParent(NetworkDefinition network) =>
        SealerSchedule.Of(network).Restarts is [.., var newest] && !Restarts.Contains(TermId.Of(newest))
            ? new BlockId(newest.From - 1, newest.List.Parent!.Value)
            : null;

    /// <summary>Returns why the node must refuse a definition (spec/finality 5); null if it can follow it.</summary>
    public string? FindFault(NetworkDefinition network)
    {
        if (FindNewParent(network) is not null) return null;
        if (Stop is { } stop && SealerSchedule.Of(network).Between(stop.From, Anchor.Height).Any(term => term.List.Hash != stop.List))
            return $"it changes the sealers or the quorum while they vote on the amendment in block {stop.From}";
        var terms = SealerSchedule.Of(network).Terms;
        return Used.FirstOrDefault(used => !terms.Any(term => TermId.Of(term) == used)) is { } dropped
            ? $"it moves, changes or removes the sealers and the quorum from height {dropped.From} on, under which votes were cast "
                + "already. That needs an entry with parent (bloom network change --parent)"
            : null;
    }
}

/// <summary>Identifies a term by its first height and its list hash.</summary>
internal sealed record TermId(int From, Hash256 List)
{
    public static TermId Of(SealerTerm term) => new(term.From, term.List.Hash);
}

/// <summary>Proof that finality is broken, or that retired keys are misused (spec/finality 4).</summary>
/// <param name="Theirs">A quorum of commits for a block that contradicts the final one.</param>
/// <param name="Ours">The quorum that it contradicts; null if <c>parent</c> made the block final.</param>
/// <param name="IsInCharge">Whether their list is in charge. The node then neither votes nor calls anything new final.</param>
/// <param name="Seen">When the node saw it.</param>
internal sealed record Contradiction(VoteSet Theirs, VoteSet? Ours, bool IsInCharge, DateTimeOffset Seen)
{
    /// <summary>How long one by retired keys is shown, and not replaced by another such one.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    /// <summary>Returns the keys that have signed both sides.</summary>
    public IReadOnlyList<Hash256> FindCommonKeys() => [.. Theirs.Keys.Intersect(Ours?.Keys ?? [])];
}
