using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Observability;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using Npgsql;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary><c>./dev cluster</c> with Aspire's dashboard and a network of the user's own.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection(SiloCluster.OneAtATime)]
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Needs", "Curl"), Trait("Part", "Shipping")]
public sealed class LocalClusterTests
{
    [Fact]
    public async Task It_traces_a_payment_and_survives_a_killed_gateway_and_database()
    {
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000);
        await using var cluster = await LocalCluster.Start(
            "--dashboard", $"--Bloom:Http:Token={NodeProcess.Token}", $"--Bloom:Network={network.Network}",
            $"--Bloom:Mining:KeyFile={network.KeyPath(0)}", "--Bloom:Mining:RoundsPerSecond=300");
        await Eventually.Passes(async () => Assert.Equal((4, 2), await Seen()));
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
        var (key, trace, left) = (network.Keys[0], "", 1_000_000ul);
        var coin = new OutPoint(ChainParameters.Sealed(network.Definition).GenesisTransaction!.Id, 0);
        using var dashboard = new AspireDashboard(cluster.DashboardLogin);

        // A gateway gets payments pushed only from a moment after its first peer has come.
        await cluster.Do("peers", "10");
        await Eventually.True("both gateways announce a payment", async () =>
        {
            await Pay();
            await Eventually.True("both gateways announce its block", () => AreAllIn("bloom.tip.announce"));
            return await AreAllIn("bloom.transactions.announce");
        });
        await cluster.Do("peers", "0");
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

        async Task<bool> AreAllIn(string name) =>
            (await dashboard.SpansOf(trace)).Where(span => span.Name == name).DistinctBy(span => span.Silo).Count() >= 2;

        async Task Pay()
        {
            var payment = key.Sign(Transaction.Create([new(coin, default)], [new(left -= 1_000, key.Address)]));
            (coin, trace) = (new(payment.Id, 0), ActivityTraceId.CreateRandom().ToString());
            using var http = new HttpClient();
            http.DefaultRequestHeaders.Add("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01");
            http.DefaultRequestHeaders.Add("Authorization", $"Bearer {NodeProcess.Token}");
            var hex = Convert.ToHexString(payment.Bytes.Span);
            using var answer = await http.PostAsJsonAsync($"http://{cluster.HttpAddress("gateway-1")}/api/v1/transactions", new { hex });
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }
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
}
