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
    /// <summary>The bounds of <see cref="Unsent"/> and <see cref="Received"/>, in bytes.</summary>
    public const int MaxUnsent = 128 << 20, MaxReceived = 64 << 20;

    /// <summary>The unsent bytes from which on memory is short for strangers, and for trusted peers.</summary>
    public const int ShortForStrangers = 48 << 20, ShortForTrusted = 80 << 20;

    /// <summary>The most reads for the answers to strangers at a time. Trusted peers have as many.</summary>
    public const int MaxReads = 16;

    /// <summary>How long an answer waits for its turn. The peer is then told to ask others.</summary>
    public static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The time in which a peer must read 1 MiB of its backlog while memory is short.</summary>
    public static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The values of <see cref="PieceBytes"/>.</summary>
    public const int LargePiece = 1 << 20, SmallPiece = 64 << 10;

    private static readonly TimeSpan MemoryCheck = TimeSpan.FromMilliseconds(20);

    /// <summary>The turns of each rank. Never disposed of, because answers can outlive the gateway.</summary>
    private readonly SemaphoreSlim[] _reads = [new(int.MaxValue), new(MaxReads), new(MaxReads)];

    private readonly WakeQueue _strangers = new(WakeQueue.ScheduleInPool);

    public RankedBandwidth Bandwidth { get; } = new(bandwidth, time);

    /// <summary>The send queues, and the parts of answers that wait for room in them.</summary>
    public MemoryBudget Unsent { get; } = new(MaxUnsent);

    /// <summary>Frames that have partly arrived, and requests that wait for their answers.</summary>
    public MemoryBudget Received { get; } = new(MaxReceived);

    /// <summary>The bytes of a long answer to read at once. They are fewer while many peers are being served.</summary>
    public int PieceBytes => Unsent.Bytes < ShortForStrangers / 4 ? LargePiece : SmallPiece;

    /// <summary>Returns where the send loops of a rank wait for a thread; null for the thread pool itself.</summary>
    public WakeQueue? WakeQueueOf(PeerRank rank) => rank == PeerRank.Stranger ? _strangers : null;

    /// <summary>Returns whether answers and announcements for a rank must wait.</summary>
    public bool IsShortFor(PeerRank rank) =>
        rank != PeerRank.Backbone && Unsent.Bytes >= (rank == PeerRank.Trusted ? ShortForTrusted : ShortForStrangers);

    /// <summary>Reads a part of an answer when its rank has a turn and memory. Returns null after <see cref="TurnTimeout"/>.</summary>
    /// <param name="rank">The peer's rank.</param>
    /// <param name="waitsSince">When the peer began to wait. Its requests share one timeout, so no backlog outlasts a load.</param>
    /// <param name="read">Reads the part.</param>
    /// <param name="closing">Cancelled when the connection ends.</param>
    public async Task<T?> ReadInTurn<T>(PeerRank rank, long waitsSince, Func<Task<T>> read, CancellationToken closing)
        where T : class
    {
        var (turns, start) = (_reads[(int)rank], time.GetTimestamp());
        await turns.WaitAsync(closing);
        try
        {
            while (time.GetElapsedTime(start) < TurnTimeout)
            {
                if (!IsShortFor(rank)) return await read();
                if (time.GetElapsedTime(waitsSince) >= TurnTimeout) break;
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
