using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Peering.Gossip;

/// <summary>
/// The newest valid votes or approvals that peers have delivered. Any number of peers can repeat them, in any combination, and each is
/// still verified once and counted at most once a second. Thread-safe.
/// </summary>
public sealed class SeenVotes(TimeProvider time)
{
    /// <summary>The largest number of votes: those of ten blocks with 100 sealers, twice over. They take about 1 MB.</summary>
    // Memory: 2 MB of a gateway, with the calls that pass votes to the chain. Tests: VoteRelayTests.
    public const int Limit = 4096;

    /// <summary>
    /// The time after which a vote is counted again. Peers repeat theirs every two seconds, and so repair a node whose chain has lost them
    /// by moving to another silo.
    /// </summary>
    public static readonly TimeSpan CountAgainAfter = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>The signatures by their key and their subject, which is a ballot or the id of an amendment.</summary>
    private readonly RecentMap<(object Subject, Hash256 Key), (Vote Vote, long Counted)> _votes = new(Limit);

    /// <summary>Returns the votes whose signatures are not known to be valid; null if there are none.</summary>
    public VoteSet? FindUnverified(VoteSet votes) => votes.Filter(vote => !IsVerified(votes.Ballot, vote));

    /// <summary>Returns the approvals whose signatures are not known to be valid; null if there are none.</summary>
    public Proposal? FindUnverified(Proposal proposal) =>
        proposal.Approvals.Where(approval => !IsVerified(proposal.Amendment.Id, approval)).ToList() is { Count: > 0 } fresh
            ? new Proposal(proposal.Amendment, fresh)
            : null;

    /// <summary>Records verified approvals, and returns whether to count them.</summary>
    public bool Record(Proposal proposal) => Record(proposal.Amendment.Id, proposal.Approvals);

    /// <summary>Records verified votes, and returns whether to count them.</summary>
    /// <param name="votes">The votes.</param>
    /// <param name="isQuorum">
    /// Whether they are a quorum. That counts where single votes do not, so it is new although they are known.
    /// </param>
    public bool Record(VoteSet votes, bool isQuorum) =>
        Record(votes.Ballot, isQuorum ? votes.Votes.Append(default) : votes.Votes);   // the empty vote stands for the quorum

    private bool IsVerified(object subject, Vote signature)
    {
        lock (_lock) return _votes.TryGetValue((subject, signature.Key), out var seen) && seen.Vote.Equals(signature);
    }

    private bool Record(object subject, IEnumerable<Vote> signatures)
    {
        var (now, isNew) = (time.GetTimestamp(), false);
        lock (_lock)
        {
            foreach (var vote in signatures)
            {
                var key = (subject, vote.Key);
                if (_votes.TryGetValue(key, out var seen) && time.GetElapsedTime(seen.Counted, now) < CountAgainAfter) continue;
                _votes.Set(key, (vote, now));
                isNew = true;
            }
        }

        return isNew;
    }
}
