using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Runs every command of <c>bloom</c> against a cluster, also through a reverse proxy and without the token, and checks exit codes and JSON.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
public sealed class EveryVerbTests(PostgreSqlServer server)
{
    private const string Address = "712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b", Stranger = "203.0.113.9";

    [Fact]
    public async Task Every_command_works_at_a_gateway()
    {
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000);
        await using var cluster = await SiloCluster.StartHosted(await server.CreateDatabase(), store =>
        {
            var sealer = network.Sealer(0, store, roundsPerSecond: 300);
            return sealer with { More = [.. sealer.More, $"--Bloom:Http:Token={NodeProcess.Token}"] };
        });
        await using var proxy = await ReverseProxy.Start(Browser.At(cluster.Gateway), "/bloom/node");
        var files = StoreFolder.Create("bloom-verbs-");

        await RunAll(arguments => Bloom.Run(cluster.Gateway, arguments), files.FullName, isOperator: true);
        File.Delete(Path.Combine(files.FullName, "verbs.key"));
        await RunAll(arguments => Bloom.RunAt($"{proxy.Address}bloom/node", token: null, arguments), files.FullName, isOperator: false);
        files.Delete(recursive: true);
    }

    private static async Task RunAll(Func<string[], Task<(int Code, string Output)>> bloom, string folder, bool isOperator)
    {
        var (key, blocks) = (Path.Combine(folder, "verbs.key"), Path.Combine(folder, "verbs.blocks"));
        await Eventually.True("there are some blocks", async () => (await bloom(["header", "1"])).Code == 0);
        using var block = JsonDocument.Parse((await bloom(["block", "1", "--json"])).Output);
        var reward = block.RootElement.GetProperty("transactions")[0].GetProperty("txid").GetString()!;
        using var closed = new ClosedPort();
        Step[] steps =
        [
            new("status", []) { HasJson = true }, new("tip", []) { HasJson = true }, new("blocks", []) { HasJson = true }, new("block", ["1"]) { HasJson = true },
            new("header", ["1"]) { HasJson = true }, new("tx", [reward]) { HasJson = true },
            new("balance", [Address]) { HasJson = true }, new("history", [Address]) { HasJson = true }, new("mempool", []) { HasJson = true }, new("phases", [], 0, 1) { HasJson = true },
            new("addresses", []) { HasJson = true, IsRestricted = true }, new("peers", []) { HasJson = true }, new("peer", [Stranger], 1) { HasJson = true, IsRestricted = true },
            new("scores", []) { HasJson = true, IsRestricted = true },
            new("ban", [Stranger, "--for", "1h"]) { IsRestricted = true }, new("bans", []) { HasJson = true, IsRestricted = true }, new("unban", [Stranger]) { IsRestricted = true },
            new("connect", [$"{closed}"], 1) { IsRestricted = true }, new("disconnect", [Stranger], 1) { IsRestricted = true },
            new("watch", ["--for", "2s"]) { HasJson = true }, new("top", ["--count", "2"]) { HasJson = true }, new("events", ["--count", "1"]) { HasJson = true },
            new("keygen", [key]), new("address", [key]) { HasJson = true }, new("request", [key, "1"]) { HasJson = true },
            new("pay", [key, Address, "1", "--dry-run"], 1), new("send", ["00"], 1),
            new("order", [key, "x"], 1), new("cancel", [key, "x"], 2),
            new("receipt", [reward], 0, 1) { HasJson = true }, new("verify", [key, "devnet"], 2),
            new("rekey", [key, key], 2), new("signers", [key, Address, "--threshold", "1", "--draft", blocks + ".json"], 1),
            new("sign", [key, key], 2), new("submit", [key], 2),
            new("export", [blocks]), new("import", [blocks]), new("backup", [blocks + ".backup"], 1) { IsRestricted = true },
            new("payments", [blocks + ".csv", "--through", "0"]),
            new("nodes", []) { HasJson = true, IsRestricted = true }, new("forget", [Stranger], 1) { IsRestricted = true },
            new("lost", [Stranger, "--yes"], 1) { IsRestricted = true },
            new("resume", ["--yes"]) { IsRestricted = true }, new("completion", ["bash"]), new("network", ["show"]) { HasJson = true },
        ];
        Assert.Equal(Verbs().Order(StringComparer.Ordinal), steps.Select(step => step.Verb).Order(StringComparer.Ordinal));   // every command is covered
        foreach (var step in steps)
        {
            if (step.IsRestricted && !isOperator)
            {
                var (code, output) = await bloom([step.Verb, .. step.Arguments]);
                Assert.Equal((2, true), (code, output.Contains("BLOOM_TOKEN", StringComparison.Ordinal)));
                continue;
            }

            if (isOperator || !step.HasJson) await Run(bloom, step, asJson: false);
            if (step.HasJson) await Run(bloom, step, asJson: true);
        }
    }

    private static async Task Run(Func<string[], Task<(int Code, string Output)>> bloom, Step step, bool asJson)
    {
        var (code, output) = await bloom([step.Verb, .. step.Arguments, .. asJson ? ["--json"] : Array.Empty<string>()]);
        Assert.True(step.Codes.Contains(code), $"{step.Verb} ended with {code}: {output}");
        if (!asJson || code != 0) return;
        var isOneObject = output.StartsWith("{\n", StringComparison.Ordinal);
        foreach (var text in isOneObject ? [output] : output.Split('\n'))
        {
            using var json = JsonDocument.Parse(text);
            Assert.Equal(JsonValueKind.Object, json.RootElement.ValueKind);
        }
    }

    private static IEnumerable<string> Verbs() => BloomCommand
        .Create(new CommandContext(new LineView(TextWriter.Null, TimeProvider.System), TextWriter.Null, TextWriter.Null))
        .Subcommands.Select(verb => verb.Name);

    private sealed record Step(string Verb, string[] Arguments, params int[] Ends)
    {
        public bool HasJson { get; init; }

        /// <summary>Whether only operators may do it.</summary>
        public bool IsRestricted { get; init; }

        public int[] Codes => Ends.Length == 0 ? [0] : Ends;
    }
}
