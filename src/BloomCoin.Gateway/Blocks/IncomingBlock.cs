using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>
/// The block that is arriving from a peer, unless the sync has requested it. It counts against the peer's limit
/// (spec/wire-protocol 6.3), and its buffer against <see cref="SharedCapacity.IncomingBlocks"/>. Used by the receive loop.
/// </summary>
internal sealed class IncomingBlock(PeerBlocks peer) : IMemoryHolder
{
    private MemoryAccount? _memory;
    private bool _isCounted;

    public PeerRank Rank => peer.Session.Rank;

    /// <summary>Returns whether to buffer more of a BLOCK frame; see <see cref="MessageTable.FrameFilter"/>.</summary>
    public bool Buffers(int length, ReadOnlySpan<byte> payload)
    {
        var arrived = FrameHeader.Size + payload.Length;
        if (length <= ReceiveBuffer.Ahead || payload.Length < HeaderLayout.Size || arrived == length) return true;
        var hash = BlockHeader.HashOf(payload[..HeaderLayout.Size]);
        if (peer.BlockRequests.Wants(hash)) return true;
        var buffer = FrameMemory.SizeFor(Math.Min(length, arrived + ReceiveBuffer.Ahead));
        if ((peer.BlockRequests.WantsAnnounced(hash) || Admits()) && TryReserve(buffer - ReceiveBuffer.Counted)) return true;

        Release();
        peer.BlockRequests.Missing(hash.ToArray());
        return false;
    }

    /// <summary>Counts the block once, and returns false if the peer has sent too many.</summary>
    public bool Admits() => _isCounted || (_isCounted = peer.Session.Limits.Admits(MessageType.Block));

    /// <summary>Releases the memory of the block, which is complete or will never be.</summary>
    public void Release()
    {
        peer.Session.Connection.Share?.TryAddArriving(-_memory?.Bytes ?? 0);
        _memory?.Close();
        (_memory, _isCounted) = (null, false);
    }

    /// <summary>Interrupts the connection's wait for the rest of the block, so that its buffer is released at once.</summary>
    void IMemoryHolder.Evict(MemoryAccount account) => peer.Session.Connection.AskAgain();

    private bool TryReserve(int bytes)
    {
        var budget = peer.Session.Context.Capacity.IncomingBlocks;
        _memory ??= budget.Open(Rank.IsTrusted() ? null : this);   // spec/networks 4.1
        if (peer.Session.Connection.Share?.TryAddArriving(bytes - _memory.Bytes) == false) return false;
        _memory.Add(bytes - _memory.Bytes);
        budget.Trim();   // also waits for an eviction that is under way
        return !_memory.IsClosed;
    }
}
