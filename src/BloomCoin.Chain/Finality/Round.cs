namespace BloomCoin.Chain.Finality;

/// <summary>
/// The height on which the sealers vote, with this node's times for it (spec/finality 2.4). A policy: it decides when a sealer votes and
/// for which of the blocks that the rules allow, so safety does not depend on it, and it is not stored.
/// </summary>
/// <param name="Height">The height.</param>
/// <param name="Began">When the node entered the round. All times are <see cref="Circumstances.Uptime"/>.</param>
internal sealed record Round(int Height, TimeSpan Began)
{
    /// <summary>The rounds above the final block in which each sealer prepares its own tip at once.</summary>
    public const int WithoutLeader = 2;

    /// <summary>The sealer whose prepare the others follow; null in the first rounds.</summary>
    public Hash256? Leader { get; private init; }

    /// <summary>
    /// One more than the rounds that have failed although the present voters took part; null in the first rounds, and without a quorum.
    /// </summary>
    /// <remarks>Only such rounds show that the links need longer times. The blocks of an outage do not.</remarks>
    public int? Number { get; private init; }

    /// <summary>The time for a vote and a block to reach everybody: a quarter of the miners' pause, so that it grows with that.</summary>
    public TimeSpan Step { get; private init; }

    /// <summary>Since when the best chain has a block of this height; null while it has none.</summary>
    private TimeSpan? BlockSince { get; init; }

    /// <summary>From when on the sealer commits no lower block, and follows the leader; null until that is known.</summary>
    public TimeSpan? Opens { get; private init; }

    /// <summary>When the leader prepares. By then it has every anchor that an honest sealer has committed.</summary>
    public TimeSpan? LeaderPrepares => Opens + Step;

    /// <summary>When a sealer stops waiting for the leader, and prepares the block of its own best chain.</summary>
    public TimeSpan? TimesOut => BlockSince is null ? null : (BlockSince > LeaderPrepares ? BlockSince : LeaderPrepares) + Step;

    /// <summary>Returns the number of liars beside which a list stays both safe and live.</summary>
    public static int CountLiars(SealerList? list) => list is null ? 0 : Math.Min(list.MayLie, list.MayFail);

    /// <summary>Returns the present round; null if the tip is final, during a handover, and if the list tolerates no liar.</summary>
    /// <param name="last">The round of the last step.</param>
    /// <param name="network">The definition.</param>
    /// <param name="scope">The final block and the tip.</param>
    /// <param name="votes">The votes that the node has.</param>
    /// <param name="now">The time.</param>
    public static Round? Find(Round? last, NetworkDefinition network, VoteScope scope, Dictionary<Ballot, Vote[]> votes, TimeSpan now)
    {
        var (tip, open) = (scope.TipHeight, DueBlocks.CountOpen(network, scope.FinalHeight, scope.TipHeight));
        if (open == 0 || scope.InCharge(network, tip) is not [var list] || CountLiars(list) == 0) return null;

        // The spacing lets each liar add one block to the tip, so liars cannot make the others skip an honest leader.
        var lastFree = tip - open + WithoutLeader;
        var height = Math.Max(FindReached(list, votes) + 1, Math.Max(tip - CountLiars(list), Math.Min(tip, lastFree)));
        if (height <= lastFree) return new Round(height, now);

        var round = last?.Height == height ? last : new Round(height, now);
        var number = CountFailed(list, votes, scope.FinalHeight, height) + 1;
        var step = DueBlocks.GetPause(number ?? WithoutLeader + 1) / 4;
        return round with
        {
            Leader = list.Sealers[height % list.Sealers.Count],
            Number = number,
            Step = step,
            BlockSince = tip < height ? null : round.BlockSince ?? now,
            Opens = round.Opens ?? (tip < height ? null : now > round.Began + step ? now : round.Began + step),
        };
    }

    /// <summary>
    /// Returns the blocks that other sealers' prepares recommend, the highest first: the leader's, and those of more sealers than may lie.
    /// </summary>
    public IEnumerable<BlockId> FindRecommended(SealerList list, Dictionary<Ballot, Vote[]> votes, TimeSpan now) =>
        from one in FindPrepares(list, votes)
        where one.Value.Length > CountLiars(list)
            || (one.Key.Height == Height && now >= Opens && Array.Exists(one.Value, vote => vote.Key == Leader))
        orderby one.Key.Height descending, one.Value.Length descending
        select BlockId.Of(one.Key);

    /// <summary>Returns the next time at which the sealer may act without any news; null if there is none.</summary>
    public TimeSpan? FindNextTime(TimeSpan now) => Array.Find([Opens, LeaderPrepares, TimesOut], time => time > now);

    /// <summary>
    /// Returns at how many heights below a round all its voters have prepared, and at least <see cref="WithoutLeader"/>; null if they are
    /// no quorum. Its voters have a prepare in this round or the last. A liar can keep the result low only by rarely voting.
    /// </summary>
    private static int? CountFailed(SealerList list, Dictionary<Ballot, Vote[]> votes, int finalHeight, int height)
    {
        var voters = FindPrepares(list, votes).Where(one => one.Key.Height > finalHeight && one.Key.Height <= height)
            .SelectMany(one => one.Value.Select(vote => (vote.Key, one.Key.Height))).Distinct()
            .GroupBy(vote => vote.Key, vote => vote.Height).Where(heights => heights.Max() >= height - 1).ToList();
        return list.IsQuorum(voters.Select(heights => heights.Key))
            ? Math.Max(WithoutLeader, voters.Min(heights => heights.Count(prepared => prepared < height)))
            : null;
    }

    /// <summary>Returns the greatest height at or above which a quorum has prepared blocks, equal or not; 0 if there is none.</summary>
    private static int FindReached(SealerList list, Dictionary<Ballot, Vote[]> votes)
    {
        var keys = new HashSet<Hash256>();
        foreach (var (ballot, prepares) in FindPrepares(list, votes).OrderByDescending(one => one.Key.Height))
        {
            keys.UnionWith(prepares.Select(vote => vote.Key));
            if (list.IsQuorum(keys)) return ballot.Height;
        }

        return 0;
    }

    private static IEnumerable<KeyValuePair<Ballot, Vote[]>> FindPrepares(SealerList list, Dictionary<Ballot, Vote[]> votes) =>
        votes.Where(one => one.Key.Kind == VoteKind.Prepare && one.Key.List == list.Hash);
}
