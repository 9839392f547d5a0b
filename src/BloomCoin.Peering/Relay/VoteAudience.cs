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

    public DirectLinks Links { get; } = new(host);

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
    /// <param name="votes">The votes.</param>
    /// <param name="source">That connection. Without one, the votes are this node's own or a repetition, and none is postponed.</param>
    public void SendToClose(IEnumerable<VoteSet> votes, Guid? source)
    {
        foreach (var some in votes)
        {
            var payload = some.ToArray();
            foreach (var peer in Close.Where(peer => peer.Id != source))
            {
                if (source is not null && some.Keys.All(peer.Hears)) Links.Postpone(peer, some.Ballot.Height, () => Send(peer, payload));
                else Send(peer, payload);
            }
        }
    }

    /// <summary>Returns the peers that have a connection of their own to the sealer at the other end of a connection.</summary>
    public IReadOnlyList<RelayPeer> FindHearing(Guid? source) => Close.FirstOrDefault(peer => peer.Id == source)?.Key is { } sealer
        ? [.. Close.Where(peer => peer.Id != source && peer.Hears(sealer))]
        : [];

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
