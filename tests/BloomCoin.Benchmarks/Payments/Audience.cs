using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.ServerSentEvents;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>The peers and payment streams of one node. Their delays count from the node's own event of a block.</summary>
internal sealed class Audience : IAsyncDisposable
{
    public const int FullNodes = 20;

    private const int Peers = 3000;

    private readonly CancellationTokenSource _end = new();
    private readonly List<ListeningPeer> _peers = [];
    private readonly List<Task> _running = [];
    private readonly ConcurrentDictionary<Hash256, long> _stored = [], _lastHeard = [];
    private readonly ConcurrentDictionary<int, long> _final = [];
    private readonly ConcurrentQueue<(int Height, long Time)> _streamed = [];
    private long _lost, _fetched;

    /// <summary>Connects the peers, and opens a stream for each payee.</summary>
    public async Task Arrive(Deployment network)
    {
        _running.Add(FollowEvents(await network.Entries[0].Client()));
        for (var number = 0; number < Peers; number++)
        {
            _peers.Add(new ListeningPeer(number, EntryOf(number).PeerPort, this) { Fetches = number < FullNodes });
            _running.Add(_peers[^1].Run(_end.Token));
            if (number % 100 == 99) await Eventually.True("the peers are connected", () => _peers[^100..].TrueForAll(one => one.Port > 0));
        }

        foreach (var (number, address) in network.Payers.Addresses.Index())
            _running.Add(Follow(await network.Http.GetStreamAsync(EntryOf(number).Api($"addresses/{address}/payments"), _end.Token)));

        NodeUnderTest EntryOf(int number) => network.Entries[number % network.Entries.Count];
    }

    public void Heard(Hash256 block) => _lastHeard[block] = Stopwatch.GetTimestamp();

    public void ForgetHeaders() => _lastHeard.Clear();

    public void CountLost() => Interlocked.Increment(ref _lost);

    public void CountFetched() => Interlocked.Increment(ref _fetched);

    /// <summary>
    /// Returns what has happened since the last call, as cells of a table. Fails unless the streams have each payment once.
    /// </summary>
    public async Task<string> TakeReport(int payments)
    {
        await Eventually.True("the streams have all payments", () => _streamed.Count >= payments || _running.Exists(one => one.IsCompleted))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_running.Find(task => task.IsCompleted) is { } ended) await ended;
        if (_streamed.Count != payments)
            throw new InvalidOperationException($"{_streamed.Count} of {payments} payments were streamed as final");
        var (headers, streams) = (new Latencies(_lastHeard.Count), new Latencies(_streamed.Count));
        foreach (var (block, heard) in _lastHeard) headers.Add(_stored.GetValueOrDefault(block, heard), heard);
        while (_streamed.TryDequeue(out var one)) streams.Add(_final.GetValueOrDefault(one.Height, one.Time), one.Time);
        return $"{Interlocked.Exchange(ref _lost, 0)} | {(double)Interlocked.Exchange(ref _fetched, 0) / payments:0.0} "
            + $"| {headers.Quantile(1) / 1000:0.00} | {streams.Quantile(0.99) / 1000:0.00}";
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private async Task FollowEvents(IBloomClient node)
    {
        await foreach (var moved in node.Events.Read(cancellation: _end.Token).OfType<TipMoved>())
        {
            var time = Stopwatch.GetTimestamp() - (long)((TimeProvider.System.GetUtcNow() - moved.At).TotalSeconds * Stopwatch.Frequency);
            _stored.TryAdd(moved.Hash, time);
            for (var height = moved.FinalHeight ?? 0; height > 0 && _final.TryAdd(height, time);) height--;
        }
    }

    private async Task Follow(Stream events)
    {
        await using var body = events;
        var heights = SseParser.Create(body, (_, data) =>
            data.IndexOf("\"final\""u8) < 0 ? null : JsonSerializer.Deserialize(data, ApiJson.Default.PaymentEventFacts)!.Height);
        await foreach (var item in heights.EnumerateAsync(_end.Token))
        {
            if (item.Data is { } height) _streamed.Enqueue((height, Stopwatch.GetTimestamp()));
        }

        throw new InvalidOperationException("the node has ended a payment stream");
    }
}
