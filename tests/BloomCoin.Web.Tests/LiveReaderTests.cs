using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Web.Api;
using BloomCoin.Web.Live;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Web.Tests;

public sealed class LiveReaderTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly ServiceProvider _services = new ServiceCollection().AddLogging().AddHealthChecks().Services.BuildServiceProvider();
    private readonly PendingTransactions _mempool;
    private readonly LiveReader _reader;
    private readonly List<string> _calls = [];
    private int _height = 5000;

    /// <summary>The method that does not answer.</summary>
    private string? _hanging;

    public LiveReaderTests()
    {
        var node = (IBloomClient)Part.Of(typeof(IBloomClient), Answer);
        _mempool = new(node, _time);
        _reader = new(
            node, ChainParameters.Devnet, _mempool, new(node, _mempool), new(node, _time),
            new(_services.GetRequiredService<HealthCheckService>(), _time), _time, Options.Create(new JsonOptions()));
    }

    public void Dispose()
    {
        _mempool.Dispose();
        _services.Dispose();
    }

    [Fact]
    public async Task The_calls_of_the_node_do_not_grow_with_the_rate_of_blocks()
    {
        await CallsInAMinute(blocksPerSecond: 5);
        var (fast, faster) = (await CallsInAMinute(blocksPerSecond: 5), await CallsInAMinute(blocksPerSecond: 500));

        Assert.Equal(fast, faster);
        Assert.Equal(60, fast.Count(call => call == nameof(IChainClient.ListBlocks)));
        Testing.Report.Line($"calls of the node in a minute: {fast.Length}");
    }

    [Theory, InlineData(nameof(IChainClient.ListBlocks)), InlineData(nameof(ILedgerClient.ListPayments)), InlineData("List")]
    public async Task A_slow_list_does_not_hold_up_the_state(string method)
    {
        _hanging = method;
        await CallsInAMinute(blocksPerSecond: 5);
        Assert.True(await NextFrame() is { State: not null, Lost: null });
    }

    [Fact]
    public async Task A_node_that_has_not_answered_yet_is_slow_and_not_failed()
    {
        _hanging = nameof(IChainClient.GetEnd);
        Assert.Null((await NextFrame()).Lost);
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal("""{"reason":"no answer","slow":true}""", (await NextFrame()).Lost);
    }

    private async Task<string[]> CallsInAMinute(int blocksPerSecond)
    {
        _calls.Clear();
        for (var (frame, start) = (1, _height); frame <= 240; frame++)
        {
            _height = start + (frame * blocksPerSecond / 4);
            Assert.Null((await NextFrame()).Lost);
        }

        return [.. _calls.Order(StringComparer.Ordinal)];
    }

    private Task<LiveFrame> NextFrame()
    {
        var frame = _reader.Read(CancellationToken.None);
        _time.Advance(LiveFeed.FrameInterval);
        return frame;
    }

    private object Answer(MethodInfo method)
    {
        if (method.IsSpecialName) return Part.Of(method.ReturnType, Answer);
        _calls.Add(method.Name);
        var tip = new ChainTip(Hash256.Parse($"{_height:x64}"), _height, default);
        var type = method.ReturnType.GenericTypeArguments[0];
        var answer = typeof(TaskCompletionSource<>).MakeGenericType(type);
        var source = Activator.CreateInstance(answer);
        object?[] known =
        [
            tip, new ChainEnd(tip, 0, 0, []), new ChainIdentity("test", default), new SyncStatus(false, null, _height, _height, 0),
            new MempoolView(0, 0, 0, []), new PeerList([], 0, 0), Array.Empty<BlockSummary>(), Array.Empty<BlockPayment>(),
            Array.Empty<SiloView>(), Array.Empty<GatewayLoad>(),
        ];
        if (method.Name != _hanging) answer.GetMethod("SetResult")!.Invoke(source, [known.FirstOrDefault(type.IsInstanceOfType)]);
        return answer.GetProperty("Task")!.GetValue(source)!;
    }

    /// <summary>The client of a node, or one of its parts.</summary>
    public class Part : DispatchProxy
    {
        private Func<MethodInfo, object>? _answer;

        public static object Of(Type type, Func<MethodInfo, object> answer)
        {
            var part = (Part)Create(type, typeof(Part));
            part._answer = answer;
            return part;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _answer!(targetMethod!);
    }
}
