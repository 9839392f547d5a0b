using BloomCoin.Abstractions;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sealing;

namespace BloomCoin.Ledger.Votes;

/// <summary>Shows an operator whom a sealer on this store would wait for, and what is wrong with that list.</summary>
/// <param name="state">The node's state.</param>
/// <param name="news">What the node knows of its peers.</param>
internal sealed class KnownNodesReport(FinalityState state, PeerNews news)
{
    /// <summary>The length from which a list of labels is summed up, so that the advice behind it fits into a condition.</summary>
    private const int LongestList = 200;

    private readonly IReadOnlyList<KnownNode> _known = state.KnownNodes ?? [];
    private readonly HashSet<string> _connected = KnownNodes.ListConnected(news);

    private bool IsFull => _known.Count >= KnownNode.Limit;

    /// <summary>Names the nodes that a sealer waits for, and says what to do about them.</summary>
    public static string DescribeAwaited(IReadOnlyList<ListedNode> awaited) =>
        $"It waits for: {Name(awaited)}. Start these nodes, and connect this node to them. If one is lost for good, name it with "
        + "bloom lost, which can revert final payments that exist only on that node. If one has got another database, do so only once "
        + $"the new one is connected{(IsLong(awaited) ? ". bloom lost --all takes an IP address" : "")}";

    /// <summary>Names the nodes that have not answered, and explains their labels.</summary>
    public static string Name(IReadOnlyList<ListedNode> awaited)
    {
        var isLong = IsLong(awaited);
        List<string> sentences = [isLong ? SumUp(awaited) : string.Join(", ", awaited.Select(node => node.Label))];
        if (isLong) sentences.Add("bloom nodes lists all");
        if (awaited.Any(node => node.Record?.IsOriginal == true))
            sentences.Add($"@{KnownNode.Backup} marks the node that this database comes from");
        if (awaited.FirstOrDefault(node => node.Record?.Copies is not null)?.Record is { Id: { } id, Copies: { } copies })
            sentences.Add($"{copies.Count} nodes had the ID {ListedNode.Shorten(id)}, and each must answer");
        return string.Join(". ", sentences);
    }

    /// <summary>Returns the recorded nodes, and the configured peers and seeds at which none of them is.</summary>
    public KnownNodeList List(RecoveryStatus recovery, DateTimeOffset now)
    {
        var awaited = state.Wait is not null ? recovery.Awaited : [];
        var lost = state.Lost?.Identities ?? [];
        var recorded = _known.Select(node => Describe(ListedNode.LabelOf(node, _known), node.Identity, IsConnected(node)) with
        {
            Id = node.Id,
            Key = node.Key,
            Address = node.Address ?? node.Host ?? (node is { Id: null, Key: null } ? node.Name : null),
            Seen = IsConnected(node) ? now : node.IsOriginal ? null : node.Seen,
            Copies = node.Copies?.Count ?? 1,
        });
        var dialled = news.Dialled.Where(peer => _known.All(node => node.Address != peer.Address))
            .Select(peer => Describe(peer.Address, peer.Address, peer.Name is not null) with { Address = peer.Address });
        return new KnownNodeList([.. dialled, .. recorded], IsFull);

        KnownNodeEntry Describe(string label, string identity, bool isConnected) =>
            new(label, isConnected) { IsAwaited = awaited.Contains(label), IsLost = lost.Contains(identity) };
    }

    /// <summary>Says that the list may lack nodes; null if it has room.</summary>
    public string? DescribeFull()
    {
        if (!IsFull) return null;
        var absent = _known.Where(node => !IsConnected(node)).ToList();
        var (host, count) = absent.CountBy(node => node.Host ?? node.Name).OrderByDescending(same => same.Value).FirstOrDefault();
        return $"The list of known nodes is full: it has {_known.Count} nodes, of which {absent.Count} are absent. After a restore, the "
            + "sealer would not wait for nodes that the list lacks. "
            + (host is not null
                ? $"Look at bloom nodes, and drop those that are gone for good with bloom forget; {count} absent ones were at {host}"
                : "Let some of them connect to another node instead, or run three sealers");
    }

    /// <summary>Names the running nodes that share an ID; null if none do.</summary>
    public string? DescribeSharedId()
    {
        if (news.SharedIds is not [var (id, peers, isOwn), ..]) return null;
        var names = peers.Take(3).Select(peer => $"{(peer.Addresses is [var dialled, ..] ? dialled : peer.Endpoint)} (started "
            + $"{Stall.Format(DateTimeOffset.FromUnixTimeSeconds((long)(peer.Nonce >> 32)))})");
        return $"{peers.Count + (isOwn ? 1 : 0)} running nodes have the node ID {ListedNode.Shorten(id)}: "
            + $"{string.Join(" and ", isOwn ? names.Prepend("this node") : names)}. One runs on a copy of the other's data, so a "
            + "restored sealer could take one for the other. Stop the copy, run bloomcoin --mark-restored there, and start it again"
            + (isOwn ? "" : $". Then run bloom forget {ListedNode.Shorten(id)} here");
    }

    private static bool IsLong(IReadOnlyList<ListedNode> awaited) => awaited.Sum(node => node.Label.Length + 2) > LongestList;

    /// <summary>Counts the absent nodes of each IP address, and names as many others as fit.</summary>
    private static string SumUp(IReadOnlyList<ListedNode> awaited)
    {
        var groups = awaited.GroupBy(node => node is { IsConnected: false, Record: { Address: null, Host: { } host } } ? host : node.Label)
            .OrderBy(same => same.Count() > 1).ToList();
        var length = 0;
        var shown = groups.Select(same => same.Count() > 1 ? $"{same.Count()} nodes at {same.Key}" : same.First().Label)
            .TakeWhile((name, index) => (length += name.Length + 2) <= LongestList || index == 0).ToList();
        var rest = groups.Skip(shown.Count).Sum(same => same.Count());
        return string.Join(", ", shown) + (rest > 0 ? $" and {rest} more" : "");
    }

    private bool IsConnected(KnownNode node) => _connected.Contains(node.Identity);
}
