using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/wire-protocol 9, over real sockets: all gateways share bans and message budgets.</summary>
public sealed class OneNodeOverTwoGatewaysTests(OneNodeOverTwoGatewaysTests.Node node) : IClassFixture<OneNodeOverTwoGatewaysTests.Node>
{
    private readonly GatewayCluster _cluster = node.Cluster;

    /// <summary>An address whose budget and score no other test has changed.</summary>
    private string Stranger { get; } = ScriptedPeer.NewAddress().ToString();

    [Fact]   // internals/scenarios 24: a ban applies at every gateway, to open connections and to new ones
    public async Task A_ban_earned_at_one_gateway_closes_and_refuses_connections_at_the_other()
    {
        await using var honest = await _cluster.Witness(ScriptedPeer.NewAddress().ToString(), gateway: 1);
        using var there = await _cluster.Gateways[1].Establish(Stranger);
        for (var violation = 0; violation < 4; violation++) await Violate();
        await there.ExpectClose();
        Assert.Equal(DisconnectReason.Banned, await _cluster.Events.EndOf(there.Key));

        using var again = await ScriptedPeer.Connect(_cluster.Gateways[1].EndPoint, from: Stranger);
        await again.SendInVain(Wire.Version());
        Assert.False(await again.IsAnswered());
    }

    [Theory]   // internals/scenarios 23: the node processes at most one budget, whatever the number of gateways
    [InlineData(MessageType.Ping, 100)]
    [InlineData(MessageType.GetAddr, 100)]
    [InlineData(MessageType.Mempool, 100)]
    [InlineData(MessageType.Phase, 60)]
    [InlineData(MessageType.Tx, 100)]
    public async Task An_address_that_floods_both_gateways_spends_one_budget(MessageType type, int perMinute)
    {
        await using var honest = await _cluster.Witness(ScriptedPeer.NewAddress().ToString());
        using var first = await ScriptedPeer.Establish(_cluster.Gateways[0].EndPoint, from: Stranger);
        using var second = await ScriptedPeer.Establish(_cluster.Gateways[1].EndPoint, from: Stranger);
        var message = Wire.Sample(type);
        await Task.WhenAll(Flood(first), Flood(second));
        await Eventually.True("everything is read", () => _cluster.Gateways.All(IsHeard));

        var reputation = _cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(Stranger));
        await Eventually.True("rate_limited is counted", async () => (await reputation.GetReputation()).Score < 1);
        Assert.InRange(_cluster.Gateways.Sum(gateway => gateway.SpentBy(Stranger, type)), 1, perMinute);

        // Below three times the limit, at which the gateway would close the connection.
        Task Flood(ScriptedPeer peer) => peer.Send([.. Enumerable.Repeat(message, perMinute * 5 / 2)]);

        bool IsHeard(ClusterGateway gateway) =>
            Assert.Single(gateway.Sessions.All, session => session.Account == Stranger).Connection.BytesReceived > perMinute * 2 * message.Length;
    }

    [Fact]   // regression: a killed gateway had leased the whole budget of its peers, and the next gateway dropped their requests for two minutes
    public async Task Budget_leased_by_a_dead_gateway_does_not_block_peers_at_another()
    {
        var gone = SiloAddress.New(IPEndPoint.Parse("192.0.2.1:11111"), 1);
        string[] addresses = [.. Enumerable.Range(11, 10).Select(network => $"127.{network}.0.1")];
        foreach (var address in addresses)
        {
            var reputation = _cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(address));
            await reputation.Lease(gone, [.. MessageRates.LimitedTypes.Select(type => new SpentBudget((byte)type, MessageRates.Mainnet.PerMinute(type), 0))]);
        }

        await Task.WhenAll(addresses.Select(AskAll));

        async Task AskAll(string address)
        {
            using var peer = await ScriptedPeer.Establish(_cluster.Gateways[1].EndPoint, from: address);
            await peer.Send(Wire.Ping(1), Wire.GetHeaders(0, 1), Wire.GetBlocks(ReferenceChain.Hash(0)), Wire.AskInventory(), Wire.GetAddr());
            var owed = new HashSet<MessageType> { MessageType.Pong, MessageType.Headers, MessageType.Block, MessageType.Mempool, MessageType.Addr };
            while (owed.Count > 0) owed.Remove((await peer.Next()).Type);
        }
    }

    private async Task Violate()
    {
        using var peer = await ScriptedPeer.Establish(_cluster.Gateways[0].EndPoint, from: Stranger);
        await peer.SendInVain([1, 2, 3, 4]);   // no magic
        await peer.ExpectClose();
    }

    /// <summary>The node that the tests share.</summary>
    public sealed class Node : IAsyncLifetime
    {
        private static GatewayOptions Options => new() { Listen = "127.0.0.1:0", Trusted = "" };

        internal GatewayCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await GatewayCluster.Start(Options, Options);

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
