using System.Net;
using System.Net.Sockets;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Listening;

/// <summary>The reports that a gateway sends to the grains of its peers.</summary>
public sealed class SessionHostTests
{
    [Fact]
    public async Task An_outbound_peer_is_reported_at_the_start_regularly_and_at_the_end()
    {
        using var gateway = new SessionContext();
        using var listener = new ScriptedListener();
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPEndPoint.Parse(listener.EndPoint), TestContext.Current.CancellationToken);
        var established = new TaskCompletionSource<PeerSession>(TaskCreationOptions.RunContinuationsAsynchronously);
        var host = new SessionHost(gateway.Context, gateway.Sessions, gateway.Messages, gateway.Admission, gateway.Bans);
        var held = host.HoldOutbound(socket, onEstablished: established.SetResult);
        using var peer = await listener.AcceptAndEstablish();
        var session = await established.Task.WithinLimit();
        await Reported(1);

        for (var i = 0; i < 5; i++) session.Merits.BroughtTransaction();
        await Reported(2, passing: TimeSpan.FromMinutes(5));
        session.Merits.BroughtTransaction();
        session.Connection.Close(DisconnectReason.Requested, "the test ends");
        await held;

        var reports = gateway.Peers.Reports.ToArray();
        Assert.All(reports, report => Assert.Equal(session.Connection.Id, report.Connection));
        Assert.Equal([0, 5, 1], reports.Select(report => report.Transactions).Where((count, i) => i == 0 || count > 0));
        Assert.Equal([session.Connection.Id], gateway.Peers.Ends);

        Task Reported(int count, TimeSpan passing = default) => Eventually.True($"the peer is reported {count} times", () =>
        {
            gateway.Time.Advance(passing);
            return gateway.Peers.Reports.Count >= count;
        });
    }

    [Theory]   // a gateway with many idle connections would otherwise activate as many grains
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_inbound_peer_is_reported_only_if_it_has_caused_an_event(bool hasEvent)
    {
        using var gateway = new SessionContext();
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        using var peer = await ScriptedPeer.Connect((IPEndPoint)listener.LocalEndPoint!);
        using var socket = await listener.AcceptAsync(TestContext.Current.CancellationToken);
        using var slot = gateway.Admission.Admit((IPEndPoint)socket.RemoteEndPoint!)!;
        var established = new TaskCompletionSource<PeerSession>(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = new SessionHost(gateway.Context, gateway.Sessions, gateway.Messages, gateway.Admission, gateway.Bans)
            .Hold(socket, slot, onEstablished: established.SetResult);
        await peer.Send(Wire.Version(), Wire.Verack());
        var session = await established.Task.WithinLimit();
        if (hasEvent) session.Note(PeerEvent.ValidBlock, 1);
        session.Connection.Close(DisconnectReason.Requested, "the test ends");
        await held;
        await session.Report.Begin();   // too late: the grain would regard the connection as open

        Guid[] reported = hasEvent ? [session.Connection.Id] : [];
        Assert.Equal(reported, gateway.Peers.Reports.Select(report => report.Connection));
        Assert.Equal(reported, gateway.Peers.Ends);
    }

    [Fact]   // the sync requests headers from inbound peers too
    public async Task The_figures_of_an_inbound_peer_that_answers_requests_last_as_long_as_its_connection()
    {
        await using var gateway = await GatewayCluster.Start(height: 2);
        using var peer = await ScriptedPeer.Establish(gateway.EndPoint);
        await peer.ExpectAnswerAmongOthers();   // the gateway has received the VERACK too
        var session = Assert.Single(gateway.Sessions.All);
        var grain = gateway.Grains.GetGrain<IPeerGrain>(peer.Key);
        var asked = grain.RequestHeaders(new PeerSocket(session.Context.Silo, session.Connection.Id), 1, 1);
        while ((await peer.Next()).Type != MessageType.GetHeaders)
        {
        }

        await peer.Send(Wire.Headers(1, ReferenceChain.Headers(1, 1)));
        Assert.Equal(1, (await asked).Count);
        await gateway.Grains.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
        Assert.Equal(1, (await grain.GetState()).HeadersDelivered);
    }
}
