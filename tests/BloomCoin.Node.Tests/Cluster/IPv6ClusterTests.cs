using System.Net.Sockets;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>Silos that advertise an IPv6 address, and otherwise have the addresses of the image, as in a pod with only IPv6.</summary>
[Collection(SiloCluster.OneAtATime)]
[Trait("Needs", "PostgreSQL"), Trait("Needs", "Time")]
public sealed class IPv6ClusterTests(PostgreSqlServer server)
{
    [Fact]
    public async Task Silos_join_and_serve_applications_peers_and_HTTP_over_IPv6()
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "this machine has no IPv6");
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        await using var compute = await Start(store, "Compute");
        await using var gateway = await Start(store, "Gateway");

        using var peerStore = NodeStore.Sqlite();
        await using var peer = await HostedNode.Start(new NodeSettings(peerStore, Connect: $"[::1]:{gateway.Ports.Gateway}"));
        await Eventually.Passes(async () =>
        {
            var peers = (await VerbOutput.JsonAt($"[::1]:{compute.Ports.Http}", "peers")).GetProperty("peers");
            Assert.Equal("inbound", Assert.Single(peers.EnumerateArray()).GetProperty("direction").GetString());
        });

        (string, string)[] ways = [("Bloom:Client:Gateways", $"[::1]:{gateway.Ports.Client}"), ("Bloom:Client:ConnectionString", database)];
        foreach (var way in ways)
        {
            await using var client = await ConnectedClient.With(way);
            Assert.Equal(0, (await client.Node.Chain.GetTip()).Height);
        }
    }

    private static Task<HostedNode> Start(NodeStore store, string role) => HostedNode.Start(
        new NodeSettings(store) { More = [$"--Bloom:Roles={role}"] }, NodePorts.Free() with { Advertised = "::1" });
}
