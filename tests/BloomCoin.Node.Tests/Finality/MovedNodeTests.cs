using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>The steps of "Move a node" in recovery.md. The nodes find each other by the seeds of the definition.</summary>
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class MovedNodeTests : IAsyncDisposable
{
    private readonly List<NodeStore> _stores = [];
    private readonly List<HostedNode> _nodes = [];
    private OwnNetwork _network = null!;
    private NodeStore _moving = null!;
    private int _payments;

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public async Task A_sealer_that_is_moved_twice_by_the_steps_goes_on(int sealers)
    {
        await Start(sealers);
        for (var move = 0; move < 2; move++)
        {
            await Move(keepsFormerSeed: false);
            if (sealers == 1) await Bloom.Resume(_nodes[0], Bloom.AllHaveAnswered);
            await AwaitSealing();
            await Pay(_nodes[0]);
        }

        // Without the third sealer, no payment becomes final unless the moved one votes.
        if (sealers == 3) await Stop(_nodes[2]);
        await Pay(_nodes[1]);
    }

    [Fact]
    public async Task A_sealer_whose_former_address_is_still_a_seed_waits_until_it_is_declared_lost()
    {
        await Start(sealers: 2);
        var former = _nodes[0].Ports.GatewayAddress;
        await Move(keepsFormerSeed: true);
        await AwaitStatus(former);

        Assert.Equal(0, (await Bloom.Run(_nodes[0], "lost", former, "--yes")).Code);
        await AwaitSealing();
        await Pay(_nodes[0]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
        _stores.ForEach(store => store.Dispose());
        _network.Dispose();
    }

    /// <summary>Starts the sealers, and a node without a key beside an only sealer.</summary>
    private async Task Start(int sealers)
    {
        var ports = Enumerable.Range(0, Math.Max(2, sealers)).Select(_ => NodePorts.Free()).ToList();
        _network = new OwnNetwork(sealers, allocation: 1_000_000_000_000, change: plain => plain with
        {
            Quorum = NetworkDefinition.SmallestQuorum(sealers),
            Seeds = [.. ports.Take(sealers).Select(one => one.GatewayAddress)],
        });
        foreach (var (number, own) in ports.Index())
        {
            _stores.Add(NodeStore.Sqlite());
            var settings = number < sealers ? _network.Sealer(number, _stores[^1]) : new NodeSettings(_stores[^1], _network.Network);
            _nodes.Add(await HostedNode.Start(settings, own));
        }

        _moving = _stores[0];
        await AwaitSealing();
        await Pay(_nodes[1]);
    }

    private async Task Move(bool keepsFormerSeed)
    {
        var (former, ports, copy) = (_nodes[0].Ports.GatewayAddress, NodePorts.Free(), NodeStore.Sqlite());
        _stores.Add(copy);
        await Stop(_nodes[0]);
        if (_network.Keys.Count == 3) await Pay(_nodes[0]);
        foreach (var file in Directory.GetFiles(_moving.Directory)) File.Copy(file, Path.Combine(copy.Directory, Path.GetFileName(file)));

        var definition = await File.ReadAllTextAsync(_network.Network);
        var seeds = keepsFormerSeed ? $"{former}\", \"{ports.GatewayAddress}" : ports.GatewayAddress;
        await File.WriteAllTextAsync(_network.Network, definition.Replace(former, seeds, StringComparison.Ordinal));

        _nodes.Insert(0, await HostedNode.Start(_network.Sealer(0, _moving = copy), ports));
        await AwaitStatus("may have forgotten");
    }

    private async Task Stop(HostedNode node)
    {
        _nodes.Remove(node);
        await node.DisposeAsync();
    }

    private Task AwaitStatus(string text) => Eventually.True($"the status says \"{text}\"", async () =>
        (await Bloom.Run(_nodes[0], "status")).Line.Contains(text, StringComparison.Ordinal));

    private Task AwaitSealing() => Eventually.True("the first sealer may seal", async () =>
        !(await _nodes[0].Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0).GetEnd()).IsSealingHeld);

    private async Task Pay(HostedNode node)
    {
        string[] order = ["pay", _network.KeyPath(0), $"{_network.Keys[^1].Address}", "1", "--id", $"order-{++_payments}", "--wait"];
        await Eventually.Passes(async () =>
        {
            var (code, line) = await Bloom.Run(node, order);
            Assert.True(code == 0, line);
        });
    }
}
