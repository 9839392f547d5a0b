namespace BloomCoin.Chain.Finality;

/// <summary>
/// Decides whether a store may seal and vote with a key (spec/finality 4). A sealer that contradicts a vote that it has forgotten does the
/// same harm as a liar. So a store votes only while it has reason to know all votes of its key, and everything else waits.
/// </summary>
/// <remarks>
/// A pure state machine. Each writer begins with <see cref="HasTriedNodes"/> false, and only <see cref="Learn"/> and <see cref="Resume"/>
/// lead to <see cref="Standing.Votes"/>.
/// </remarks>
/// <param name="Wait">The stored wait; null if the store has none.</param>
/// <param name="Suspended">The stored <see cref="FinalityState.SuspendedWait"/>.</param>
/// <param name="HasTriedNodes">Whether this writer has tried the nodes that it knows. It is never stored.</param>
internal sealed record VoteMemory(SealerWait? Wait, SealerWait? Suspended, bool HasTriedNodes)
{
    /// <summary>How long a start waits for known nodes that do not answer. Nodes dial a silent peer about once a second.</summary>
    public static readonly TimeSpan LongestTry = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a wait for the chains of all nodes gives unknown nodes to dial in. A node pauses for up to 15 s before it dials a seed or
    /// a sealer again, and then needs a moment to connect.
    /// </summary>
    public static readonly TimeSpan LongestRedial = TimeSpan.FromSeconds(18);

    public Standing Standing => Wait?.Cause switch
    {
        null => HasTriedNodes ? Standing.Votes : Standing.Tries,
        WaitCause.NewKey => Standing.Tries,
        WaitCause.SharedKey => Standing.Paused,
        _ => Standing.Waits,
    };

    /// <summary>Whether the store waits because something shows that it may lack votes. A long stop shows nothing.</summary>
    private bool HasCause => Standing == Standing.Waits && !Wait!.IsAfterStop;

    /// <summary>Handles a start with the key that the store records.</summary>
    /// <remarks>The key may have voted elsewhere while this node was down. An older wait would not cover those votes.</remarks>
    public VoteMemory StartWithSameKey(DateTimeOffset now) => new(
        Wait is null ? null : Wait with { Since = now }, Suspended is null ? null : Suspended with { Since = now }, HasTriedNodes: false);

    /// <summary>Handles a start without the key that the store records.</summary>
    /// <remarks>The key may vote elsewhere, and come back. So the store's record of its votes is no longer complete.</remarks>
    /// <param name="hasVoted">Whether the store records a vote of the key.</param>
    /// <param name="now">The time.</param>
    public VoteMemory StartWithoutKey(bool hasVoted, DateTimeOffset now) =>
        Begin(HasCause ? Wait! : new SealerWait(WaitCause.UsedKey, now) { IsKeyNew = !hasVoted });

    /// <summary>Handles a start with a key that the store does not record.</summary>
    /// <remarks>
    /// A standby can lack all of the key's recent votes, so finding none proves nothing. Only a key that was no sealer of the store's final
    /// block may be unused. If such a key waited too, no new network or list could ever cast its first votes.
    /// </remarks>
    /// <param name="wasSealer">Whether the key is in the list that has committed the store's final block.</param>
    /// <param name="now">The time.</param>
    public VoteMemory StartWithNewKey(bool wasSealer, DateTimeOffset now)
    {
        var cause = Standing == Standing.Waits ? Wait!.Cause : wasSealer ? WaitCause.UsedKey : WaitCause.NewKey;
        return Begin(new SealerWait(cause, now) { IsKeyNew = true });
    }

    /// <summary>Handles the permission of one founder to begin the chain on its empty store.</summary>
    public VoteMemory PermitFirstStart() => Wait?.Cause == WaitCause.NewKey ? this with { Wait = Wait with { IsFirstStart = true } } : this;

    /// <summary>Handles a key that a new list makes the only sealer. It may have begun that term on another store already.</summary>
    public VoteMemory BecomeOnlySealer(DateTimeOffset now) =>
        Wait is null ? Begin(new SealerWait(WaitCause.UsedKey, now) { IsKeyNew = true }) : this;

    /// <summary>Handles a key that comes into a list that <see cref="SealerList.ToleratesOnlyCrashes"/>.</summary>
    /// <remarks>The store may be an emptied one, whose peers lack the votes that the key has cast in that list.</remarks>
    /// <param name="started">The time since which the key has been at this writer.</param>
    public VoteMemory JoinList(DateTimeOffset started) =>
        Wait is null ? Begin(new SealerWait(WaitCause.NewKey, started) { IsKeyNew = true }) : this;

    /// <summary>Handles a store that has lost writes or has moved, and a key that another node has too.</summary>
    /// <remarks>A node cannot tell whether its twin has stopped or is only cut off, so no other cause replaces that pause.</remarks>
    /// <param name="cause">What has happened.</param>
    /// <param name="isKeyNew">Whether the key has come to the store at the same time.</param>
    /// <param name="now">The time.</param>
    public VoteMemory Suspect(WaitCause cause, bool isKeyNew, DateTimeOffset now) =>
        Standing == Standing.Paused ? this : Begin(new SealerWait(cause, now) { IsKeyNew = isKeyNew });

    /// <summary>Handles a vote or block of the key that the store does not record.</summary>
    /// <remarks>There can be more of them than this one. A sealer that waits expects them, and its wait goes on unchanged.</remarks>
    public VoteMemory SeeOwnSignature(DateTimeOffset now) =>
        HasCause || Standing == Standing.Paused ? this : Begin(new SealerWait(WaitCause.UsedKey, now));

    /// <summary>Ends a wait or a try if the node has found out enough.</summary>
    public VoteMemory Learn(Findings found, DateTimeOffset now)
    {
        // Two nodes with one key would each take the other's chain, and then both vote.
        if (found.IsKeyConnected || Standing is Standing.Votes or Standing.Paused) return this;

        if (Wait is not { } wait) return TryNodes(found, now);

        // A sealer that has lost its disk would begin a second chain.
        if (found.AwaitsChain) return this;

        // Neither time nor the answers of known nodes prove that an only sealer has all of its final blocks.
        if (found.Goal == WaitGoal.Operator && !(Standing == Standing.Tries && wait.IsFirstStart))
        {
            if (Standing == Standing.Tries) return this with { Wait = wait with { Cause = WaitCause.UsedKey } };
            var isCleared = wait.IsAfterStop
                && found is { Contact: not PeerContact.Trying, LacksConfiguredPeers: false, LacksBlocks: false };
            return isCleared ? End(found, isPartial: false) : this;
        }

        var isLong = found.Goal == WaitGoal.ChainsOrTimeout && now - wait.Since >= SealerWait.LongestWithoutVotes;
        if (Standing == Standing.Tries)
        {
            if (found.Contact == PeerContact.Trying && !isLong) return this;
            if (found.WasKeyUsed) return (this with { Wait = wait with { Cause = WaitCause.UsedKey } }).Learn(found, now);

            // Finding no vote proves nothing while the one sealer is absent that shares a quorum with the key.
            var isUnused = !found.LacksSealers || wait.IsFirstStart || found.FinalWithoutKey > wait.NewAfter;
            return isUnused ? End(found, isPartial: !found.IsInCharge) : this;
        }

        // A backup does not know the nodes that came later. They get the time to dial this one.
        var hasChains = found is { Contact: PeerContact.Complete, HasTriedLongEnough: true };
        if (found.Goal == WaitGoal.FinalBlock ? found.FinalWithoutKey > wait.NewAfter : hasChains || isLong)
            return End(found, isPartial: found.Goal == WaitGoal.Chains);

        // The next final block may need a key that has just become a sealer, and its store is no worse than an empty one.
        var isFirstTerm = wait.IsKeyNew
            && found is { IsInCharge: true, WasSealer: false, WasKeyUsed: false, HasChainsOfPeers: true, LacksSealers: false };
        return isFirstTerm ? End(found, isPartial: true) : this;
    }

    /// <summary>Handles the operator's order to go on. It does not shorten the try after an ordinary start, which ends by itself.</summary>
    public VoteMemory Resume() => Wait is null ? this : new(null, null, HasTriedNodes: true);

    /// <summary>Handles a new final block.</summary>
    /// <remarks>
    /// The key may have voted under the list that an amendment or a <c>parent</c> begins, and the node could not fetch those votes before.
    /// So a wait that has ended at the stop block goes on.
    /// </remarks>
    /// <param name="beginsList">Whether the votes start anew from that block.</param>
    public VoteMemory SeeFinal(bool beginsList) =>
        beginsList ? new(Wait ?? Suspended, null, HasTriedNodes: false) : this with { Suspended = null };

    private static VoteMemory Begin(SealerWait wait) => new(wait, null, HasTriedNodes: false);

    /// <summary>The store cannot know whether the key has voted at a standby meanwhile, or the disk was rolled back.</summary>
    private VoteMemory TryNodes(Findings found, DateTimeOffset now) =>
        found.Contact == PeerContact.Complete ? this with { HasTriedNodes = true }
        : found is { HasTriedLongEnough: true, Goal: WaitGoal.Operator, WasStoppedLong: true, LacksConfiguredPeers: true }
            ? Begin(new SealerWait(WaitCause.UsedKey, now) { IsAfterStop = true })
        : this with { HasTriedNodes = found.HasTriedLongEnough };

    /// <param name="found">What has ended the wait.</param>
    /// <param name="isPartial">Whether that relies on the chains of others, which the node cannot follow beyond a stop block yet.</param>
    private VoteMemory End(Findings found, bool isPartial) => new(null, isPartial && found.HasStopBlock ? Wait : null, HasTriedNodes: true);
}

/// <summary>The states of <see cref="VoteMemory"/>. The sealer seals and votes only in the first.</summary>
internal enum Standing
{
    /// <summary>The store has reason to know all votes of its key.</summary>
    Votes,

    /// <summary>Nothing speaks against that, but the sealer has just started, and asks the nodes that it knows.</summary>
    Tries,

    /// <summary>The store may lack votes, and the sealer waits for its <see cref="WaitGoal"/>.</summary>
    Waits,

    /// <summary>Another node has had the key at the same time. Only the operator ends this.</summary>
    Paused,
}

/// <summary>What a sealer that does not vote has found out. The defaults end nothing.</summary>
internal sealed record Findings
{
    public WaitGoal Goal { get; init; }

    /// <summary>How far the node has come with all nodes that it knows and that the operator has not declared lost.</summary>
    public PeerContact Contact { get; init; }

    /// <summary>Whether the node has peers, and the chains of all that it dials. Those that its store records do not matter.</summary>
    public bool HasChainsOfPeers { get; init; }

    /// <summary>Whether a gateway has run for <see cref="VoteMemory.LongestTry"/>, or for <see cref="VoteMemory.LongestRedial"/>.</summary>
    public bool HasTriedLongEnough { get; init; }

    /// <summary>Whether the only sealer was last free to vote more than <see cref="SealerWait.LongestQuickStop"/> ago.</summary>
    public bool WasStoppedLong { get; init; }

    /// <summary>Whether a configured peer has neither answered nor been declared lost, or no gateway names those peers.</summary>
    public bool LacksConfiguredPeers { get; init; }

    /// <summary>Whether the key's list <see cref="SealerList.ToleratesOnlyCrashes"/>, and another sealer has not answered.</summary>
    public bool LacksSealers { get; init; }

    /// <summary>Whether the node knows of blocks that it has not got.</summary>
    public bool LacksBlocks { get; init; }

    /// <summary>Whether another node answers that proves this sealer's key.</summary>
    public bool IsKeyConnected { get; init; }

    /// <summary>Whether the store is empty although the network may have a chain.</summary>
    public bool AwaitsChain { get; init; }

    /// <summary>Whether the key is in a list in charge of the next block.</summary>
    public bool IsInCharge { get; init; }

    /// <summary>Whether the key is in the list that has committed the final block.</summary>
    public bool WasSealer { get; init; }

    /// <summary>Whether the store has a vote or a recent block of the key.</summary>
    public bool WasKeyUsed { get; init; }

    /// <summary>The date of the final block, if the commits of the other sealers are a quorum; otherwise null.</summary>
    public DateTimeOffset? FinalWithoutKey { get; init; }

    /// <summary>Whether the best chain has a stop block that is not final.</summary>
    public bool HasStopBlock { get; init; }
}
