using BloomCoin.Abstractions;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// What peers, silos and stores from before version 0.9.0 need. They have no node IDs, so a key or an IP address stands in for a node, and
/// two such nodes behind one address count as one.
/// </summary>
internal static class NodesWithoutId
{
    /// <summary>Returns whether a peer may be the node of a record without an ID. A peer with its own record is another node.</summary>
    public static bool MayBe(KnownNode node, ConnectedNode peer, IReadOnlyList<KnownNode> known) =>
        (peer.Name == node.Name || peer.Addresses.Contains(node.Address)) && (peer.Id is null || known.All(other => other.Id != peer.Id));

    /// <summary>Returns the connected nodes, as far as the sync on an earlier silo names them.</summary>
    public static ConnectedNode[] ListConnected(string[] examined, string[] unexamined, DialledPeer[] dialled)
    {
        return [.. examined.Select(name => Describe(name) with { IsExamined = true }), .. unexamined.Select(Describe)];

        ConnectedNode Describe(string name) => new(name, [.. dialled.Where(peer => peer.Name == name).Select(peer => peer.Address)]);
    }

    /// <summary>Returns whether an earlier gateway, which names no connections, has dialled a peer at an address.</summary>
    public static bool IsAt(SyncPeer peer, DialledPeer dialled) => dialled is { Connection: null, Name: { } name } && peer.Name == name;
}
