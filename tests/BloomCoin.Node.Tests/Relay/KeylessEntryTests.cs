using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Relay;

/// <summary>
/// Payments that enter at nodes without a key. Their peer trusts nobody, and makes no blocks, so that only the relay counts.
/// </summary>
[UnsupportedOSPlatform("windows")]
[Trait("Needs", "Time")]
public sealed class KeylessEntryTests : IAsyncDisposable
{
    private const int Coins = 300;
    private const ulong Amount = 1_000_000, Fee = 1000;

    private readonly List<NodeStore> _stores = [];
    private readonly List<TestNode> _nodes = [];
    private readonly OwnNetwork _network = new(sealers: 1, change: network => network with
    {
        Reward = 0,
        Allocations = [.. Enumerable.Repeat(new TransactionOutput(Amount, network.Sealers[0]), Coins)],
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
        _stores.ForEach(store => store.Dispose());
        _network.Dispose();
    }

    [Fact]
    public async Task A_backlog_of_7200_payments_in_chains_reaches_a_node_that_returns()
    {
        var (reader, sealer) = (await Start(), await Start());
        var payments = Enumerable.Range(0, Coins).SelectMany(coin => Spend(coin).Take(24)).ToList();
        foreach (var some in payments.Chunk(500)) await Submit(reader, some);

        Assert.Equal(0, (await Bloom.Run(reader, "connect", sealer.Ports.GatewayAddress)).Code);

        await Eventually.True("all payments have arrived", async () => (await ClientOf(sealer).Mempool.List(1)).Count == payments.Count);
    }

    [Fact]
    public async Task Three_nodes_behind_one_address_keep_to_its_budget_and_lose_no_payment()
    {
        const int Rounds = 60;
        var sealer = await Start();
        HostedNode[] readers = [await Start(sealer), await Start(sealer), await Start(sealer)];

        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(110));   // each payment could get an inventory of its own
        for (var round = 0; round < Rounds && await pace.WaitForNextTickAsync(); round++)
            await Task.WhenAll(readers.Select((reader, number) => Submit(reader, Spend((round * readers.Length) + number).Take(1))));

        await using var client = await Bloom.Connect(sealer);
        await Eventually.True("all payments have arrived", async () =>
            (await client.Node.Mempool.List(1)).Count == Rounds * readers.Length);
        using var http = new HttpClient();
        var metrics = new Samples(await http.GetStringAsync(new Uri($"http://{IPAddress.Loopback}:{sealer.Ports.Http}/metrics")));
        Assert.Equal(0, metrics.Sum("bloom_gateway_dropped_messages"));
        Assert.True(metrics.Sum("bloom_gateway_received_messages") > Rounds);
    }

    private static IBloomClient ClientOf(HostedNode node) => node.Services.GetRequiredService<IBloomClient>();

    private static async Task Submit(HostedNode node, IEnumerable<Transaction> payments) => Assert.All(
        (await ClientOf(node).Transactions.Submit(TransactionBatch.Of(payments.Select(payment => payment.Bytes)))).Verdicts,
        verdict => Assert.True(verdict.IsHeld(), verdict.Reason));

    /// <summary>Returns payments of which each spends the one before it.</summary>
    private IEnumerable<Transaction> Spend(int coin)
    {
        var (key, output) =
            (_network.Keys[0], new OutPoint(ChainParameters.Sealed(_network.Definition).GenesisTransaction!.Id, (uint)coin));
        for (var left = Amount - Fee; ; left -= Fee)
        {
            var payment = key.Sign(Transaction.Create([new(output, default)], [new(left, key.Address)]));
            output = new OutPoint(payment.Id, 0);
            yield return payment;
        }
    }

    private NodeSettings Settings(TestNode? peer = null)
    {
        _stores.Add(NodeStore.Sqlite());
        return new(_stores[^1], _network.Network, peer?.Ports.GatewayAddress) { More = ["--Bloom:Gateway:MaxPeers=0"] };
    }

    private async Task<HostedNode> Start(TestNode? peer = null)
    {
        var node = await HostedNode.Start(Settings(peer) with { HasMetrics = true });
        _nodes.Add(node);
        return node;
    }
}
