using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Blocks;

/// <summary>The blocks of other nodes that are being judged, for which a block of this node's miner waits. Thread-safe.</summary>
/// <remarks>
/// Under load, a block takes longer to judge than the miner waits for its sealer. An own block that overtook it would make a fork, which
/// costs every node a second block when it is busiest.
/// </remarks>
internal sealed class Arrivals(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TaskCompletionSource, Hash256?> _parents = [];

    /// <summary>Runs the judgement of blocks from elsewhere.</summary>
    public async Task<AppendReport> Track(BlockBatch blocks, Func<Task<AppendReport>> judge)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock) _parents[done] = ParentOf(blocks);
        try
        {
            return await judge();
        }
        finally
        {
            lock (_lock) _parents.Remove(done);
            done.SetResult();
        }
    }

    /// <summary>Waits for the blocks with the same parent that have arrived. Later and costly ones cannot hold the miner up.</summary>
    public async Task WaitForRivals(BlockBatch own, TimeSpan longest)
    {
        Task[] rivals;
        var parent = ParentOf(own);
        lock (_lock) rivals = [.. _parents.Where(one => one.Value == parent).Select(one => one.Key.Task)];
        if (rivals.Length == 0) return;
        await Judged().WaitAsync(longest, time)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);

        // Waiting for the tasks themselves would take a detour through the thread pool.
        async Task Judged()
        {
            foreach (var rival in rivals) await rival;
        }
    }

    private static Hash256? ParentOf(BlockBatch blocks) =>
        CandidateBlock.ParentOf(blocks.Blob.AsSpan(Math.Min(BlockBatch.PrefixLength, blocks.Blob.Length)));
}
