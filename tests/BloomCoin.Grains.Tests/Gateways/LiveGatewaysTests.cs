using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Peers;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Gateways;

/// <summary>The views of the cluster that the directory computes from the gateways' reports.</summary>
public sealed class LiveGatewaysTests
{
    private const ulong Crowd = 7;

    private readonly FakeTimeProvider _time = new();
    private readonly HashSet<SiloAddress> _dead = [];
    private LiveGateways _live;

    public LiveGatewaysTests() => _live = new LiveGateways(_dead.Contains, _time, isSealed: false);

    [Fact]   // spec/wire-protocol 3.4: a gateway must recognise the nonces of all others
    public void Each_gateway_is_told_the_nonces_and_addresses_of_all()
    {
        Assert.True(_live.Take(Report(1) with { Addresses = ["10.0.0.1:8333", "203.0.113.7:8333"] }));
        Assert.True(_live.Take(Report(2) with { Addresses = ["10.0.0.2:8333", "203.0.113.7:8333"] }));
        var view = View(1);
        Assert.Equal([101UL, 102UL], view.Nonces.Order());
        Assert.Equal(["10.0.0.1:8333", "10.0.0.2:8333", "203.0.113.7:8333"], view.Addresses.Order(StringComparer.Ordinal));
        Assert.Equal(2, view.Gateways);
    }

    [Fact]   // such a change is sent to the other gateways at once
    public void It_is_news_when_a_gateway_comes_or_goes_or_has_another_nonce_or_address_and_else_not()
    {
        Assert.True(_live.Take(Report(1)));
        Assert.False(_live.Take(Report(1, connections: 5, (Crowd, 5))));
        Assert.True(_live.Take(Report(1) with { Nonce = 5 }));
        Assert.True(_live.Take(Report(1) with { Nonce = 5, Addresses = ["10.0.0.1:8333"] }));
        Assert.True(_live.Take(Report(2)));
        _dead.Add(Silo(2));
        Assert.True(_live.Take(Report(1) with { Nonce = 5, Addresses = ["10.0.0.1:8333"] }));
    }

    [Fact]
    public void A_gateway_that_was_not_heard_of_for_10_s_is_no_member()
    {
        _live.Take(Report(1));
        _live.Take(Report(2, connections: 5));
        _time.Advance(TimeSpan.FromSeconds(9.9));
        _live.Take(Report(1));
        Assert.Equal(5, View(1).OtherConnections);
        _time.Advance(TimeSpan.FromSeconds(0.1));
        _live.Take(Report(1));
        Assert.Equal((0, 1, 101UL), (View(1).OtherConnections, View(1).Gateways, Assert.Single(View(1).Nonces)));
    }

    [Fact]
    public void A_gateway_is_told_what_the_others_have_together_and_nothing_of_its_own()
    {
        _live.Take(Report(1, connections: 50, (Crowd, 50)));
        _live.Take(Report(2, connections: 10, (Crowd, 2), (8, 3)));
        _live.Take(Report(3, connections: 20, (Crowd, 1), (9, 4)));
        var view = View(1);
        Assert.Equal(30, view.OtherConnections);
        Assert.Equal([new(Crowd, 3), new(8, 3), new(9, 4)], view.OtherNetworks.OrderBy(network => network.Network));
    }

    [Fact]   // the size of a view is bounded, whatever gateways report
    public void Networks_with_less_than_a_hundredth_are_not_told_and_of_one_report_256_are_taken()
    {
        _live.Take(Report(1));
        _live.Take(Report(2, connections: 10_000, [.. Enumerable.Range(1, 300).Select(network => ((ulong)network, network))]));
        Assert.Equal(201, View(1).OtherNetworks.Length);   // networks 100 to 300 have at least a hundredth
        _live.Take(Report(2, connections: 300, [.. Enumerable.Range(1, 300).Select(network => ((ulong)network, network))]));
        Assert.Equal(256, View(1).OtherNetworks.Length);
    }

    [Fact]   // spec/wire-protocol 6.5: the gateway closes its least useful connections of that network
    public void Who_has_most_of_a_network_over_its_share_is_told_to_let_some_go_and_nobody_else()
    {
        _live.Take(Report(1, connections: 10, (Crowd, 5), (8, 2)));
        _live.Take(Report(2, connections: 10, (Crowd, 6), (8, 2)));
        Assert.Empty(View(1).Drop);
        Assert.Equal([new NetworkCount(Crowd, LiveGateways.MaxDropped)], View(2).Drop);   // 11 of 20 are 8 too many, of which 4 are closed after one report
        Assert.Empty(_live.ViewFor(Silo(2), isAnswer: false).Drop);
    }

    [Fact]
    public void Of_two_that_have_as_many_one_lets_go()
    {
        _live.Take(Report(1, connections: 10, (Crowd, 3)));
        _live.Take(Report(2, connections: 10, (Crowd, 3)));
        Assert.Equal(2, View(1).Drop.Concat(View(2).Drop).Sum(network => network.Connections));   // 6 of 20 become 4 of 18
        Assert.Single(View(1).Drop.Concat(View(2).Drop));
    }

    [Fact]   // spec/wire-protocol 6.5: the limit applies from 8 connections on
    public void Fewer_than_eight_connections_are_left_alone()
    {
        _live.Take(Report(1, connections: 4, (Crowd, 4)));
        _live.Take(Report(2, connections: 3, (Crowd, 3)));
        Assert.Empty(View(1).Drop);
        _live.Take(Report(2, connections: 4, (Crowd, 4)));
        Assert.Single(View(1).Drop.Concat(View(2).Drop));
    }

    [Fact]
    public void On_a_sealed_network_32_connections_of_one_network_are_left_alone()
    {
        _live = new LiveGateways(_dead.Contains, _time, isSealed: true);
        _live.Take(Report(1, connections: 20, (Crowd, 20)));
        _live.Take(Report(2, connections: 12, (Crowd, 12)));
        Assert.Empty(View(1).Drop);
        _live.Take(Report(2, connections: 14, (Crowd, 14)));
        Assert.Equal([new NetworkCount(Crowd, 2)], View(1).Drop);
    }

    [Fact]   // a new activation may not have received all reports yet
    public void It_is_settled_when_every_gateway_has_had_time_to_report()
    {
        _live.Take(Report(1));
        Assert.False(View(1).IsSettled);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.True(View(1).IsSettled);
        Assert.True(View(1).Sequence < View(1).Sequence);
    }

    [Fact]   // peers count connections with the same nonce as one node
    public void All_gateways_are_told_the_first_nonce_also_when_its_gateway_is_gone()
    {
        _live.Take(Report(1));
        _live.Take(Report(2));
        Assert.Equal((101UL, 101UL), (View(1).Node, View(2).Node));
        _live.Drop(Silo(1));
        _live.Take(Report(3));
        Assert.Equal(101UL, View(3).Node);
    }

    [Fact]   // peers would take two nonces with one node ID for two nodes
    public void A_new_directory_keeps_the_nonce_of_the_running_gateways_although_a_new_one_reports_first()
    {
        _live = new LiveGateways(_dead.Contains, _time, isSealed: true);
        _live.Take(Report(1) with { Nonce = 9UL << 32 });
        _live.Take(Report(2) with { Nonce = 5UL << 32 });
        _time.Advance(TimeSpan.FromMinutes(1));
        _live.Take(Report(3) with { Nonce = 1UL << 32 });
        Assert.Equal(5UL << 32, View(3).Node);
    }

    [Fact]
    public void A_lower_random_nonce_does_not_replace_the_nonce_of_the_running_gateways()
    {
        var live = new LiveGateways(_dead.Contains, _time, isSealed: false);
        live.Take(Report(1) with { Nonce = 9UL << 32 });
        live.Take(Report(2) with { Nonce = 5UL << 32 });
        Assert.Equal(9UL << 32, live.ViewFor(Silo(2), isAnswer: true).Node);
    }

    [Theory]
    [InlineData("10.1.0.0/16", "10.1.2.3", true)]
    [InlineData("10.1.0.0/16", "10.2.2.3", false)]
    [InlineData("", "127.0.0.1", false)]
    [InlineData(null, "127.0.0.1", true)]   // an older gateway, with its default
    public void An_address_is_trusted_if_a_gateway_trusts_it(string? networks, string address, bool isTrusted)
    {
        _live.Take(Report(1) with { Trusted = "" });
        _live.Take(Report(2) with { Trusted = networks });
        Assert.Equal(isTrusted, _live.Trust(address));
    }

    [Fact]
    public void A_gateway_stands_by_until_a_linked_one_loses_its_link_or_stops_reporting()
    {
        foreach (var gateway in new[] { 2, 3 }) _live.Take(Report(gateway) with { Links = [Link()] });
        _live.Take(Report(1));   // as a gateway of an earlier release reports
        Assert.Equal(["peer:1"], View(1).Links!.CoveredTargets);

        Assert.True(_live.Take(Report(2) with { Links = [] }));
        Assert.Empty(View(1).Links!.CoveredTargets);

        _live.Take(Report(2) with { Links = [Link()] });
        Assert.NotEmpty(View(1).Links!.CoveredTargets);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.True(_live.Take(Report(1)));
        Assert.Empty(View(1).Links!.CoveredTargets);
    }

    [Fact]
    public void The_links_of_a_report_are_bounded()
    {
        _live.Take(Report(1) with { Links = [.. Enumerable.Range(0, LiveGateways.MaxLinks + 1).Select(_ => Link())] });
        Assert.Equal(LiveGateways.MaxLinks, View(1).Links!.Keys.Count);
    }

    private static SealerLink Link() =>
        new(Guid.NewGuid(), DoubleSha256.Of("sealer"u8), "node", new IPEndPoint(IPAddress.Loopback, 1), "peer:1", IsProven: true);

    private static SiloAddress Silo(int number) => SiloAddress.New(new IPEndPoint(IPAddress.Loopback, number), 1);

    private static GatewayReport Report(int gateway, int connections = 0, params (ulong Network, int Count)[] networks) => new(
        Silo(gateway), 100UL + (ulong)gateway, [], connections, [.. networks.Select(network => new NetworkCount(network.Network, network.Count))]);

    private ClusterView View(int gateway) => _live.ViewFor(Silo(gateway), isAnswer: true);
}
