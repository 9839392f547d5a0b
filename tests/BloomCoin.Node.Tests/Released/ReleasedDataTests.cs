using System.Data.Common;
using System.Text.Json.Nodes;
using BloomCoin.Grains.Health;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Backup;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using BloomCoin.Peering;
using BloomCoin.Testing.Agents;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using static BloomCoin.Node.Tests.Released.ReleasedNetwork;

namespace BloomCoin.Node.Tests.Released;

/// <summary>
/// Each release writes a network with a final and a pending payment, a journal, a receipt, a replaced key and a backup. On its store, and
/// on the restored backup, the present version must give the release's answers and go on.
/// </summary>
[Trait("Needs", "Time"), Trait("Needs", "Releases"), Trait("Needs", "PostgreSQL")]
public abstract class ReleasedDataTests(PostgreSqlServer server, StorageProvider provider)
{
    private const ulong Coin = 100_000_000;

    private const string HasId = "This node's ID is ", FirstWithIds = "0.9.0";

    public static TheoryData<string> Releases => [.. ReleasedBuild.Versions];

    public static TheoryData<string> ReleasesWithIds => [.. ReleasedBuild.Since(FirstWithIds)];

    public static TheoryData<string> ReleasesWithAgents => [.. ReleasedBuild.Since("0.10.0")];

    [Theory, MemberData(nameof(Releases))]
    public async Task The_present_version_goes_on_with_the_store_and_the_backup_of_a_release(string version)
    {
        using var network = new ReleasedNetwork(version);
        using NodeStore store = await NodeStore.Create(provider, server), restored = await NodeStore.Create(provider, server);
        var backup = network.IsFirst && store.Database is null ? null : network.PathOf("shop.backup");
        var written = await Write(network, store, backup);

        var definition = await File.ReadAllBytesAsync(network.Definition);
        await GoOn(network, store, written);
        if (backup is null) return;
        await File.WriteAllBytesAsync(network.Definition, definition);   // the backup is older than the rule of ids
        await Succeed(restored.Database is { } database
            ? BackupTests.Run("restore", database, backup)
            : ChildProcess.Run("BloomCoin.Node", ["--restore", backup, $"--Bloom:Network={network.Definition}", .. restored.Arguments]));
        await GoOn(network, restored, written, lost: written.NodeId);
    }

    /// <summary>A restored sealer waits for the IDs that its store records. With another ID, its standby would answer in vain.</summary>
    [Theory, MemberData(nameof(ReleasesWithIds))]
    public async Task The_present_version_keeps_the_node_IDs_and_the_known_nodes_of_a_release(string version)
    {
        using var network = new ReleasedNetwork(version);
        using NodeStore own = await NodeStore.Create(provider, server), other = await NodeStore.Create(provider, server);
        await network.Create();
        var (sealerId, standbyId) = await WriteIds(network, own, other);

        using NodeLines sealerLog = new(), standbyLog = new();
        await using (var upgraded = await HostedNode.Start(network.Settings(own, seals: true) with { Services = sealerLog.AddTo }))
        {
            await sealerLog.Await(HasId + sealerId);
            await PayAnew(upgraded, network, "new");
        }

        Assert.Equal([standbyId], await ReadKnownIds(own));
        await using (var storage = await own.Open()) await storage.MarkRestored();
        await using var sealer = await HostedNode.Start(network.Settings(own, seals: true));
        await Eventually.True("the restored sealer waits", Waits);
        await using var standby = await HostedNode.Start(StandbyOf(sealer, network, other) with { Services = standbyLog.AddTo });
        await standbyLog.Await(HasId + standbyId);
        await Bloom.Resume(sealer, Bloom.AllHaveAnswered);
        await Succeed(Bloom.Run(sealer, network.Pay("after the restore")));

        bool Waits() => sealer.Services.GetRequiredService<NodeConditions>().Active.Any(one => one.Kind == ConditionKind.SealerWaits);
    }

    [Theory, MemberData(nameof(ReleasesWithAgents)), Trait("Needs", "SshAgent")]
    public async Task The_present_version_signs_with_the_agents_key_files_of_a_release_and_lists_its_known_nodes(string version)
    {
        using var network = new ReleasedNetwork(version);
        using NodeStore own = await NodeStore.Create(provider, server), other = await NodeStore.Create(provider, server);
        await using var agent = new AgentProcess();
        await agent.Start();
        await network.Create();
        await network.MoveKeysTo(agent);
        var (_, standbyId) = await WriteIds(network, own, other);
        var settings = network.Settings(own, seals: true);
        HashSet<string> listed;
        await using (var released = await NodeProcess.Start(settings with { Program = await ReleasedBuild.ProgramOf(version) }))
        {
            listed = await Ask(released, ["nodes"]);
            await Stop(released);
        }

        await using var sealer = await HostedNode.Start(settings);
        Assert.Contains($"nodes.nodes[0].id = \"{standbyId}\"", listed);
        Assert.Superset(listed, await Ask(sealer, ["nodes"]));
        await Succeed(Bloom.Run(sealer, network.Pay("final")));   // the release has paid this id
        await PayAnew(sealer, network, "new");
        await Eventually.Passes(async () => Assert.Equal(2 * Coin, await Balance(sealer)));
    }

    /// <summary>Lets a sealer and its standby of the release meet, and returns the IDs that they log.</summary>
    private static async Task<(string Sealer, string Standby)> WriteIds(ReleasedNetwork network, NodeStore own, NodeStore other)
    {
        var program = await ReleasedBuild.ProgramOf(network.Version);
        await using var sealer = await NodeProcess.Start(network.Settings(own, seals: true) with { Program = program });
        await using var standby = await NodeProcess.Start(StandbyOf(sealer, network, other) with { Program = program });
        await network.Run(sealer, network.Pay("final"));
        var (sealerId, standbyId) = (await IdOf(sealer), await IdOf(standby));
        await Eventually.Passes(async () => Assert.Equal([standbyId], await ReadKnownIds(own)));
        await Stop(standby);
        await Stop(sealer);
        return (sealerId, standbyId);
    }

    private static async Task<string> IdOf(NodeProcess node) => (await node.Process.Line(HasId)).Split(HasId)[1];

    private static NodeSettings StandbyOf(TestNode sealer, ReleasedNetwork network, NodeStore store) =>
        new(store, network.Definition, Connect: $"127.0.0.1:{sealer.Ports.Gateway}");

    /// <summary>Reads the table itself, because opening the store would update its schema.</summary>
    private static async Task<IEnumerable<string?>> ReadKnownIds(NodeStore store)
    {
        await using DbConnection connection = store.Database is { } database
            ? new NpgsqlConnection(database)
            : new SqliteConnection($"Data Source={store.Directory}/chain.db;Pooling=false");
        await connection.OpenAsync();
        await using var select = connection.CreateCommand();
        select.CommandText = "SELECT state FROM finality";
        var state = JsonNode.Parse(await select.ExecuteScalarAsync() as string ?? "{}")!;
        return state["KnownNodes"]?.AsArray().Select(node => (string?)node!["Id"]) ?? [];
    }

    /// <summary>Runs only programs of the release.</summary>
    private static async Task<Written> Write(ReleasedNetwork network, NodeStore store, string? backup)
    {
        await network.Create();
        var program = await ReleasedBuild.ProgramOf(network.Version);
        string final, pending = "";
        await using (var sealer = await NodeProcess.Start(network.Settings(store, seals: true) with { Program = program }))
        {
            if (network.IsFirst)
                await Eventually.True("two rewards are mature", async () => (int)(await Get(sealer, "tip"))["height"]! > 8);
            final = TxidOf(await network.Run(sealer, network.Pay("final")));
            if (network.HasJournalAndReceipts)
                await File.WriteAllTextAsync(network.PathOf("receipt.json"), await network.Run(sealer, "receipt", final));
            if (network.HasSigners) await network.Rekey(sealer);
            await Stop(sealer);
        }

        await using var node = await NodeProcess.Start(network.Settings(store, seals: false) with { Program = program });
        await using (await network.Launch(node, network.Pay("pending")))
        {
            await Eventually.Passes(async () =>
                pending = (string)Assert.Single((await Get(node, "mempool"))["transactions"]!.AsArray())!["txid"]!);
        }

        string[] routes =
        [
            "tip", "network", "blocks", "blocks/1", "mempool", $"transactions/{final}", $"transactions/{pending}",
            $"addresses/{Payee}", $"addresses/{Payee}/history", $"addresses/{Payee}/unspent",
        ];
        if (network.HasJournalAndReceipts) routes = [.. routes, $"transactions/{final}/receipt"];
        var answers = await Ask(node, routes);
        var id = ReleasedBuild.Since(FirstWithIds).Contains(network.Version) ? await IdOf(node) : null;

        if (store.Database is null && backup is not null) await network.Run(node, "backup", backup);
        await Stop(node);
        if (store.Database is { } database)
            await Succeed(BackupTests.Run(await ReleasedBuild.PathOf(network.Version, "postgresql/backup"), database, backup!));
        var hasJournal = network.HasJournalAndReceipts && !ReleasedBuild.Since("0.14.0").Contains(network.Version);
        var journal = hasJournal ? await File.ReadAllBytesAsync($"{network.PayerKey}.journal") : null;
        return new Written(final, pending, journal, routes, answers, id);
    }

    /// <summary>Runs only programs of the present version.</summary>
    /// <remarks>The backup is from a node that does not seal, so a restored sealer waits until that node is declared lost.</remarks>
    private static async Task GoOn(ReleasedNetwork network, NodeStore store, Written written, string? lost = null)
    {
        await using (var node = await HostedNode.Start(network.Settings(store, seals: false)))
        {
            await Eventually.Passes(async () => Assert.Equal(written.Pending, await FindPending(node)));
            await Eventually.Passes(async () => Assert.DoesNotMatch("(?m)^restored ", (await Bloom.Run(node, "status")).Line));
            var answers = await Ask(node, written.Routes);
            Assert.True(answers.IsSupersetOf(written.Answers), string.Join('\n',
                ["only the release says:", .. written.Answers.Except(answers), "only this version:", .. answers.Except(written.Answers)]));
        }

        await using var sealer = await HostedNode.Start(network.Settings(store, seals: true));
        if (lost is not null)
        {
            var awaited = $"{lost[..16]}@backup";
            await Eventually.Passes(async () => Assert.Contains(awaited, (await Bloom.Run(sealer, "status")).Line));
            await Succeed(Bloom.Run(sealer, "lost", awaited, "--yes"));
        }

        // The store has run without its key.
        if (Chain.NetworkDefinition.Parse(await File.ReadAllBytesAsync(network.Definition)).HasVotes) await Bloom.Resume(sealer);

        await Eventually.Passes(async () => Assert.Equal(2 * Coin, await Balance(sealer)));
        if (network.HasJournalAndReceipts)
        {
            if (written.Journal is { } journal) await File.WriteAllBytesAsync($"{network.PayerKey}.journal", journal);
            Assert.Equal(written.Final, TxidOf(await Succeed(Bloom.Run(sealer, network.Pay("final")))));
            Assert.Equal(written.Pending, TxidOf(await Succeed(Bloom.Run(sealer, network.Pay("pending")))));
            Assert.Contains(written.Final, await Succeed(Bloom.Run(sealer, "verify", network.PathOf("receipt.json"), network.Definition)));
        }

        await PayAnew(sealer, network, "new");
        await Eventually.Passes(async () => Assert.Equal(3 * Coin, await Balance(sealer)));
    }

    /// <summary>Lets a network of an early release remember ids, as docs/upgrading.md says, and pays.</summary>
    private static async Task PayAnew(TestNode sealer, ReleasedNetwork network, string id)
    {
        if ((await Get(sealer, "network"))["claims_from"] is null)
        {
            await Succeed(Chain.NetworkDefinition.Parse(await File.ReadAllBytesAsync(network.Definition)).HasVotes
                ? Bloom.Run(sealer, "network", "propose", "--signers")
                : Bloom.Run(sealer, "network", "change", network.Definition, "--signers", "--after=10s"));
        }

        var funds = $"addresses/{Payee}/available?names={Chain.Mark.ToText(1)}";
        await Eventually.Passes(async () => Assert.Null((await Get(sealer, funds))["must_wait"]));
        await Succeed(Bloom.Run(sealer, network.Pay(id)));
    }

    /// <summary>Returns a line for each value of the answers, so that a later version may add properties.</summary>
    private static async Task<HashSet<string>> Ask(TestNode node, string[] routes)
    {
        var lines = new HashSet<string>();
        foreach (var route in routes) lines.UnionWith(Lines(route, await Get(node, route)));
        return lines;

        static IEnumerable<string> Lines(string path, JsonNode? value) => value switch
        {
            JsonObject record => record.SelectMany(property => Lines($"{path}.{property.Key}", property.Value)),
            JsonArray list => list.SelectMany((item, index) => Lines($"{path}[{index}]", item)).Append($"{path} has {list.Count}"),
            _ => [$"{path} = {value?.ToJsonString()}"],
        };
    }

    private static async Task<JsonNode> Get(TestNode node, string route)
    {
        using var api = new ApiClient(new Uri($"http://{node.Ports.HttpEndpoint}"), NodeProcess.Token);
        return JsonNode.Parse(await api.GetBytes(route))!;
    }

    private static async Task<ulong> Balance(TestNode node) => (ulong)(await Get(node, $"addresses/{Payee}"))["total"]!;

    private static async Task<string?> FindPending(TestNode node) =>
        (string?)(await Get(node, "mempool"))["transactions"]!.AsArray().SingleOrDefault()?["txid"];

    private static async Task Stop(NodeProcess node)
    {
        await node.Process.Terminate();
        Assert.Equal(0, await node.Process.Exit());
    }

    private static async Task<string> Succeed(Task<(int Code, string Lines)> command)
    {
        var (code, lines) = await command;
        Assert.True(code == 0, lines);
        return lines;
    }

    private sealed record Written(string Final, string Pending, byte[]? Journal, string[] Routes, HashSet<string> Answers, string? NodeId);
}

// Two classes run at the same time.
public sealed class SqliteReleasedDataTests(PostgreSqlServer server) : ReleasedDataTests(server, StorageProvider.Sqlite);

public sealed class PostgreSqlReleasedDataTests(PostgreSqlServer server) : ReleasedDataTests(server, StorageProvider.PostgreSql);
