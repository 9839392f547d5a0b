using System.Net;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Network;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Relay;
using BloomCoin.Node.Tests.Web;
using Npgsql;

namespace BloomCoin.Node.Tests;

/// <summary>A node whose database becomes unavailable and returns.</summary>
[Trait("Needs", "Time")]
[Collection(Waiting.Second)]
public sealed class OutageTests(PostgreSqlServer server)
{
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(6);
    private const int Payers = 60;
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    [Fact, Trait("Needs", "PostgreSQL")]   // /health/ready depends on the store, /health/live does not
    public async Task A_node_without_its_database_is_live_but_not_ready()
    {
        var database = new NpgsqlConnectionStringBuilder(await server.CreateDatabase());
        using var proxy = new CountingProxy(database.Port);
        (database.Host, database.Port) = ("127.0.0.1", proxy.Port);
        using var store = NodeStore.PostgreSql(database.ToString());
        await using var node = await HostedNode.Start(new NodeSettings(store));

        proxy.Cut();
        await BecomesReady(node, HttpStatusCode.ServiceUnavailable);
        await Eventually.Passes(async () =>   // on a busy machine, the probe's own time limit can come first
        {
            var (code, lines) = await ChildProcess.Run("BloomCoin.Node", ["--health", .. node.Ports.Arguments]);
            Assert.Equal(1, code);
            var reason = $"not ready: the database does not answer: Failed to connect to 127.0.0.1:{proxy.Port}";
            Assert.StartsWith(reason, lines, StringComparison.Ordinal);
        });
        using var stranger = new HttpClient { DefaultRequestHeaders = { { "X-Forwarded-For", "203.0.113.5" } } };
        var address = ChainParameters.Devnet.Definition!.Sealers[0];
        foreach (var path in (string[])["health/ready", "api/v1/status", "api/v1/sync", $"api/v1/addresses/{address}"])
        {
            using var answer = await stranger.GetAsync(new Uri($"http://{node.Ports.HttpEndpoint}/{path}"));
            var text = await answer.Content.ReadAsStringAsync();
            Assert.Contains("database", text, StringComparison.Ordinal);
            Assert.DoesNotContain($"127.0.0.1:{proxy.Port}", text, StringComparison.Ordinal);
        }

        await StaysLiveAndUnready(node);

        proxy.Mend();
        await BecomesReady(node, HttpStatusCode.OK);
    }

    [Fact]   // Npgsql waits for a server that hangs even when a call is cancelled, so nothing may wait for Npgsql
    [Trait("Needs", "PostgreSQL")]
    public async Task While_the_database_hangs_the_node_answers_from_memory_and_names_the_reason()
    {
        await using var database = PostgreSqlServer.Own();
        var address = new NpgsqlConnectionStringBuilder(await database.CreateDatabase());
        using var nobody = new ClosedPort();
        address.Host = $"{address.Host}:{address.Port},{nobody}";
        using var store = NodeStore.PostgreSql(address.ToString());
        await using var node = await HostedNode.Start(new NodeSettings(store));
        using var api = new ApiClient(new Uri($"http://{node.Ports.HttpEndpoint}"));
        await api.Get("status", ApiJson.Default.StatusFacts);   // a mempool that is still loading has nothing in memory

        await database.Pause();
        await BecomesReady(node, HttpStatusCode.ServiceUnavailable);
        var status = await api.Get("status", ApiJson.Default.StatusFacts);
        Assert.Equal(["the database does not answer within 3 s"], status.Health!.Reasons);
        Assert.Single(status.Silos);
        Assert.Equal(status.Hash, (await api.Get("tip", ApiJson.Default.TipFacts)).Hash);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await node.Health("ready"));
        Assert.Contains("Unhealthy; the database does not answer within 3 s", (await Bloom.Run(node, "status")).Line, StringComparison.Ordinal);

        await database.Continue();
        await BecomesReady(node, HttpStatusCode.OK);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_forgotten_session_that_holds_the_tip_is_named_by_the_status()
    {
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        await using var node = await HostedNode.Start(new NodeSettings(store));
        await using var forgotten = new NpgsqlConnection(database + ";Application Name=psql");
        await forgotten.OpenAsync();
        await using var transaction = await forgotten.BeginTransactionAsync();
        await using (var hold = new NpgsqlCommand("SELECT * FROM tip FOR UPDATE", forgotten)) await hold.ExecuteNonQueryAsync();

        await BecomesReady(node, HttpStatusCode.ServiceUnavailable);
        var (_, status) = await Bloom.Run(node, "status");
        Assert.Contains($"holds the chain's tip: end it with SELECT pg_terminate_backend({forgotten.ProcessID})", status, StringComparison.Ordinal);

        await transaction.RollbackAsync();
        await BecomesReady(node, HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_node_whose_data_folder_was_deleted_says_so()
    {
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(new NodeSettings(store));
        foreach (var file in Directory.GetFiles(store.Directory)) File.Delete(file);

        await BecomesReady(node, HttpStatusCode.ServiceUnavailable);
        Assert.Contains("the database was deleted or replaced while the node runs", (await Bloom.Run(node, "status")).Line, StringComparison.Ordinal);
    }

    [Fact]   // clients repeat a payment that was refused, so the calls of an outage could keep the mempool busy long after it
    [Trait("Needs", "PostgreSQL")]
    public async Task Payments_are_refused_with_a_reason_while_the_database_hangs_and_accepted_after_it()
    {
        await using var database = new PostgreSqlServer();
        using var store = NodeStore.PostgreSql(await database.CreateDatabase());
        await using var node = await HostedNode.Start(new NodeSettings(store) { More = ["--Bloom:Http:RequestsPerSecond=100000"] });
        await using (var connection = await Bloom.Connect(node)) await Bloom.Import(connection.Node, ReferenceChain.File);
        using var api = new ApiClient(new Uri($"http://{node.Ports.HttpEndpoint}"));
        Assert.Equal(0, await PayUntilAccepted(api, 0, () => { }));

        await database.Pause();
        var refusals = 0;
        var payments = Enumerable.Range(1, Payers).Select(number => PayUntilAccepted(api, number, () => Interlocked.Increment(ref refusals))).ToList();
        await Eventually.True("each payment was refused twice on average", () => Volatile.Read(ref refusals) >= 2 * Payers);
        await database.Continue();

        var start = TimeProvider.System.GetTimestamp();
        var repeated = await Task.WhenAll(payments);
        var passed = TimeProvider.System.GetElapsedTime(start);
        Report.Line($"{Payers} payments were refused {repeated.Sum()} times, and all accepted {passed.TotalSeconds:0.0} s after the database was back");
    }

    /// <summary>Submits a payment until it is accepted, as often as the node says.</summary>
    /// <returns>How often it was refused.</returns>
    private static async Task<int> PayUntilAccepted(ApiClient api, int number, Action onRefusal)
    {
        var payment = new SignedTransaction(Convert.ToHexString(ReferenceOwners.Pay(number).Bytes.Span));
        for (var refusals = 0; ; refusals++)
        {
            using var answer = await api.Send(HttpMethod.Post, "transactions", JsonContent.Create(payment, ApiJson.Default.SignedTransaction));
            if (answer.IsSuccessStatusCode) return refusals;
            Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
            Assert.NotNull((await answer.Content.ReadFromJsonAsync(ApiJson.Default.ProblemFacts))!.Detail);
            onRefusal();
            await Task.Delay(answer.Headers.RetryAfter!.Delta!.Value, TimeProvider.System);
        }
    }

    /// <summary>Longer than the interval in which the silo reads and updates the membership table.</summary>
    private static async Task StaysLiveAndUnready(TestNode node)
    {
        using var timer = new PeriodicTimer(Period, TimeProvider.System);
        for (var passed = TimeSpan.Zero; passed < Outage && await timer.WaitForNextTickAsync(); passed += Period)
        {
            Assert.Equal(HttpStatusCode.OK, await node.Health("live"));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await node.Health("ready"));
        }
    }

    private static async Task BecomesReady(TestNode node, HttpStatusCode expected)
    {
        var start = TimeProvider.System.GetTimestamp();
        await Eventually.True($"/health/ready answers {expected}", async () => await node.Health("ready") == expected);
        Report.Line($"/health/ready answers {expected} after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.00} s");
    }
}
