namespace BloomCoin.Chain.Finality;

/// <summary>The verified votes that a node has in memory. Thread-safe.</summary>
/// <remarks>
/// Bounded (spec/finality 3): single votes are of sealers in charge, near the tip, and at most two of one key, kind and height. Beside
/// them there are at most <see cref="MaxQuorums"/> quorums that arrived as one message.
/// </remarks>
internal sealed class VotePool
{
    /// <summary>The most quorums that the limits of single votes do not apply to.</summary>
    public const int MaxQuorums = 32;

    /// <summary>The most votes of one key, kind and height. Two prove that the key is in two places.</summary>
    private const int MaxPerHeight = 2;

    private readonly Lock _lock = new();

    /// <summary>The arrays are replaced, never modified, so that a snapshot can share them.</summary>
    private readonly Dictionary<Ballot, Vote[]> _votes = [];

    /// <summary>The ballots in <see cref="_votes"/> for which a key has voted.</summary>
    private readonly Dictionary<(Hash256 Key, VoteKind Kind, int Height), List<Ballot>> _ballots = [];

    private readonly HashSet<Ballot> _quorums = [];

    /// <summary>The number of votes.</summary>
    public int Count
    {
        get
        {
            lock (_lock) return _votes.Values.Sum(votes => votes.Length);
        }
    }

    /// <summary>Adds votes that <see cref="VoteScope.Screen"/> has let through.</summary>
    /// <param name="votes">The votes.</param>
    /// <param name="isQuorum">Whether they are a quorum by themselves, which always counts.</param>
    /// <param name="proofs">Gets a proof for each key that has now voted for a second block of this kind and height.</param>
    /// <returns>The votes that were new, and all that the pool has for their ballot.</returns>
    public (List<Vote> Added, Vote[] All) Add(VoteSet votes, bool isQuorum, List<DoubleVote> proofs)
    {
        using var locked = _lock.EnterScope();
        var (ballot, added) = (votes.Ballot, new List<Vote>());
        if (isQuorum && _quorums.Count == MaxQuorums && !_quorums.Contains(ballot)) Remove(FindLeastNeeded());
        if (isQuorum) _quorums.Add(ballot);
        foreach (var vote in votes.Votes)
        {
            var slot = (vote.Key, ballot.Kind, ballot.Height);
            if (!_ballots.TryGetValue(slot, out var others)) _ballots[slot] = others = [];
            if (others.Contains(ballot) || (others.Count >= MaxPerHeight && !isQuorum)) continue;
            if (others is [var first] && first.List == ballot.List)
                proofs.Add(new DoubleVote(GetVote(first, vote.Key), new VoteSet(ballot, vote)));
            others.Add(ballot);
            added.Add(vote);
        }

        var all = _votes.GetValueOrDefault(ballot, []);
        if (added.Count > 0) _votes[ballot] = all = [.. all, .. added];
        return (added, all);
    }

    /// <summary>Returns all votes as they are now, and then forgets those that no longer count.</summary>
    public Dictionary<Ballot, Vote[]> Sweep(NetworkDefinition network, VoteScope scope)
    {
        using var locked = _lock.EnterScope();
        var snapshot = new Dictionary<Ballot, Vote[]>(_votes);
        foreach (var ballot in snapshot.Keys)
        {
            var counts = ballot.Height > scope.FinalHeight && SealerList.At(network, ballot.Height)?.Hash == ballot.List;
            if (!counts || !(scope.IsNear(ballot.Height) || _quorums.Contains(ballot))) Remove(ballot);
        }

        return snapshot;
    }

    /// <summary>Removes the votes for the ballots of some quorums.</summary>
    public void Forget(IEnumerable<VoteSet> quorums)
    {
        using var locked = _lock.EnterScope();
        foreach (var quorum in quorums) Remove(quorum.Ballot);
    }

    /// <summary>Returns whether any key but one has voted for a block.</summary>
    public bool HasVoteFor(BlockId block, Hash256 except)
    {
        lock (_lock) return _votes.Any(one => BlockId.Of(one.Key) == block && Array.Exists(one.Value, vote => vote.Key != except));
    }

    /// <summary>Returns the highest prepare and the highest commit of each key above a height, in one set for each ballot.</summary>
    public List<VoteSet> FindNewest(int above)
    {
        using var locked = _lock.EnterScope();
        var (newest, seen) = (new List<VoteSet>(), new HashSet<(Hash256, VoteKind)>());
        foreach (var (ballot, votes) in _votes.Where(one => one.Key.Height > above).OrderByDescending(one => one.Key.Height))
        {
            newest.AddRange(Split(ballot, votes.Where(vote => seen.Add((vote.Key, ballot.Kind)))));
        }

        return newest;
    }

    /// <summary>Puts votes into as few messages as they need. Only a handover through three long lists needs more than one.</summary>
    public static List<VoteSet> Split(Ballot ballot, IEnumerable<Vote> votes) =>
        [.. votes.Chunk(VoteSet.MaxVotes).Select(chunk => new VoteSet(ballot, chunk))];

    /// <summary>
    /// Returns the quorum that makes room for another: the lowest of prepares, or else the commits that are closest to their neighbours.
    /// A node that is behind so keeps commits all along its backlog, and each write makes blocks final.
    /// </summary>
    private Ballot FindLeastNeeded()
    {
        var quorums = _quorums.OrderBy(quorum => quorum.Height).ToList();
        var lowerPrepares = quorums.FindIndex(quorum => quorum.Kind == VoteKind.Prepare && quorum.Height < quorums[^1].Height);
        return quorums[lowerPrepares >= 0
            ? lowerPrepares
            : Enumerable.Range(1, quorums.Count - 2).MinBy(index => quorums[index + 1].Height - quorums[index - 1].Height)];
    }

    private VoteSet GetVote(Ballot ballot, Hash256 key) => new(ballot, _votes[ballot].First(vote => vote.Key == key));

    private void Remove(Ballot ballot)
    {
        _quorums.Remove(ballot);
        if (!_votes.Remove(ballot, out var votes)) return;
        foreach (var vote in votes)
        {
            var slot = (vote.Key, ballot.Kind, ballot.Height);
            _ballots[slot].Remove(ballot);
            if (_ballots[slot].Count == 0) _ballots.Remove(slot);
        }
    }
}

/// <summary>Two votes of one key, kind and height for different blocks. They prove that the key is in two places.</summary>
internal sealed record DoubleVote(VoteSet First, VoteSet Second)
{
    public Hash256 Key => First.Votes[0].Key;
}
