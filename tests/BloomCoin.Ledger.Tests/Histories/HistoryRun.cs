using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace BloomCoin.Ledger.Tests.Histories;

/// <summary>
/// Delivers the blocks of one history to a writer and to the model: singly and in batches, offered and appended, with restarts of the writer.
/// </summary>
/// <param name="storage">A store with the blocks of <see cref="BaseChain"/>.</param>
/// <param name="counts">Counts what happens.</param>
internal sealed class HistoryRun(ChainStorage storage, HistoryCounts counts) : IDisposable
{
    private readonly HistoryModel _model = new();
    private ChainWork _published = ChainWork.Zero;
    private ChainWriter _writer = null!;

    public HistoryModel Model => _model;

    public void Dispose() => _writer?.Dispose();

    public async Task Go(HistoryPlan plan, HistoryTree tree)
    {
        await Start();

        // Random deliveries with repetitions, then all blocks in reverse order, so that none is left out.
        var order = plan.Deliveries.Select(pick => tree.Blocks[pick % tree.Blocks.Count]).Concat(tree.Blocks.Reverse()).ToList();
        for (int next = 0, number = 0; next < order.Count; number++)
        {
            var step = plan.Steps[number % plan.Steps.Length];
            if (step.Twist == 0) await Restart();
            next += step.Twist switch
            {
                < 5 => await Offer(order[next]),
                < 12 => await AppendWithAncestors(order[next], step.Count),
                _ => await Append([.. order.Skip(next).Take(step.Count)]),
            };
        }
    }

    private async Task Start()
    {
        _writer = new ChainWriter(
            storage.Chain, storage.Coins, BaseChain.Parameters, new ChainMetrics(new TestMeters(), TimeProvider.System), new SealerKeys(null, TimeProvider.System),
            TimeProvider.System, NullLogger.Instance, change =>
            {
                Assert.True(change.Blocks[^1].Work > _published);
                _published = change.Blocks[^1].Work;
                if (change.From < change.To) counts.Reorganisations++;
                return Task.CompletedTask;
            });
        await _writer.Load();
    }

    private Task Restart()
    {
        _model.Restart();
        counts.Restarts++;
        return Start();
    }

    private async Task<int> Offer(HistoryBlock block)
    {
        Check([block], await _writer.Offer(BatchOf([block]), null));
        return 1;
    }

    /// <summary>
    /// Appends a block with its ancestors, as a sync does. Some can be stored already, the first can be an orphan, and any can be invalid.
    /// </summary>
    private async Task<int> AppendWithAncestors(HistoryBlock block, int count)
    {
        var run = new List<HistoryBlock>([block]);
        while (run.Count < count && run[0].Parent is { Height: var height } parent && height > BaseChain.Tip.Height - 6) run.Insert(0, parent);
        if (await AppendInHalves(run) < run.Count) await Append([block]);
        return 1;
    }

    /// <summary>Appends the second half before the first is stored, as a sync does. The result must be the same as of one after the other.</summary>
    /// <returns>The number of accepted blocks.</returns>
    private async Task<int> AppendInHalves(List<HistoryBlock> run)
    {
        if (run.Count == 1) return await Append(run);
        List<HistoryBlock>[] halves = [run[..(run.Count / 2)], run[(run.Count / 2)..]];
        var reports = await Task.WhenAll(halves.Select(half => _writer.Append(BatchOf(half))));
        Compare(halves[0], reports[0]);
        Check(halves[1], reports[1]);
        return reports.Sum(report => report.Accepted);
    }

    /// <returns>The number of processed blocks: the accepted ones and the refused one.</returns>
    private async Task<int> Append(IReadOnlyList<HistoryBlock> batch)
    {
        var report = await _writer.Append(BatchOf(batch));
        Check(batch, report);
        return report.Accepted + (report.Refusal is null ? 0 : 1);
    }

    private void Check(IReadOnlyList<HistoryBlock> batch, AppendReport report)
    {
        Compare(batch, report);
        Assert.Equal(report.Tip, _writer.Tip);
    }

    /// <summary>Compares a report with the model. The writer may have taken the next batch since.</summary>
    private void Compare(IReadOnlyList<HistoryBlock> batch, AppendReport report)
    {
        var taken = _model.Deliver(batch);
        Assert.Equal((taken, taken == batch.Count, _model.Tip.Block.Hash), (report.Accepted, report.Refusal is null, report.Tip.Hash));
        counts.Add(batch, report);
    }

    private static BlockBatch BatchOf(IEnumerable<HistoryBlock> blocks)
    {
        var batch = new BlockBatchBuilder();
        foreach (var block in blocks) batch.Add(block.Block.Bytes.Span);
        return batch.Build();
    }
}
