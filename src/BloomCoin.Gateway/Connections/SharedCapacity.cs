using BloomCoin.Peering;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Gateway.Connections;

/// <summary>The bandwidth, the memory, the threads and the calls of grains that all connections of a gateway share. Thread-safe.</summary>
/// <remarks>
/// Back-pressure keeps the unsent bytes far below their bound: answers and announcements wait while memory is short for their peer's rank.
/// </remarks>
/// <param name="bandwidth">The bytes a second; 0 means unlimited.</param>
/// <param name="time">The clock.</param>
internal sealed class SharedCapacity(long bandwidth, TimeProvider time) : IDisposable
{
    /// <summary>The values of <see cref="PieceBytes"/>.</summary>
    public const int LargePiece = 1 << 20, SmallPiece = 64 << 10;

    private static readonly TimeSpan MemoryCheck = TimeSpan.FromMilliseconds(20);

    /// <summary>The reads of each tier. Never disposed of, because answers can outlive the gateway.</summary>
    private readonly SemaphoreSlim[] _reads = [new(int.MaxValue), new(Bounds.Reads), new(Bounds.Reads)];
    private readonly SemaphoreSlim[] _blockReads = [.. Enumerable.Range(0, 3).Select(_ => new SemaphoreSlim(Environment.ProcessorCount))];

    private readonly WakeQueue _strangers = new(WakeQueue.ScheduleInPool);

    public RankedBandwidth Bandwidth { get; } = new(bandwidth, time);

    /// <summary>The send queues, and the parts of answers that wait for room in them.</summary>
    public MemoryBudget Unsent { get; } = new(Bounds.Unsent);

    /// <summary>Frames that have partly arrived, and requests that wait for their answers.</summary>
    public MemoryBudget Received { get; } = new(Bounds.Received);

    /// <summary>New blocks that are arriving or being validated.</summary>
    public MemoryBudget IncomingBlocks { get; } = new(Bounds.IncomingBlocks);

    public SharedBlocks SharedBlocks { get; } = new();

    /// <summary>The bytes of a long answer to read at once. They are fewer while many peers are being served.</summary>
    public int PieceBytes => Unsent.Bytes < Bounds.ShortForStrangers / 4 ? LargePiece : SmallPiece;

    /// <summary>Returns where the send loops of a rank wait for a thread; null for the thread pool itself.</summary>
    public WakeQueue? WakeQueueOf(PeerRank rank) => rank == PeerRank.Stranger ? _strangers : null;

    /// <summary>Returns whether answers and announcements for a rank must wait.</summary>
    public bool IsShortFor(PeerRank rank) =>
        rank != PeerRank.Sealer && Unsent.Bytes >= (rank.IsChosen() ? Bounds.ShortForOthers : Bounds.ShortForStrangers);

    /// <summary>Returns the same for a peer that may have a key. Such a peer waits only if its key has a backlog.</summary>
    public bool IsShortFor(PeerRank rank, KeyShare? key) => key?.Unsent.Bytes switch
    {
        < SendQueue.LowWater => false,
        >= Bounds.UnsentPerKey / 2 => true,
        _ => IsShortFor(rank),
    };

    /// <summary>Returns the limit of a rank's concurrent reads of blocks: the number of workers of the block reader.</summary>
    public SemaphoreSlim BlockReadsOf(PeerRank rank) => _blockReads[rank.Tier()];

    /// <summary>Reads a part of an answer when its rank has a turn and memory; null after <see cref="Bounds.AnswerTimeout"/>.</summary>
    /// <param name="rank">The peer's rank.</param>
    /// <param name="key">The share of the peer's key, which has turns of its own; null if the peer has no key of the network.</param>
    /// <param name="waitsSince">When the peer began to wait. Its requests share one timeout, so no backlog outlasts a load.</param>
    /// <param name="read">Reads the part.</param>
    /// <param name="closing">Cancelled when the connection ends.</param>
    public async Task<T?> ReadInTurn<T>(PeerRank rank, KeyShare? key, long waitsSince, Func<Task<T>> read, CancellationToken closing)
        where T : class
    {
        var (turns, start) = (key?.Reads ?? _reads[rank.Tier()], time.GetTimestamp());
        await turns.WaitAsync(closing);
        try
        {
            while (time.GetElapsedTime(start) < Bounds.AnswerTimeout)
            {
                if (!IsShortFor(rank, key)) return await read();
                if (time.GetElapsedTime(waitsSince) >= Bounds.AnswerTimeout) break;
                await Task.Delay(MemoryCheck, time, closing);
            }

            return null;
        }
        finally
        {
            turns.Release();
        }
    }

    public void Dispose() => Bandwidth.Dispose();
}
