using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>The gateway around a <see cref="BlockRelay"/>: its connections, and its calls to the node's chain and sync.</summary>
public interface IBlockHost
{
    /// <summary>All established connections. They can be tens of thousands.</summary>
    IEnumerable<BlockPeer> Peers { get; }

    /// <summary>Those that this node has dialled, or whose peer has a key or a trusted address.</summary>
    IEnumerable<BlockPeer> KnownPeers { get; }

    /// <inheritdoc cref="ChainParameters.Redefined"/>
    Task Redefined { get; }

    /// <inheritdoc cref="SiloConditions.IsNodeSlow"/>
    bool IsNodeSlow { get; }

    BlockPeer? Find(Guid connection);

    /// <summary>Returns whether the sync has requested a block that has not arrived.</summary>
    bool IsRequestedBySync(Hash256 block);

    /// <summary>Calls <see cref="SyncHeartbeat.Report"/> without waiting for the end of its period.</summary>
    void ReportSoon();

    /// <summary>Does the same for a peer that has reached this node's tip, unless that peer is one of too many.</summary>
    void ReportCaughtUp(BlockPeer peer);

    /// <summary>Gives the sync the peers that it may ask, and returns the height of the best header.</summary>
    Task<int> ReportToSync(IEnumerable<SyncPeer> peers);

    Task<AppendReport> Offer(BlockBatch block, Hash256 hash, BlockPeer source);

    Task<ChainTip> ReadTip();

    /// <summary>Returns the header of the best chain at a height, or none.</summary>
    Task<HeaderRange> ReadHeader(int height);
}
