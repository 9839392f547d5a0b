using System.Diagnostics;
using System.Net;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>Sends payments over kept HTTP connections, and notes when each is acknowledged, and final on all nodes.</summary>
internal sealed class PaymentLoad(Deployment network, Transaction[] payments, int together)
{
    /// <summary>The most payments that are sent and not final, without a fixed rate. They fill about three blocks.</summary>
    private const int MaxBacklog = 30_000;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100), Timeout = Eventually.Limit;

    /// <summary>The bodies of the requests. They are made before the clock runs, because the sender shares the nodes' cores.</summary>
    private readonly byte[][] _bodies = [.. payments.Chunk(together).Select(BodyOf)];

    private readonly long[] _due = new long[(payments.Length + together - 1) / together];
    private readonly List<FinalStep> _steps = [];

    /// <summary>The times from when each request was due until its answer.</summary>
    public Latencies Acknowledged { get; } = new(payments.Length);

    /// <summary>
    /// If set, a payment is final when this client has heard so and has read its block. Polling all nodes would take longer.
    /// </summary>
    public IBloomClient? Client { get; init; }

    /// <summary>The rounds until the bloom of each block, after <see cref="ReadFinal"/>.</summary>
    public List<uint> Rounds { get; } = [];

    /// <summary>The moments at which more payments were final on all nodes.</summary>
    public IReadOnlyList<FinalStep> Steps => _steps;

    /// <summary>The seconds for which a lasting load runs, unless BLOOM_BENCH_SECONDS has another number.</summary>
    public static int SecondsOr(int usual) =>
        int.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_SECONDS"), out var set) ? set : usual;

    /// <summary>Sends all payments, and waits until they are final.</summary>
    /// <param name="connections">The most requests at a time.</param>
    /// <param name="perSecond">The payments a second; null for as many as <see cref="MaxBacklog"/> allows.</param>
    public async Task Run(int connections, double? perSecond = null)
    {
        EventPosition? position = Client is null ? null : await Client.Events.GetPosition();

        // A tip that is not final could be replaced by a block with the first payments, which would then not be counted.
        var (height, start) = (await network.ReadFinalHeight(network.Entries[0]), Stopwatch.GetTimestamp());
        _steps.Add(new FinalStep(start, height, 0, await network.ReadCpu()));
        using var room = new SemaphoreSlim(perSecond is null ? MaxBacklog / together : _bodies.Length);
        using var failed = new CancellationTokenSource();
        var options = new ParallelOptions { MaxDegreeOfParallelism = connections, CancellationToken = failed.Token };
        var sending = Parallel.ForAsync(0, _bodies.Length, options, async (request, cancellation) =>
        {
            await room.WaitAsync(cancellation);
            var now = Stopwatch.GetTimestamp();
            _due[request] = perSecond is { } rate ? start + (long)(request * together / rate * Stopwatch.Frequency) : now;
            if (Stopwatch.GetElapsedTime(now, _due[request]) is { Ticks: > 0 } early)
                await Task.Delay(early, TimeProvider.System, cancellation);
            await Post(request, cancellation);
        });
        try
        {
            var following = Client is null ? Watch(room, failed.Token) : Listen(Client, position!.Value, room, failed.Token);
            await await Task.WhenAny(sending, following);   // the failure of one would leave the other waiting
            await following;
            await sending;
        }
        finally
        {
            await failed.CancelAsync();
        }
    }

    /// <summary>Runs the load, and returns its figures.</summary>
    /// <param name="connections">The most requests at a time.</param>
    /// <param name="perSecond">The payments a second; null for as many as <see cref="MaxBacklog"/> allows.</param>
    /// <param name="fault">Runs beside the load. The metrics are read before and after it, because a paused node does not answer.</param>
    public async Task<LoadFigures> Measure(int connections, double? perSecond, Func<Task>? fault = null)
    {
        var sealedBefore = await network.Sum("bloom_miner_blocks");
        using var checks = new CheckTimes(payments);
        await Task.WhenAll(Run(connections, perSecond), fault?.Invoke() ?? Task.CompletedTask);
        var (check, first, last) = (checks.Stop(), _steps[0], _steps[^1]);
        var (took, blocks) = (Stopwatch.GetElapsedTime(first.Time, last.Time), last.Height - first.Height);
        var orphaned = await network.Sum("bloom_miner_blocks") - sealedBefore - blocks;
        var cores = last.Cpu.Zip(first.Cpu, (end, start) => (end.Name, (end.Cpu - start.Cpu) / took));
        return new LoadFigures(payments.Length / took.TotalSeconds, blocks, (int)orphaned, check, [.. cores]);
    }

    /// <summary>Returns the times from when each payment was due until it was final. Fails unless the blocks have them all.</summary>
    public async Task<Latencies> ReadFinal()
    {
        var due = payments.Index().ToDictionary(one => one.Item.Id, one => _due[one.Index / together]);
        var times = new Latencies(payments.Length);
        for (var height = _steps[0].Height + 1; height <= _steps[^1].Height; height++)
        {
            var route = network.Entries[0].Api($"blocks/{height}/raw");
            var bytes = await Transient.Read($"block {height}", () => network.Http.GetByteArrayAsync(route));
            if (!Block.TryParse(bytes, out var block, out var violation)) throw new InvalidDataException(violation.Detail);
            var final = _steps.First(step => step.Height >= height).Time;
            Rounds.Add(block.Certificate.BloomEnd);
            foreach (var payment in block.Transactions)
            {
                if (due.Remove(payment.Id, out var since)) times.Add(since, final);
            }
        }

        return due.Count == 0 ? times : throw new InvalidOperationException($"{due.Count} payments are in no block");
    }

    private static byte[] BodyOf(Transaction[] some)
    {
        var hex = Array.ConvertAll(some, payment => Convert.ToHexString(payment.Bytes.Span));
        return hex is [var one] ? JsonSerializer.SerializeToUtf8Bytes(new { hex = one }) : JsonSerializer.SerializeToUtf8Bytes(new { hex });
    }

    private async Task Post(int request, CancellationToken cancellation)
    {
        using var body = new ByteArrayContent(_bodies[request]) { Headers = { ContentType = new("application/json") } };
        var route = network.Entries[request % network.Entries.Count].Api(together == 1 ? "transactions" : "transactions/batch");
        using var answer = await network.Http.PostAsync(route, body, cancellation);
        if (answer.StatusCode == HttpStatusCode.ServiceUnavailable)
        {
            await Task.Delay(LookEvery, TimeProvider.System, cancellation);   // the mempool is busy
            await Post(request, cancellation);
            return;
        }

        answer.EnsureSuccessStatusCode();
        Acknowledged.Add(_due[request], Stopwatch.GetTimestamp());
    }

    /// <summary>Follows the final blocks until they have all payments, and makes room for as many new ones.</summary>
    private async Task Watch(SemaphoreSlim room, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(LookEvery);
        while (_steps[^1] is var last && last.Final < payments.Length && await timer.WaitForNextTickAsync(cancellation))
        {
            if (Stopwatch.GetElapsedTime(last.Time) > Timeout) throw new TimeoutException($"only {last.Final} payments are final");
            if (await FindFinal(last.Height + 1) is { } block) await AddStep(block.Transactions - 1, room);
        }
    }

    /// <summary>The same by the events of a node.</summary>
    private async Task Listen(IBloomClient client, EventPosition position, SemaphoreSlim room, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        await foreach (var moved in client.Events.Read(position, limit.Token).OfType<TipMoved>())
        {
            while (_steps[^1].Height < moved.FinalHeight)
                await AddStep((await client.Chain.GetBlockAt(_steps[^1].Height + 1, limit.Token))!.Parse().Transactions.Count - 1, room);
            if (_steps[^1].Final >= payments.Length) return;
            limit.CancelAfter(Timeout);
        }
    }

    private async Task AddStep(int paid, SemaphoreSlim room)
    {
        var (last, now) = (_steps[^1], Stopwatch.GetTimestamp());
        var final = last.Final + paid;
        var cpu = final >= payments.Length ? await network.ReadCpu() : [];
        _steps.Add(new FinalStep(now, last.Height + 1, final, cpu));
        if ((final / together) - (last.Final / together) is > 0 and var requests) room.Release(requests);
    }

    /// <summary>Returns a block if it is final on all nodes.</summary>
    private async Task<BlockSummaryFacts?> FindFinal(int height)
    {
        BlockSummaryFacts? block = null;
        foreach (var node in network.Nodes)
        {
            block = await network.ReadBlock(node, height);
            if (block.Height != height || block.Confirmations?.Final != true) return null;
        }

        return block;
    }
}

/// <summary>The moment at which a block was final on all nodes.</summary>
/// <param name="Time">The timestamp.</param>
/// <param name="Height">The height of the block.</param>
/// <param name="Final">The number of payments that were final then.</param>
/// <param name="Cpu">The processor time that each process had used; only at the first and the last step.</param>
internal sealed record FinalStep(long Time, int Height, int Final, (string Name, TimeSpan Cpu)[] Cpu);
