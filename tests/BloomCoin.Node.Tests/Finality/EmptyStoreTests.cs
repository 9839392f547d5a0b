using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>A sealer that finds no blocks does not take that for the first start of its network (spec/finality 4).</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.First)]
public sealed class EmptyStoreTests(PostgreSqlServer server)
{
    private const string Waits = "does not begin a new chain";

    [Fact]
    public async Task A_founder_that_has_lost_its_disk_and_has_the_first_file_waits_for_the_chain()
    {
        await using var network = new RelayedNetwork(nodes: 2, plain => Old(plain) with { Sealers = [plain.Sealers[0]], Quorum = 1 });
        await network.Start(network.All);
        var (_, adopted) = await Bloom.Run(network[0], "network", "propose", "--add", $"{network.Files.Keys[1].Address}", "--yes");
        var (x, y) = network.Rivals();
        await network.Seal(0, x);
        await network.AwaitFinal(network.All, x);
        Assert.All([adopted, (await Bloom.Run(network[1], "status")).Line], text => Assert.Matches("file .*bloom network export", text));

        network.Divide();
        await network.Stop(0);
        foreach (var file in Directory.GetFiles(network.Stores[0].Directory)) File.Delete(file);
        await network.Start(0);
        await Eventually.True("it accepts the rival", () => network.Submit(0, y));
        await network.AwaitReason(0, "No block since");   // by now it would have sealed one
        await network.AwaitReason(0, Waits);

        await network.HealAndVerify();
        await network.AwaitFinal(network.All, x);
        await File.WriteAllTextAsync(network.Files.Network, (await Bloom.Run(network[1], "network", "export")).Line);
        await Eventually.True("status no longer asks for the file", async () =>
            !(await Bloom.Run(network[1], "status")).Line.Contains("bloom network export", StringComparison.Ordinal));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_same_command_on_another_data_folder_begins_no_second_chain(bool isOld)
    {
        await using var network = new RelayedNetwork(nodes: 1, isOld ? Old : null);
        await network.Start(0);
        var (x, y) = network.Rivals();
        await network.Seal(0, x);
        await network.Stop(0);

        using (var other = NodeStore.Sqlite())
        {
            network[0] = await HostedNode.Start(network.SettingsOf(0, other));
            await network.AwaitWaitBeside(0, y, $"{Waits}.* would lose every payment since 20.* create a new network");
            var (code, refusal) = await Bloom.Run(network[0], "resume", "--yes");
            Assert.True(code == 1 && refusal.Contains("Restore a backup, connect the node", StringComparison.Ordinal), refusal);
            Assert.True(await network.IsSealingHeld(0));
            await network.Stop(0);
        }

        await network.Start(0);
        await network.Pay(0);
        await network.AwaitFinal([0], x);
    }

    [Fact]
    public async Task Three_sealers_in_empty_folders_make_no_block_and_go_on_when_one_has_its_data_again()
    {
        await using var network = new RelayedNetwork(nodes: 3) { Trust = "Trusted=" };
        await network.Begin(network.All);   // without a payment, and long before the idle time is over
        var (x, y) = network.Rivals();
        await network.Seal(0, x);
        await network.AwaitFinal(network.All, x);
        foreach (var node in network.All) await network.Stop(node);

        using NodeStore first = NodeStore.Sqlite(), second = NodeStore.Sqlite(), third = NodeStore.Sqlite();
        NodeStore[] empty = [first, second, third];
        foreach (var node in network.All) network[node] = await HostedNode.Start(network.SettingsOf(node, empty[node]));
        await network.AwaitWaitBeside(2, y, $"waits for block 1 from another node.* {Waits}");
        foreach (var node in network.All)
        {
            Assert.Equal(1, (await Bloom.Run(network[node], "resume", "--yes")).Code);
            Assert.Equal(1, (await Bloom.Run(network[node], "network", "begin", network.Files.Network)).Code);
            Assert.Equal((0, true), ((await network.TipOf(node)).Height, await network.IsSealingHeld(node)));
        }

        await network.Stop(0);
        await network.Start(0);
        await network.AwaitFinal(network.All, x);
        foreach (var node in network.All) await network.Stop(node);
    }

    [Fact]
    public async Task One_emptied_sealer_of_three_makes_no_rival_of_a_final_payment_final()
    {
        const int First = 0, Emptied = 1, Stale = 2;
        await using var network = new RelayedNetwork(nodes: 3) { Trust = "Trusted=" };
        await network.Begin(First, Stale);
        await network.Pay(First, Stale);
        await network.Stop(Stale);
        network.Files.PermitFirstStart();   // in place of bloom resume
        await network.Start(Emptied);
        var (x, y) = network.Rivals();
        await network.Seal(First, x);
        await network.AwaitFinal([First, Emptied], x);
        await network.Stop(First);
        await network.Stop(Emptied);
        foreach (var file in Directory.GetFiles(network.Stores[Emptied].Directory)) File.Delete(file);

        await network.Start(Emptied, Stale);
        await Eventually.True("the rival is accepted", () => network.Submit(Stale, y));
        await network.AwaitReason(Emptied, "is new to this database");
        Assert.Equal(1, (await Bloom.Run(network[Emptied], "resume", "--yes")).Code);
        Assert.False(await network.IsFinal(Emptied, y) || await network.IsFinal(Stale, y));

        await network.Start(First);
        await network.HealAndVerify();
        await network.AwaitFinal(network.All, x);
    }

    [Fact]
    public async Task The_command_lets_one_of_several_sealers_begin_and_the_other_needs_none()
    {
        await using var network = new RelayedNetwork(nodes: 2) { Trust = "Trusted=" };
        var (definition, _) = MoveFileAway(network);
        await network.Start(network.All);
        await network.AwaitReason(0, "run bloom network begin");

        Assert.Equal((0, "the sealer has begun its chain"), await Bloom.Run(network[1], "network", "begin", definition));

        await network.Pay(network.All);
    }

    [Fact]
    public async Task A_copy_of_the_folder_of_a_new_network_begins_no_chain()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        var file = Assert.Single(Directory.GetFiles(Path.GetDirectoryName(network.Files.Network)!, "first-start-*"));
        await Eventually.True("a new file has another time of creation", () =>
        {
            File.Delete($"{file}.copy");
            File.Copy(file, $"{file}.copy");
            return FileIdentity.Of(file) != FileIdentity.Of($"{file}.copy");
        });
        File.Move($"{file}.copy", file, overwrite: true);

        await network.Start(0);

        await network.AwaitWaitBeside(0, network.Rivals().X, Waits);
    }

    [Theory, InlineData("-al"), InlineData("-as"), NeedsLinux("the options of GNU cp")]
    public async Task Of_a_new_network_and_a_copy_of_its_folder_by_links_only_the_original_begins_a_chain(string links)
    {
        await using var network = new RelayedNetwork(nodes: 2, all => all with { Sealers = [all.Sealers[0]], Quorum = 1 });
        var (original, copy) = (Path.GetDirectoryName(network.Files.Network)!, Path.Combine(network.Stores[1].Directory, "copy"));
        await using (var copying = ChildProcess.StartCommand("cp", ["cp", links, original, copy], original))
            Assert.Equal(0, await copying.Exit());

        network[1] = await HostedNode.Start(
            network.Files.Sealer(0, network.Stores[1]) with { Network = Path.Combine(copy, "network.json") });
        await network.AwaitReason(1, Waits);

        await network.Start(0);
        await network.Pay(0);
        Assert.Equal((0, true), ((await network.TipOf(1)).Height, await network.IsSealingHeld(1)));
    }

    [Fact]
    public async Task While_the_sealer_with_the_file_is_down_the_advice_is_to_start_it_and_visitors_read_no_address()
    {
        await using var network = new RelayedNetwork(nodes: 2) { Trust = "Trusted=" };
        await network.Begin(0);
        await network.Stop(0);
        var settings = network.SettingsOf(1);
        network[1] = await HostedNode.Start(settings with { More = [.. settings.More, $"--Bloom:Http:Token={NodeProcess.Token}"] });
        await Eventually.Passes(async () => Assert.Matches(
            $"start the first sealer.* No answer from: {network.Links.Single().Address}", (await Bloom.Run(network[1], "status")).Line));

        using var visitor = new HttpClient { BaseAddress = new Uri($"http://{network[1].Ports.HttpEndpoint}/") };
        foreach (var route in (string[])["health/ready", "api/v1/status", "live"])
        {
            await Eventually.Passes(async () =>
            {
                using var answer = new StreamReader(await visitor.GetStreamAsync(new Uri(route, UriKind.Relative)));
                string? line;
                do line = await answer.ReadLineAsync();
                while (line?.Contains("No answer from", StringComparison.Ordinal) == false);
                Assert.Matches(@"start the first sealer.* No answer from: \(hidden\)\. ", line);
            });
        }

        var (code, refusal) = await Bloom.Run(network[1], "network", "begin", network.Files.Network);
        Assert.True(code == 1 && refusal.Contains("start that sealer", StringComparison.Ordinal), refusal);
        await network.Start(0);
        await network.Pay(network.All);
    }

    /// <summary>Does what deploy/kubernetes/begin does, for a node that cannot reach the file.</summary>
    [Fact]
    public async Task The_file_is_used_up_only_for_a_sealer_that_waits_and_begins_no_second_chain()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        await using var other = new RelayedNetwork(nodes: 1);
        var (definition, moved) = MoveFileAway(network);
        var process = await NodeProcess.Start(network.SettingsOf(0));
        network[0] = process;
        await other.Start(0);

        Assert.Equal((1, true), ((await Bloom.Run(other[0], "network", "begin", definition)).Code, File.Exists(moved)));
        Assert.Equal((0, false), ((await Bloom.Run(network[0], "network", "begin", definition)).Code, File.Exists(moved)));
        await network.Pay(0);
        Assert.Matches(@"bloom_node_only_sealer\S* 1\b", await process.Metrics());   // which keeps BloomNoPeers silent
        Assert.Equal(
            (0, "the chain has begun already, so nothing has changed"), await Bloom.Run(network[0], "network", "begin", definition));

        await network.Stop(0);
        using var empty = NodeStore.Sqlite();
        network[0] = await HostedNode.Start(network.SettingsOf(0, empty));
        var (code, refusal) = await Bloom.Run(network[0], "network", "begin", definition);
        Assert.True(code == 1 && refusal.Contains("may have begun elsewhere", StringComparison.Ordinal), refusal);
        Assert.True(await network.IsSealingHeld(0));
        await network.Stop(0);
    }

    /// <summary>Follows "Move a node from SQLite to PostgreSQL" in install.md.</summary>
    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task On_its_way_from_SQLite_to_a_cluster_the_sealer_waits_until_it_has_its_blocks_and_is_resumed()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        await network.Start(0);
        var ((x, y), blocks) = (network.Rivals(), $"{network.Files.Network}.blocks");
        await network.Seal(0, x);
        await network.AwaitFinal([0], x);
        await network.Stop(0);
        network[0] = await HostedNode.Start(network.SettingsOf(0) with { RoundsPerSecond = null });
        var tip = await network.TipOf(0);
        Assert.Equal(0, (await Bloom.Run(network[0], "export", blocks)).Code);
        await network.Stop(0);

        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        network[0] = await HostedNode.Start(network.SettingsOf(0, store));
        await network.AwaitWaitBeside(0, y, Waits);
        Assert.Equal(0, (await Bloom.Run(network[0], "import", blocks)).Code);
        Assert.Equal(tip.Hash, (await network.TipOf(0)).Hash);
        await Bloom.Resume(network[0], $"its tip is {tip.Height}");

        await network.AwaitFinal([0], x);
        await network.Pay(0);
        Assert.Equal(0, (await Bloom.Run(network[0], "receipt", $"{x.Id}")).Code);
        await network.Stop(0);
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

    /// <summary>Returns the paths of the definition and of the first start's file in a folder that no node looks at.</summary>
    private static (string Definition, string File) MoveFileAway(RelayedNetwork network)
    {
        var home = Directory.CreateDirectory($"{network.Files.Network}.home").FullName;
        var file = Assert.Single(Directory.GetFiles(Path.GetDirectoryName(network.Files.Network)!, "first-start-*"));
        var (moved, definition) = (Path.Combine(home, Path.GetFileName(file)), Path.Combine(home, "network.json"));
        File.Delete(file);
        FirstStartFile.Create(home, ChainParameters.Sealed(network.Files.Definition).GenesisHash);
        File.Copy(network.Files.Network, definition);
        return (definition, moved);
    }

    private static NetworkDefinition Old(NetworkDefinition plain) => plain with { GenesisTime = plain.GenesisTime - (25 * 3600) };
}
