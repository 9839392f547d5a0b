using BloomCoin.Chain;

namespace BloomCoin.Peering.Admission;

/// <summary>A sealer's key with which two nodes are connected (spec/members 3.2).</summary>
/// <param name="Key">The key.</param>
/// <param name="IsOwn">Whether this node is one of the two.</param>
/// <param name="MustYield">Whether this node's sealer must stop, because the node has started later than the other one.</param>
public sealed record DuplicateKey(Hash256 Key, bool IsOwn, bool MustYield)
{
    /// <summary>How long both nodes must answer. After a restart, the old connection can seem open, but is silent.</summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromSeconds(20);

    /// <summary>Returns the duplicate keys, this node's own first.</summary>
    /// <param name="sealers">The key and the nonce of each connection to a sealer.</param>
    /// <param name="own">This node's key; null if it has none.</param>
    /// <param name="nonce">This node's nonce, whose upper half is the time of its start.</param>
    /// <param name="now">The time.</param>
    /// <remarks>Of two nodes, at least one yields.</remarks>
    public static IEnumerable<DuplicateKey> Find(
        IEnumerable<(Hash256 Key, ulong Nonce)> sealers, Hash256? own, ulong nonce, DateTimeOffset now) =>
        from sealer in sealers.Distinct()
        group sealer.Nonce by sealer.Key into nodes
        let isOwn = nodes.Key == own
        where isOwn || nodes.Count() > 1   // a connection to this node itself is never established
        orderby isOwn descending
        select new DuplicateKey(
            nodes.Key, isOwn, isOwn && nodes.Any(other => other < nonce || (long)(other >> 32) > now.ToUnixTimeSeconds()));
}
