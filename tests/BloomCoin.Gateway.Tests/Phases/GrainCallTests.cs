using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>
/// Counts grain calls instead of measuring time, so that a regression is detected reliably. A change that needs more calls must
/// raise the count here and give the reason.
/// </summary>
[Trait("Needs", "Time")]
public sealed class GrainCallTests
{
    private const int Working = 11, Frames = 1000;

    [Theory, InlineData(true), InlineData(false)]   // the busiest grain gets one call per gateway and batch, however many peers there are
    public async Task The_merge_grain_and_the_height_grain_get_one_call_per_hundred_PHASEs_and_strangers_share_one_a_second(bool isTrusted)
    {
        await using var gateway = await GatewayCluster.Start(
            ChainParameters.Mainnet,
            new GatewayOptions
            {
                Trusted = isTrusted ? "127.0.0.0/8" : "",
                Listen = "127.0.0.1:0",
                RateLimits = new Dictionary<string, int> { ["PHASE"] = 0 },
            },
            new GossipOptions { Interval = TimeSpan.FromMinutes(10) });
        await gateway.AppendHistory(Working - 1);
        using var peer = await ScriptedPeer.Establish(gateway.EndPoint);
        await peer.ExpectAnswerAmongOthers();

        var (merges, heights) = (gateway.Calls.Of<IPhaseMergeGrain>(), gateway.Calls.Of<IPhaseHeightGrain>());
        const int Batches = Frames / PhaseBatch.MaxCount;
        for (var batch = 0; batch < Batches; batch++) await SendBatch();
        Assert.Equal((Batches, isTrusted ? Batches : 1), CountCalls());

        gateway.Time.Advance(TimeSpan.FromSeconds(1));
        await SendBatch();
        Assert.Equal((Batches + 1, isTrusted ? Batches + 1 : 2), CountCalls());

        (int, int) CountCalls() => (gateway.Calls.Of<IPhaseMergeGrain>() - merges, gateway.Calls.Of<IPhaseHeightGrain>() - heights);

        async Task SendBatch()
        {
            await peer.Send([.. Enumerable.Repeat(TestPhases.Make(1).Frame(Working), PhaseBatch.MaxCount)]);
            await peer.ExpectAnswerAmongOthers();
            await Eventually.True("the batch is merged", () => gateway.Gateways[0].PhaseBatches == 0);
        }
    }
}
