using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>Fast blocks on real nodes that do not trust each other's addresses.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
public sealed class FastBlocksTests : IAsyncDisposable
{
    private const int Hosted = 1, Paused = 2, Newcomer = 3;

    private readonly RelayedNetwork _network =
        new(nodes: 4, all => all with { Sealers = [.. all.Sealers.Take(3)], Quorum = 2, MinBlockTimeMs = 100 });

    [Fact]
    public async Task A_paused_sealer_and_a_new_node_catch_up_under_load_without_penalties_or_a_log_line_for_each_block()
    {
        foreach (var node in _network.All[..Newcomer]) await Start(node, _network.SettingsOf(node));
        await _network.PayUntil(async () => (await _network.TipOf(0)).Height > 10);
        await using (var client = await Bloom.Connect(_network[0]))
        {
            await _network.PayUntil(async () =>
                await client.Node.Phases.GetRound((await _network.TipOf(0)).Height) is { Merged.Contributors: 3 });
        }

        var start = (await _network.TipOf(0)).Height;
        await ProcessOf(Paused).Process.Pause();
        await _network.PayUntil(async () => (await _network.TipOf(0)).Height > start + 110);   // beyond the window for votes
        await ProcessOf(Paused).Process.Continue();
        await _network.PayUntil(async () => (await _network.TipOf(0)).Sealer == _network.Files.Keys[Paused].Address.ToString());

        var first = $"127.0.0.1:{_network[0].Ports.Gateway}";
        var joining = Start(Newcomer, new NodeSettings(_network.Stores[Newcomer], _network.Files.Network, first));
        await _network.PayUntil(async () => joining.IsCompleted && (await _network.TipOf(Newcomer)).Height > start + 110);
        await _network.Pay(Newcomer, 0, 1, Paused);

        var (payment, _) = _network.Rivals();
        await Eventually.True("the payment is accepted", () => _network.Submit(0, payment));
        await Eventually.True("a request that waits is told that the payment is final", async () =>
            await FinalityJudge.Ask(_network[0], $"transactions/{payment.Id}?wait=8", Api.ApiJson.Default.FoundTransactionFacts)
                is { Block.Confirmations.Final: true });

        foreach (var node in _network.All) await _network.Judge.Verify(_network[node]);
        foreach (var node in _network.All.Except([Hosted]))   // metrics belong to a process
        {
            var metrics = new Samples(await ProcessOf(node).Metrics());
            Assert.Equal((0, 0), (metrics.Sum("bloom_gateway_violations"), metrics.Sum("bloom_gateway_dropped_messages")));
            Assert.DoesNotContain(ProcessOf(node).Process.Output, line => line.Contains("[2041]", StringComparison.Ordinal));
            Assert.InRange(ProcessOf(node).Process.Output.Count, 1, 100);
        }
    }

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    private NodeProcess ProcessOf(int node) => (NodeProcess)_network[node];

    private async Task Start(int node, NodeSettings settings)
    {
        var untrusting = settings with { Trust = "Trusted=" };
        _network[node] = node == Hosted ? await HostedNode.Start(untrusting) : await NodeProcess.Start(untrusting);
    }
}
