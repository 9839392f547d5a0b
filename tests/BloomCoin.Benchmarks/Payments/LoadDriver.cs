using System.Diagnostics;
using System.Runtime.CompilerServices;
using BloomCoin.Chain;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>
/// Sends payments to a blockchain over kept HTTP connections, and notes when each is acknowledged, and final on all nodes. A subclass knows
/// the API of one system.
/// </summary>
/// <param name="ids">The ids of the payments.</param>
/// <param name="bodies">The requests. They are made before the clock runs, because the sender shares the nodes' cores.</param>
/// <param name="together">The payments in a request.</param>
internal abstract class LoadDriver(Hash256[] ids, byte[][] bodies, int together)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly long[] _due = new long[bodies.Length];
    private readonly List<FinalStep> _steps = [];

    /// <summary>The time between two questions for the final height.</summary>
    public TimeSpan LookEvery { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The time without a further final payment after which the load fails.</summary>
    public TimeSpan StallTimeout { get; set; } = Eventually.Limit;

    /// <summary>The times from when each request was due until its answer.</summary>
    public Latencies Acknowledged { get; } = new(ids.Length);

    /// <summary>The moments at which more payments were final on all nodes.</summary>
    public IReadOnlyList<FinalStep> Steps => _steps;

    /// <summary>The time from the first request until the last payment was final.</summary>
    public TimeSpan Duration => Stopwatch.GetElapsedTime(_steps[0].Time, _steps[^1].Time);

    /// <summary>The cores that each process has used on average.</summary>
    public (string Name, double Cores)[] Processes =>
        [.. _steps[^1].Cpu.Zip(_steps[0].Cpu, (end, start) => (end.Name, (end.Cpu - start.Cpu) / Duration))];

    /// <summary>The name of the system.</summary>
    protected abstract string Name { get; }

    protected abstract int Nodes { get; }

    /// <summary>The most payments that are sent and not final, without a fixed rate.</summary>
    protected abstract int MaxBacklog { get; }

    /// <summary>Sends all payments, and waits until they are final.</summary>
    /// <param name="connections">The most requests at a time.</param>
    /// <param name="perSecond">The payments a second; null for as many as <see cref="MaxBacklog"/> allows.</param>
    public async Task Run(int connections, double? perSecond = null)
    {
        var (height, start) = (await Begin(), Stopwatch.GetTimestamp());
        _steps.Add(new FinalStep(start, height, 0, await ReadCpu()));
        using var room = new SemaphoreSlim(perSecond is null ? MaxBacklog / together : bodies.Length);
        using var failed = new CancellationTokenSource();
        var options = new ParallelOptions { MaxDegreeOfParallelism = connections, CancellationToken = failed.Token };
        var sending = Parallel.ForAsync(0, bodies.Length, options, async (request, cancellation) =>
        {
            await room.WaitAsync(cancellation);
            var now = Stopwatch.GetTimestamp();
            _due[request] = perSecond is { } rate ? start + (long)(request * together / rate * Stopwatch.Frequency) : now;
            if (Stopwatch.GetElapsedTime(now, _due[request]) is { Ticks: > 0 } early)
                await Task.Delay(early, TimeProvider.System, cancellation);
            while (!await TrySubmit(request, bodies[request], cancellation))
                await Task.Delay(RetryAfter, TimeProvider.System, cancellation);
            Acknowledged.Add(_due[request], Stopwatch.GetTimestamp());
        });
        try
        {
            var following = Follow(room, failed.Token);
            await await Task.WhenAny(sending, following);   // the failure of one would leave the other waiting
            await following;
            await sending;
        }
        finally
        {
            await failed.CancelAsync();
        }
    }

    /// <summary>Returns the times from when each payment was due until it was final.</summary>
    public async Task<Latencies> ReadFinal()
    {
        var times = new Latencies(ids.Length);
        foreach (var payment in await ReadPaid()) times.Add(payment.Due, payment.Step.Time);
        return times;
    }

    /// <summary>Returns all payments with their blocks. Fails unless the blocks have each once.</summary>
    public async Task<List<FinalPayment>> ReadPaid()
    {
        var due = ids.Index().ToDictionary(one => one.Item, one => _due[one.Index / together]);
        var paid = new List<FinalPayment>(ids.Length);
        foreach (var step in _steps.Skip(1))
        {
            foreach (var id in await ReadPayments(step.Height))
            {
                if (!due.Remove(id, out var since)) throw new InvalidDataException($"{id} in block {step.Height} is repeated or unknown");
                paid.Add(new FinalPayment(id, since, step));
            }
        }

        return due.Count == 0 ? paid : throw new InvalidDataException($"{due.Count} payments are in no block");
    }

    /// <summary>
    /// Returns the final height before the load. A tip that is not final could be replaced by a block with the first payments.
    /// </summary>
    protected abstract Task<int> Begin();

    /// <summary>Sends a request to the node whose turn it is. Returns false if the node is busy.</summary>
    protected abstract Task<bool> TrySubmit(int request, byte[] body, CancellationToken cancellation);

    protected abstract Task<bool> IsFinal(int node, int height);

    /// <summary>Returns the number of payments in a block, without reading them while the clock runs.</summary>
    protected abstract Task<int> CountPayments(int height);

    protected abstract Task<IEnumerable<Hash256>> ReadPayments(int height);

    /// <summary>Returns the processor time that each process has used so far.</summary>
    protected abstract Task<(string Name, TimeSpan Cpu)[]> ReadCpu();

    /// <summary>Yields when each block from a height on is final, and its number of payments. Only one node is polled at a time.</summary>
    protected virtual async IAsyncEnumerable<(long Time, int Payments)> WatchBlocks(
        int height, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (; ; height++)
        {
            cancellation.ThrowIfCancellationRequested();
            for (var node = 0; node < Nodes; node++)
            {
                while (!await IsFinal(node, height)) await Task.Delay(LookEvery, TimeProvider.System, cancellation);
            }

            yield return (Stopwatch.GetTimestamp(), await CountPayments(height));
        }
    }

    /// <summary>Follows the final blocks until they have all payments, and makes room for as many new ones.</summary>
    private async Task Follow(SemaphoreSlim room, CancellationToken cancellation)
    {
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        stalled.CancelAfter(StallTimeout);
        try
        {
            await foreach (var (time, payments) in WatchBlocks(_steps[0].Height + 1, stalled.Token))
            {
                var last = _steps[^1];
                var final = last.Final + payments;
                _steps.Add(new FinalStep(time, last.Height + 1, final, final >= ids.Length ? await ReadCpu() : []));
                if (final >= ids.Length) return;
                if ((final / together) - (last.Final / together) is > 0 and var requests) room.Release(requests);
                if (payments > 0) stalled.CancelAfter(StallTimeout);
            }
        }
        catch (OperationCanceledException exception) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"{Name} has stalled: only {_steps[^1].Final} of {ids.Length} payments are final", exception);
        }
    }
}

/// <summary>A payment, the timestamp at which its request was due, and its block.</summary>
internal readonly record struct FinalPayment(Hash256 Id, long Due, FinalStep Step);

/// <summary>The moment at which a block was final on all nodes.</summary>
/// <param name="Time">The timestamp.</param>
/// <param name="Height">The height of the block.</param>
/// <param name="Final">The number of payments that were final then.</param>
/// <param name="Cpu">The processor time that each process had used; only at the first and the last step.</param>
internal sealed record FinalStep(long Time, int Height, int Final, (string Name, TimeSpan Cpu)[] Cpu);
