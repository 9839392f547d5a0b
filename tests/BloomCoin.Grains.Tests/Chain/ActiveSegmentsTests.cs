using BloomCoin.Abstractions;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Chain;

public sealed class ActiveSegmentsTests
{
    [Fact]
    public async Task A_reader_of_every_height_leaves_only_the_most_recently_used_segments_active()
    {
        await using var cluster = await ChainCluster.Start();
        await cluster.Chain.GetTip();   // stores the genesis block
        for (var segment = 1; segment < 3 * ActiveSegments.Limit; segment++)
        {
            await cluster.Segment(segment).GetHeaders(segment * IChainSegmentGrain.Heights, 1);
            Assert.Equal(1, (await cluster.Segment(0).GetHeaders(0, 1)).Count);
        }

        var (management, first) = (cluster.Grains.GetGrain<IManagementGrain>(0), cluster.Segment(0).GetGrainId());
        await Eventually.Passes(async () =>
        {
            var active = await management.GetActiveGrains(first.Type);
            Assert.Equal(ActiveSegments.Limit, active.Count);
            Assert.Contains(first, active);
        });
    }
}
