using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using BloomCoin.Web.Limits;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Web;

/// <summary>Callers leave at any moment of any route, stream or grain call, while the node pays.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
public sealed class DroppedRequestsTests(PostgreSqlServer server) : IStartupFilter
{
    private const string Token = "the token of the callers";
    private const int Callers = 8, RequestsEach = 400;

    private static readonly int Seed = int.TryParse(Environment.GetEnvironmentVariable("BLOOM_TEST_SEED"), out var seed) ? seed : 1;

    private int _begun, _open;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory, InlineData(StorageProvider.Sqlite), InlineData(StorageProvider.PostgreSql)]
    public async Task After_thousands_of_dropped_requests_a_node_pays_holds_nothing_and_has_logged_no_exception(StorageProvider provider)
    {
        using var store = await NodeStore.Create(provider, server);
        using var network = new OwnNetwork(1, allocation: 1_000_000_000, change: own => own with { IdleTime = 600, Quorum = 1 });
        using var lines = new NodeLines();
        var settings = network.Sealer(0, store, roundsPerSecond: 2000);
        await using var node = await HostedNode.Start(settings with
        {
            More = [.. settings.More, $"--Bloom:Http:Token={Token}"],
            Services = services => lines.AddTo(services.AddSingleton<IStartupFilter>(this)),
        });
        using var api = new NodeApi(Browser.At(node), Token, TimeProvider.System);
        using var wallet = new BloomWallet(api, network.Keys[0]);
        using var client = new ApiClient(Browser.At(node), Token);
        using var payee = PrivateKey.Generate();
        var order = new WalletOrder(Enumerable.Repeat(new Payee(payee.Address, 1), 50));
        var (first, orders) = ((await wallet.Pay("0", order, Cancellation)).Parts[0].Transaction, 1);
        var requests = ListRequests(node, await ApiDocument.Read(client), network.Keys[0].Address, first);

        var dropping = Task.WhenAll(
            Enumerable.Range(0, Callers).Select(caller => Task.Run(() => Drop(node, requests, new Random((Seed * Callers) + caller))))
                .Append(DropGrainCalls(node, network.Keys[0].Address, first.Id)));
        while (!dropping.IsCompleted && orders < 20) await wallet.Pay($"{orders++}", order, Cancellation);
        await dropping;

        Assert.InRange(_begun, Callers * RequestsEach / 3, int.MaxValue);
        await Eventually.Passes(() => Assert.Equal((0, (0, 0)), (_open, node.Services.GetRequiredService<ReadLimiter>().Count)));
        await Eventually.True("no query holds a transaction", () => HasNoTransaction(store));
        await wallet.Pay($"{orders++}", order, Cancellation);
        var rows = await api.ReadPayments(cancellation: Cancellation).ToListAsync(Cancellation);
        Assert.Equal(orders * order.Payees.Count, rows.Count(row => row.Payee == payee.Address));
        if (provider == StorageProvider.Sqlite) Assert.NotEmpty(await client.GetBytes("backup"));
        Assert.True(lines.Traces.IsEmpty, string.Join('\n', lines.Traces.DistinctBy(trace => trace[^Math.Min(trace.Length, 600)..])));
    }

    /// <summary>Counts the requests. Streams and waits give their places back when the response is complete.</summary>
    Action<IApplicationBuilder> IStartupFilter.Configure(Action<IApplicationBuilder> next) => application => next(application.Use(
        (context, run) =>
        {
            Interlocked.Increment(ref _begun);
            Interlocked.Increment(ref _open);
            context.Response.OnCompleted(() => Task.FromResult(Interlocked.Decrement(ref _open)));
            return run(context);
        }));

    /// <summary>Lists all routes that the node has mapped, and its queries with each parameter, about an address with a history.</summary>
    private static byte[][] ListRequests(HostedNode node, ApiDocument document, Hash256 address, Transaction paid)
    {
        var queries =
            from operation in document.Operations
            where operation.Method == "get"
            from optional in operation.Parameters.Where(one => !one.IsRequired).Select(one => one.Name).Append("")
            let path = operation.Parameters.Aggregate(operation.Path, (text, one) => text.Replace($"{{{one.Name}}}", ValueOf(one)))
            let query = operation.Parameters.Where(one => !one.IsInPath && (one.IsRequired || one.Name == optional))
            select $"GET {path}?{string.Join('&', query.Select(one => $"{one.Name}={ValueOf(one)}"))}";
        var hex = Convert.ToHexString(paid.Bytes.Span);
        return
        [
            .. RouteList.Of(node.Services).Concat(queries).Append($"GET /live/{address}")
                .Select(route => Write(route, route.StartsWith("POST", StringComparison.Ordinal) ? "{}" : "")),
            Write("POST /api/v1/transactions", $$"""{"hex":"{{hex}}"}"""),
            Write("POST /api/v1/transactions/batch", $$"""{"hex":["{{hex}}"]}"""),
        ];

        string ValueOf(ApiDocument.Parameter parameter) =>
            parameter.Name switch { "address" => $"{address}", "txid" => $"{paid.Id}", "wait" => "1", _ => parameter.Valid };

        static byte[] Write(string route, string body) => Encoding.ASCII.GetBytes(
            $"{route} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {Token}\r\nContent-Length: {body.Length}\r\n"
            + $"{(body == "" ? "" : "Content-Type: application/json\r\n")}\r\n{body}");
    }

    /// <summary>Leaves within the request, right after it, a few milliseconds later, or at the first byte of the answer.</summary>
    private static async Task Drop(HostedNode node, byte[][] requests, Random random)
    {
        for (var count = 0; count < RequestsEach; count++)
        {
            var (request, moment) = (requests[random.Next(requests.Length)], random.Next(8));
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(IPEndPoint.Parse($"{node.Ports.HttpEndpoint}"), Cancellation);
            await socket.SendAsync(request.AsMemory(0, request.Length - (moment == 0 ? random.Next(1, 5) : 0)), Cancellation);
            if (moment > 1)
            {
                using var end = new CancellationTokenSource(TimeSpan.FromMilliseconds(moment < 6 ? moment - 1 : 100), TimeProvider.System);
                Task answer = socket.ReceiveAsync(new byte[1], end.Token).AsTask();
                await answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (random.Next(2) == 0) socket.Close(timeout: 0);   // a reset
        }
    }

    /// <summary>Disconnects an Orleans client as soon as the first of its calls is answered.</summary>
    private static async Task DropGrainCalls(HostedNode node, Hash256 address, Hash256 txid)
    {
        await using var client = await ConnectedClient.To(node.Ports.ClientAddress);
        var ledger = client.Grains.GetGrain<ILedgerGrain>(0);
        var calls = Enumerable.Range(0, 250).SelectMany(_ => (Task[])
            [ledger.FindTransaction(txid), ledger.GetBalance(address), ledger.GetHistory(address, null, 10), ledger.GetBlockAt(1)])
            .ToList();
        calls.ForEach(call => call.Ignore());
        await Task.WhenAny(calls);
    }

    private static async Task<bool> HasNoTransaction(NodeStore store)
    {
        const string Open = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND state LIKE 'idle in transaction%'";
        if (store.Database is { } database) return await Sql.Run(database, Open) is null;

        // A reader with an old snapshot keeps the end of the log from being copied.
        await using var connection = new SqliteConnection($"Data Source={Path.Combine(store.Directory, "chain.db")};Pooling=false");
        await connection.OpenAsync(Cancellation);
        await using var checkpoint = new SqliteCommand("PRAGMA wal_checkpoint(PASSIVE)", connection);
        await using var row = await checkpoint.ExecuteReaderAsync(Cancellation);
        return await row.ReadAsync(Cancellation) && row.GetInt32(0) == 0 && row.GetInt32(1) == row.GetInt32(2);
    }
}
