using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Lets the copies of a pushed block share one judgement. Each gateway of a cluster can bring a copy. Thread-safe.</summary>
/// <remarks>
/// Only equal bytes are a copy. The hash covers neither signatures nor the certificate, so a relaying peer can spoil a block and keep its
/// hash. Such a block has a judgement of its own, for which no valid block waits.
/// </remarks>
/// <param name="getTip">Returns the writer's tip; null while the store may have another.</param>
internal sealed class BlockCopies(Func<ChainTip?> getTip)
{
    private readonly Lock _lock = new();

    /// <summary>The blocks that are being judged. The gateways bound their number.</summary>
    private readonly List<Judgement> _open = [];

    /// <summary>The last pushed block that has become the tip, for the copies that arrive just after its write.</summary>
    private (byte[] Bytes, Hash256 Hash)? _newest;

    /// <summary>Returns the report of a block. A copy gets the same refusal, but only the first block counts as new.</summary>
    /// <param name="block">A batch with one block.</param>
    /// <param name="judge">Judges the block. It must report a failure through its task.</param>
    public async Task<AppendReport> Judge(BlockBatch block, Func<Task<AppendReport>> judge)
    {
        var own = new Judgement(block.Blob);
        Judgement? first;
        lock (_lock)
        {
            if (_newest is var (bytes, hash) && getTip() is { } tip && tip.Hash == hash && own.IsOf(bytes))
                return new AppendReport(Accepted: 1, tip, Refusal: null);
            first = _open.Find(other => other.IsOf(block.Blob));
            if (first is null) _open.Add(own);
        }

        if (first is not null)
        {
            var ended = await first.Ended.Task;
            return (await ended) with { New = 0 };
        }

        var judging = judge();
        try
        {
            var report = await judging;
            if (report.Refusal is null && report.Tip.Hash == Arrivals.HashOf(block))
            {
                lock (_lock) _newest = (block.Blob, report.Tip.Hash);
            }

            return report;
        }
        finally
        {
            lock (_lock) _open.Remove(own);
            own.Ended.SetResult(judging);
        }
    }

    private sealed class Judgement(byte[] bytes)
    {
        /// <summary>Gets the completed task with the report or the failure.</summary>
        public TaskCompletionSource<Task<AppendReport>> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsOf(byte[] other) => bytes.AsSpan().SequenceEqual(other);
    }
}
