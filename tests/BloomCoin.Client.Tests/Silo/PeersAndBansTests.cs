using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Client.Tests.Fakes;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>The client's methods for connections and bans, against a real silo.</summary>
[Collection(TestSilo.Alone)]
public sealed class PeersAndBansTests
{
    private readonly FakeNode _node = new(LinkedBlocks.Build(1)) { SilentGateways = 2 };

    [Fact]
    public async Task Peers_can_be_listed_connected_and_disconnected()
    {
        var peer = new PeerView(
            "203.0.113.5:8333", true, "/bloom:1/", 1, 7, 2500, 0.875f, TimeSpan.FromMilliseconds(12), 3, 4, TimeSpan.FromHours(2), "silo", 1.25);
        _node.Peers.AddRange([peer, peer with { Address = "203.0.113.5:8334", Coherence = null, Ping = null }]);
        await using var silo = await TestSilo.Start(_node);
        await using var connection = await silo.Connect();
        var client = connection.Node;

        var list = await client.Peers.List(PeerOrder.Address, true, 1, default);
        Assert.Equal((_node.Peers[1], 2, 2), (Assert.Single(list.Peers), list.Total, list.SilentGateways));
        Assert.Equal("203.0.113.5:9000", await client.Peers.Connect("seed.example.org", 9000, default));
        Assert.Equal(("seed.example.org", 9000), Assert.Single(_node.Dialled));
        Assert.Equal(1, await client.Peers.Disconnect("203.0.113.5:8334", default));

        _node.Failures.Enqueue(new PeerUnavailableException("no answer"));
        var failure = await Assert.ThrowsAsync<PeerUnavailableException>(() => client.Peers.Connect("nowhere", 1, default));
        Assert.Equal("no answer", failure.Message);
    }

    [Fact]
    public async Task The_state_of_a_peer_is_null_if_the_node_does_not_know_it()
    {
        var state = new PeerState(null, "/bloom:1/", 7, 1, 8, TimeSpan.FromMilliseconds(12), "RemoteClosed: it left", [1, 2], _node.Now, _node.Now, 3, 4);
        _node.KnownPeers["203.0.113.5:8333"] = state;
        await using var silo = await TestSilo.Start(_node);
        await using var connection = await silo.Connect();

        Assert.Equivalent(state, await connection.Node.Peers.GetState(IPEndPoint.Parse("[::ffff:203.0.113.5]:8333")), strict: true);
        Assert.Null(await connection.Node.Peers.GetState(IPEndPoint.Parse("203.0.113.5:8334")));
    }

    [Fact]
    public async Task Bans_can_be_added_lifted_and_listed_across_pages()
    {
        await using var silo = await TestSilo.Start(_node);
        await using var connection = await silo.Connect();
        var client = connection.Node;

        var banned = await client.Reputation.Ban("2001:db8::/64", TimeSpan.FromHours(1), "loud", default);
        Assert.Equal(new AddressBan("2001:db8::/64", _node.Now, _node.Now.AddHours(1), "loud", true), banned.Ban);
        Assert.True(await client.Reputation.Unban("2001:db8::/64", default));
        Assert.False(await client.Reputation.Unban("2001:db8::/64", default));

        for (var i = 0; i < 2500; i++) _node.Bans.Add(new AddressBan($"10.0.{i / 256}.{i % 256}", _node.Now, _node.Now.AddSeconds(i), "", false));
        Assert.Equal(_node.Bans, await client.Reputation.ReadBans().ToListAsync());
    }
}
