using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests;

/// <summary>Payments through a whole network with fast blocks, as its users see them.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class JourneyTests : IAsyncDisposable
{
    private readonly RelayedNetwork _network = new(nodes: 4, all => all with { MinBlockTimeMs = 200 });
    private readonly PrivateKey _shop = PrivateKey.Generate();

    [Fact]
    public async Task Four_sealers_make_payments_final_while_one_is_down_and_after_it_has_caught_up()
    {
        foreach (var node in _network.All) await Start(node);
        await AwaitFinal(await Pay(through: 0, "0.004"), _network.All);

        await _network.Stop(3);
        var missed = await Pay(through: 1, "0.002");
        await AwaitFinal(missed, 0, 1, 2);

        await Start(3);
        await AwaitFinal(missed, 3);
        await AwaitFinal(await Pay(through: 3, "0.001"), _network.All);

        foreach (var node in _network.All)
        {
            Assert.Equal("0.00700000 BLOOM", (await VerbOutput.Facts(_network[node], "balance", $"{_shop.Address}"))["total"]);
            await _network.Judge.Verify(_network[node]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _network.DisposeAsync();
        _shop.Dispose();
    }

    /// <summary>Starts a sealer that does not trust loopback, so it knows the others only by their keys.</summary>
    private async Task Start(int node) => _network[node] = await HostedNode.Start(_network.SettingsOf(node) with { Trust = "Trusted=" });

    /// <summary>Pays the shop with bloom, and returns the txid when bloom calls the payment final.</summary>
    private async Task<string> Pay(int through, string amount)
    {
        var paid = await VerbOutput.Facts(_network[through], "pay", _network.Files.KeyPath(0), $"{_shop.Address}", amount, "--wait");
        Assert.Equal("yes", paid["final"]);
        return paid["txid"];
    }

    private async Task AwaitFinal(string txid, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            await Eventually.True($"{txid} is final at node {node}", async () =>
                await FinalityJudge.Ask(_network[node], $"transactions/{txid}", ApiJson.Default.FoundTransactionFacts)
                    is { Block.Confirmations.Final: true });
        }
    }
}
