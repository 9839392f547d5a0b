using BloomCoin.Abstractions;
using BloomCoin.Grains.Events;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Chain;

/// <summary>Publishes a new tip to the mempool, the gateways and the event log. The segments first drop headers that it replaces.</summary>
/// <remarks>
/// The blocks are already stored. So a recipient that cannot be reached fails neither the write nor the other notifications; it detects the change
/// later by itself.
/// </remarks>
internal sealed class ChainNews(
    IGrainFactory grains, LocalChain local, GatewayClient gateways, EventPublisher events, TimeProvider time, ILogger<ChainNews> log)
{
    /// <summary>How long a reorganisation waits for the segments. A segment can be on a silo that hangs, or busy with peers.</summary>
    private static readonly TimeSpan SegmentTimeout = TimeSpan.FromMilliseconds(50);

    private IMempoolGrain Mempool => field ??= grains.GetGrain<IMempoolGrain>(0);

    public async Task Publish(TipChange change)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.chain.publish");
        local.Mempool.Value?.Enqueue(change);
        if (!change.IsExtension) await Invalidate(change);
        Mempool.OnTip().Ignore();

        gateways.PushTip(change.ToNews());
        if (change.IsRepeated) return;

        var tip = change.Blocks[^1];
        events.Publish(new TipMoved(tip.Height, tip.Block.Hash, tip.Height - change.From + 1, change.Undone, tip.Block.Transactions.Count));
    }

    private async Task Invalidate(TipChange change)
    {
        var (first, last) = (change.From / IChainSegmentGrain.Heights, change.To / IChainSegmentGrain.Heights);
        first = Math.Max(first, last + 1 - ActiveSegments.Limit);   // a loss of blocks names all heights; older segments notice it later
        await Task.WhenAll(Enumerable.Range(first, last - first + 1).Select(segment => Invalidate(segment, change.From)))
            .WaitAsync(SegmentTimeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private async Task Invalidate(int segment, int from)
    {
        try
        {
            await grains.GetGrain<IChainSegmentGrain>(segment).Invalidate(from);
        }
        catch (Exception exception)
        {
            log.SegmentNotTold(exception, segment, from);
        }
    }
}
