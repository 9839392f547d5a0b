using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>
/// Many payments of one key at the same time, through different nodes of a network. At first, each node accepts a payment of the same coin, and only one of them can
/// be in a block.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class PaymentsAtOnceTests
{
    private const int Payments = 10;

    private const ulong Coin = 600_000_000, Amount = 50_000_000;

    [Fact]
    public async Task Ten_payments_at_once_from_one_coin_through_three_nodes_all_arrive_exactly_once()
    {
        using var network = new OwnNetwork(sealers: 3);
        using NodeStore a = NodeStore.Sqlite(), b = NodeStore.Sqlite(), c = NodeStore.Sqlite();
        await using var first = await HostedNode.Start(Sealer(0, a));
        await using var second = await HostedNode.Start(Sealer(1, b, first.Ports.GatewayAddress));   // the outer nodes hear of each other's payments through the first
        await using var third = await HostedNode.Start(Sealer(2, c, first.Ports.GatewayAddress));
        using PrivateKey payer = PrivateKey.Generate(), friend = PrivateKey.Generate();
        var file = Path.Combine(a.Directory, "payer.key");
        KeyFile.Create(file, payer);
        await Fund(first, network, payer.Address);

        TestNode[] nodes = [first, second, third];
        foreach (var node in nodes) await Eventually.True("the coin is on every node", async () => await Total(node, payer.Address) == Coin);
        var results = await Task.WhenAll(Enumerable.Range(0, Payments).Select(
            i => Bloom.Run(nodes[i % nodes.Length], "pay", file, friend.Address.ToString(), "0.5", "--fee", "100")));
        foreach (var line in results.SelectMany(result => result.Line.Split('\n')).Where(line => line.StartsWith("bloom: ", StringComparison.Ordinal))) Report.Line(line);
        Assert.All(results, result => Assert.True(result.Code == 0, result.Line));

        foreach (var node in nodes)
        {
            await Eventually.True("nothing is pending", async () => (await VerbOutput.Json(node, "mempool")).GetProperty("count").GetInt32() == 0);
            await Eventually.True("every payment has arrived once", async () =>
                (await Total(node, friend.Address), await Total(node, payer.Address)) == (Payments * Amount, Coin - (Payments * (Amount + 100))));
        }

        NodeSettings Sealer(int number, NodeStore store, string? connect = null)
        {
            var settings = network.Sealer(number, store, connect);
            return settings with { More = [.. settings.More, "--Bloom:Http:RequestsPerSecond=1000"] };
        }
    }

    /// <summary>Pays one coin from a reward, and waits until it is final.</summary>
    private static async Task Fund(TestNode node, OwnNetwork network, Hash256 address)
    {
        var miner = -1;
        await Eventually.True("a reward can be spent", async () =>
        {
            for (var i = 0; i < network.Keys.Count; i++)
            {
                var balance = await VerbOutput.Json(node, "balance", network.Keys[i].Address.ToString());
                if (balance.GetProperty("available").GetUInt64() > Coin) miner = i;
            }

            return miner >= 0;
        });
        await VerbOutput.Facts(node, "pay", network.KeyPath(miner), address.ToString(), "6", "--wait");
    }

    private static async Task<ulong> Total(TestNode node, Hash256 address) => (await VerbOutput.Json(node, "balance", address.ToString())).GetProperty("total").GetUInt64();
}
