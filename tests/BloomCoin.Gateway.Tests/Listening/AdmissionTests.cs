using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Tests.Listening;

/// <summary>
/// spec/wire-protocol 6.1: the rules of admission, in the order in which they are checked. Where only the number of connections matters, one session
/// stands for all peers.
/// </summary>
public sealed class AdmissionTests : IAsyncLifetime
{
    private readonly SessionContext _gateway = new();
    private SessionPair _anyone = null!;

    public async ValueTask InitializeAsync() => _anyone = await SessionPair.Establish(_gateway);

    public async ValueTask DisposeAsync()
    {
        await _anyone.DisposeAsync();
        _gateway.Dispose();
    }

    [Fact]   // internals/scenarios 24
    public void A_ninth_pending_handshake_of_one_network_is_refused_until_another_completes_or_ends()
    {
        var admission = Make(maxConnections: 1000);
        for (var network = 1; network <= 40; network++) Admit(admission, $"11.{network}.0.1")!.Establish();
        var pending = Enumerable.Range(1, 8).Select(host => Admit(admission, $"10.1.0.{host}")!).ToArray();
        Assert.Null(Admit(admission, "10.1.255.9"));
        Assert.Equal(1, admission.Refusals[AdmissionRefusal.PendingHandshakes]);
        Assert.NotNull(Admit(admission, "10.2.0.1"));

        pending[0].Establish();
        Assert.NotNull(Admit(admission, "10.1.0.9"));
        Assert.Null(Admit(admission, "10.1.0.10"));
        pending[1].Dispose();
        Assert.NotNull(Admit(admission, "10.1.0.10"));
    }

    [Fact]   // internals/scenarios 24: a whole IPv6 /32 counts as one network, like an IPv4 /16
    public void An_IPv6_32_prefix_counts_as_one_network()
    {
        var admission = Make(maxConnections: 1000);
        for (var network = 1; network <= 40; network++) Admit(admission, $"11.{network}.0.1")!.Establish();
        Assert.Equal(8, Enumerable.Range(1, 100).Count(host => Admit(admission, $"2001:db8:0:1::{host}") is not null));
        Assert.Null(Admit(admission, "2001:db8:ffff::1"));
        Assert.NotNull(Admit(admission, "2001:db9::1"));
    }

    [Fact]   // spec/wire-protocol 6
    public void A_network_gets_at_most_a_quarter_of_all_connections_including_outbound_ones()
    {
        var admission = Make(maxConnections: 1000);
        for (var network = 1; network <= 5; network++) Admit(admission, $"11.{network}.0.1")!.Establish();
        admission.Dialled(Remote("10.1.0.1"));
        admission.Dialled(Remote("10.1.0.2"));
        Assert.Null(Admit(admission, "10.1.0.3"));   // 3 of 8
        Assert.Equal(1, admission.Refusals[AdmissionRefusal.NetworkShare]);
        Assert.False(admission.MayDial(IPAddress.Parse("10.1.0.3")));
        Assert.True(admission.MayDial(IPAddress.Parse("10.2.0.3")));
    }

    [Fact]   // spec/wire-protocol 6.1: outbound peers have priority over inbound ones
    public async Task An_outbound_connection_to_a_crowded_network_replaces_its_least_useful_inbound_peer()
    {
        await using var useful = await SessionPair.Establish(_gateway);
        useful.Session.Merits.BroughtTransaction();
        var admission = Make(maxConnections: 1000);
        for (var network = 1; network <= 6; network++) Admit(admission, $"11.{network}.0.1");
        Admit(admission, "10.1.0.1")!.Session = useful.Session;
        Admit(admission, "10.1.0.2")!.Session = _anyone.Session;
        Assert.True(admission.MayDial(IPAddress.Parse("10.1.0.3")));

        admission.Dialled(Remote("10.1.0.3"));
        Assert.Equal(DisconnectReason.OverNetworkShare, (await _anyone.Ended).Reason);
        Assert.True(useful.Connection.IsOpen);
        Assert.Equal(8, admission.Connections);
    }

    [Fact]   // spec/wire-protocol 6.1: a new connection evicts an unprotected peer, or is refused if there is none
    public async Task At_the_maximum_an_unprotected_peer_is_evicted_or_the_new_connection_is_refused()
    {
        var admission = Make(maxConnections: 10);
        for (var network = 1; network <= 8; network++) Admit(admission, $"11.{network}.0.1")!.Session = _anyone.Session;
        Admit(admission, "10.1.0.1")!.Session = _anyone.Session;
        await using var youngest = await SessionPair.Establish(_gateway);
        Admit(admission, "10.1.0.2")!.Session = youngest.Session;

        using (var newcomer = Admit(admission, "12.1.0.1")) Assert.NotNull(newcomer);
        Assert.Equal(DisconnectReason.Evicted, (await youngest.Ended).Reason);
        Assert.True(_anyone.Connection.IsOpen);
        Assert.Equal((9, 1), (admission.Connections, admission.Evicted));

        var small = Make(maxConnections: 4);
        for (var network = 1; network <= 4; network++) Admit(small, $"11.{network}.0.1")!.Session = _anyone.Session;
        Assert.Null(Admit(small, "12.1.0.1"));
        Assert.Equal(1, small.Refusals[AdmissionRefusal.Full]);
    }

    [Fact]
    public void A_slot_is_released_once_however_often_it_is_disposed()
    {
        var admission = Make(maxConnections: 10);
        var slot = Admit(admission, "10.1.0.1")!;
        var other = Admit(admission, "10.1.0.2")!;
        slot.Establish();
        slot.Dispose();
        slot.Dispose();
        Assert.Equal((1, 1), (admission.Connections, admission.Handshakes));
        other.Dispose();
        Assert.Equal((0, 0), (admission.Connections, admission.Handshakes));
    }

    [Fact]   // the share of a network is not limited below 8 connections
    public void Without_other_peers_one_network_gets_seven_connections()
    {
        var admission = Make(maxConnections: 100);
        Assert.Equal(7, Enumerable.Range(1, 100).Count(host => Admit(admission, $"127.0.0.{host}") is not null));
    }

    [Fact]   // spec/wire-protocol 6.5: all nodes may be in one data centre
    public void On_a_sealed_network_one_network_gets_32_connections()
    {
        using var gateway = new SessionContext(Chain.ChainParameters.Devnet);
        for (var host = 1; host <= 100; host++) gateway.Admission.Admit(Remote($"10.0.0.{host}"))?.Establish();
        Assert.Equal(32, gateway.Admission.Connections);
    }

    [Fact]   // otherwise each new connection of a flood would cost a scan of all connections
    public void With_very_many_connections_the_peer_to_evict_comes_from_a_sample()
    {
        var admission = Make(maxConnections: 20_000);
        for (var host = 0; host < 20_000; host++) Admit(admission, $"{host % 100 + 1}.{host / 100}.0.1")!.Session = _anyone.Session;
        for (var host = 0; host < 1000; host++) Admit(admission, $"200.{host % 200}.0.1")!.Session = _anyone.Session;
        Assert.Equal((20_000, 1000), (admission.Connections, admission.Evicted));
    }

    [Fact]   // a short round trip is one of the merits that protect a peer from eviction
    public async Task Near_the_maximum_each_peer_without_a_measured_round_trip_gets_one_PING()
    {
        var admission = Make(maxConnections: 30);
        for (var network = 1; network <= 20; network++) Admit(admission, $"11.{network}.0.1");
        var slot = Admit(admission, "12.1.0.1")!;
        slot.Session = _anyone.Session;
        admission.Beat();                       // 21 of 30: not yet
        for (var network = 1; network <= 2; network++) Admit(admission, $"13.{network}.0.1");
        admission.Beat();
        admission.Beat();
        var ping = await _anyone.Peer.Expect(MessageType.Ping);
        _anyone.Time.Advance(TimeSpan.FromMilliseconds(20));
        await _anyone.Peer.Send(Wire.Frame(MessageType.Pong, ping));
        await _anyone.Peer.ExpectAnswerToPing();
        Assert.Equal(TimeSpan.FromMilliseconds(20), slot.Candidate.RoundTrip);
        admission.Beat();
        await _anyone.Peer.ExpectAnswerToPing();
    }

    [Fact]   // spec/wire-protocol 7: the ban is checked first
    public void A_banned_address_is_refused_however_few_connections_there_are()
    {
        var now = _gateway.Time.GetUtcNow();
        _gateway.Bans.Take(new BanNews(
            new BanVersion(Guid.NewGuid(), 1), IsWhole: true, [new AddressBan("10.1.0.1", now, now.AddHours(1), "test", true)], []));
        var admission = Make(maxConnections: 1000);
        Assert.Null(Admit(admission, "10.1.0.1"));
        Assert.NotNull(Admit(admission, "10.1.0.2"));
        Assert.Equal(1, admission.Refusals[AdmissionRefusal.Banned]);
    }

    private Admission Make(int maxConnections) => new(_gateway.Context, Options.Create(new GatewayOptions { MaxConnections = maxConnections }), _gateway.Bans);

    private static ConnectionSlot? Admit(Admission admission, string address) => admission.Admit(Remote(address));

    private static IPEndPoint Remote(string address) => new(IPAddress.Parse(address), 4711);
}
