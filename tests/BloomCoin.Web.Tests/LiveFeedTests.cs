using BloomCoin.Chain;
using BloomCoin.Web.Api;
using BloomCoin.Web.Live;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class LiveFeedTests : IAsyncDisposable
{
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(250), Long = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly SilentNode _node = SilentNode.Make();
    private readonly PendingTransactions _mempool;
    private readonly Checks _health = new();
    private readonly LiveFeed _feed;

    public LiveFeedTests()
    {
        _mempool = new PendingTransactions(_node.Client, _time);
        _feed = new LiveFeed(
            () => new LiveReader(
                _node.Client, ChainParameters.Devnet, _mempool, new LatestPayments(_node.Client, _mempool),
                new CoherenceHistory(_node.Client, _time), new HealthPoll(_health, _time), _time, Options.Create(new JsonOptions())),
            _time);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_node_is_not_queried_without_viewers()
    {
        await _feed.StartAsync(Cancellation);
        _time.Advance(Long);
        Assert.Equal(0, _node.Calls);

        await using (var frames = _feed.Watch(Cancellation).GetAsyncEnumerator(Cancellation)) await NextFailure(frames);
        Assert.True(_node.Calls > 0);

        var asked = _node.Calls;
        _time.Advance(Long);
        Assert.Equal(asked, _node.Calls);
    }

    [Fact]
    public async Task A_failing_node_is_reported_as_lost_and_queried_again()
    {
        await _feed.StartAsync(Cancellation);
        await using var frames = _feed.Watch(Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.Contains("the node is silent", (await NextFailure(frames)).Lost, StringComparison.Ordinal);
        var asked = _node.Calls;
        var next = NextFailure(frames);
        while (!next.IsCompleted)
        {
            _time.Advance(Beat);
            await Task.Yield();
        }

        await next;
        Assert.True(_node.Calls > asked);
    }

    [Fact]   // a node that does not answer is the one whose viewers must learn why
    public async Task Viewers_learn_what_needs_attention_also_while_the_node_fails()
    {
        _health.Reason = "the database does not answer";
        await _feed.StartAsync(Cancellation);
        await using var frames = _feed.Watch(Cancellation).GetAsyncEnumerator(Cancellation);
        LiveFrame frame;
        do
        {
            var next = NextFailure(frames);
            for (; !next.IsCompleted; await Task.Yield()) _time.Advance(Beat);
            frame = await next;
        }
        while (frame.Health is null);
        Assert.Contains("the database does not answer", frame.Health, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_viewer_after_a_pause_does_not_get_an_old_frame()
    {
        await _feed.StartAsync(Cancellation);
        await using (var frames = _feed.Watch(Cancellation).GetAsyncEnumerator(Cancellation)) await NextFailure(frames);

        await using var later = _feed.Watch(Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.True(await later.MoveNextAsync());
        Assert.Equal(new LiveFrame(null, null, null, null, null, null, null), later.Current);
    }

    public async ValueTask DisposeAsync()
    {
        await _feed.StopAsync(Cancellation);
        _feed.Dispose();
        _mempool.Dispose();
    }

    private static async Task<LiveFrame> NextFailure(IAsyncEnumerator<LiveFrame> frames)
    {
        while (await frames.MoveNextAsync())
        {
            if (frames.Current.Lost is not null) return frames.Current;
        }

        throw new InvalidOperationException("there are no more frames");
    }

    private sealed class Checks : HealthCheckService
    {
        public string? Reason { get; set; }

        public override Task<HealthReport> CheckHealthAsync(Func<HealthCheckRegistration, bool>? predicate, CancellationToken cancellationToken = default)
        {
            var entry = new HealthReportEntry(Reason is null ? HealthStatus.Healthy : HealthStatus.Degraded, Reason, TimeSpan.Zero, null, null);
            return Task.FromResult(new HealthReport(new Dictionary<string, HealthReportEntry>(StringComparer.Ordinal) { ["test"] = entry }, TimeSpan.Zero));
        }
    }
}
