namespace BloomCoin.Peering.Outbound;

/// <summary>
/// Decides about the connections that a node opens only for a sync. Each peer limits what it sends, so more peers make a sync faster until the store is busy.
/// </summary>
/// <param name="size">The most connections (connection_pool_size).</param>
public sealed class ConnectionPool(int size)
{
    /// <summary>The missing blocks from which on a sync is worth more connections.</summary>
    public const int FarBehind = 100;

    /// <summary>The time without a block after which a connection makes room for another one.</summary>
    // Tests: ConnectionPoolTests, DiscoveryTests.
    public static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(30);

    private bool _hasWaited;

    /// <summary>Returns the steps of one beat: a dial if the sync has waited at two beats in a row, and the connections to close.</summary>
    /// <param name="connections">All outbound connections.</param>
    /// <param name="isSyncing">Whether the node downloads blocks.</param>
    /// <param name="waitsForPeers">Whether its store has nothing to write at this moment.</param>
    public IReadOnlyList<OutboundStep> Next(IEnumerable<OutboundConnection> connections, bool isSyncing, bool waitsForPeers)
    {
        var pooled = connections.Where(one => one.Kind == OutboundKind.Pooled).ToList();
        var closed = isSyncing ? pooled.Where(one => Unused(one) >= IdleAfter).OrderByDescending(Unused).Take(1) : pooled;
        var steps = closed.Select(one => new OutboundStep(OutboundAction.Drop, one)).ToList();
        if (isSyncing && waitsForPeers && _hasWaited && pooled.Count < size) steps.Add(new OutboundStep(OutboundAction.Dial));
        _hasWaited = waitsForPeers;
        return steps;
    }

    private static TimeSpan? Unused(OutboundConnection connection) => connection.SinceBlock ?? connection.Established;
}
