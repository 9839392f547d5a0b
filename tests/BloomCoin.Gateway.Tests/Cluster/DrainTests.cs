using System.Net.Sockets;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>Stops one of two gateways, as a rolling upgrade does silo by silo.</summary>
public sealed class DrainTests
{
    /// <summary>At this bandwidth, 500 blocks (170 KB) take more than a second.</summary>
    private static readonly GatewayOptions Options = new() { Trusted = "", Listen = "127.0.0.1:0", BandwidthLimit = 100_000 };

    [Fact]
    public async Task A_stopping_gateway_sends_its_pending_answers_and_refuses_new_connections()
    {
        const int Blocks = 500;
        await using var cluster = await GatewayCluster.Start(Options, Options);
        await cluster.Append(1, Blocks);
        await using var witness = await HonestWitness.Connect(cluster.Gateways[1].EndPoint.Port);
        var endPoint = cluster.Gateways[0].EndPoint;
        using var peer = await cluster.Gateways[0].Establish("127.0.0.1");
        await peer.Send(Wire.GetBlocks(ReferenceChain.Hashes(Enumerable.Range(1, Blocks))));
        await ExpectBlock(peer);

        var stopping = cluster.Stop(cluster.Gateways[0]);
        await GatewayCluster.Until(() => IsRefused(endPoint), "new connections are still accepted");
        Assert.False(stopping.IsCompleted);
        for (var block = 2; block <= Blocks; block++) await ExpectBlock(peer);
        await peer.ExpectClose();
        await stopping;
    }

    [Fact]
    public async Task A_slow_peer_does_not_delay_the_shutdown()
    {
        await using var cluster = await GatewayCluster.Start(Options, new GatewayOptions { Trusted = "", Listen = "127.0.0.1:0", BandwidthLimit = 1_000 });
        await cluster.Append(1, 500);
        using var peer = await cluster.Gateways[1].Establish("127.0.0.1");
        await peer.Send(Wire.GetBlocks(ReferenceChain.Hashes(Enumerable.Range(1, 500))));
        await ExpectBlock(peer);
        await cluster.Stop(cluster.Gateways[1]);   // at 1000 bytes per second, the rest would take three minutes
        await peer.ExpectClose();
    }

    /// <summary>Reads up to the next block; an announcement of the newest block may arrive in between.</summary>
    private static async Task ExpectBlock(ScriptedPeer peer)
    {
        while ((await peer.Next()).Type != MessageType.Block)
        {
        }
    }

    private static async Task<bool> IsRefused(System.Net.IPEndPoint gateway)
    {
        try
        {
            using var newcomer = await ScriptedPeer.Connect(gateway);
            return false;
        }
        catch (SocketException)
        {
            return true;
        }
    }
}
