using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Blocks;

/// <summary>Long blocks that are being sent to peers: one copy of each block for all its receivers, and a limit on the size of all copies together.</summary>
/// <remarks>Otherwise every peer that requests a block of 32 MiB and does not read it would hold 32 MiB. At the limit, the next long block waits.</remarks>
internal sealed class LentBlocks : IDisposable
{
    /// <summary>Blocks of more bytes than this are lent; shorter ones, except the newest, are copied into each send queue.</summary>
    public const int Least = 1024 * 1024;

    /// <summary>The maximum size of all copies, in bytes: two blocks of the maximum length.</summary>
    public const long MaxBytes = 2L * Constants.MaxBlockLength;

    /// <summary>The further bytes for sealers and outbound peers, so that their block does not wait for those of strangers.</summary>
    public const long Reserved = Constants.MaxBlockLength;

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, LentBlock> _blocks = [];
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Signal _returned = new();
    private long _bytes;
    private int _waiting;

    /// <summary>
    /// Limits concurrent reads to the number of workers of the block reader. While a caller waits here, another one may
    /// have read the same long block, so look for its shared copy before you read it.
    /// </summary>
    public SemaphoreSlim Reads { get; } = new(Environment.ProcessorCount);

    /// <summary>The size of all copies, in bytes.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>True while a peer waits for its long block until others have read theirs.</summary>
    public bool AreAwaited => Volatile.Read(ref _waiting) > 0;

    /// <summary>Borrows a block that is already being sent to another peer; returns null if there is none. The borrower must return the block.</summary>
    public LentBlock? Borrow(Hash256 hash)
    {
        lock (_lock)
        {
            if (!_blocks.TryGetValue(hash, out var block)) return null;
            block.Borrowers++;
            return block;
        }
    }

    /// <summary>Borrows a block that was just read; returns null if it would exceed <see cref="MaxBytes"/>.</summary>
    public LentBlock? Borrow(Hash256 hash, ReadOnlyMemory<byte> block, PeerRank rank = PeerRank.Stranger)
    {
        if (Borrow(hash) is { } early) return early;
        if (!Fits(block.Length, rank)) return null;
        var made = new LentBlock(this, hash, FrameHeader.For(MessageType.Block, block.Span), block);
        lock (_lock)
        {
            if (Borrow(hash) is { } other) return other;
            if (!Fits(block.Length, rank)) return null;
            _bytes += block.Length;
            _blocks.Add(hash, made);
            return made;
        }
    }

    /// <summary>Waits until a block of this length fits. Waiters are served in order.</summary>
    public async Task WaitForRoom(int length, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _waiting);
        try
        {
            await _turn.WaitAsync(cancellation);
            try
            {
                while (!Fits(length, PeerRank.Stranger)) await _returned.Wait(cancellation);
            }
            finally
            {
                _turn.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>Returns a borrowed block. The last borrower releases its memory.</summary>
    public void Return(LentBlock block)
    {
        lock (_lock)
        {
            if (--block.Borrowers > 0) return;
            _blocks.Remove(block.Hash);
            _bytes -= block.Payload.Count;
            _returned.Set();
        }
    }

    /// <summary>Releases the semaphores. Blocks can still be returned afterwards.</summary>
    public void Dispose()
    {
        _turn.Dispose();
        _returned.Dispose();
        Reads.Dispose();
    }

    private bool Fits(int length, PeerRank rank) => Bytes + length <= MaxBytes + (rank == PeerRank.Backbone ? Reserved : 0);
}
