using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>spec/wire-protocol 6: the resources that one peer can use.</summary>
public sealed class CapacityTests(ReferenceGateway gateway)
{
    private readonly GatewayCluster _gateway = gateway.Cluster;

    [Fact]   // spec/wire-protocol 6.1, max_connections: a new connection is refused until another one ends
    public async Task A_connection_over_the_maximum_is_refused_until_another_ends()
    {
        await using var small = await GatewayCluster.Start(maxConnections: 2);
        using var first = await ScriptedPeer.Establish(small.EndPoint);
        var second = await ScriptedPeer.Establish(small.EndPoint);
        await first.ExpectAnswerToPing();
        await second.ExpectAnswerToPing();

        using (var third = await ScriptedPeer.Connect(small.EndPoint)) await third.ExpectClose();
        await first.ExpectAnswerToPing();

        var key = second.Key;
        second.Dispose();
        await small.Events.EndOf(key);
        await Eventually.True("a new peer is admitted", () => Admits(small));
    }

    [Fact]   // spec/wire-protocol 6.4: at most 4 MiB are queued for one peer, and no other peer is delayed by it
    public async Task A_peer_that_requests_much_and_never_reads_costs_at_most_4_MiB_and_delays_no_other_peer()
    {
        using var greedy = await ScriptedPeer.Establish(_gateway.EndPoint, receiveBuffer: 4096);
        var request = Wire.GetBlocks(ReferenceChain.Hashes(Enumerable.Range(1, 500)));
        for (var count = 0; count < 40; count++) await greedy.Send(request, Wire.GetHeaders(0, 2000));

        var session = await Established(greedy);
        await Eventually.True(
            "an answer waits for the peer that does not read", () => session.Connection.WaitForRoom() is { IsCompleted: false });
        using var other = await ScriptedPeer.Establish(_gateway.EndPoint);
        for (var nonce = 0u; nonce < 50; nonce++)
        {
            await other.ExpectAnswerToPing(nonce);
            Assert.True(session.Connection.IsOpen);
            Assert.InRange(session.Connection.Unsent, 0, Bounds.UnsentPerPeer);
        }
    }

    [Fact]   // spec/wire-protocol 6.4: a slow reader is disconnected
    [Trait("Needs", "Time")]
    public async Task A_peer_that_never_reads_its_PONGs_is_disconnected_at_4_MiB()
    {
        await using var unlimited = await GatewayCluster.StartUnlimited();
        using var greedy = await ScriptedPeer.Establish(unlimited.EndPoint, receiveBuffer: 4096);
        byte[] pings = [.. Enumerable.Range(0, 2000).SelectMany(nonce => Wire.Ping((ulong)nonce))];
        for (var count = 0; count < 500; count++) await greedy.SendInVain(pings);
        Assert.Equal(Peering.DisconnectReason.SlowReader, await unlimited.Events.EndOf(greedy.Key));
    }

    private async Task<Gateway.Sessions.PeerSession> Established(ScriptedPeer peer)
    {
        await _gateway.GrainOf(peer);
        return _gateway.Sessions.AllEstablished.Single(session => session.Key == peer.Key);
    }

    private static async Task<bool> Admits(GatewayCluster cluster)
    {
        using var peer = await ScriptedPeer.Connect(cluster.EndPoint);
        await peer.SendInVain(Wire.Version());
        return await peer.IsAnswered();
    }
}
