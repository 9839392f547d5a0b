using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Decides which peers get which votes (spec/finality 3). Thread-safe.</summary>
/// <remarks>
/// Single votes go to the peers that may be sealers, or on the way to one. All others get one message for a block, however many sealers
/// vote. With fast blocks they get one a second, and only full nodes among the strangers can get single votes.
/// </remarks>
public sealed class VoteAudience(IRelayHost host)
{
    /// <summary>The most inbound peers that get single votes although they are not trusted.</summary>
    // Other peers get one message for each final block, or one a second with fast blocks. Tests: VoteRelayTests.
    public const int MaxInbound = 32;

    private readonly Lock _lock = new();

    /// <summary>The peers that get single votes; null when they must be selected again.</summary>
    private RelayPeer[]? _selected;

    public DirectLinks Links { get; } = new(host);

    /// <summary>
    /// All chosen peers by rank, then the strangers that were last the first to deliver a vote, then the oldest ones.
    /// </summary>
    public IReadOnlyList<RelayPeer> SingleVotePeers
    {
        get
        {
            lock (_lock) return _selected ??= Select();
        }
    }

    /// <summary>The peers that get single votes, and only then the thousands of others.</summary>
    public IEnumerable<RelayPeer> All => SingleVotePeers.Union(host.Peers.Where(peer => peer.KnowsVotes));

    /// <summary>Reports that a peer has come.</summary>
    public void Invalidate()
    {
        lock (_lock) _selected = null;
    }

    public void Remove(RelayPeer peer)
    {
        lock (_lock) _selected = _selected?.Contains(peer) == true ? null : _selected;
    }

    /// <summary>Records that a peer was the first to deliver a vote, which earns it a place.</summary>
    public void Promote(RelayPeer peer)
    {
        peer.LastFirstVote = host.Time.GetTimestamp();
        if (!SingleVotePeers.Contains(peer)) Invalidate();
    }

    /// <summary>Sends single votes to the peers that get them, except to the connection that delivered them.</summary>
    /// <param name="votes">The votes.</param>
    /// <param name="source">That connection. Without one, the votes are this node's own, and none is postponed.</param>
    public void SendSingle(IEnumerable<VoteSet> votes, Guid? source)
    {
        foreach (var some in votes)
        {
            var (payload, height) = (some.ToArray(), some.Ballot.Height);
            Hash256[] origins = source is null ? [] : [.. some.Keys];
            List<RelayPeer>? linked = null;
            foreach (var peer in SingleVotePeers.Where(peer => peer.Id != source))
            {
                if (Links.ChooseAt(height, RelayItem.Votes, origins, peer) == Delivery.Now) Send(peer, payload);
                else (linked ??= []).Add(peer);
            }

            if (linked is not null) Links.PostponeVote(linked, height, peer => Send(peer, payload));
        }
    }

    /// <summary>Repeats votes. Sealers that report their links get late copies anyway, and need more only when the votes stall.</summary>
    public void Repeat(IEnumerable<VoteSet> votes, bool isStalled)
    {
        foreach (var payload in votes.Select(some => some.ToArray()))
        {
            foreach (var peer in SingleVotePeers.Where(peer => isStalled || peer.Links is null)) Send(peer, payload);
        }
    }

    private static void Send(RelayPeer peer, byte[] votes)
    {
        if (peer.Limits.TryTake(MessageType.Votes)) peer.Send(new VotesMessage(votes));
    }

    private RelayPeer[] Select()
    {
        var isChosen = host.Peers.Where(peer => peer.IsOpen && peer.KnowsVotes).ToLookup(peer => peer.Rank.IsChosen());
        var inbound = isChosen[false].Where(peer => peer.IsFullNode || host.Network.MinBlockTime is null)
            .OrderByDescending(peer => peer.LastFirstVote).ThenBy(peer => peer.EstablishedAt);
        return [.. isChosen[true].OrderBy(peer => peer.Rank), .. inbound.Take(MaxInbound)];
    }
}
