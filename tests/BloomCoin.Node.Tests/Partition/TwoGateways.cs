using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Tests;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Partition;

/// <summary>A client of two gateways, of which one becomes unreachable: its connection stays open, but no data arrives.</summary>
internal sealed class TwoGateways : IAsyncDisposable
{
    /// <summary>The number of queried miner grains. Their calls are distributed over both gateways.</summary>
    private const int Asked = 20;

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
        await client.AskUntilConnectedTo(gateways: 2);
        return client;
    }

    /// <summary>The client gives up the unreachable gateway, all calls are answered, and events arrive again.</summary>
    public async Task LosesOne()
    {
        await AskUntilConnectedTo(gateways: 1);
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

    /// <summary>Queries all grains in parallel, until the client has connections to a number of gateways. No call may fail.</summary>
    private async Task AskUntilConnectedTo(int gateways)
    {
        using var hang = new CancellationTokenSource(Eventually.Limit);
        do
        {
            await Task.WhenAll(Enumerable.Range(0, Asked).Select(number => _client.Node.Miners.GetState(number, hang.Token)));
        }
        while (_client.Services.GetRequiredService<OpenConnections>().Count != gateways);
    }
}
