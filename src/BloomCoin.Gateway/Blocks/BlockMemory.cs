using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>The memory of new blocks: those that the chain is validating, and those that peers are being sent. Thread-safe.</summary>
/// <remarks>
/// Blocks of trusted peers are never evicted, and refused only beyond the share of their key (spec/networks 4.1). The others get what they
/// leave.
/// </remarks>
internal sealed class BlockMemory(SharedCapacity capacity)
{
    private readonly Lock _lock = new();
    private readonly MemoryAccount _validating = capacity.IncomingBlocks.Open(holder: null);
    private NewestBlock? _newest;

    /// <summary>The last new block that had at most 1 MiB. All peers that get its header request it at once.</summary>
    public NewestBlock? Newest => Volatile.Read(ref _newest);

    public void KeepNewest(Hash256 hash, byte[] block)
    {
        if (block.Length > SharedBlocks.MinLength) return;
        Volatile.Write(ref _newest, NewestBlock.Of(hash, block));
    }

    /// <summary>Returns the frame of a new block for a peer; null if the block is long and there is no memory for another copy.</summary>
    public SharedFrame? Borrow(Hash256 hash, byte[] block, PeerConnection peer) =>
        Newest is { } newest && newest.Hash == hash ? newest.Frame : capacity.SharedBlocks.Borrow(hash, block, peer.Rank, peer.Share);

    /// <summary>Reserves memory for a complete block, which takes precedence over all blocks that are still arriving.</summary>
    public bool TryBeginValidation(int length, PeerSession sender)
    {
        using var locked = _lock.EnterScope();
        if (!sender.Rank.IsTrusted() && _validating.Bytes + length > Bounds.IncomingBlocks) return false;
        if (sender.Connection.Share?.TryBeginValidation(length) == false) return false;
        _validating.Add(length);
        return true;
    }

    public void EndValidation(int length, PeerSession sender)
    {
        _validating.Add(-length);
        sender.Connection.Share?.EndValidation(length);
    }
}

/// <summary>A block that was just announced, as the one frame that all its receivers share.</summary>
internal sealed record NewestBlock(Hash256 Hash, SharedFrame Frame)
{
    public static NewestBlock Of(Hash256 hash, byte[] block) =>
        new(hash, new SharedFrame(FrameHeader.For(MessageType.Block, block), block));
}
