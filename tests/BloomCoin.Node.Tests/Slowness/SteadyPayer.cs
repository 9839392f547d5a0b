using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Slowness;

/// <summary>Pays at a node as a client does, and notes how long each payment takes until the client has read "final".</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class SteadyPayer(OwnNetwork network, TestNode node) : IAsyncDisposable
{
    /// <summary>The number of coins. Each is paid on as soon as its last payment is final.</summary>
    public const int Coins = 200;

    public const ulong Coin = 1_000_000_000;

    private const ulong Fee = 1_000;

    private static readonly HttpClient Http = new() { Timeout = Eventually.Limit };

    /// <summary>Shorter than a block, and not in step with it.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(70);

    private readonly ConcurrentQueue<(OutPoint Output, ulong Amount)> _free = new(
        Enumerable.Repeat(network.Definition.CreateGenesisTransaction()!.Id, Coins).Select((id, at) => (new OutPoint(id, (uint)at), Coin)));

    private readonly ConcurrentQueue<TimeSpan> _times = [];
    private readonly CancellationTokenSource _end = new();
    private Task _paying = Task.CompletedTask;

    public void Start() => _paying = Task.Run(async () =>
    {
        var payments = new List<Task>();
        using var timer = new PeriodicTimer(Interval, TimeProvider.System);
        while (await timer.WaitForNextTickAsync() && !_end.IsCancellationRequested) payments.Add(Pay());
        await Task.WhenAll(payments);
    });

    /// <summary>Makes one payment final. Does nothing while all coins are under way.</summary>
    public async Task Pay()
    {
        if (!_free.TryDequeue(out var coin)) return;
        var (key, start) = (network.Keys[0], TimeProvider.System.GetTimestamp());
        var payment = key.Sign(Transaction.Create([new(coin.Output, default)], [new(coin.Amount - Fee, key.Address)]));
        var route = new Uri($"http://{node.Ports.HttpEndpoint}/api/v1/transactions");
        await Eventually.True("the payment is accepted", async () =>
        {
            using var answer = await Http.PostAsJsonAsync(route, new { hex = Convert.ToHexString(payment.Bytes.Span) });
            return answer.IsSuccessStatusCode;
        });
        await Eventually.True("the payment is final", async () =>
            await FinalityJudge.Ask(node, $"transactions/{payment.Id}?wait=8", ApiJson.Default.FoundTransactionFacts)
                is { Block.Confirmations.Final: true });
        _times.Enqueue(TimeProvider.System.GetElapsedTime(start));
        _free.Enqueue((new OutPoint(payment.Id, 0), coin.Amount - Fee));
    }

    /// <summary>Returns the median time of the payments that have become final since the last call; null if none has.</summary>
    public TimeSpan? TakeMedian()
    {
        var times = new List<TimeSpan>();
        while (_times.TryDequeue(out var time)) times.Add(time);
        return times.Count == 0 ? null : times.Order().ElementAt(times.Count / 2);
    }

    /// <summary>Stops paying, and waits until all payments are final.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _paying;
        _end.Dispose();
    }
}
