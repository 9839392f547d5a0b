using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Admission;

namespace BloomCoin.Gateway.Tests.Listening;

/// <summary>spec/networks 4, with the default of Bloom:Gateway:Trusted, which is loopback. All other tests turn this trust off.</summary>
[Trait("Needs", "Time")]
public sealed class TrustedPeerTests
{
    private const string Trusted = "127.0.0.1";

    [Fact]
    public async Task Trusted_peers_have_no_network_limit_no_shared_budget_and_no_automatic_ban()
    {
        await using var cluster = await GatewayCluster.Start(new GatewayOptions { Listen = "127.0.0.1:0" });
        var peers = new List<ScriptedPeer>();
        for (var number = 0; number < 10; number++) peers.Add(await ScriptedPeer.Establish(cluster.EndPoint, from: Trusted));   // untrusted peers of one network get 7 connections
        foreach (var peer in peers)
        {
            for (var ping = 0UL; ping < 20; ping++) await peer.ExpectAnswerAmongOthers(ping);   // untrusted peers of one address share 100 a minute
        }

        Assert.All(cluster.Sessions.AllEstablished, session => Assert.Equal(NetworkGroup.None, cluster.Gateways[0].Phases.Peers[session].Network));

        foreach (var peer in peers[..5])
        {
            await peer.SendInVain([1, 2, 3, 4]);   // no magic
            await peer.ExpectClose();
        }

        var reputation = cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(Trusted));
        await Eventually.True("the violations have lowered the score", async () => (await reputation.GetReputation()).Score < 0.11);
        Assert.Null((await reputation.GetReputation()).Ban);
        await peers[9].ExpectAnswerAmongOthers();
        peers.ForEach(peer => peer.Dispose());
    }

    [Fact]   // the address was banned before the operator trusted it
    public async Task A_ban_that_an_address_got_for_its_score_is_lifted_when_a_gateway_trusts_it()
    {
        var before = await GatewayCluster.Start(new GatewayOptions { Listen = "127.0.0.1:0", Trusted = "" });
        await Of(before).Note(PeerEvent.InvalidBlock, 2);
        await Eventually.True("the address is banned", async () => (await Of(before).GetReputation()).Ban is not null);

        await using var after = await before.Kill(new GatewayOptions { Listen = "127.0.0.1:0", Trusted = "127.0.0.1/32" });
        using var peer = await ScriptedPeer.Establish(after.EndPoint, from: Trusted);
        await peer.ExpectAnswerAmongOthers();
        var bans = after.Grains.GetGrain<IBanListGrain>(IBanListGrain.Key);
        await Eventually.True("the ban is lifted", async () => (await bans.List(0, 10)).Length == 0);

        static IReputationGrain Of(GatewayCluster cluster) => cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(Trusted));
    }
}
