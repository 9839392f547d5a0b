namespace BloomCoin.Chain.Finality;

/// <summary>The stored record that a store may lack votes or blocks of its key. <see cref="VoteMemory"/> begins and ends it.</summary>
/// <param name="Cause">Why the store may lack them.</param>
/// <param name="Since">The time since which the key has signed nothing, here or elsewhere.</param>
internal sealed record SealerWait(WaitCause Cause, DateTimeOffset Since)
{
    /// <summary>The longest wait on a network without votes.</summary>
    public static readonly TimeSpan LongestWithoutVotes = TimeSpan.FromMinutes(1);

    /// <summary>How far ahead of its clock a node accepts a block (spec/networks 2, rule 5).</summary>
    public static readonly TimeSpan ClockMargin = TimeSpan.FromSeconds(15);

    /// <summary>The longest stop after which an only sealer goes on without its configured peers.</summary>
    public static readonly TimeSpan LongestQuickStop = TimeSpan.FromMinutes(1);

    /// <summary>Whether the key has never voted with this store, as with the backup of another node.</summary>
    public bool IsKeyNew { get; init; }

    /// <summary>Whether the key is a founder's, and has got the permission to begin the chain on this empty store.</summary>
    public bool IsFirstStart { get; init; }

    /// <summary>Whether the only doubt is a long stop of the only sealer, which a rollback of its disk would look like.</summary>
    public bool IsAfterStop { get; init; }

    /// <summary>
    /// A block that is dated after this time is new to the sealer. One that is dated only after <see cref="Since"/> can come from a clock
    /// that is ahead, and the sealer may have voted on top of it.
    /// </summary>
    internal DateTimeOffset NewAfter => Since + ClockMargin;

    /// <summary>Returns what ends the wait of a key.</summary>
    /// <param name="key">The sealer's key.</param>
    /// <param name="inCharge">The lists in charge of the next block; none at heights without votes.</param>
    public static WaitGoal GetGoal(Hash256 key, IReadOnlyList<SealerList> inCharge) =>
        inCharge.Count == 0 ? WaitGoal.ChainsOrTimeout
        : inCharge.All(list => list.Sealers.Count == 1 && list.Contains(key)) ? WaitGoal.Operator
        : inCharge.Any(list => list.Contains(key) && list.MayFail == 0) ? WaitGoal.Chains
        : WaitGoal.FinalBlock;
}

/// <summary>Why a sealer waits. The last release reads these names from the store, so none may be added.</summary>
internal enum WaitCause
{
    /// <summary>The store has no record of the key, and nothing shows yet that the key was in use.</summary>
    NewKey,

    /// <summary>The key may have been in use with another store.</summary>
    UsedKey,

    /// <summary>The store was restored from a backup.</summary>
    Restored,

    /// <summary>The store has lost writes that the node cannot repeat.</summary>
    LostWrites,

    /// <summary>The store is not where it was at the last step, so it may be a copy or a standby that lagged.</summary>
    Moved,

    /// <summary>A node that has started earlier has the same key.</summary>
    SharedKey,
}

/// <summary>What ends <see cref="Standing.Waits"/>.</summary>
internal enum WaitGoal
{
    /// <summary>A new block becomes final without the sealer.</summary>
    FinalBlock,

    /// <summary>The sealer has the chain of the other nodes that it knows. The other sealers are no quorum without it.</summary>
    Chains,

    /// <summary>The same on a network without votes, or a minute has passed.</summary>
    ChainsOrTimeout,

    /// <summary>The operator resumes the only sealer. Any node may have its last final blocks, also one that its store never met.</summary>
    Operator,
}

/// <summary>How far a node has come with the other nodes that it knows.</summary>
internal enum PeerContact
{
    /// <summary>It has not tried all of them yet, or still lacks blocks of one that answers.</summary>
    Trying,

    /// <summary>It has the chain of all that answer, but some do not.</summary>
    Partial,

    /// <summary>It has the chain of all of them, or knows of none.</summary>
    Complete,
}
