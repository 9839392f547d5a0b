using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Node.Tests.Mining;

/// <summary>The definition file changes while the nodes run (spec/networks 1).</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.First)]
public sealed class ChangedDefinitionTests
{
    [Fact]
    public async Task A_new_sealer_takes_over_at_its_height_without_a_restart()
    {
        using OwnNetwork network = new(sealers: 1), others = new(sealers: 1);
        using NodeStore a = NodeStore.Sqlite(), b = NodeStore.Sqlite();
        await using var first = await HostedNode.Start(network.Sealer(0, a));
        await using var second = await HostedNode.Start(
            new NodeSettings(b, network.Network, first.Ports.GatewayAddress, 100) { More = [$"--Bloom:Mining:KeyFile={others.KeyPath(0)}"] });
        await using var one = await Bloom.Connect(first);
        await using var two = await Bloom.Connect(second);

        var change = new SealerChange((await one.Node.Chain.GetTip(CancellationToken.None)).Height + 15, [others.Keys[0].Address]);
        await Write(network, network.Definition with { Changes = [change] });

        foreach (var node in (IBloomClient[])[one.Node, two.Node])
            await Eventually.True("the new sealer extends the chain", async () => (await node.Chain.GetTip(CancellationToken.None)).Height > change.Height);
    }

    [Fact]
    public async Task A_definition_that_cannot_be_used_or_comes_too_late_is_reported_and_the_chain_goes_on()
    {
        using OwnNetwork network = new(sealers: 1), others = new(sealers: 1);
        using var store = NodeStore.Sqlite();
        using var log = new NodeLines();
        await using var node = await HostedNode.Start(network.Sealer(0, store) with { Services = log.AddTo });
        await using var client = await Bloom.Connect(node);
        await Extend(client.Node, 2);

        await Write(network, others.Definition);
        await log.Await("has changed but is not used: it defines another network");
        await log.Await("could not start with");   // a condition, because the next start would fail
        await Extend(client.Node, 1);

        await GetBanned(network.Definition, others.Keys[0], node);
        await Eventually.True("the stranger is banned", async () => (await client.Node.Reputation.GetBans(0, 10)).Length == 1);

        SealerChange late = new(1 + 1, [others.Keys[0].Address]) { Reward = 0 }, fixedUp = new(1_000_000, late.Sealers);
        await Write(network, network.Definition with { Changes = [late] });
        await log.Await("lowers the reward from block 2 on");
        await log.Await($"came too late for block 2, whose sealer {network.Keys[0].Address} it does not allow");
        await Write(network, network.Definition with { Changes = [fixedUp] });
        await Extend(client.Node, 2);
        await Eventually.True("the stranger is no longer banned", async () => (await client.Node.Reputation.GetBans(0, 10)).Length == 0);
    }

    [Fact]
    public async Task A_node_that_starts_with_a_late_change_says_so_and_a_height_above_both_tips_joins_the_network_again()
    {
        using OwnNetwork network = new(sealers: 1), others = new(sealers: 1);
        using NodeStore a = NodeStore.Sqlite(), b = NodeStore.Sqlite();
        await using (var alone = await HostedNode.Start(network.Sealer(0, a))) await Reach(alone, 4);

        var change = new SealerChange(2, [network.Keys[0].Address, others.Keys[0].Address]);
        await Write(network, network.Definition with { Changes = [change] });
        await using var first = await Start(a, network.KeyPath(0), connect: null);
        await using var second = await Start(b, others.KeyPath(0), first.Ports.GatewayAddress);
        await Eventually.True("the first node names the block", () => IsLate(first));
        await Reach(second, 2);   // with a block of its own

        var above = await HeightOf(first) + 2;
        await Write(network, network.Definition with { Changes = [change with { Height = above }] });
        foreach (var node in (TestNode[])[first, second])
        {
            await Reach(node, above + 1);   // which needs both sealers
            await Eventually.True("the warning ends", async () => !await IsLate(node));
        }

        // Sealers trust each other, as in the guide. A stranger is banned for a branch that the definition does not allow.
        Task<HostedNode> Start(NodeStore store, string key, string? connect) => HostedNode.Start(
            new NodeSettings(store, network.Network, connect, 100) { Trust = "Trusted=127.0.0.1", More = [$"--Bloom:Mining:KeyFile={key}"] });

        static async Task<bool> IsLate(TestNode node) => (await Bloom.Run(node, "status")).Line.Contains("came too late for block 2", StringComparison.Ordinal);

        static async Task<int> HeightOf(TestNode node) => (await VerbOutput.Json(node, "tip")).GetProperty("height").GetInt32();

        static Task Reach(TestNode node, int height) => Eventually.True($"the chain reaches block {height}", async () => await HeightOf(node) >= height);
    }

    /// <summary>Replaces the definition at once, as Kubernetes does. Nodes read it within five seconds.</summary>
    private static async Task Write(OwnNetwork network, NetworkDefinition definition)
    {
        await File.WriteAllTextAsync(network.Network + ".new", definition.ToJson(), TestContext.Current.CancellationToken);
        File.Move(network.Network + ".new", network.Network, overwrite: true);
    }

    /// <summary>Serves a chain of a sealer that the node does not know, from an address that it does not trust, until the address is banned.</summary>
    private static async Task GetBanned(NetworkDefinition definition, PrivateKey sealer, TestNode node)
    {
        var network = ChainParameters.Sealed(definition);
        var end = new SealedBlocks.ChainEnd(network.GenesisHash, 0, network.Genesis.Header.Timestamp, network.Genesis.Header.Difficulty);
        var blocks = new List<Block> { network.Genesis };
        for (var height = 1; height <= 200; height++)
        {
            blocks.Add(SealedBlocks.Next(network, end, sealer, end.Timestamp + 1));
            end = end.After(blocks[^1]);
        }

        var script = new PeerScript(IPAddress.Parse("127.9.0.1"), new ServedChain(blocks.Select(block => block.Bytes.ToArray())) { Parameters = network });
        for (var visit = 0; visit < 4; visit++)   // each costs 0.3 of the score
        {
            await using var peer = await ChainPeer.Connect(script, node.Ports.Gateway);
            await peer.Ended.WaitAsync(Eventually.Limit);
        }
    }

    private static async Task Extend(IBloomClient node, int blocks)
    {
        var from = (await node.Chain.GetTip(CancellationToken.None)).Height;
        await Eventually.True("the chain goes on", async () => (await node.Chain.GetTip(CancellationToken.None)).Height >= from + blocks);
    }
}
