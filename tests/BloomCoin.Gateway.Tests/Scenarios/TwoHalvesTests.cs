using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>internals/scenarios 25: a network partition between two nodes with two real gateways each, over TCP.</summary>
[Trait("Needs", "Time")]
public sealed class TwoHalvesTests : IAsyncLifetime
{
    private const int Shared = 30;

    private static readonly GatewayOptions Options = new() { Trusted = "", Listen = "127.0.0.1:0", MaxPeers = 0, BandwidthLimit = 0 };

    private GatewayCluster _first = null!;
    private GatewayCluster _second = null!;

    public async ValueTask InitializeAsync()
    {
        _first = await GatewayCluster.Start(Options, Options);
        _second = await GatewayCluster.Start(_first.Time, Options, Options);
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Theory, InlineData(true), InlineData(false)]   // spec/chain 8: the branch with most work wins
    public async Task After_a_partition_both_halves_agree_on_the_branch_with_most_work(bool isFirstHeavier)
    {
        await using var here = await _first.Witness("127.8.0.1");
        await using var there = await _second.Witness("127.8.0.2");
        await _first.Append(1, Shared);
        await Join();
        await _first.Time.RunUntil("the halves have the same tip", async () => (await _second.Chain.GetTip()).Height == Shared);

        await Part();
        // After the retarget at height 123, fast blocks have more work each, so the longer branch has less work in total.
        var heavy = ReferenceChain.ServedTo(Shared).Extend(200, nonce: 1, withBlocks: true, seconds: 84);
        var longer = ReferenceChain.ServedTo(Shared).Extend(220, nonce: 2, withBlocks: true, seconds: 1000);
        var most = await Extend(isFirstHeavier ? _first : _second, heavy);
        var less = await Extend(isFirstHeavier ? _second : _first, longer);
        Assert.True(most.Work > less.Work && most.Height < less.Height, $"{most} and {less}");

        await Join();
        foreach (var half in new[] { _first, _second })
            await _first.Time.RunUntil("the halves agree on most work", async () => (await half.Chain.GetTip()).Hash == heavy.Tip);
        Assert.Equal(await _first.Coins.ReadSupply(), await _second.Coins.ReadSupply());
    }

    /// <summary>Connects the second node to the second gateway of the first node.</summary>
    private Task<string> Join() => Of(_second).Connect("127.0.0.1", _first.Gateways[1].EndPoint.Port);

    private async Task Part()
    {
        Assert.Equal(1, await Of(_second).Disconnect($"127.0.0.1:{_first.Gateways[1].EndPoint.Port}"));
        await Eventually.True("the halves are apart", () => !_first.Gateways[1].Sessions.AllEstablished.Any());
    }

    private static async Task<ChainTip> Extend(GatewayCluster half, ServedChain branch)
    {
        var blocks = new BlockBatchBuilder();
        for (var height = Shared + 1; height <= branch.Height; height++) blocks.Add(branch.BlockAt(height));
        var tip = (await half.Chain.Append(blocks.Build())).Tip;
        Assert.Equal(branch.Tip, tip.Hash);
        return tip;
    }

    private static IPeersGrain Of(GatewayCluster half) => half.Grains.GetGrain<IPeersGrain>(0);
}
