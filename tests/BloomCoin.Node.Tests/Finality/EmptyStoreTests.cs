using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>A sealer that finds no blocks does not take that for the first start of its network (spec/finality 4).</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class EmptyStoreTests(PostgreSqlServer server)
{
    private const string Waits = "does not begin a new chain";

    [Fact]
    public async Task A_founder_that_has_lost_its_disk_and_has_the_first_file_waits_for_the_chain()
    {
        await using var network = new RelayedNetwork(nodes: 2, plain => Old(plain) with { Sealers = [plain.Sealers[0]], Quorum = 1 });
        await StartGuarded(network);
        await network.AwaitReason(0, Waits);
        Assert.Equal(0, (await Bloom.Run(network[0], "resume", "--yes")).Code);
        await network.Start(1);
        var (_, adopted) = await Bloom.Run(network[0], "network", "propose", "--add", $"{network.Files.Keys[1].Address}", "--yes");
        var (x, y) = network.Rivals();
        await network.Seal(0, x);
        await network.AwaitFinal(network.All, x);
        Assert.All([adopted, (await Bloom.Run(network[1], "status")).Line], text => Assert.Matches("file .*bloom network export", text));

        network.Divide();
        await network.Stop(0);
        foreach (var file in Directory.GetFiles(network.Stores[0].Directory)) File.Delete(file);
        await StartGuarded(network);
        await Eventually.True("it accepts the rival", () => network.Submit(0, y));
        await network.AwaitReason(0, "No block since");   // by now it would have sealed one
        await network.AwaitReason(0, Waits);

        await network.HealAndVerify();
        await network.AwaitFinal(network.All, x);
        await File.WriteAllTextAsync(network.Files.Network, (await Bloom.Run(network[1], "network", "export")).Line);
        await Eventually.True("status no longer asks for the file", async () =>
            !(await Bloom.Run(network[1], "status")).Line.Contains("bloom network export", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_new_network_starts_although_the_store_is_guarded()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        await StartGuarded(network);
        await network.Pay(0);
    }

    [Fact]
    public async Task Without_the_guard_an_old_network_starts_with_a_warning()
    {
        await using var network = new RelayedNetwork(nodes: 1, Old);
        var node = await NodeProcess.Start(network.SettingsOf(0));
        network[0] = node;
        await node.Process.Line("Bloom:Mining:GuardEmptyStore=true");
        await network.Pay(0);
        Assert.Matches(@"bloom_node_only_sealer\S* 1\b", await node.Metrics());   // which keeps BloomNoPeers silent
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_new_login_begins_no_second_chain_beside_the_schema_of_the_former_one()
    {
        var (database, login) = (await server.CreateDatabase(), $"bloom_{Guid.NewGuid():N}");
        await using var source = NpgsqlDataSource.Create(database);
        await using var setup = source.CreateCommand($"""
            CREATE ROLE {login} LOGIN PASSWORD 'test'; CREATE SCHEMA AUTHORIZATION {login}; GRANT CREATE ON SCHEMA public TO {login};
            CREATE ROLE {login}_2 LOGIN PASSWORD 'test' IN ROLE {login}
            """);
        await setup.ExecuteNonQueryAsync();
        await using var network = new RelayedNetwork(nodes: 1);
        var (x, _) = network.Rivals();
        await Run(login, () => network.Seal(0, x));

        foreach (var path in (string[])["", $";Search Path=public,{login}"])
        {
            var refusal = await Assert.ThrowsAsync<StartupException>(() => Run($"{login}_2{path}", () => Task.CompletedTask));
            Assert.Contains($"Search Path={login} ", Assert.Single(refusal.Lines), StringComparison.Ordinal);
        }

        await Run($"{login}_2;Search Path={login}", () => network.AwaitFinal([0], x));

        // Another node may have another schema, and the first one still starts.
        await (await Ledger.Storage.ChainStorage.OpenPostgreSql($"{database};Search Path=public")).DisposeAsync();
        await Run(login, () => network.AwaitFinal([0], x));

        async Task Run(string user, Func<Task> meanwhile)
        {
            using var store = NodeStore.PostgreSql($"{database};Password=test;Username={user}");
            network[0] = await HostedNode.Start(network.SettingsOf(0, store));
            await meanwhile();
            await network.Stop(0);
        }
    }

    private static NetworkDefinition Old(NetworkDefinition plain) => plain with { GenesisTime = plain.GenesisTime - (25 * 3600) };

    private static async Task StartGuarded(RelayedNetwork network)
    {
        var settings = network.SettingsOf(0);
        network[0] = await HostedNode.Start(settings with { More = [.. settings.More, "--Bloom:Mining:GuardEmptyStore=true"] });
    }
}
