using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>
/// Announces a new tip: sends the block to a few peers and its header to the others, by rank and otherwise at random (spec/wire-protocol
/// 5.4).
/// </summary>
/// <remarks>
/// With fast blocks, a sealer gets each block from its author only (spec/fast-blocks 4), and strangers that get no single votes get the new
/// headers once a second.
/// </remarks>
internal sealed class TipAnnouncement(IRelayContext context, IBlockHost host, NewestHeaders headers, VoteAudience voters, int fanout)
{
    private readonly Lock _lock = new();

    /// <summary>The newest tip of which some peers have not heard, and the lowest height that has changed since they last did.</summary>
    private (TipNews News, Hash256 Tip, int From)? _postponed;

    public void Send(TipNews news)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.tip.announce", ActivityKind.Producer);
        var (tip, height) = (BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]), news.Headers.End - 1);
        Hash256[] origins = news.Source is { } source && FindKey(source) is { } key ? [key] : [];
        var known = host.KnownPeers.Where(peer => peer.Link.Id != news.Source)
            .ToLookup(peer => voters.Links.ChooseAt(height, RelayItem.Block, origins, peer.Link));
        foreach (var peer in known[Delivery.IfLate]) voters.Links.Postpone(peer.Link, height, () => SendLate(peer, news, tip));
        var strangers = context.HasFastBlocks ? voters.SingleVotePeers.Select(peer => host.Find(peer.Id)).OfType<BlockPeer>() : host.Peers;

        // One seed from the secure generator, because each of its numbers takes a microsecond.
        var (order, pushes, told) = (new Random(context.Random.Next()), fanout, 0);
        foreach (var rank in Enum.GetValues<PeerRank>())
        {
            var peers = SelectUnaware(rank == PeerRank.Stranger ? strangers : known[Delivery.Now], rank, news, tip);
            told += peers.Length;
            pushes = Math.Max(pushes, peers.Count(peer => peer.Link.Links is not null));
            pushes -= new BlockSpread(pushes, order).Send(
                peers, peer => news.Block is { } block && peer.TryPush(tip, block), peer => peer.SendHeaders(news.Headers));
        }

        span?.SetTag("bloom.height", height).SetTag("bloom.peers", told);
        if (!context.HasFastBlocks) return;
        lock (_lock) _postponed = (news, tip, Math.Min(news.Headers.Start, _postponed?.From ?? int.MaxValue));
    }

    /// <summary>Sends the headers since the last call, or the newest of them, to peers that lack the tip. Called once a second.</summary>
    public void SendPostponed()
    {
        (TipNews, Hash256, int)? postponed;
        lock (_lock) (postponed, _postponed) = (_postponed, null);
        if (postponed is not var (news, tip, from)) return;
        var end = news.Headers.End;
        var range = headers.FindBetween(Math.Max(from, end - HeadersMessage.MaxAnnounced), end) ?? news.Headers;
        foreach (var peer in SelectUnaware(host.Peers, PeerRank.Stranger, news, tip)) peer.SendHeaders(range);

        // The sync of a sealer compares the chains and the clocks of its peers by their headers.
        foreach (var peer in SelectUnaware(host.KnownPeers, PeerRank.Sealer, news with { IsByVotes = false }, tip)) peer.SendHeaders(range);
    }

    /// <summary>Returns the key that a connection has proved, at this gateway or at another one; null if there is none.</summary>
    private Hash256? FindKey(Guid connection) =>
        host.Find(connection)?.Link.Key ?? (voters.Links.OfNode.TryGetValue(connection, out var key) ? key : null);

    /// <summary>Sends the header of a block that a sealer should have got from another one. Does nothing after a newer tip.</summary>
    private void SendLate(BlockPeer peer, TipNews news, Hash256 tip)
    {
        if (context.Tip.Current.Hash == tip && peer.Known.Add(tip)) peer.SendHeaders(news.Headers);
    }

    /// <summary>Returns the peers of a rank that must hear of a tip, and records that they know it.</summary>
    private static BlockPeer[] SelectUnaware(IEnumerable<BlockPeer> peers, PeerRank rank, TipNews news, Hash256 tip) =>
        [.. peers.Where(peer => peer.Link.Rank == rank && peer.Link.Id != news.Source && (peer.Known.Add(tip) || news.IsByVotes))];
}
