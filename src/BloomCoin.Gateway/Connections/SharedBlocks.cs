using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Connections;

/// <summary>Long blocks that are being sent to peers, with one copy for all receivers. Thread-safe.</summary>
/// <remarks>
/// They are in no <see cref="MemoryBudget"/>, because evicting one receiver frees nothing. At the bound, the next long block waits. A slow
/// reader could thus hold up the blocks of all others, so each key of the network can always borrow one block.
/// </remarks>
internal sealed class SharedBlocks
{
    /// <summary>Blocks of more bytes than this are shared; shorter ones, except the newest, are copied into each send queue.</summary>
    public const int MinLength = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, Copy> _blocks = [];
    private volatile TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _bytes;
    private int _waiting;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>True while a peer waits for its long block until others have read theirs.</summary>
    public bool AreAwaited => Volatile.Read(ref _waiting) > 0;

    /// <summary>Borrows a block that is being sent to another peer; null if there is none. The borrower must return it.</summary>
    public SharedFrame? Borrow(Hash256 hash, KeyShare? key = null)
    {
        using var locked = _lock.EnterScope();
        if (!_blocks.TryGetValue(hash, out var block) || !FitsShare(block.Payload.Count, key)) return null;
        block.Borrowers++;
        if (key is null) return block;
        key.BorrowedBytes += block.Payload.Count;
        return new Loan(this, block, key);
    }

    /// <summary>Borrows a block that was just read; null if it would exceed the bound of the rank or of the key.</summary>
    public SharedFrame? Borrow(Hash256 hash, ReadOnlyMemory<byte> block, PeerRank rank = PeerRank.Stranger, KeyShare? key = null)
    {
        if (Borrow(hash, key) is { } early) return early;
        if (!Fits(block.Length, rank, key)) return null;
        var copy = new Copy(this, hash, block);   // computes the checksum, so not under the lock
        using var locked = _lock.EnterScope();
        if (Fits(block.Length, rank, key) && _blocks.TryAdd(hash, copy)) _bytes += block.Length;
        return Borrow(hash, key);
    }

    /// <summary>Waits until a block of this length fits into the bounds of the rank and of the key.</summary>
    public async Task WaitForRoom(int length, PeerRank rank, KeyShare? key, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _waiting);
        try
        {
            for (var next = _released; !Fits(length, rank, key); next = _released) await next.Task.WaitAsync(cancellation);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private static bool FitsShare(int length, KeyShare? key) => key is null || key.BorrowedBytes + length <= Bounds.SharedBlocksPerKey;

    private bool Fits(int length, PeerRank rank, KeyShare? key)
    {
        using var locked = _lock.EnterScope();
        return key is { BorrowedBytes: 0 }
            || (FitsShare(length, key) && _bytes + length <= Bounds.SharedBlocks - (rank.Tier() * Constants.MaxBlockLength));
    }

    private void WakeWaiting() => Interlocked.Exchange(ref _released, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private sealed class Copy(SharedBlocks owner, Hash256 hash, ReadOnlyMemory<byte> block)
        : SharedFrame(FrameHeader.For(MessageType.Block, block.Span), block)
    {
        public int Borrowers { get; set; }

        public override void Return()
        {
            using var locked = owner._lock.EnterScope();
            if (--Borrowers > 0) return;
            owner._blocks.Remove(hash);
            owner._bytes -= Payload.Count;
            owner.WakeWaiting();
        }
    }

    private sealed class Loan(SharedBlocks owner, Copy block, KeyShare key) : SharedFrame(block.Header, block.Payload)
    {
        public override void Return()
        {
            using var locked = owner._lock.EnterScope();
            key.BorrowedBytes -= Payload.Count;
            block.Return();
            owner.WakeWaiting();
        }
    }
}
