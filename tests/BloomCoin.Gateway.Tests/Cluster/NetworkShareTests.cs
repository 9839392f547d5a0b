using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>
/// spec/wire-protocol 6.5: one network has at most a quarter of the connections of the whole cluster. The networks are subnets of 127.0.0.0/8.
/// </summary>
[Trait("Needs", "Time")]
public sealed class NetworkShareTests : IAsyncLifetime
{
    private readonly List<ScriptedPeer> _peers = [];
    private GatewayCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await GatewayCluster.Start(Options(), Options());

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in _peers) peer.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_network_with_a_quarter_of_all_connections_is_refused_at_every_gateway()
    {
        for (var network = 1; network <= 6; network++) await Establish(0, $"127.{network}.0.1");
        await Establish(0, "127.200.0.1");
        await Establish(0, "127.200.0.2");
        await UntilKnown(1, connections: 8);

        using (var third = await ScriptedPeer.Connect(_cluster.Gateways[1].EndPoint, from: "127.200.0.3")) await third.ExpectClose();
        Assert.Equal(1, _cluster.Gateways[1].Admission.Refusals[AdmissionRefusal.NetworkShare]);
        await Establish(1, "127.201.0.1");
    }

    [Fact]   // the gateway with most connections of that network drops the least useful ones
    public async Task A_network_over_its_share_loses_its_least_useful_peers_at_the_gateway_with_most_of_them()
    {
        for (var host = 1; host <= 7; host++) await Establish(0, $"127.200.0.{host}");
        var useful = _peers[6];
        _cluster.Gateways[0].SessionOf(useful)!.Merits.BroughtTransaction();
        await UntilKnown(1, connections: 7);
        for (var network = 1; network <= 5; network++) await Establish(1, $"127.{network}.0.1");

        // One network has 7 of 12 connections. It loses 5, because 7 connections are left then, and the share is not limited below 8 connections.
        await _cluster.Time.RunUntil("the connections over the share are closed", () => _cluster.Gateways[0].Admission.Connections == 2);
        await Eventually.True("five connections have ended", () => _cluster.Events.Ends.Count == 5);
        Assert.All(_cluster.Events.Ends, end => Assert.Equal(DisconnectReason.OverNetworkShare, end.Reason));
        Assert.Equal([_peers[0].Key, useful.Key], _cluster.Gateways[0].Sessions.All.Select(session => session.Key).Order(StringComparer.Ordinal));
        foreach (var peer in _peers[7..]) await peer.ExpectAnswerToPing();
    }

    private static GatewayOptions Options() => new() { Listen = "127.0.0.1:0", Trusted = "" };

    private async Task Establish(int gateway, string from)
    {
        _cluster.Time.Advance(TimeSpan.FromMilliseconds(1));   // age is one of a peer's merits
        _peers.Add(await _cluster.Gateways[gateway].Establish(from));
    }

    /// <summary>Waits until a gateway knows how many connections the other one has.</summary>
    private Task UntilKnown(int gateway, int connections) => _cluster.Time.RunUntil(
        "a gateway knows what the other has", () => _cluster.Gateways[gateway].Admission.Others == connections);
}
