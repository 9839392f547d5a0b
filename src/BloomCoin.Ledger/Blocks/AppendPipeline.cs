using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Blocks;

/// <summary>
/// Lets a batch be judged on top of the one before it while the store writes that, so that in a sync neither the processor nor the store
/// waits for the other. The result is used only if that write has succeeded, and nothing else has changed the best chain since.
/// </summary>
internal sealed class AppendPipeline
{
    /// <summary>The last batch that has begun and not ended.</summary>
    private AppendedBatch? _last;

    /// <summary>The end of the last batch that was written as a whole; null if another write followed.</summary>
    private Branch? _written;

    /// <summary>
    /// The <see cref="StoredTip.Readings"/> at that write. After another one, outputs may have been read from another chain.
    /// </summary>
    private long _readings;

    /// <summary>Registers a batch, in the order of the calls. Thread-safe.</summary>
    public AppendedBatch Begin(BlockBatch blocks)
    {
        var batch = new AppendedBatch(blocks);
        batch.Before = Interlocked.Exchange(ref _last, batch);
        return batch;
    }

    /// <summary>Lets the next batch go on, also if this one has failed. Thread-safe.</summary>
    public void End(AppendedBatch batch)
    {
        batch.Before = null;
        batch.Written.TrySetResult(null);
        batch.Done.SetResult();
        if (Interlocked.CompareExchange(ref _last, null, batch) == batch) _written = null;   // no batch follows
    }

    /// <summary>Returns the judgement of a whole batch that was made ahead, once; null if there is none, or if it is outdated.</summary>
    public BranchRun? TakeAhead(AppendedBatch? batch, StoredTip tip)
    {
        var run = batch?.Ahead;
        if (run is not null) batch!.Ahead = null;
        return run is not null && run.Parent == _written && _written.Hash == tip.Best.Hash && _readings == tip.Readings ? run : null;
    }

    /// <summary>Lets the next batch be judged on top of a run that the store is about to append to the tip.</summary>
    public void WriteBegins(AppendedBatch? batch, StoredTip tip, Branch trial)
    {
        (_written, _readings) = (trial.Hash == batch?.End ? trial.Above(tip.Best.Id) : null, tip.Readings);
        if (_written is not null) batch!.Written.TrySetResult(_written);
    }
}

/// <summary>A batch from its arrival until the end of its append.</summary>
internal sealed class AppendedBatch(BlockBatch blocks)
{
    public bool IsSealedHere => blocks.IsSealedHere;

    /// <summary>The hash of its last block; null if it has none.</summary>
    public Hash256? End { get; } =
        blocks.Split() is [.., var last] && last.Length >= BlockHeader.Length ? BlockHeader.HashOf(last.Span) : null;

    /// <summary>The batch that had begun before it and not ended; null if there was none.</summary>
    public AppendedBatch? Before { get; set; }

    /// <summary>The branch that ends with this batch, from the start of its write on; null if it is not written as a whole.</summary>
    public TaskCompletionSource<Branch?> Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the append has ended, even if it failed.</summary>
    public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The judgement on top of the batch before it; null if there is none.</summary>
    public BranchRun? Ahead { get; set; }

    /// <summary>If this batch continues the one before it: is judged on top of that, and waits for its end.</summary>
    /// <param name="parent">The parent of its first block.</param>
    /// <param name="judge">Judges it on a branch; null if a signature is invalid.</param>
    public async Task Follow(Hash256? parent, Func<Branch, Task<BranchRun?>> judge)
    {
        if (Before is not { } before || parent != before.End) return;
        if (await before.Written.Task is { } branch) Ahead = await judge(branch);
        await before.Done.Task;
    }
}
