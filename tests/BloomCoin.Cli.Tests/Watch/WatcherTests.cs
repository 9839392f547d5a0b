using System.Threading.Channels;
using BloomCoin.Cli.Http;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Cli.Watch;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Cli.Tests.Watch;

public sealed class WatcherTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly FakeNode _node = new([.. TestBlocks.Chain(4).Select(block => block.Bytes.ToArray())]);
    private readonly TestApp _app;
    private readonly Channel<WatchState> _shown = Channel.CreateUnbounded<WatchState>();

    public WatcherTests() => _app = new TestApp(_node);

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task The_watch_ends_at_its_limit_even_between_two_intervals()
    {
        var watch = Watch(Interval * 1.5);
        await _shown.Reader.ReadAsync();
        _app.Time.Advance(Interval);
        await _shown.Reader.ReadAsync();
        _app.Time.Advance(Interval / 2);
        Assert.Equal(3, (await watch).Node!.Status.Height);
    }

    [Fact]
    public async Task A_slow_answer_is_shown_when_it_arrives()
    {
        var answers = new TaskCompletionSource();
        _node.Silence = answers.Task;
        var watch = Watch(Interval * 2);
        await _node.Delayed;
        _app.Time.Advance(Interval);
        Assert.Null((await _shown.Reader.ReadAsync()).Node);
        answers.SetResult();
        Assert.NotNull((await _shown.Reader.ReadAsync()).Node);
        _app.Time.Advance(Interval);
        await watch;
    }

    [Fact]
    public async Task A_silent_node_is_judged_at_the_limit_even_if_showing_blocks_until_then()
    {
        var limit = TimeSpan.FromSeconds(5);
        _node.Silence = new TaskCompletionSource().Task;
        using var node = await _app.Connect();
        var end = _app.Time.GetUtcNow() + limit;
        var watch = new Watcher(node, _app.Time, Interval).Run(_ => _app.Time.SetUtcNow(end), limit, CancellationToken.None);
        _app.Time.Advance(Interval);
        Assert.Equal("no answer for 5 s, retrying", (await watch).Loss);
    }

    [Fact]
    public async Task A_watch_continues_when_its_node_is_back()
    {
        var server = await NodeServer.Start(_node, port: ReservedPorts.Take());   // no other test gets it while the server is down
        var address = new Uri(server.Address);
        using var node = new NodeApi(address, token: null, TimeProvider.System);
        using var stop = new CancellationTokenSource(Eventually.Limit);
        var watch = new Watcher(node, TimeProvider.System, TimeSpan.FromMilliseconds(50)).Run(state => Assert.True(_shown.Writer.TryWrite(state)), limit: null, stop.Token);

        await Until(state => state is { Loss: null, Node.Status.Height: 3 });
        server.Dispose();
        await Until(state => state.Loss is not null);
        using var again = await NodeServer.Start(_node, port: address.Port);
        await Until(state => state.Loss is null);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch);

        async Task Until(Predicate<WatchState> holds)
        {
            while (!holds(await _shown.Reader.ReadAsync(stop.Token)))
            {
                // Not ready yet.
            }
        }
    }

    private async Task<WatchState> Watch(TimeSpan limit)
    {
        using var node = await _app.Connect();
        return await new Watcher(node, _app.Time, Interval).Run(state => Assert.True(_shown.Writer.TryWrite(state)), limit, CancellationToken.None);
    }
}
