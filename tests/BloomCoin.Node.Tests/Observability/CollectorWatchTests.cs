using System.Net.Sockets;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>The causes for which a collector gets nothing, and how often the node logs them.</summary>
public sealed class CollectorWatchTests : IDisposable
{
    private readonly NodeLines _lines = new();
    private readonly FakeTimeProvider _time = new();
    private readonly CollectorWatch _watch;
    private readonly HttpClient _exporter;

    public CollectorWatchTests()
    {
        _watch = new CollectorWatch("traces", () => new HttpClient { Timeout = Eventually.Limit }, () => _lines, _time);
        _exporter = _watch.CreateExporterClient();
    }

    [Theory, InlineData(404, "text/plain", "it answers 404 NotFound"), InlineData(200, "text/html", "it answers with a web page")]
    public async Task A_wrong_path_is_named_without_the_secrets_of_the_address(int status, string type, string cause)
    {
        await using var collector = await Collector.Start();
        collector.Refusal = answer =>
        {
            (answer.StatusCode, answer.ContentType) = (status, type);
            return Task.CompletedTask;
        };

        await Send($"{collector.Address.Replace("//", "//user:secret@", StringComparison.Ordinal)}/wrong?key=secret");

        Assert.True(_lines.Says($"The collector at {collector.Address}/wrong does not take the traces, which are dropped: {cause}."));
        Assert.False(_lines.Says("secret"));
    }

    [Fact]
    public async Task A_closed_port_is_named_once()
    {
        using var closed = new ClosedPort();
        for (var batch = 0; batch < 2; batch++, _time.Advance(CollectorWatch.Pause))
            await Assert.ThrowsAsync<HttpRequestException>(() => Send($"http://{closed}/"));

        Assert.Equal(1, _lines.Count($"[1081] The collector at http://{closed}/ does not take"));
        Assert.True(_lines.Says("refused"));
    }

    [Fact]
    public async Task A_connection_that_is_reset_as_it_opens_is_named()
    {
        using var reset = new Reset();
        using var watch = new CollectorWatch("traces", () => new HttpClient(reset), () => _lines, _time);
        using var exporter = watch.CreateExporterClient();

        await Assert.ThrowsAsync<SocketException>(() => exporter.GetAsync(new Uri("http://127.0.0.1/")));

        Assert.True(_lines.Says("does not take the traces, which are dropped: reset."));
    }

    [Fact]
    public async Task A_refusal_of_gRPC_after_the_body_is_named()
    {
        await using var collector = await Collector.Start(HttpProtocols.Http2);
        collector.Refusal = async answer =>
        {
            await answer.Body.WriteAsync(new byte[5]);
            answer.AppendTrailer("grpc-status", "12");
        };
        (_exporter.DefaultRequestVersion, _exporter.DefaultVersionPolicy) = (new(2, 0), HttpVersionPolicy.RequestVersionExact);

        await Send(collector.Address);

        Assert.True(_lines.Says("it answers with gRPC status 12."));
    }

    [Fact]
    public async Task A_collector_that_refuses_every_other_batch_gets_a_warning_every_five_minutes()
    {
        await using var collector = await Collector.Start();
        for (var batch = 0; batch < 24; batch++, _time.Advance(TimeSpan.FromSeconds(30)))
        {
            collector.Refusal = batch % 2 == 1 ? null : answer => Task.FromResult(answer.StatusCode = 503);
            await Send(collector.Address);
        }

        Assert.Equal((3, 3), (_lines.Count("[1081]"), _lines.Count("[1082]")));
    }

    public void Dispose()
    {
        _exporter.Dispose();
        _watch.Dispose();
        _lines.Dispose();
    }

    private async Task Send(string address)
    {
        using var batch = new ByteArrayContent([1]);
        using var answer = await _exporter.PostAsync(new Uri(address), batch);
    }

    /// <summary>Fails as the handler of HttpClient does, which does not wrap this exception.</summary>
    private sealed class Reset : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw new SocketException((int)SocketError.NotConnected, "reset");
    }
}
