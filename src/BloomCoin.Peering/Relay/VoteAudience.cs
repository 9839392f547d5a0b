using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Decides which peers get which votes (spec/finality 3). Thread-safe.</summary>
/// <remarks>
/// Single votes go to the peers that may be sealers, or on the way to one. All others get one message for a block, however many sealers
/// vote.
/// </remarks>
public sealed class VoteAudience(IRelayHost host)
{
    /// <summary>The most inbound peers that get single votes although they are not trusted.</summary>
    public const int MaxInbound = 32;

    private readonly Lock _lock = new();

    /// <summary>The peers that get single votes; null when they must be selected again.</summary>
    private PeerVotes[]? _close;

    /// <summary>
    /// Trusted and outbound peers, then the inbound ones that were last the first to deliver a vote, then the oldest ones.
    /// </summary>
    public IReadOnlyList<PeerVotes> Close
    {
        get
        {
            lock (_lock) return _close ??= Select();
        }
    }

    /// <summary>Reports that a peer has come or gone.</summary>
    public void Invalidate()
    {
        lock (_lock) _close = null;
    }

    /// <summary>Records that a peer was the first to deliver a vote, which earns it a place.</summary>
    public void Promote(RelayPeer session)
    {
        var peer = session.Votes;
        peer.LastFirst = host.Time.GetTimestamp();
        if (!Close.Contains(peer)) Invalidate();
    }

    /// <summary>Sends single votes to the close peers, except to the connection that delivered them.</summary>
    public void SendToClose(IEnumerable<VoteSet> votes, Guid? source)
    {
        foreach (var payload in votes.Select(some => some.ToArray()))
        {
            foreach (var peer in Close.Where(peer => peer.Session.Id != source)) peer.Send(payload);
        }
    }

    public void SendToAll(VoteSet commits)
    {
        var payload = commits.ToArray();
        foreach (var session in host.Peers.Where(session => session.KnowsVotes)) session.Send(new VotesMessage(payload));
    }

    private PeerVotes[] Select()
    {
        var isChosen = host.Peers.Where(session => session.IsOpen && session.KnowsVotes).ToLookup(session => session.IsChosen);
        var inbound = isChosen[false].OrderByDescending(session => session.KnownVotes?.LastFirst ?? 0)
            .ThenBy(session => session.EstablishedAt);
        return [.. isChosen[true].Concat(inbound.Take(MaxInbound)).Select(session => session.Votes)];
    }
}
