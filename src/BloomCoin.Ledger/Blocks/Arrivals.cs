using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Blocks;

/// <summary>The blocks that are being judged and stored, for which this node's miner and mempool wait. Thread-safe.</summary>
/// <remarks>
/// Under load, a block takes longer to judge than the miner waits for its sealer. An own block that overtook it would make a fork, which
/// costs every node a second block when it is busiest.
/// </remarks>
internal sealed class Arrivals(TimeProvider time)
{
    /// <summary>The time from which on a block shows that the node is overloaded.</summary>
    public static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest time that the mempool leaves to slow blocks before it validates a batch.</summary>
    private static readonly TimeSpan LongestWaitForSlow = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<TaskCompletionSource, Arrival> _open = [];

    /// <summary>When the newest blocks first arrived. Of a batch, only the first block is noted.</summary>
    private readonly RecentMap<Hash256, long> _arrivedAt = new(16);

    /// <summary>Runs the judgement of blocks.</summary>
    public async Task<AppendReport> Track(BlockBatch blocks, Func<Task<AppendReport>> judge)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (first, now) = (HashOf(blocks), time.GetTimestamp());
        lock (_lock)
        {
            _open[done] = new Arrival(ParentOf(blocks), now);
            if (first is { } hash && !_arrivedAt.TryGetValue(hash, out _)) _arrivedAt.Set(hash, now);
        }

        try
        {
            return await judge();
        }
        finally
        {
            lock (_lock) _open.Remove(done);
            done.SetResult();
        }
    }

    /// <summary>Returns the time since a block first arrived; zero if that is not known.</summary>
    public TimeSpan GetAge(Hash256 block)
    {
        lock (_lock) return _arrivedAt.TryGetValue(block, out var since) ? time.GetElapsedTime(since) : TimeSpan.Zero;
    }

    /// <summary>Waits for the blocks with the same parent that have arrived. Later and costly ones cannot hold the miner up.</summary>
    public Task WaitForRivals(BlockBatch own, TimeSpan longest) => WaitFor(one => one.Parent == ParentOf(own), longest);

    /// <summary>Waits, for up to a second, for the blocks that have already taken <see cref="SlowAfter"/>.</summary>
    public Task WaitForSlow() => WaitFor(one => time.GetElapsedTime(one.Since) >= SlowAfter, LongestWaitForSlow);

    private async Task WaitFor(Predicate<Arrival> isAwaited, TimeSpan longest)
    {
        Task[] awaited;
        lock (_lock) awaited = [.. _open.Where(one => isAwaited(one.Value)).Select(one => one.Key.Task)];
        if (awaited.Length == 0) return;
        await Judged().WaitAsync(longest, time)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);

        // Waiting for the tasks themselves would take a detour through the thread pool.
        async Task Judged()
        {
            foreach (var judgement in awaited) await judgement;
        }
    }

    /// <summary>Returns the hash of the first block; null if it has no complete header.</summary>
    public static Hash256? HashOf(BlockBatch blocks) => blocks.Blob.Length < BlockBatch.PrefixLength + BlockHeader.Length
        ? null
        : BlockHeader.HashOf(blocks.Blob.AsSpan(BlockBatch.PrefixLength, BlockHeader.Length));

    private static Hash256? ParentOf(BlockBatch blocks) =>
        CandidateBlock.ParentOf(blocks.Blob.AsSpan(Math.Min(BlockBatch.PrefixLength, blocks.Blob.Length)));

    private readonly record struct Arrival(Hash256? Parent, long Since);
}
