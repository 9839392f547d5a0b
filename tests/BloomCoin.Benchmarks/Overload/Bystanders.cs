using System.Diagnostics;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Chain;

namespace BloomCoin.Benchmarks.Overload;

/// <summary>A till and a probe of liveness, each of which asks the overloaded node once a second.</summary>
/// <param name="network">The nodes.</param>
/// <param name="senders">Submits the payments.</param>
/// <param name="sign">Returns the till's next payment. It must not spend the change of the load, which the node may have refused.</param>
internal sealed class Bystanders(Deployment network, Senders senders, Func<Transaction> sign)
{
    private const int Capacity = 10_000;

    /// <summary>The times from a payment's first request until the till knows that it is final.</summary>
    public Latencies Payments { get; } = new(Capacity);

    public Latencies Liveness { get; } = new(Capacity);

    public async Task Run(CancellationToken end)
    {
        var requests = new List<Task>();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), TimeProvider.System);
        do requests.AddRange(Pay(), Probe());
        while (await timer.WaitForNextTickAsync(CancellationToken.None) && !end.IsCancellationRequested);
        await Task.WhenAll(requests);
    }

    private async Task Pay()
    {
        var (payment, start) = (sign(), Stopwatch.GetTimestamp());
        while (await senders.Post([payment], CancellationToken.None) is { } pause) await Task.Delay(pause, TimeProvider.System);
        var route = network.Entries[0].Api($"transactions/{payment.Id}?wait=8");
        await Testing.Eventually.True("the till's payment is final", async () =>
            await network.Http.GetFromJsonAsync(route, ApiJson.Default.FoundTransactionFacts) is { Block.Confirmations.Final: true });
        Payments.Add(start, Stopwatch.GetTimestamp());
    }

    /// <remarks>On a new connection, like the probe of Kubernetes.</remarks>
    private async Task Probe()
    {
        using var http = new HttpClient();
        var start = Stopwatch.GetTimestamp();
        await Transient.Read("liveness", () => http.GetStringAsync(new Uri(network.Entries[0].Api(""), "/health/live")));
        Liveness.Add(start, Stopwatch.GetTimestamp());
    }
}
