using BloomCoin.Peering;

namespace BloomCoin.Gateway.Connections;

/// <summary>The part of a gateway's memory and reads that all connections of one key of the network share (spec/members 3.3).</summary>
/// <remarks>The bounds for single connections would let a key fill the gateway's memory by opening enough of them.</remarks>
internal sealed class KeyCapacity
{
    public MemoryBudget Unsent { get; } = new(Bounds.UnsentPerKey);

    public MemoryBudget Received { get; } = new(Bounds.ReceivedPerKey);

    /// <summary>The concurrent reads for answers. Never disposed of, because answers can outlive the gateway.</summary>
    public SemaphoreSlim Reads { get; } = new(Bounds.ReadsPerKey);

    /// <summary>The bytes of the long blocks that the key has borrowed. Guarded by the lock of their owner.</summary>
    public long BorrowedBytes { get; set; }
}
