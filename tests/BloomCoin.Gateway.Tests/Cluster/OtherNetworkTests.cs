using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/networks 1.3: VERSION carries the genesis hash, which tells networks apart.</summary>
[Trait("Needs", "Time")]
public sealed class OtherNetworkTests
{
    private static readonly ChainParameters Other = ChainParameters.Sealed(NetworkDefinition.Devnet with { Name = "other", BlockTime = 60 });

    [Fact]
    public async Task Two_nodes_of_different_networks_part_without_penalty_and_both_name_the_two_networks()
    {
        await using var listening = await Start(Other);
        await using var connecting = await Start(ChainParameters.Devnet, listening.EndPoint.ToString());
        foreach (var node in (GatewayCluster[])[listening, connecting])
        {
            var peer = await node.Events.FirstToEnd(DisconnectReason.OtherNetwork);
            Assert.True(node.Events.Lines.TryPeek(out var line));
            var (ours, theirs) = node == listening ? (Other, ChainParameters.Devnet) : (ChainParameters.Devnet, Other);
            Assert.EndsWith(
                $"OtherNetwork: this node is on {ours.Name} with the genesis hash {ours.GenesisHash}, the peer on a network with {theirs.GenesisHash}", line, StringComparison.Ordinal);
            Assert.DoesNotContain('\n', line);

            Assert.All((await node.Grains.GetGrain<IPeerGrain>(peer).GetState()).Events, count => Assert.Equal(0, count));
            Assert.Equal(1, (await node.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf("127.0.0.1")).GetReputation()).Score);
        }
    }

    [Fact]   // a client that was written after the original design alone
    public async Task A_peer_that_names_no_network_is_accepted_and_learns_the_genesis_hash()
    {
        await using var node = await Start(Other);
        using var peer = await ScriptedPeer.Connect(node.EndPoint);
        await peer.Send(Wire.Version(), Wire.Verack());
        Assert.True(VersionMessage.TryRead(await peer.Expect(MessageType.Version), out var version, out _));
        Assert.Equal(Other.GenesisHash, new Hash256(version.GenesisHash));
        await peer.Expect(MessageType.Verack);
    }

    [Fact]   // spec/networks 2.6
    public async Task On_a_sealed_network_a_new_peer_gets_the_header_of_the_tip()
    {
        await using var node = await Start(Other);
        using var peer = await ScriptedPeer.Establish(node.EndPoint);
        Assert.Equal(Wire.Headers(0, Other.Genesis.Bytes.Span[..BlockHeader.Length])[FrameHeader.Size..], await peer.Expect(MessageType.Headers));
        await peer.ExpectAnswerToPing();
    }

    private static Task<GatewayCluster> Start(ChainParameters network, params string[] connect) => GatewayCluster.Start(
        network, new GatewayOptions { Trusted = "", Listen = "127.0.0.1:0", Connect = connect, MaxPeers = 0 }, new GossipOptions());
}
