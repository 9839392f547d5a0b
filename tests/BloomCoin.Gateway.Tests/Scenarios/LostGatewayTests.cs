using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>internals/scenarios 25: a gateway is killed in the middle of a sync. The node has two gateways with one peer each.</summary>
[Trait("Needs", "Time")]
public sealed class LostGatewayTests(ReferenceGateway reference)
{
    private static readonly GatewayOptions Options = new() { Trusted = "", Listen = "127.0.0.1:0", BandwidthLimit = 0 };

    private static readonly ServedChain Chain = ReferenceChain.ServedTo(ReferenceChain.TipHeight);

    private readonly TaskCompletionSource _areKnown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _isKilled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory, InlineData(false), InlineData(true)]
    public async Task Blocks_pending_at_a_killed_gateway_are_requested_through_the_other_without_gap_or_duplicate(bool withTheSync)
    {
        await using var cluster = await GatewayCluster.Start(Options, Options);
        await cluster.Grains.GetGrain<ISyncGrain>(0).GetStatus();
        var holder = await cluster.HolderOf(cluster.Grains.GetGrain<ISyncGrain>(0));
        var (lost, left) = (cluster.Gateways[withTheSync ? holder : 1 - holder], cluster.Gateways[withTheSync ? 1 - holder : holder]);
        await using var honest = await HonestWitness.Connect(left.EndPoint.Port, "127.8.0.1", cluster.Time);

        // Both peers stop in the middle of an answer. One never continues; the other continues when the first one's gateway is dead.
        var never = new TaskCompletionSource().Task;
        await using var one = await ChainPeer.Connect(Serving("127.66.0.1", height => height < 700 ? Task.CompletedTask : never), lost.EndPoint.Port);
        await using var other = await ChainPeer.Connect(Serving("127.7.0.1", height => height < 700 ? Task.CompletedTask : _isKilled.Task), left.EndPoint.Port);
        await Eventually.True("the sync knows both", async () => (await cluster.Grains.GetGrain<ISyncGrain>(0).GetStatus()).Peers == 2);
        _areKnown.SetResult();
        await Eventually.True(
            "both peers are asked",
            async () => one.BlocksAsked.Any(height => height > 700) && other.BlocksAsked.Any(height => height > 700)
                && (await cluster.Store.ReadTip())!.Height > 0);
        Assert.InRange((await cluster.Store.ReadTip())!.Height, 1, 1_000);

        await cluster.Kill(lost);
        var owed = one.BlocksAsked.Where(height => height > 700).ToHashSet();
        _isKilled.SetResult();
        await cluster.Time.RunUntil("the chain is whole", async () => (await cluster.Store.ReadTip())!.Hash == Chain.Tip);

        Assert.Subset(other.BlocksAsked.ToHashSet(), owed);
        byte[] headers = [.. await cluster.Store.ReadHeaders(0, 2000), .. await cluster.Store.ReadHeaders(2000, 2000)];
        Assert.Equal(Chain.Headers(0, ReferenceChain.TipHeight + 1), headers);
        Assert.Equal(await reference.Cluster.Coins.ReadSupply(), await cluster.Coins.ReadSupply());
    }

    private PeerScript Serving(string address, Func<int, Task> beforeBlock) =>
        new(IPAddress.Parse(address), Chain) { BeforeHeaders = () => _areKnown.Task, BeforeBlock = beforeBlock };
}
