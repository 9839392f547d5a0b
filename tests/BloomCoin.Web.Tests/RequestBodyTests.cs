using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Testing;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace BloomCoin.Web.Tests;

/// <summary>Bodies in chunks, and uploads that break off, on every route that has a body.</summary>
public sealed class RequestBodyTests : ITransactionsClient, IAsyncLifetime
{
    private const string Token = "the token of these tests";

    private NodeServer _node = null!;

    private IEnumerable<RouteEndpoint> Routes => _node.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        .Where(route => route.Metadata.GetMetadata<IAcceptsMetadata>() is not null);

    public async ValueTask InitializeAsync()
    {
        var node = SilentNode.Make();
        node.Transactions = this;
        _node = await NodeServer.Start(node.Client, Token, hasDashboard: false);
    }

    public ValueTask DisposeAsync()
    {
        _node.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory, InlineData(null), InlineData(1), InlineData(1000), InlineData(16 * 1024)]
    public async Task The_limit_of_a_route_counts_the_content_and_not_the_chunks(int? chunk)
    {
        var limited = Routes.Where(route => LimitOf(route) is not null && (chunk != 1 || LimitOf(route) < 1 << 20)).ToList();
        Assert.Contains(limited, route => route.RoutePattern.RawText == "/api/v1/transactions");
        foreach (var route in limited)
        {
            var (path, limit) = (route.RoutePattern.RawText, (int)LimitOf(route)!);
            var usual = await Post(route, length: 2, chunk: null);
            Assert.NotEqual(413, usual);
            Assert.Equal((path, usual, 413), (path, await Post(route, limit, chunk), await Post(route, limit + 1, chunk)));
        }
    }

    /// <summary>A proxy that cannot finish writing a request counts that as a failure of the node.</summary>
    [Theory, InlineData("/api/v1/payees", "", 413), InlineData("/api/v1/bans", "", 403), InlineData("/api/v1/nothing", "", 404)]
    [InlineData("/api/v1/transactions", "Bloom-Network: 00000000\r\n", 421)]
    public async Task The_connection_outlasts_a_refused_body_that_is_too_long(string path, string headers, int status)
    {
        const int Length = 32 << 20;   // more than any limit of a route, and than that of Kestrel
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(_node.Address).Port);
        await Send(socket, $"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n{headers}"
            + $"Content-Length: {Length}\r\n\r\n");
        await new NetworkStream(socket).WriteAsync(new byte[Length], TestContext.Current.CancellationToken);
        Assert.Equal(status, await ReadStatus(socket));
    }

    [Fact]   // the node discards the rest for only 5 s, so the body is small, and a second request shows that the connection lasts
    public async Task The_connection_outlasts_chunks_that_are_far_too_long()
    {
        var route = Routes.Single(route => route.RoutePattern.RawText == "/api/v1/payees");
        var body = MakeBody(length: 4 * (int)LimitOf(route)!, chunk: 64 << 10);
        using var socket = await Begin(route, "Transfer-Encoding: chunked");
        await new NetworkStream(socket).WriteAsync(body, TestContext.Current.CancellationToken);
        await Send(socket, "GET /api/v1/nothing HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
        using var answers = new StreamReader(new NetworkStream(socket));
        Assert.Matches("(?s)^HTTP/1.1 413 .*HTTP/1.1 404 ", await answers.ReadToEndAsync().WaitAsync(Eventually.Limit));
    }

    [Fact]
    public void The_framing_of_a_body_is_bounded_by_the_time_limit_of_its_route() => Assert.DoesNotContain(
        Routes, route => LimitOf(route) is not null && route.Metadata.GetMetadata<DisableRequestTimeoutAttribute>() is not null);

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public async Task An_upload_that_breaks_off_is_no_fault_of_the_node(bool isChunked, bool isReset)
    {
        Assert.True(Routes.Count() >= 7);
        foreach (var route in Routes.SelectMany(route => Enumerable.Repeat(route, 10)))
        {
            using var socket = await Begin(
                route, $"Expect: 100-continue\r\n{(isChunked ? "Transfer-Encoding: chunked" : "Content-Length: 100")}");
            Assert.Equal(100, await ReadStatus(socket));   // the node has begun to read the body
            await Send(socket, isChunked ? "64\r\n{ " : "{ ");
            await Post(Routes.Single(other => other.RoutePattern.RawText == "/api/v1/payees"), length: 2, chunk: null);   // lets it read
            if (isReset) socket.Close(timeout: 0);
        }

        await _node.Services.GetRequiredService<IHost>().StopAsync(TestContext.Current.CancellationToken);   // waits for the requests
        Assert.Empty(_node.Log.Where(line => !line.StartsWith("Information", StringComparison.Ordinal)).Distinct());
    }

    [Fact]
    public async Task An_upload_that_takes_too_long_is_no_fault_of_the_node()
    {
        _node.Services.GetRequiredService<IOptionsMonitor<RequestTimeoutOptions>>().CurrentValue.DefaultPolicy =
            new() { Timeout = TimeSpan.FromMilliseconds(200) };
        using var socket = await Begin(Routes.Single(route => route.RoutePattern.RawText == "/api/v1/payees"), "Content-Length: 100000");
        await Send(socket, new string(' ', 50_000));   // too much for Kestrel to call the upload too slow by itself
        Assert.Equal(408, await ReadStatus(socket));
        Assert.DoesNotContain(_node.Log, line => line.Contains("unavailable", StringComparison.Ordinal));
    }

    Task<SubmitReport> ITransactionsClient.Submit(TransactionBatch transactions, CancellationToken cancellation) =>
        Task.FromResult(new SubmitReport([new(default(Hash256), SubmitOutcome.Accepted, 0, "")]));

    private static long? LimitOf(RouteEndpoint route) => route.Metadata.GetMetadata<IRequestSizeLimitMetadata>()?.MaxRequestBodySize;

    private static Task Send(Socket socket, string text) => new NetworkStream(socket).WriteAsync(Encoding.ASCII.GetBytes(text)).AsTask();

    private static byte[] MakeBody(int length, int? chunk)
    {
        var content = Encoding.ASCII.GetBytes($"{{{new string(' ', length - 2)}}}");
        if (chunk is not { } size) return content;
        using var body = new MemoryStream();
        foreach (var part in content.Chunk(size))
        {
            body.Write(Encoding.ASCII.GetBytes($"{part.Length:x}\r\n"));
            body.Write(part);
            body.Write("\r\n"u8);
        }

        body.Write("0\r\n\r\n"u8);
        return body.ToArray();
    }

    private static async Task<int> ReadStatus(Socket socket)
    {
        using var answer = new StreamReader(new NetworkStream(socket));
        return int.Parse((await answer.ReadLineAsync().WaitAsync(Eventually.Limit))!.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    /// <summary>Sends an empty JSON object of a length, and returns the status.</summary>
    private async Task<int> Post(RouteEndpoint route, int length, int? chunk)
    {
        // The body is ready before the request begins, because the node closes a connection on which none arrives for 5 s.
        var body = chunk is null && length > LimitOf(route) ? [] : MakeBody(length, chunk);   // such a length is refused at once
        using var socket = await Begin(route, chunk is null ? $"Content-Length: {length}" : "Transfer-Encoding: chunked");
        await new NetworkStream(socket).WriteAsync(body, TestContext.Current.CancellationToken);
        return await ReadStatus(socket);
    }

    private async Task<Socket> Begin(RouteEndpoint route, string headers)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(_node.Address).Port);
        await Send(socket, $"POST {route.RoutePattern.RawText} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {Token}\r\n"
            + $"Content-Type: {route.Metadata.GetMetadata<IAcceptsMetadata>()!.ContentTypes[0]}\r\n{headers}\r\n\r\n");
        return socket;
    }
}
