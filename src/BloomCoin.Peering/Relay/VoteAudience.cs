using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Decides which peers get which votes (spec/finality 3). Thread-safe.</summary>
/// <remarks>
/// Single votes go to the peers that may be sealers, or on the way to one. All others get one message for a block, however many sealers
/// vote. With fast blocks they get one a second, and only full nodes among the strangers can be close.
/// </remarks>
public sealed class VoteAudience(IRelayHost host)
{
    /// <summary>The most inbound peers that get single votes although they are not trusted.</summary>
    // Other peers get one message for each final block, or one a second with fast blocks. Tests: VoteRelayTests.
    public const int MaxInbound = 32;

    private readonly Lock _lock = new();

    /// <summary>The peers that get single votes; null when they must be selected again.</summary>
    private RelayPeer[]? _close;

    /// <summary>
    /// All chosen peers by rank, then the strangers that were last the first to deliver a vote, then the oldest ones.
    /// </summary>
    public IReadOnlyList<RelayPeer> Close
    {
        get
        {
            lock (_lock) return _close ??= Select();
        }
    }

    /// <summary>The close peers, and only then the thousands of others.</summary>
    public IEnumerable<RelayPeer> All => Close.Union(host.Peers.Where(peer => peer.KnowsVotes));

    /// <summary>Reports that a peer has come.</summary>
    public void Invalidate()
    {
        lock (_lock) _close = null;
    }

    public void Remove(RelayPeer peer)
    {
        lock (_lock) _close = _close?.Contains(peer) == true ? null : _close;
    }

    /// <summary>Records that a peer was the first to deliver a vote, which earns it a place.</summary>
    public void Promote(RelayPeer peer)
    {
        peer.LastFirstVote = host.Time.GetTimestamp();
        if (!Close.Contains(peer)) Invalidate();
    }

    /// <summary>Sends single votes to the close peers, except to the connection that delivered them.</summary>
    public void SendToClose(IEnumerable<VoteSet> votes, Guid? source)
    {
        foreach (var payload in votes.Select(some => some.ToArray()))
        {
            foreach (var peer in Close.Where(peer => peer.Id != source && peer.Limits.TryTake(MessageType.Votes)))
                peer.Send(new VotesMessage(payload));
        }
    }

    private RelayPeer[] Select()
    {
        var isChosen = host.Peers.Where(peer => peer.IsOpen && peer.KnowsVotes).ToLookup(peer => peer.Rank.IsChosen());
        var inbound = isChosen[false].Where(peer => peer.IsFullNode || host.Network.MinBlockTime is null)
            .OrderByDescending(peer => peer.LastFirstVote).ThenBy(peer => peer.EstablishedAt);
        return [.. isChosen[true].OrderBy(peer => peer.Rank), .. inbound.Take(MaxInbound)];
    }
}
