using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Members;
using BloomCoin.Gateway.Tests.Phases;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Sessions;

/// <summary>A gateway with so many strangers that it does not look at each of them for everything that it does.</summary>
[Trait("Needs", "Time")]
public sealed class ManyPeersTests : IAsyncLifetime
{
    private const int Strangers = GatewayPeers.Limit + 16;

    private const NodeServices Services = NodeServices.Blocks | NodeServices.Phases;

    private const string Trusted = "127.77.0.1";

    private readonly SessionContext _gateway =
        new(ChainParameters.Sealed(KeyedNetwork.Open), GossipStrategies.Eager, trusted: TrustedNetworks.Parse(Trusted));

    public async ValueTask InitializeAsync()
    {
        while (_gateway.Pairs.Count < Strangers) await Connect();
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task A_random_order_has_each_established_session_once_and_can_begin_with_any()
    {
        foreach (var index in new[] { Strangers - 1, 0, 40, 40 })
            await _gateway.Pairs[index].DisposeAsync();

        var (random, expected) = (new Random(1), _gateway.Pairs.Select(pair => pair.Session.Connection.Id).Order().ToArray());
        await using var pending = await SessionPair.Open(_gateway);
        var orders = Enumerable.Range(0, 2000)
            .Select(_ => _gateway.Sessions.InRandomOrder(random).Select(session => session.Connection.Id).ToArray()).ToArray();
        Assert.All(orders, order => Assert.Equal(expected, order.Order()));
        Assert.Equal(expected, orders.Select(order => order[0]).Distinct().Order());
    }

    [Fact]
    public async Task Only_dialled_and_trusted_peers_are_known_and_only_while_they_are_connected()
    {
        var trusted = await Connect(from: Trusted);
        await using (var dialled = await SessionPair.Open(_gateway, outbound: true))
            Assert.Equal([trusted.Session, dialled.Session], _gateway.Sessions.Known.OrderBy(session => session.Outbound));
        Assert.Equal([trusted.Session], _gateway.Sessions.Known);
        Assert.Equal(Strangers + 1, _gateway.Sessions.Nodes.Count());
    }

    [Fact]   // spec/wire-protocol 4.5
    public async Task An_eager_round_looks_at_no_more_strangers_than_it_needs_and_reaches_all_in_turn()
    {
        var trusted = await Connect(from: Trusted);
        _gateway.Gossip.Held.Take(TestPhases.Make(1).Merged(1));
        var merge = Assert.Single(_gateway.Gossip.Held.All());
        await _gateway.Gossip.RunRound();
        Assert.False(_gateway.Gossip.Peers[trusted.Session].Exchange.MayLack(merge));
        Assert.InRange(_gateway.Pairs.Count(pair => _gateway.Gossip.Peers.Find(pair.Session) is not null), 3, 4);

        for (var reached = 3; reached < _gateway.Pairs.Count; reached += 3)
        {
            Assert.Equal(reached, CountReached());
            await _gateway.Gossip.RunRound();
        }

        Assert.Equal(_gateway.Pairs.Count, CountReached());

        int CountReached() => _gateway.Pairs.Count(pair => !_gateway.Gossip.Peers[pair.Session].Exchange.MayLack(merge));
    }

    [Fact]   // after each block, all peers may announce it
    public async Task A_stranger_wakes_the_sync_with_a_rival_of_the_tip_but_not_with_the_tip()
    {
        _gateway.Tip.MoveTo(10, new Hash256(ReferenceChain.Hash(10)));
        Assert.False(await IsSyncWokenBy(ReferenceChain.Headers(10, 1)));
        Assert.True(await IsSyncWokenBy(ReferenceChain.Headers(9, 1)));

        async Task<bool> IsSyncWokenBy(byte[] header)
        {
            var pair = _gateway.Pairs[0];
            await pair.Peer.Send(Wire.Headers(10, header));
            await pair.Peer.ExpectAnswerAmongOthers(1);
            return await _gateway.Sessions.WaitForChange(TimeSpan.Zero, TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task The_sync_is_told_of_trusted_peers_then_of_those_with_the_most_blocks_then_of_the_oldest()
    {
        SessionPair[] best = [await Connect(height: 5), await Connect(height: 9), await Connect(from: Trusted)];
        using var stopping = new CancellationTokenSource();
        var running = _gateway.Blocks.Run(stopping.Token);
        var told = await _gateway.Chain.FirstPeers.Task.WithinLimit();
        await stopping.CancelAsync();
        await running;
        Assert.Equal(
            best.Reverse().Concat(_gateway.Pairs).Take(GatewayPeers.Limit).Select(pair => pair.Connection.Id),
            told.Peers.Select(peer => peer.Connection));
    }

    private async Task<SessionPair> Connect(uint height = 0, string from = "127.0.0.1")
    {
        _gateway.Time.Advance(TimeSpan.FromMilliseconds(1));
        var pair = await SessionPair.Establish(_gateway, Services, height, from: from);
        return pair;
    }
}
