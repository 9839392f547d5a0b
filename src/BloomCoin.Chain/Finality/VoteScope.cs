using System.ComponentModel;

namespace BloomCoin.Chain.Finality;

/// <summary>Where a node stands, as far as that decides which votes count (spec/finality 2 and 3).</summary>
/// <param name="FinalHeight">The height of its final block; 0 while it has none.</param>
/// <param name="FinalBlock">The hash of that block.</param>
/// <param name="FinalList">The list whose votes made it final; null if no votes did.</param>
/// <param name="TipHeight">The height of its tip.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoteScope(int FinalHeight, Hash256 FinalBlock, SealerList? FinalList, int TipHeight)
{
    /// <summary>Votes that are no quorum count only this many heights below and above the tip.</summary>
    // Memory: the votes take 1 MB with 3 sealers that all lie, 30 MB with 100. Tests: VotePoolTests.
    public const int Window = 100;

    /// <summary>
    /// Returns the lists in charge of a block: the one that made the final block final, and all later ones up to the block's. That includes
    /// a late entry whose heights are all final here, because its sealers may have gone on elsewhere.
    /// </summary>
    public IReadOnlyList<SealerList> InCharge(NetworkDefinition network, int height)
    {
        var schedule = SealerSchedule.Of(network);
        if (schedule.Terms is [.., var last] && last.From <= FinalHeight && last.List.Hash == FinalList?.Hash) return [FinalList];
        var committed = schedule.Terms.LastOrDefault(term => term.From <= FinalHeight && term.List.Hash == FinalList?.Hash);
        var later = schedule.Between(committed?.From ?? FinalHeight + 1, height).Select(term => term.List);
        return [.. (FinalList is null ? later : later.Prepend(FinalList)).DistinctBy(list => list.Hash)];
    }

    /// <summary>Returns whether keys make a block final, or prepared, with their votes for a ballot.</summary>
    public bool IsQuorum(NetworkDefinition network, Ballot ballot, IEnumerable<Hash256> keys) =>
        SealerList.At(network, ballot.Height) is { } list && list.Hash == ballot.List
        && list.IsQuorum(keys) && (ballot.Kind == VoteKind.Commit || InCharge(network, ballot.Height).All(one => one.IsQuorum(keys)));

    /// <summary>Decides what becomes of votes, before any of their signatures is verified.</summary>
    /// <returns>The verdict, and the votes that are worth verifying; null if there are none.</returns>
    public (VoteVerdict Verdict, VoteSet? Votes) Screen(NetworkDefinition network, VoteSet votes)
    {
        var (ballot, list) = (votes.Ballot, SealerList.At(network, votes.Ballot.Height));
        if (ballot.Height <= FinalHeight)
        {
            return ballot.Block != FinalBlock && list?.IsCommittedBy(votes) == true
                ? (VoteVerdict.PastQuorum, votes.Filter(vote => list.Contains(vote.Key)))
                : (VoteVerdict.Final, null);
        }

        if (list?.Hash != ballot.List) return (VoteVerdict.OtherList, null);
        var lists = InCharge(network, ballot.Height);
        if (votes.Filter(vote => lists.Any(one => one.Contains(vote.Key))) is not { } counted) return (VoteVerdict.NotInCharge, null);
        return IsNear(ballot.Height) || IsQuorum(network, ballot, counted.Keys)
            ? (VoteVerdict.Counts, counted)
            : (VoteVerdict.TooFar, null);
    }

    internal bool IsNear(int height) => Math.Abs((long)height - TipHeight) <= Window;
}

/// <summary>What becomes of received votes. None of these is a fault of the peer.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum VoteVerdict
{
    /// <summary>They count if their signatures are valid.</summary>
    Counts,

    /// <summary>
    /// They are a quorum of commits at a height that is final. They matter if they were requested, or if their block is not the final
    /// one of that height.
    /// </summary>
    PastQuorum,

    /// <summary>Their height is final already.</summary>
    Final,

    /// <summary>They have another list hash than this node, so one of the two definitions is outdated.</summary>
    OtherList,

    /// <summary>None of their keys is in a list in charge.</summary>
    NotInCharge,

    /// <summary>They are no quorum, and too far from the tip.</summary>
    TooFar,
}
