using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>The rules by which a store's list of the nodes that it has met changes (spec/finality 4.3).</summary>
internal static class KnownNodes
{
    /// <summary>Returns the list with the nodes that are connected now, and without those that will not come back.</summary>
    public static IEnumerable<KnownNode> Update(IReadOnlyList<KnownNode> known, PeerNews news, NetworkKeys keys, DateTimeOffset now)
    {
        var peers = news.Nodes.Where(peer => peer is { IsExamined: true, IsIdPending: false }).ToList();
        if (peers.Count == 0) return known;   // a node that is cut off learns nothing about who is gone
        var present = peers.GroupBy(peer => Describe(peer).Identity)
            .Select(same => Renew(known.FirstOrDefault(node => node.Identity == same.Key), [.. same], news, now)).ToList();
        return known.Select(node => present.Find(one => one.Identity == node.Identity) ?? (MayReturn(node) ? node : null))
            .OfType<KnownNode>().Union(present);

        // The record of a dialled node also says whose address that is.
        bool MayReturn(KnownNode node) => !peers.Exists(peer => Replaces(peer, node))
            && (node.IsInherited == true || news.Dialled.Any(peer => peer.Address == node.Address)
                || (now - node.Seen < KnownNode.Lifetime && !IsShutOut(node)));

        bool IsShutOut(KnownNode node) => keys.IsPrivate && keys.RoleOf(node.Key) == KeyRole.Stranger && !node.IsOriginal;

        bool Replaces(ConnectedNode peer, KnownNode node) => node.Id is null
            ? NodesWithoutId.MayBe(node, peer, known)
            : (peer.Host == node.Host && peer.Addresses.Contains(node.Address))
                || (peer.Name == node.Name && keys.RoleOf(node.Key) == KeyRole.Sealer);
    }

    /// <summary>
    /// Returns at most <see cref="KnownNode.Limit"/> nodes, in their order. Strangers give way to nodes that are dialled or have a key of
    /// the network, and absent nodes to connected ones. Among the absent, the IP address with the most records loses its newest.
    /// </summary>
    public static List<KnownNode> Trim(List<KnownNode> known, PeerNews news, NetworkKeys keys)
    {
        if (known.Count <= KnownNode.Limit) return known;
        var connected = ListConnected(news);
        var kept = known.GroupBy(node => (IsStranger: IsStranger(node), IsAbsent: !connected.Contains(node.Identity), node.Host))
            .SelectMany(same => same.Select((node, index) =>
                (Node: node, Rank: (same.Key.IsStranger, same.Key.IsAbsent, same.Key.IsAbsent ? index : 0, known.IndexOf(node)))))
            .OrderBy(one => one.Rank).Take(KnownNode.Limit).Select(one => one.Node);
        return [.. known.Intersect(kept)];

        bool IsStranger(KnownNode node) => node is { Address: null, IsOriginal: false } && keys.RoleOf(node.Key) == KeyRole.Stranger;
    }

    /// <summary>Returns the list of a store that was restored or copied.</summary>
    /// <param name="known">The list that the store has brought.</param>
    /// <param name="original">The node whose store it was; null if nobody needs to wait for that node.</param>
    public static List<KnownNode> Inherit(IReadOnlyList<KnownNode> known, KnownNode? original) =>
    [
        .. known.Select(node => node.IsOriginal ? node : node with { IsInherited = true })
            .UnionBy(original is null ? [] : [original], node => node.Identity),
    ];

    public static KnownNode Describe(ConnectedNode peer) =>
        new(peer.Name, Seen: default) { Id = peer.Id, Host = peer.Host, Address = peer.Addresses.FirstOrDefault() };

    /// <summary>Returns the identities of the connected nodes.</summary>
    public static HashSet<string> ListConnected(PeerNews news) => [.. news.Nodes.Select(peer => Describe(peer).Identity)];

    /// <summary>Changes as little as possible, because each change is a write. A cluster connects from several hosts.</summary>
    private static KnownNode Renew(KnownNode? before, List<ConnectedNode> connections, PeerNews news, DateTimeOffset now)
    {
        var all = connections.Select(Describe).OrderBy(one => one.Address is null).ThenBy(one => one.Address != before?.Address)
            .ThenBy(one => one.Host != before?.Host).ToList();
        var copies = before?.IsInherited == true || now - before?.Copies?.Seen < KnownNode.Lifetime ? before?.Copies : null;
        if (news.SharedIds.FirstOrDefault(shared => shared.Id == all[0].Id)?.Peers.Count is int count and > 1 && !(count < copies?.Count))
            copies = new NodeCopies(count, ToDay(copies?.Seen));
        return all[0] with
        {
            Name = (all.Find(one => one.Key is not null) ?? all[0]).Name,
            Address = all[0].Address ?? before?.Address,
            Seen = ToDay(before?.Seen),
            Copies = copies,
            IsInherited = copies is null ? null : before?.IsInherited,   // the node that is met may be the other copy
        };

        DateTimeOffset ToDay(DateTimeOffset? seen) => seen?.UtcDateTime.Date == now.UtcDateTime.Date ? seen.Value : now;
    }
}
