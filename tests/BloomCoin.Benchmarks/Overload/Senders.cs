using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;

namespace BloomCoin.Benchmarks.Overload;

/// <summary>Clients that offer a node more payments than it can take, and repeat those that it has not acknowledged.</summary>
internal sealed class Senders(Deployment network)
{
    private const int BatchesPerSecond = 10, MaxBatch = 1000;

    /// <summary>The most payments in open requests: half of the coins. Beyond them, a payment could overtake its parent.</summary>
    private static readonly int MaxOpen = 50 * Payers.Count;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>What one load leaves is sent by the next one, because later payments spend the change.</summary>
    private readonly ConcurrentQueue<Transaction> _signed = new(), _repeated = new();

    private int _refused, _abandoned;

    /// <summary>The times from a request of the last load until its refusal.</summary>
    public Latencies Refusals { get; private set; } = new(0);

    /// <summary>The requests of the last load that the node has refused, and those that their client has given up.</summary>
    public (int Refused, int Abandoned) Failures => (_refused, _abandoned);

    /// <summary>Signs payments before the clock runs, because the clients share the nodes' cores.</summary>
    public void Prepare(int payments)
    {
        while (_signed.Count < payments) _signed.Enqueue(network.Payers.Pay());
        (Refusals, _refused, _abandoned) = (new Latencies(100_000), 0, 0);
    }

    /// <summary>Sends batches at a fixed rate, which includes the repeated payments.</summary>
    public async Task SendBatches(int perSecond, Manner manner, CancellationToken end)
    {
        var (size, requests) = (Math.Clamp(perSecond / BatchesPerSecond, 2, MaxBatch), new List<Task>());
        using var timer = new PeriodicTimer(Second * size / perSecond, TimeProvider.System);
        while (!end.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            requests.RemoveAll(request => request.IsCompletedSuccessfully);
            if (requests.Count * size < MaxOpen) requests.Add(Offer(size, manner));
        }

        await Task.WhenAll(requests);
    }

    /// <summary>Lets each client send one payment after the other.</summary>
    public Task SendSingles(int clients, Manner manner, CancellationToken end)
    {
        return Task.WhenAll(Enumerable.Range(0, clients).Select(_ => Send()));

        async Task Send()
        {
            while (!end.IsCancellationRequested)
            {
                if (await Offer(1, manner) is { } pause && manner.IsPatient)
                    await Task.Delay(pause, TimeProvider.System, CancellationToken.None);
            }
        }
    }

    /// <summary>Repeats the payments that are left, so that they take no share of the next load.</summary>
    public async Task Finish()
    {
        while (!_repeated.IsEmpty) await Offer(Math.Min(_repeated.Count, MaxBatch), new Manner(UsesOrleans: false, IsPatient: true));
    }

    /// <summary>Returns null if the node has acknowledged the payments, and otherwise the pause that it asks for.</summary>
    public async Task<TimeSpan?> Post(Transaction[] payments, CancellationToken cancellation)
    {
        var (route, start) = (network.Entries[0].Api(payments is [_] ? "transactions" : "transactions/batch"), Stopwatch.GetTimestamp());
        using var content = new ByteArrayContent(PaymentLoad.BodyOf(payments)) { Headers = { ContentType = new("application/json") } };
        using var answer = await network.Http.PostAsync(route, content, cancellation);
        if (answer.IsSuccessStatusCode) return null;
        if (answer is not { StatusCode: HttpStatusCode.ServiceUnavailable, Headers.RetryAfter.Delta: { } pause })
            throw new InvalidDataException($"{answer.StatusCode}: {await answer.Content.ReadAsStringAsync(cancellation)}");
        Refusals.Add(start, Stopwatch.GetTimestamp());
        Interlocked.Increment(ref _refused);
        return pause;
    }

    /// <summary>Returns a payment that was never sent.</summary>
    private Transaction NextNew()
    {
        if (_signed.TryDequeue(out var payment)) return payment;
        lock (_signed) return network.Payers.Pay();
    }

    /// <inheritdoc cref="Post"/>
    private async Task<TimeSpan?> Offer(int count, Manner manner)
    {
        Transaction[] payments = [.. Enumerable.Range(0, count).Select(_ => _repeated.TryDequeue(out var again) ? again : NextNew())];
        using var limit = new CancellationTokenSource(manner.IsPatient ? Timeout.InfiniteTimeSpan : Second, TimeProvider.System);
        TimeSpan? pause = TimeSpan.Zero;
        try
        {
            pause = await (manner.UsesOrleans ? Call(payments, limit.Token) : Post(payments, limit.Token));
        }
        catch (Exception failure) when (failure is OperationCanceledException or HttpRequestException or NodeUnreachableException)
        {
            Interlocked.Increment(ref _abandoned);
        }
        catch (LimitExceededException)
        {
            Interlocked.Increment(ref _refused);
        }

        if (pause is not null) Array.ForEach(payments, _repeated.Enqueue);
        return pause;
    }

    /// <remarks>The client repeats a refused call by itself.</remarks>
    private async Task<TimeSpan?> Call(Transaction[] payments, CancellationToken cancellation)
    {
        var client = await network.Entries[0].Client();
        await client.Transactions.Submit(TransactionBatch.Of(payments.Select(payment => payment.Bytes)), cancellation);
        return null;
    }
}

/// <summary>How clients send.</summary>
/// <param name="UsesOrleans">True for the Orleans client, and false for HTTP.</param>
/// <param name="IsPatient">False for clients that give up after a second, and ignore Retry-After.</param>
internal readonly record struct Manner(bool UsesOrleans, bool IsPatient)
{
    public override string ToString() => $"{(UsesOrleans ? "Orleans" : "HTTP")} {(IsPatient ? "patient" : "impatient")}";
}
