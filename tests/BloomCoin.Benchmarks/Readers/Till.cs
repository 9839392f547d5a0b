using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Benchmarks.Readers;

/// <summary>Pays at the sealer five times a second, and follows those payments. Once a second it also asks other things.</summary>
internal sealed class Till(Deployment network, ReadChain chain)
{
    private const int Capacity = 10_000, PerSecond = 5;

    /// <summary>When each payment was submitted that the stream has not yet reported.</summary>
    private readonly ConcurrentDictionary<string, long> _unreported = new(StringComparer.Ordinal);

    /// <summary>Whether each payment begins with a look-up of funds, as an order does.</summary>
    public bool LooksUpFunds { get; init; }

    /// <summary>The times from a payment's request until the till knows that it is final.</summary>
    public Latencies Payments { get; } = new(Capacity);

    /// <summary>The times from a payment's request until its first event.</summary>
    public Latencies Events { get; } = new(Capacity);

    public Latencies Liveness { get; } = new(Capacity);

    /// <summary>The times of the slowest among a balance, the tip and one transaction.</summary>
    public Latencies ShortReads { get; } = new(Capacity);

    public Latencies LongReads { get; } = new(Capacity);

    private NodeUnderTest Node => network.Entries[0];

    public async Task Run(CancellationToken end)
    {
        using var payee = PrivateKey.Generate();
        using var events = new StreamReader(await network.Http.GetStreamAsync(Node.Api($"addresses/{payee.Address}/payments"), default));
        var (following, requests) = (Follow(events, end), new List<Task>());
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1) / PerSecond, TimeProvider.System);
        for (var tick = 0; tick == 0 || (await timer.WaitForNextTickAsync(CancellationToken.None) && !end.IsCancellationRequested); tick++)
        {
            requests.Add(Pay(network.Payers.Pay(payee.Address), readsAfterwards: tick % PerSecond == 0));
            if (tick % PerSecond == 1) requests.Add(Time(Liveness, Probe));
            if (tick % PerSecond == 2) requests.Add(Time(LongReads, () => Get($"blocks/{chain.Heights[0]}?limit=1000")));
        }

        await Task.WhenAll(requests);
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task Time(Latencies times, Func<Task> request)
    {
        var start = Stopwatch.GetTimestamp();
        await request();
        times.Add(start, Stopwatch.GetTimestamp());
    }

    private async Task Follow(StreamReader events, CancellationToken end)
    {
        while (await events.ReadLineAsync(end) is { } line)
        {
            if (_unreported.Keys.FirstOrDefault(txid => line.Contains(txid, StringComparison.Ordinal)) is { } reported
                && _unreported.TryRemove(reported, out var start))
                Events.Add(start, Stopwatch.GetTimestamp());
        }
    }

    private async Task Pay(Transaction payment, bool readsAfterwards)
    {
        _unreported[payment.Id.ToString()] = Stopwatch.GetTimestamp();
        await Time(Payments, async () =>
        {
            if (LooksUpFunds) await Get($"addresses/{chain.Account}/available");
            await Transient.Read("the till's payment", async () =>
            {
                using var body = new ByteArrayContent(PaymentLoad.BodyOf([payment]));
                body.Headers.ContentType = new("application/json");
                using var answer = await network.Http.PostAsync(Node.Api("transactions"), body);
                return answer.EnsureSuccessStatusCode().StatusCode;
            });
            var route = Node.Api($"transactions/{payment.Id}?wait=8");
            await Testing.Eventually.True("the till's payment is final", async () =>
                await network.Http.GetFromJsonAsync(route, ApiJson.Default.FoundTransactionFacts) is { Block.Confirmations.Final: true });
        });
        if (readsAfterwards)
            await Time(ShortReads, () => Task.WhenAll(Get($"addresses/{chain.Shop}"), Get("tip"), Get($"transactions/{payment.Id}")));
    }

    private Task<byte[]> Get(string route) => Transient.Read(route, () => network.Http.GetByteArrayAsync(Node.Api(route)));

    /// <remarks>On a new connection, like the probe of Kubernetes.</remarks>
    private async Task Probe()
    {
        using var http = new HttpClient();
        await Transient.Read("liveness", () => http.GetStringAsync(new Uri(Node.Api(""), "/health/live")));
    }
}
