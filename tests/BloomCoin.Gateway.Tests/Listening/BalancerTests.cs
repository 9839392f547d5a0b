using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Members;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Listening;

/// <summary>A TCP balancer before the port for peers.</summary>
public sealed class BalancerTests : IAsyncLifetime
{
    private const string Named = "127.50.0.1", Other = "127.60.0.1", Trusted = "127.70.0.1";
    private const string Header = "PROXY TCP4 8.1.2.3 10.0.0.1 40000 8333\r\n";
    private const string Unknown = "PROXY UNKNOWN\r\n", Local = "\r\n\r\n\0\r\nQUIT\n\u0020\0\0\0";

    private GatewayCluster _node = null!;

    public async ValueTask InitializeAsync() => _node = await GatewayCluster.Start(
        new GatewayOptions { Listen = "127.0.0.1:0", Trusted = Trusted, MaxPeers = 0, TrustedProxies = [Named, Trusted] });

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_peer_behind_a_named_balancer_has_its_own_address_and_its_own_ban()
    {
        using var peer = await Establish(Header);
        using var neighbour = await Establish("PROXY TCP6 2a01::7 2a01::1 40001 8333\r\n");
        Assert.Equal(
            ["8.1.2.3:40000", "[2a01::7]:40001"],
            _node.Sessions.AllEstablished.Select(session => PeerAddress.Display(session.Key)).Order(StringComparer.Ordinal));

        await ReputationOf("8.1.2.3").Ban(TimeSpan.FromHours(1), "too loud");
        await peer.ExpectClose();
        await ExpectRefusal(Named, [.. Encoding.ASCII.GetBytes(Header), .. Wire.Version()]);
        await neighbour.ExpectAnswerAmongOthers();
    }

    [Theory, InlineData(Unknown), InlineData(Local)]
    public async Task A_peer_that_the_header_does_not_name_has_the_address_of_the_balancer(string header)
    {
        using var peer = await Establish(header);
        Assert.StartsWith($"{Named}:", PeerAddress.Display(Assert.Single(_node.Sessions.AllEstablished).Key), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Trusted, Unknown, "names no peer"), InlineData(Trusted, Local, "names no peer")]
    [InlineData(Other, Header, "it sends the PROXY protocol")]
    [InlineData(Named, "", "sends no valid PROXY header")]
    public async Task A_balancer_with_unfit_settings_admits_nobody_and_is_named(string from, string header, string cause)
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            await ExpectRefusal(from, [.. Encoding.ASCII.GetBytes(header), .. Wire.Version()]);
            await Eventually.True("the session has ended", () => !_node.Sessions.All.Any());
            _node.Time.Advance(LastingRefusals.Lasting);
        }

        Assert.Matches($"refusing {from}, because .*{cause}", await KeyedNetwork.AwaitCondition(_node, ConditionKind.PeerUnreachable));
    }

    [Theory, InlineData("OPTIONS / HTTP/1.0\r\n\r\n"), InlineData(Header)]
    public async Task A_health_check_has_no_penalty(string check)
    {
        for (var attempt = 0; attempt < 5; attempt++) await ExpectRefusal(Other, Encoding.ASCII.GetBytes(check));
        await Eventually.True("the sessions have ended", () => !_node.Sessions.All.Any());

        Assert.Equal(new AddressReputation(Other, AddressReputation.UnknownScore, null), await ReputationOf(Other).GetReputation());
        using var peer = await _node.Gateways[0].Establish(Other);
    }

    private IReputationGrain ReputationOf(string account) => _node.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(account));

    private async Task<ScriptedPeer> Establish(string header)
    {
        var peer = await ScriptedPeer.Connect(_node.EndPoint, from: Named);
        await peer.Send([[.. Encoding.ASCII.GetBytes(header), .. Wire.Version()]]);
        return await KeyedNetwork.Complete(peer);
    }

    private async Task ExpectRefusal(string from, byte[] bytes)
    {
        using var peer = await ScriptedPeer.Connect(_node.EndPoint, from: from);
        await peer.SendInVain(bytes);
        await peer.ExpectClose();
    }
}
