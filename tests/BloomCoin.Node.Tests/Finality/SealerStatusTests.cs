using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>When an only sealer does not seal, the status at a gateway gives the cause and the next command.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
public sealed class SealerStatusTests(PostgreSqlServer server)
{
    [Fact]
    public async Task A_gateway_says_that_a_restored_sealer_waits_for_bloom_resume()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        network[0] = await HostedNode.Start(network.SettingsOf(0, store));
        await network.Pay(0);
        await network.Stop(0);
        await using (var storage = await store.Open()) await storage.MarkRestored();

        await using var compute = await HostedNode.Start(As("Compute", network.SettingsOf(0, store)));
        network[0] = await HostedNode.Start(As("Gateway", new NodeSettings(store, network.Files.Network)));

        await Eventually.Passes(async () =>
        {
            var status = (await Bloom.RunWithLag(network[0], "status")).Line;
            Assert.Matches("its database was restored from a backup.* Then run bloom resume", status);
            Assert.Contains("waits for its operator", status, StringComparison.Ordinal);
            Assert.DoesNotContain("waits for other nodes", status, StringComparison.Ordinal);
        });
        await Bloom.Resume(network[0]);
        await network.Pay(0);
        await network.Stop(0);
    }

    [Fact]
    public async Task A_gateway_says_that_the_key_is_no_sealers()
    {
        using OwnNetwork network = new(sealers: 1), other = new(sealers: 1);
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        await using var compute = await HostedNode.Start(As("Compute", other.Sealer(0, store) with { Network = network.Network }));
        await using var gateway = await HostedNode.Start(As("Gateway", new NodeSettings(store, network.Network)));

        var advice = $"The key {other.Keys[0].Address} is no sealer of own.* Check Bloom:Mining:KeyFile";
        await Eventually.Passes(async () => Assert.Matches(advice, (await Bloom.Run(gateway, "status")).Line));
    }

    private static NodeSettings As(string role, NodeSettings settings) =>
        settings with { More = [$"--Bloom:Roles={role}", .. settings.More] };
}
