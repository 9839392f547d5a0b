using System.Collections.Frozen;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Spares sealers the copies of what they get from each other directly (spec/fast-blocks 4). Thread-safe.</summary>
/// <remarks>
/// Each sealer reports to which others it is connected. A liar can send a block or a vote to only some of them, and a link can fail
/// unnoticed. So a copy is only postponed: it is sent after all, unless its receiver commits that height in time.
/// </remarks>
public sealed class DirectLinks(IRelayHost host)
{
    /// <summary>How long a copy waits. Half the wait for an older sealer, so a sealer that needs the copy still has its turn.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How long the copy of a single vote waits. Over links of up to 200 ms, the peer's commit has arrived by then, and a copy still brings
    /// a commit before the miners' pause of a second is over.
    /// </summary>
    public static readonly TimeSpan VoteLateAfter = TimeSpan.FromMilliseconds(500);

    private readonly LateCopies _copies = new(host, LateAfter), _votes = new(host, VoteLateAfter);

    /// <summary>The sealer's key for each link of this node, at any of its gateways. What one gateway receives, the node has.</summary>
    public IReadOnlyDictionary<Guid, Hash256> OfNode { get; set; } = FrozenDictionary<Guid, Hash256>.Empty;

    private bool IsOn => host.Network.MinBlockTime is not null;

    /// <summary>Decides when a peer gets its copy: the table of spec/fast-blocks 4.</summary>
    /// <param name="item">What is passed on.</param>
    /// <param name="origins">The sealers that have sent it to their own peers; none if this node is the first to send it.</param>
    /// <param name="to">The peer.</param>
    public static Delivery Choose(RelayItem item, ReadOnlySpan<Hash256> origins, ILinkedPeer to)
    {
        if (origins.IsEmpty || to.Links is not { } links) return Delivery.Now;
        foreach (var origin in origins)
        {
            if (origin != to.Key && !links.Contains(origin)) return Delivery.Now;   // a peer with the origin's key is one of its gateways
        }

        return item == RelayItem.Payment ? Delivery.Never : Delivery.IfLate;
    }

    /// <summary>Decides the same for the block or the votes of a height.</summary>
    /// <remarks>
    /// Late copies would make the sealers begin a round with a leader at different times, so that the round fails (spec/finality 2.4). Only
    /// the first height above the final block has no part in such a round.
    /// </remarks>
    public Delivery ChooseAt(int height, RelayItem item, ReadOnlySpan<Hash256> origins, ILinkedPeer to) =>
        height - 1 > (host.Finality?.FinalHeight ?? 0) ? Delivery.Now : Choose(item, origins, to);

    /// <summary>Sends LINKS to the sealers among the peers, if the keys have changed since the last one. Called once a second.</summary>
    public void Report(IEnumerable<RelayPeer> peers)
    {
        if (!IsOn) return;
        var sealers = peers.Where(peer => peer.IsBetweenSealers).ToList();
        var keys = sealers.Select(peer => peer.Key!.Value).Union(OfNode.Values).Take(LinksMessage.MaxCount).ToHashSet();
        foreach (var peer in sealers.Where(peer => peer.ReportedLinks?.SetEquals(keys) != true))
        {
            peer.ReportedLinks = keys;
            peer.Send(new LinksMessage(new HashList(Hash256.Join([.. keys]))));
        }
    }

    public void OnLinks(RelayPeer peer, LinksMessage message)
    {
        if (IsOn && peer.IsBetweenSealers) peer.Links = Hash256.Split(message.Keys.Bytes).ToHashSet();
    }

    /// <summary>
    /// Notes how far a peer has come by its own votes. They are not verified, because a false one only costs the peer its copies.
    /// </summary>
    public static void OnVotes(RelayPeer peer, VoteSet votes)
    {
        if (peer.Links is null || !votes.Keys.Contains(peer.Key!.Value)) return;
        peer.CommittedHeight = votes.Ballot.Kind == VoteKind.Commit ? votes.Ballot.Height : votes.Ballot.Height - 1;
    }

    /// <summary>Sends a copy after <see cref="LateAfter"/>, unless the peer has committed its height by then.</summary>
    public void Postpone(RelayPeer peer, int height, Action send) =>
        _copies.Add([peer], height, _ => send(), isNeeded: () => true);

    /// <summary>Postpones the copies of a single vote. They are dropped if its height becomes final, whose commits replace them.</summary>
    /// <remarks>Below the tip, the first attempt has failed, and the rounds rely on the shorter wait.</remarks>
    public void PostponeVote(IReadOnlyList<RelayPeer> peers, int height, Action<RelayPeer> send) =>
        (host.Tip.Height > height ? _copies : _votes).Add(peers, height, send, isNeeded: () => height > (host.Finality?.FinalHeight ?? 0));
}
