using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>Keeps a store's list of the nodes that it has met (spec/finality 4.3).</summary>
internal static class KnownNodes
{
    private static readonly TimeSpan Precision = TimeSpan.FromDays(1);

    /// <summary>Returns the list with the nodes that are connected now, and without those that will not come back.</summary>
    public static IEnumerable<KnownNode> Update(IReadOnlyList<KnownNode> known, PeerNews news, NetworkKeys keys, DateTimeOffset now)
    {
        var peers = news.Nodes.Where(peer => peer is { IsExamined: true, IsIdPending: false }).ToList();
        if (peers.Count == 0) return known;   // a node that is cut off learns nothing about who is gone
        var present = peers.GroupBy(peer => Describe(peer).Identity)
            .Select(same => Renew(known.FirstOrDefault(node => node.Identity == same.Key), [.. same], now)).ToList();
        return known.Select(node => present.Find(one => one.Identity == node.Identity) ?? (MayReturn(node) ? node : null))
            .OfType<KnownNode>().Union(present);

        // The record of a dialled node also says whose address that is.
        bool MayReturn(KnownNode node) => !peers.Exists(peer => Replaces(peer, node))
            && (news.Dialled.Any(peer => peer.Address == node.Address)
                || (now - node.Seen < KnownNode.Lifetime && !(keys.IsPrivate && keys.RoleOf(node.Key) == KeyRole.Stranger)));

        bool Replaces(ConnectedNode peer, KnownNode node) => node.Id is null
            ? NodesWithoutId.MayBe(node, peer, known)
            : (peer.Host == node.Host && peer.Addresses.Contains(node.Address))
                || (peer.Name == node.Name && keys.RoleOf(node.Key) == KeyRole.Sealer);
    }

    public static KnownNode Describe(ConnectedNode peer) =>
        new(peer.Name, Seen: default) { Id = peer.Id, Host = peer.Host, Address = peer.Addresses.FirstOrDefault() };

    /// <summary>Changes as little as possible, because each change is a write. A cluster connects from several hosts.</summary>
    private static KnownNode Renew(KnownNode? before, List<ConnectedNode> connections, DateTimeOffset now)
    {
        var all = connections.Select(Describe).OrderBy(one => one.Address is null).ThenBy(one => one.Address != before?.Address)
            .ThenBy(one => one.Host != before?.Host).ToList();
        return all[0] with
        {
            Name = (all.Find(one => one.Key is not null) ?? all[0]).Name,
            Address = all[0].Address ?? before?.Address,
            Seen = before is not null && now - before.Seen < Precision ? before.Seen : now,
        };
    }
}
