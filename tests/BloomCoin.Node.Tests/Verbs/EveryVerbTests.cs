using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Observability;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using Npgsql;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Runs every command of <c>bloom</c> against a cluster, also through a reverse proxy and without the token, and checks exit codes and JSON.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection(SiloCluster.OneAtATime)]
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Needs", "Curl")]
public sealed class EveryVerbTests
{
    private const string Address = "712c8d5eac95a29dcff0c000690d37ba7457f2e71b5e9f496a15131de618292b", Stranger = "203.0.113.9", Gossip = "--Bloom:Gossip:Interval=00:00:00.500";

    [Fact]
    public async Task With_a_gateway_of_the_cluster_that_dev_starts()
    {
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000);
        await using var cluster = await LocalCluster.Start(
            "--dashboard", $"--Bloom:Http:Token={NodeProcess.Token}", $"--Bloom:Network={network.Network}", $"--Bloom:Mining:KeyFile={network.KeyPath(0)}",
            "--Bloom:Mining:RoundsPerSecond=300", Gossip);
        var files = StoreFolder.Create("bloom-verbs-");
        await RunAll(arguments => Bloom.RunAt(cluster.HttpAddress("gateway-1"), NodeProcess.Token, arguments), files.FullName, isOperator: true);
        File.Delete(Path.Combine(files.FullName, "verbs.key"));
        await using (var proxy = await ReverseProxy.Start(new Uri($"http://{cluster.HttpAddress("gateway-1")}"), "/bloom/node"))
            await RunAll(arguments => Bloom.RunAt(new Uri(proxy.Address, "bloom/node").ToString(), token: null, arguments), files.FullName, isOperator: false);
        files.Delete(recursive: true);
        Assert.Equal((4, 2), await Seen());
        await OnePaymentIsOneTrace(cluster, network);

        await cluster.Do("kill", "gateway-1");
        Assert.Contains(await cluster.Do("status"), line => line.StartsWith("gateway-1 ", StringComparison.Ordinal) && line.Contains("stopped", StringComparison.Ordinal));
        await Eventually.True("the other silos have declared it dead", async () => await Seen() == (3, 1));
        await cluster.Do("start", "gateway-1");
        await Eventually.True("the silo is back", async () => await Seen() == (4, 2));
        await NeedsAPassword(cluster.DatabaseAddress);

        await cluster.Do("kill", "postgres");
        await Eventually.True("the silos report the missing database", async () => (await cluster.Do("status")).Any(line => line.StartsWith("compute-1 is not ready: ", StringComparison.Ordinal)));
        await cluster.Do("start", "postgres");
        await Eventually.True("the silos are ready again", async () => !(await cluster.Do("status")).Any(line => line.Contains("not ready", StringComparison.Ordinal)));
        Assert.Equal(0, await cluster.Interrupt());

        async Task<(int Silos, int Gateways)> Seen()
        {
            var status = await VerbOutput.JsonAt(cluster.HttpAddress("gateway-2"), "status");
            var (silos, gateways) = (Names(status, "silos"), Names(status, "gateways"));
            Assert.Subset(silos, gateways);
            return (silos.Count, gateways.Count);
        }
    }

    /// <summary>Pays as a backend does that has a trace of its own, and reads this trace from the dashboard.</summary>
    private static async Task OnePaymentIsOneTrace(LocalCluster cluster, OwnNetwork network)
    {
        var (key, trace) = (network.Keys[0], ActivityTraceId.CreateRandom().ToString());
        var coin = new OutPoint(ChainParameters.Sealed(network.Definition).GenesisTransaction!.Id, 0);
        var hex = Convert.ToHexString(key.Sign(Transaction.Create([new(coin, default)], [new(1_000, key.Address)])).Bytes.Span);
        using var http = new HttpClient { DefaultRequestHeaders = { { "traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01" }, { "Authorization", $"Bearer {NodeProcess.Token}" } } };
        using var answer = await http.PostAsJsonAsync($"http://{cluster.HttpAddress("gateway-1")}/api/v1/transactions", new { hex });
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);

        using var dashboard = new AspireDashboard(cluster.DashboardLogin);
        (string Silo, string Name)[] steps =
        [
            ("gateway-1", "POST /api/v1/transactions"), ("compute", "bloom.payment.store"), ("compute", "bloom.store Mempool.Change"),
            ("gateway-1", "bloom.transactions.announce"), ("gateway-2", "bloom.transactions.announce"), ("compute", "bloom.miner.seal"),
            ("compute", "bloom.store Chain.Append"), ("gateway-1", "bloom.tip.announce"), ("gateway-2", "bloom.tip.announce"), ("compute", "bloom.payment.confirm"),
            ("compute", "bloom.payment.final"),
        ];
        foreach (var (silo, name) in steps)
        {
            await Eventually.True($"the trace has {name} of {silo}", async () =>
                (await dashboard.SpansOf(trace)).Exists(span => span.Name == name && span.Silo.StartsWith(silo, StringComparison.Ordinal)));
        }

        await Eventually.True("the trace has its line of the log", async () => (await dashboard.LogOf(trace)).Contains("sealed block", StringComparison.Ordinal));
    }

    /// <summary>Any user of the machine can connect to the port.</summary>
    private static async Task NeedsAPassword(string server)
    {
        var end = IPEndPoint.Parse(server);
        await using var source = NpgsqlDataSource.Create($"Host={end.Address};Port={end.Port};Username=postgres;Database=postgres;Passfile=/dev/null");
        await Assert.ThrowsAnyAsync<NpgsqlException>(async () => await source.OpenConnectionAsync());
        await using var guessing = NpgsqlDataSource.Create($"Host={end.Address};Port={end.Port};Username=postgres;Database=postgres;Password=postgres");
        Assert.Equal("28P01", (await Assert.ThrowsAsync<PostgresException>(async () => await guessing.OpenConnectionAsync())).SqlState);
    }

    private static HashSet<string> Names(JsonElement status, string what) =>
        [.. status.GetProperty(what).EnumerateArray().Select(one => one.GetProperty("name").GetString()!)];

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
            new("receipt", [reward], 0, 1) { HasJson = true }, new("verify", [key, "devnet"], 2),
            new("export", [blocks]), new("import", [blocks]), new("backup", [blocks + ".backup"], 1) { IsRestricted = true },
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
