using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>The operator's view of the connections, and the commands to connect and disconnect peers.</summary>
public sealed class OperatorTests : IAsyncLifetime
{
    private GatewayCluster _gateway = null!;

    private IPeersGrain Peers => _gateway.Grains.GetGrain<IPeersGrain>(0);

    public async ValueTask InitializeAsync() => _gateway = await GatewayCluster.Start();

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task An_established_peer_is_listed_with_its_details()
    {
        using var peer = await _gateway.Gateways[0].Establish("127.1.0.1");
        using var stranger = await ScriptedPeer.Connect(_gateway.EndPoint);   // not listed, because it has not completed the handshake

        var list = await Peers.List(PeerOrder.Age, descending: false, IPeersGrain.Limit);
        Assert.Equal((1, 0), (list.Total, list.SilentGateways));
        var view = Assert.Single(list.Peers);
        Assert.Equal((PeerAddress.Display(peer.Key), false, "/scripted:1/"), (view.Address, view.Outbound, view.UserAgent));
        Assert.Equal(((uint)VersionMessage.CurrentVersion, 1.0), (view.Version, view.Score));
        Assert.Null(view.Coherence);
        Assert.InRange(view.Ping!.Value, TimeSpan.Zero, Eventually.Limit);   // of the handshake
        Assert.True(view.BytesReceived > 0 && view.BytesSent > 0 && view.Age >= TimeSpan.Zero && view.Gateway.Length > 0, view.ToString());
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Disconnect_ends_one_connection_by_port_or_all_connections_of_an_address()
    {
        using var one = await _gateway.Gateways[0].Establish("127.1.0.1");
        using var two = await _gateway.Gateways[0].Establish("127.1.0.1");
        using var three = await _gateway.Gateways[0].Establish("127.1.0.1");
        using var other = await _gateway.Gateways[0].Establish("127.2.0.1");

        Assert.Equal(1, await Peers.Disconnect(PeerAddress.Display(one.Key)));
        await one.ExpectClose();
        Assert.Equal(DisconnectReason.Requested, await _gateway.Events.EndOf(one.Key));
        await two.ExpectAnswerToPing();

        Assert.Equal(2, await Peers.Disconnect("127.1.0.1"));
        await two.ExpectClose();
        await three.ExpectClose();
        Assert.Equal(DisconnectReason.Requested, await _gateway.Events.EndOf(two.Key));
        await other.ExpectAnswerToPing();

        using var again = await _gateway.Gateways[0].Establish("127.1.0.1");   // disconnecting an address does not ban it
        Assert.Equal(0, await Peers.Disconnect("127.3.0.1"));
    }

    [Fact]   // JSON has no NaN, so one such value would make the list of all peers fail
    [Trait("Needs", "Time")]
    public async Task A_coherence_that_is_out_of_range_is_not_listed()
    {
        using var peer = await _gateway.Gateways[0].Establish("127.1.0.1");
        var phases = _gateway.Gateways[0].Phases;
        var state = phases.Peers[Assert.Single(_gateway.Sessions.AllEstablished)];

        foreach (var coherence in (float[])[0.5f, float.NaN, float.PositiveInfinity, -0.1f, 1.1f])
        {
            state.SetCoherence(coherence);
            Assert.Equal(0.5f, Assert.Single((await Peers.List(PeerOrder.Coherence, descending: false, 1)).Peers).Coherence);
        }
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Connect_completes_after_the_handshake()
    {
        using var listener = new ScriptedListener();
        var target = IPEndPoint.Parse(listener.EndPoint);
        var connecting = Peers.Connect(target.Address.ToString(), target.Port);
        using var peer = await listener.AcceptAndEstablish();

        Assert.Equal(listener.EndPoint, await connecting);
        var view = Assert.Single((await Peers.List(PeerOrder.Age, descending: false, 10)).Peers);
        Assert.Equal((listener.EndPoint, true), (view.Address, view.Outbound));
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Connect_reports_an_address_that_does_not_answer()
    {
        var dead = IPEndPoint.Parse(ReservedPorts.TakeEndPoint());
        var failure = await Assert.ThrowsAsync<PeerUnavailableException>(() => Peers.Connect("127.0.0.1", dead.Port));
        Assert.StartsWith($"{dead} does not answer", failure.Message, StringComparison.Ordinal);
    }

    [Fact, NeedsLinux("a full backlog that drops connections")]
    public async Task Connect_blames_a_firewall_before_the_request_ends_and_holds_up_no_other_question()
    {
        using var silent = new SilentPort();
        var connects = Enumerable.Range(0, Environment.ProcessorCount + 1)
            .Select(_ => Peers.Connect($"{silent.EndPoint.Address}", silent.EndPoint.Port)).ToList();

        Assert.Equal(0, (await Peers.List(PeerOrder.Age, descending: false, 1).WithinLimit()).Total);

        var ended = Task.WhenAll(connects);
        var failure = await Assert.ThrowsAsync<PeerUnavailableException>(() => _gateway.Time.StepWhile(
            () => _gateway.Time.HasDelay(ManualConnections.Timeout), TimeSpan.FromSeconds(1), until: ended));
        Assert.Equal($"{silent.EndPoint} does not answer: no connection within 8 s", failure.Message);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task Connect_reports_a_failed_handshake()
    {
        using var listener = new ScriptedListener();
        var target = IPEndPoint.Parse(listener.EndPoint);
        var connecting = Peers.Connect(target.Address.ToString(), target.Port);
        using (await listener.Accept())
        {
        }

        var failure = await Assert.ThrowsAsync<PeerUnavailableException>(() => connecting);
        Assert.Contains("the handshake failed", failure.Message, StringComparison.Ordinal);
    }
}
