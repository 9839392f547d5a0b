using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Node.Tests.Web;

/// <summary>What requests wait for, and how they end when the node stops.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class WaitingRequestTests
{
    private const string StalledImport =
        "POST /api/v1/blocks HTTP/1.1\r\nContent-Type: application/octet-stream\r\nContent-Length: 100\r\n";

    [Fact]
    public async Task A_request_waits_for_a_payment_that_the_node_has_not_seen_yet()
    {
        await using var network = new RelayedNetwork(nodes: 1);
        await network.Start(0);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{network[0].Ports.HttpEndpoint}/api/v1/") };
        await Eventually.True("a request that came before its payment is told that the payment is final", async () =>
        {
            var payment = network.Rivals().X;
            var early = FinalityJudge.Ask(network[0], $"transactions/{payment.Id}?wait=8", ApiJson.Default.FoundTransactionFacts);
            using var expired = await http.GetAsync(new Uri($"transactions/{payment.Id}?wait=1", UriKind.Relative));
            Assert.Equal(HttpStatusCode.NotFound, expired.StatusCode);   // on which a wallet submits the payment again
            return !early.IsCompleted && await network.Submit(0, payment) && await early is { Block.Confirmations.Final: true };
        });
    }

    [Theory]
    [InlineData("GET /api/v1/transactions/{0}?wait=8 HTTP/1.1\r\n")]
    [InlineData(StalledImport)]
    public async Task A_node_that_stops_tells_a_waiting_request_to_come_again(string request)
    {
        using var store = NodeStore.Sqlite();
        var arrival = new Arrival();
        await using var node = await HostedNode.Start(new NodeSettings(store)
        {
            More = [$"--Bloom:Http:Token={NodeProcess.Token}"],
            Services = services => services.AddSingleton<IStartupFilter>(arrival),
        });
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPEndPoint.Parse(node.Ports.HttpEndpoint));
        await socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"{request.Replace("{0}", new string('7', 64))}Host: localhost\r\nAuthorization: Bearer {NodeProcess.Token}\r\n\r\n"));
        await arrival.Task.WaitAsync(Eventually.Limit);

        node.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        using var answer = new StreamReader(socket.GetStream());
        var lines = new List<string>();
        while (await answer.ReadLineAsync().WaitAsync(Eventually.Limit) is { } line)
        {
            lines.Add(line);
            if (line.StartsWith('{')) break;
        }

        Assert.Equal("HTTP/1.1 503 Service Unavailable", lines[0]);
        Assert.Contains("Retry-After: 2", lines);
        Assert.Contains("the node is stopping; repeat the request", lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_stops_completes_a_backup_and_a_statement_after_it_has_ended_the_other_requests()
    {
        using var store = NodeStore.Sqlite();
        using var network = new OwnNetwork(sealers: 1, allocation: ShopNode.Coin);
        var gate = new FileGate();
        var node = await HostedNode.Start(new NodeSettings(store, network.Network)
        {
            More = [$"--Bloom:Http:Token={NodeProcess.Token}"],
            Services = services => services.AddSingleton<IStartupFilter>(gate),
        });
        using var api = new ApiClient(Browser.At(node), NodeProcess.Token);
        using var import = new TcpClient();
        Task<byte[]> backup, statement;
        await using (node)
        {
            (backup, statement) = (api.GetBytes("backup"), api.GetBytes($"addresses/{network.Keys[0].Address}/statement.csv"));
            await import.ConnectAsync(IPEndPoint.Parse(node.Ports.HttpEndpoint));
            await import.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
                $"{StalledImport}Host: localhost\r\nAuthorization: Bearer {NodeProcess.Token}\r\n\r\n"));
            await Eventually.True("the requests have arrived", () => gate.Arrived == 3);
        }

        Assert.Equal(0, (await BackupLabel.Read(new MemoryStream(await backup), Stream.Null)).Height);
        Assert.Contains(",allocation,", Encoding.UTF8.GetString(await statement), StringComparison.Ordinal);
    }

    /// <summary>Holds the reads of the API until a POST has ended.</summary>
    private sealed class FileGate : IStartupFilter
    {
        private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _arrived;

        public int Arrived => Volatile.Read(ref _arrived);

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => application =>
            next(application.Use(async (context, rest) =>
            {
                var isApi = context.Request.Path.StartsWithSegments("/api", StringComparison.Ordinal);
                if (isApi) Interlocked.Increment(ref _arrived);
                if (isApi && context.Request.Method == "GET") await _open.Task;
                await rest(context);
                if (isApi) _open.TrySetResult();
            }));
    }

    /// <summary>Completes when the server has a request for the API.</summary>
    private sealed class Arrival() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => application =>
            next(application.Use((context, rest) =>
            {
                if (context.Request.Path.StartsWithSegments("/api", StringComparison.Ordinal)) TrySetResult();
                return rest(context);
            }));
    }
}
