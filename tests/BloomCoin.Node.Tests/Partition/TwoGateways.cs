using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Tests;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Partition;

/// <summary>A client of two gateways, of which one becomes unreachable: its connection stays open, but no data arrives.</summary>
internal sealed class TwoGateways : IAsyncDisposable
{
    /// <summary>The number of queried miner grains. Their calls are distributed over both gateways.</summary>
    private const int Asked = 20;

    /// <summary>
    /// The time limits of a call: while the loss is detected (10 s for the answer, 2.5 s for a new connection, and a busy machine), and usually.
    /// </summary>
    private static readonly TimeSpan Noticed = TimeSpan.FromSeconds(25), Usual = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConnectedClient _client;
    private readonly Task _following;
    private int _tips;

    private TwoGateways(ConnectedClient client)
    {
        _client = client;
        _following = Follow();
    }

    public static async Task<TwoGateways> Connect(ClusterSilo one, ClusterSilo other)
    {
        var client = new TwoGateways(await Bloom.Connect(one.Node, other.Node));
        await client.Slowest("both gateways are there", Noticed);
        return client;
    }

    /// <summary>After one timeout, calls use the gateway that can be reached, and events arrive again.</summary>
    public async Task LosesOne()
    {
        await Slowest("one gateway is unreachable", Noticed);
        await Slowest("the unreachable gateway is no longer used", Usual);
        var heard = Volatile.Read(ref _tips);
        await Eventually.True("events arrive again", () => Volatile.Read(ref _tips) > heard + 1);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _following);
        await _client.DisposeAsync();
        _stop.Dispose();
    }

    private async Task Follow()
    {
        await foreach (var what in _client.Node.Events.Read(null, _stop.Token))
        {
            if (what is TipMoved) Interlocked.Increment(ref _tips);
        }
    }

    /// <summary>Queries all grains in parallel, and checks the time until the last answer.</summary>
    private async Task Slowest(string when, TimeSpan limit)
    {
        var start = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, Asked).Select(number => _client.Node.Miners.GetState(number)));
        var slowest = TimeProvider.System.GetElapsedTime(start);
        Report.Line($"{when}: the slowest of {Asked} answers came after {slowest.TotalSeconds:0.00} s");
        Assert.InRange(slowest, TimeSpan.Zero, limit);
    }
}
