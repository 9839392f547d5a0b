using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>
/// Reports this gateway's peers to the sync and reads the tip: every two seconds, and at once when peers change. A tip whose push was
/// lost is therefore announced to peers within five seconds. They may have to build on it before there is another one (spec/networks 2.4).
/// </summary>
/// <param name="context">What the gateway's relays share.</param>
/// <param name="host">The gateway.</param>
/// <param name="isUnderWay">Returns whether the gateway is requesting or validating a block.</param>
/// <param name="announce">Announces a tip to the peers.</param>
public sealed class SyncHeartbeat(IRelayContext context, IBlockHost host, Predicate<Hash256> isUnderWay, Action<TipNews> announce)
{
    /// <summary>The most peers in a report. Only sealers make it longer than <see cref="GatewayPeers.Limit"/>.</summary>
    public const int MaxReported = NetworkDefinition.MaxSealers * Bounds.SyncPeersPerKey;

    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>How long the push of a tip may take. Peers that get the header before it would have to ask for the block.</summary>
    private static readonly TimeSpan PushTakes = TimeSpan.FromSeconds(1);

    /// <summary>The timestamp at which a heartbeat last found a new tip.</summary>
    private long _tipRead = context.Time.GetTimestamp();

    /// <summary>Runs one heartbeat. Must not run concurrently.</summary>
    public async Task Report()
    {
        var headers = await host.ReportToSync(Candidates());
        var before = context.Tip.Current;
        var tip = await host.ReadTip();
        context.Tip.Refresh(before, new KnownTip(tip.Height, tip.Hash), headers);
        if (before.Hash != tip.Hash) _tipRead = context.Time.GetTimestamp();
        else if (!before.IsAnnounced && context.Time.GetElapsedTime(_tipRead) >= PushTakes) await AnnounceMissed(before);
    }

    private async Task AnnounceMissed(KnownTip tip)
    {
        var header = await host.ReadHeader(tip.Height);
        if (header.Count == 1 && BlockHeader.HashOf(header[0]) == tip.Hash && context.Tip.Current == tip)
            announce(new TipNews(header, null, null));
    }

    /// <summary>Returns the peers for the sync. Without news the oldest come first, because it asks each new one for headers.</summary>
    private IEnumerable<SyncPeer> Candidates()
    {
        var best = new PriorityQueue<BlockPeer, (int, bool, uint, long)>();
        var fewOfEachKey = host.KnownPeers.Where(peer => peer.Link.IsFullNode && KeyOf(peer) is not null)
            .GroupBy(KeyOf).SelectMany(same => same.OrderByDescending(Usefulness).Take(Bounds.SyncPeersPerKey)).ToList();
        var limit = Math.Clamp(fewOfEachKey.Count(peer => peer.Link.Rank == PeerRank.Sealer), GatewayPeers.Limit, MaxReported);
        foreach (var peer in fewOfEachKey.Concat(host.Peers.Where(one => one.Link.IsFullNode && KeyOf(one) is null)))
        {
            var (news, age) = Usefulness(peer);
            var rank = (-(int)peer.Link.Rank, peer.IsOutbound, news, age);
            if (best.Count < limit) best.Enqueue(peer, rank);
            else best.EnqueueDequeue(peer, rank);
        }

        ProbeSharedIds(best.UnorderedItems.Select(one => one.Element));
        foreach (var (peer, _) in best.UnorderedItems.OrderByDescending(one => one.Priority)) yield return Describe(peer);

        static Hash256? KeyOf(BlockPeer peer) => Party.Of(peer.Link.Rank, peer.Link.Key).Key;

        (uint News, long Age) Usefulness(BlockPeer peer) => (HasNews(peer) ? peer.ReportedHeight : 0, -peer.Link.EstablishedAt);
    }

    /// <summary>Lets the chain's writer tell two nodes with one ID from a restarted node whose old connection seems open.</summary>
    private static void ProbeSharedIds(IEnumerable<BlockPeer> peers)
    {
        var suspects = peers.Where(peer => peer.Link is { KnowsNodeIds: true, Ids.Proved: not null })
            .GroupBy(peer => peer.Link.Ids.Proved!.Id).Where(same => same.Any(peer => peer.Nonce != same.First().Nonce));
        foreach (var peer in suspects.SelectMany(same => same)) peer.Probe();
    }

    private bool HasNews(BlockPeer peer) => context.Tip.Current is var tip && (peer.ReportedHeight > tip.Height
        || (peer.ReportedHeight == tip.Height && peer.Announced is { } announced && announced != tip.Hash));

    /// <summary>
    /// Describes a peer without its last announcement while the announced block is under way, because the sync would download it again.
    /// </summary>
    private SyncPeer Describe(BlockPeer peer) => (peer.ReportedHeight, peer.Announced) switch
    {
        (var height, { } block) when isUnderWay(block) => peer.Describe(Math.Min(height, (uint)context.Tip.Height), announced: null),
        var (height, announced) => peer.Describe(height, announced),
    };
}
