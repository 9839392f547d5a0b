using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>spec/wire-protocol 3, tested by a peer to which the gateway connects.</summary>
public sealed class OutboundHandshakeTests
{
    [Fact]   // spec/wire-protocol 3.1; the gateway reconnects after each loss
    public async Task The_gateway_sends_VERSION_at_once_and_reconnects_after_a_loss()
    {
        using var listener = new ScriptedListener();
        await using var gateway = await GatewayCluster.Start(connect: [listener.EndPoint]);

        using (var first = await listener.Accept()) await Establish(first, Wire.Version(), Wire.Verack());
        using (var second = await gateway.Time.RunUntil(listener.Accept())) await second.Expect(MessageType.Version);
    }

    [Fact]   // spec/wire-protocol 3.1: VERSION and VERACK are accepted in either order
    [Trait("Needs", "Time")]
    public async Task The_accepting_side_may_send_VERACK_before_its_VERSION()
    {
        using var listener = new ScriptedListener();
        await using var gateway = await GatewayCluster.Start(connect: [listener.EndPoint]);
        using var peer = await listener.Accept();
        await Establish(peer, Wire.Verack(), Wire.Version());
    }

    [Fact]   // spec/wire-protocol 3.4: a self-connection
    [Trait("Needs", "Time")]
    public async Task A_gateway_that_dials_itself_disconnects()
    {
        var own = ReservedPorts.TakeEndPoint();
        await using var gateway = await GatewayCluster.Start(connect: [own], listen: own);
        await gateway.Events.FirstToEnd(DisconnectReason.SelfConnection);
        Assert.Empty(gateway.Sessions.AllEstablished);
    }

    private static async Task Establish(ScriptedPeer peer, params byte[][] answers)
    {
        await peer.Expect(MessageType.Version);
        await peer.Send(answers);
        await peer.Expect(MessageType.Verack);
        await peer.Expect(MessageType.GetAddr);
        await peer.ExpectAnswerToPing();
    }
}
