using System.Net.Sockets;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>Stops one of two gateways, as a rolling upgrade does silo by silo.</summary>
[Trait("Needs", "Time")]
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
        await using var witness = await cluster.Witness(gateway: 1);
        var endPoint = cluster.Gateways[0].EndPoint;
        using var peer = await cluster.Gateways[0].Establish("127.0.0.1");
        await peer.Send(Wire.GetBlocks(ReferenceChain.Hashes(Enumerable.Range(1, Blocks))));
        await cluster.Time.RunUntil(ExpectBlocks(peer, 1));

        var stopping = cluster.Stop(cluster.Gateways[0]);
        await Eventually.True("new connections are refused", () => IsRefused(endPoint));
        Assert.False(stopping.IsCompleted);
        var arrived = ExpectBlocks(peer, Blocks - 1);
        await cluster.Time.StepWhile(() => cluster.Gateways[0].AwaitsBandwidth, TimeSpan.FromMilliseconds(50), until: arrived);
        await cluster.Time.RunUntil(peer.ExpectClose());
        await cluster.Time.RunUntil(stopping);
    }

    [Fact]
    public async Task A_slow_peer_does_not_delay_the_shutdown()
    {
        await using var cluster = await GatewayCluster.Start(Options, new GatewayOptions { Trusted = "", Listen = "127.0.0.1:0", BandwidthLimit = 1_000 });
        await cluster.Append(1, 500);
        using var peer = await cluster.Gateways[1].Establish("127.0.0.1");
        await peer.Send(Wire.GetBlocks(ReferenceChain.Hashes(Enumerable.Range(1, 500))));
        await cluster.Time.RunUntil(ExpectBlocks(peer, 1));
        var connection = cluster.Gateways[1].SessionOf(peer)!.Connection;

        var stopping = cluster.Stop(cluster.Gateways[1]);
        await cluster.Time.RunUntil(peer.ExpectClose());
        await cluster.Time.RunUntil(stopping);
        Assert.InRange(connection.BytesSent, 0, 150_000);   // at 1000 bytes per second, all would take three minutes
    }

    /// <summary>Reads blocks; an announcement of the newest block may arrive in between.</summary>
    private static async Task ExpectBlocks(ScriptedPeer peer, int count)
    {
        while (count > 0)
        {
            if ((await peer.Next()).Type == MessageType.Block) count--;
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
