using System.Text.Json.Nodes;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Backup;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using static BloomCoin.Node.Tests.Released.ReleasedNetwork;

namespace BloomCoin.Node.Tests.Released;

/// <summary>
/// Each release writes a network with a final and a pending payment, a journal, a receipt and a backup. On its store, and on the restored
/// backup, the present version must give the release's answers and go on.
/// </summary>
[Trait("Needs", "Time"), Trait("Needs", "Releases"), Trait("Needs", "PostgreSQL")]
public abstract class ReleasedDataTests(PostgreSqlServer server, StorageProvider provider)
{
    private const ulong Coin = 100_000_000;

    public static TheoryData<string> Releases => [.. ReleasedBuild.Versions];

    [Theory, MemberData(nameof(Releases))]
    public async Task The_present_version_goes_on_with_the_store_and_the_backup_of_a_release(string version)
    {
        using var network = new ReleasedNetwork(version);
        using NodeStore store = await NodeStore.Create(provider, server), restored = await NodeStore.Create(provider, server);
        var backup = network.IsFirst && store.Database is null ? null : network.PathOf("shop.backup");
        var written = await Write(network, store, backup);

        await GoOn(network, store, written);
        if (backup is null) return;
        await Succeed(restored.Database is { } database
            ? BackupTests.Run("restore", database, backup)
            : ChildProcess.Run("BloomCoin.Node", ["--restore", backup, $"--Bloom:Network={network.Definition}", .. restored.Arguments]));
        await GoOn(network, restored, written);
    }

    /// <summary>Runs only programs of the release.</summary>
    private static async Task<Written> Write(ReleasedNetwork network, NodeStore store, string? backup)
    {
        await network.Create();
        var program = await ReleasedBuild.ProgramOf(network.Version);
        string final, pending;
        await using (var sealer = await NodeProcess.Start(network.Settings(store, seals: true) with { Program = program }))
        {
            if (network.IsFirst)
                await Eventually.True("two rewards are mature", async () => (int)(await Get(sealer, "tip"))["height"]! > 8);
            final = TxidOf(await network.Run(sealer, network.Pay("final")));
            if (network.HasJournalAndReceipts)
                await File.WriteAllTextAsync(network.PathOf("receipt.json"), await network.Run(sealer, "receipt", final));
            await Stop(sealer);
        }

        await using var node = await NodeProcess.Start(network.Settings(store, seals: false) with { Program = program });
        await using (var bloom = await network.Launch(node, network.Pay("pending"))) pending = TxidOf(await bloom.Line("txid "));
        string[] routes =
        [
            "tip", "network", "blocks", "blocks/1", "mempool", $"transactions/{final}", $"transactions/{pending}",
            $"addresses/{Payee}", $"addresses/{Payee}/history", $"addresses/{Payee}/unspent",
        ];
        if (network.HasJournalAndReceipts) routes = [.. routes, $"transactions/{final}/receipt"];
        var answers = await Ask(node, routes);

        if (store.Database is null && backup is not null) await network.Run(node, "backup", backup);
        await Stop(node);
        if (store.Database is { } database)
            await Succeed(BackupTests.Run(await ReleasedBuild.PathOf(network.Version, "postgresql/backup"), database, backup!));
        var journal = network.HasJournalAndReceipts ? await File.ReadAllBytesAsync($"{network.PayerKey}.journal") : null;
        return new Written(final, pending, journal, routes, answers);
    }

    /// <summary>Runs only programs of the present version.</summary>
    private static async Task GoOn(ReleasedNetwork network, NodeStore store, Written written)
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
        await Eventually.Passes(async () => Assert.Equal(2 * Coin, await Balance(sealer)));
        if (written.Journal is { } journal)
        {
            await File.WriteAllBytesAsync($"{network.PayerKey}.journal", journal);
            Assert.Equal(written.Final, TxidOf(await Succeed(Bloom.Run(sealer, network.Pay("final")))));
            Assert.Equal(written.Pending, TxidOf(await Succeed(Bloom.Run(sealer, network.Pay("pending")))));
            Assert.Contains(written.Final, await Succeed(Bloom.Run(sealer, "verify", network.PathOf("receipt.json"), network.Definition)));
        }

        await Succeed(Bloom.Run(sealer, network.Pay("new")));
        await Eventually.Passes(async () => Assert.Equal(3 * Coin, await Balance(sealer)));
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

    private sealed record Written(string Final, string Pending, byte[]? Journal, string[] Routes, HashSet<string> Answers);
}

// Two classes run at the same time.
public sealed class SqliteReleasedDataTests(PostgreSqlServer server) : ReleasedDataTests(server, StorageProvider.Sqlite);

public sealed class PostgreSqlReleasedDataTests(PostgreSqlServer server) : ReleasedDataTests(server, StorageProvider.PostgreSql);
