using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/networks 1.5, with two nodes, of which only one has the new definition.</summary>
[Trait("Needs", "Time")]
public sealed class OutdatedDefinitionTests
{
    private readonly StoppedClock _time = new();

    [Fact]
    public async Task A_node_with_an_outdated_definition_says_so_keeps_its_peer_and_goes_on_with_the_new_one()
    {
        using PrivateKey old = PrivateKey.Generate(), successor = PrivateKey.Generate();
        var before = new NetworkDefinition("changed", GenesisTime: 1_735_689_600, BlockTime: 5, [old.Address], Changes: [], Seeds: []);
        var after = before with { Changes = [new SealerChange(3, [successor.Address])] };
        var outdated = ChainParameters.Sealed(before);
        outdated.File = "network.json";
        await using var newer = await Start(ChainParameters.Sealed(after));
        await using var node = await Start(outdated, newer.EndPoint.ToString());

        // The node learns of an unknown sealer from a block that a peer pushes.
        await Eventually.True("the nodes are connected", () => node.Sessions.AllEstablished.Any() && newer.Sessions.AllEstablished.Any());
        var end = new SealedBlocks.ChainEnd(outdated.GenesisHash, 0, outdated.Genesis.Header.Timestamp, outdated.Genesis.Header.Difficulty);
        for (var height = 1; height <= 5; height++)
        {
            var block = SealedBlocks.Next(outdated, end, height < 3 ? old : successor, end.Timestamp + 5);
            end = end.After(block);
            var batch = new BlockBatchBuilder();
            batch.Add(block.Bytes.Span);
            Assert.Null((await newer.Chain.Append(batch.Build())).Refusal);
        }

        var conditions = node.Gateways[0].Conditions;
        await node.Time.RunUntil(
            "the node notices that its definition is outdated",
            () => conditions.Active is [{ Kind: ConditionKind.DefinitionOutdated, Text: var text }]
                && text.StartsWith($"blocks of other nodes are sealed by {$"{successor.Address}"[..8]}..., which is no sealer at height ", StringComparison.Ordinal)
                && text.EndsWith(" definition network.json: get the new file (bloom network export)", StringComparison.Ordinal));
        await node.Time.RunUntil("the node has the blocks that it can check", async () => (await node.Chain.GetTip()).Height == 2);
        Assert.Empty(node.Events.Ends);

        outdated.Redefine(after);
        await node.Time.RunUntil("the node goes on", async () => (await node.Chain.GetTip()).Hash == end.Hash);
        await node.Time.RunUntil("the node reports no condition", () => conditions.Active.Count == 0);
        Assert.Empty(node.Events.Ends);
        Assert.True((await node.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf("127.0.0.1")).GetReputation()).Score >= 1);
    }

    private Task<GatewayCluster> Start(ChainParameters network, params string[] connect) => GatewayCluster.Start(
        network, new GatewayOptions { Listen = "127.0.0.1:0", Connect = connect, MaxPeers = 0 }, new GossipOptions(), time: _time);
}
