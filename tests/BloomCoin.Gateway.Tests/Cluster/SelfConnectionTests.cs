using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/wire-protocol 3.4, and internals/scenarios 6: a node that connects to itself, directly or through another gateway.</summary>
[Trait("Needs", "Time")]
public sealed class SelfConnectionTests
{
    [Fact]
    public async Task A_connection_between_two_gateways_of_one_cluster_is_closed_by_both_without_a_penalty()
    {
        var first = ReservedPorts.TakeEndPoint();
        await using var cluster = await GatewayCluster.Start(
            new GatewayOptions { Trusted = "", Listen = first },
            new GatewayOptions { Trusted = "", Listen = "127.0.0.1:0", Connect = [first] });

        await using var honest = await cluster.Witness("127.8.0.1");
        await cluster.Time.RunUntil("the gateway has detected that it dialled itself", () => cluster.Events.HasDialledItself);
        await Eventually.True("both sides have closed the connection", () => cluster.Events.Ends.Count >= 2);
        Assert.All(cluster.Events.Ends, end => Assert.Equal(DisconnectReason.SelfConnection, end.Reason));
        Assert.Equal(["inbound", "outbound"], cluster.Events.Ends.Select(end => end.Direction).Distinct().Order(StringComparer.Ordinal));
        Assert.True(cluster.Gateways[1].Members.Addresses.Contains(cluster.Gateways[0].EndPoint));
        await honest.ExpectAnswer();   // the gateway has completed its handshake too
        Assert.Single(cluster.Gateways.SelectMany(gateway => gateway.Sessions.AllEstablished));   // the honest one
        foreach (var (peer, _, _) in cluster.Events.Ends)
            Assert.All((await cluster.Grains.GetGrain<Abstractions.IPeerGrain>(peer).GetState()).Events, count => Assert.Equal(0, count));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_balancer_that_has_led_to_the_node_itself_is_dialled_again(bool isSeed)
    {
        using var balancer = new ScriptedListener();
        await using var node = await GatewayCluster.Start(new GatewayOptions
        {
            Trusted = "",
            Listen = "127.0.0.1:0",
            AllowPrivateAddresses = true,
            Seeds = isSeed ? [balancer.EndPoint] : [],
            Connect = isSeed ? [] : [balancer.EndPoint],
        });
        for (var attempt = 0; attempt < 2; attempt++)
        {
            using var itself = await node.Time.RunUntil(balancer.Accept());
            await itself.Expect(MessageType.Version);
            await itself.Send(Wire.Version(nonce: node.Gateways[0].Nonce));
            await itself.ExpectClose();
        }

        using var other = await node.Time.RunUntil(balancer.AcceptAndEstablish());
        Assert.False(node.Gateways[0].Members.Addresses.Contains(EndpointAttribute.Parse(balancer.EndPoint)));
    }

    [Fact]   // spec/wire-protocol 3.4: a nonce may be that of any gateway of the cluster
    public async Task Each_gateway_knows_the_nonces_and_addresses_of_all_gateways()
    {
        await using var cluster = await GatewayCluster.Start(
            new GatewayOptions { Trusted = "", Listen = "127.0.0.1:0", ExternalAddress = "203.0.113.1:8333" },
            new GatewayOptions { Trusted = "", Listen = "127.0.0.1:0", ExternalAddress = "203.0.113.2:8333" });
        foreach (var gateway in cluster.Gateways)
        {
            // The gateways adopt one nonce, so a gateway can know the nonces of all before it has heard of another gateway.
            await cluster.Time.RunUntil("the gateway knows the nonces and addresses of all", () =>
                cluster.Gateways.All(other => gateway.Members.Holds(other.Nonce))
                && gateway.Members.Addresses.Contains(EndpointAttribute.Parse("203.0.113.1:8333"))
                && gateway.Members.Addresses.Contains(EndpointAttribute.Parse("203.0.113.2:8333")));
            Assert.False(gateway.Members.Addresses.Contains(cluster.EndPoint));   // a loopback address means a different machine to every reader
        }
    }
}
