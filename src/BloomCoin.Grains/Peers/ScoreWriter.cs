using BloomCoin.Abstractions;
using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Peers;

/// <summary>
/// Collects the changed scores of a silo's Reputation grains, and passes them to the store and the address book in batches.
/// </summary>
/// <remarks>A crash loses the changes of the last <see cref="Period"/>. Bans do not wait here.</remarks>
internal sealed class ScoreWriter(
    IReputationStore store, IGrainFactory grains, ISiloStatusOracle silos, TimeProvider time, ILogger<ReputationGrain> log)
    : BackgroundService
{
    /// <summary>The most scores that wait while the store fails. Those of further addresses are lost with their grains.</summary>
    // Memory: 15 MB. Tests: ScoreWriterTests.
    public const int MaxPending = 100_000;

    private const int Batch = 1000;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, StoredScore> _pending = new(StringComparer.Ordinal);
    private Task _writing = Task.CompletedTask;

    public void Add(StoredScore score)
    {
        lock (_lock)
        {
            if (_pending.Count < MaxPending || _pending.ContainsKey(score.Address)) _pending[score.Address] = score;
        }
    }

    /// <summary>Returns the newest score of an address, stored or not; null if there is none.</summary>
    public async Task<StoredScore?> Read(string address, CancellationToken cancellation) =>
        FindPending(address) ?? await ReaderQueue.AsReader(() => store.ReadScore(address, cancellation));

    /// <summary>Stores the score of an address now, with all others that wait. If that fails, it is logged and repeated later.</summary>
    public async Task Flush(string address, CancellationToken cancellation)
    {
        // A write in progress may have begun before the change.
        for (var writes = 0; writes < 2 && FindPending(address) is not null; writes++) await BeginWrite().WaitAsync(cancellation);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(stoppingToken)) await BeginWrite().WaitAsync(stoppingToken);
    }

    private StoredScore? FindPending(string address)
    {
        lock (_lock) return _pending.GetValueOrDefault(address);
    }

    /// <summary>Returns the write in progress, or begins one outside the caller's grain, which may end before it.</summary>
    private Task BeginWrite()
    {
        lock (_lock)
        {
            if (!_writing.IsCompleted) return _writing;
            StoredScore[] scores = [.. _pending.Values];
            return _writing = Task.Run(() => Write(scores));
        }
    }

    private async Task Write(StoredScore[] scores)
    {
        try
        {
            foreach (var batch in scores.Chunk(Batch))
            {
                await store.SaveScores(batch);
                lock (_lock)
                {
                    foreach (var score in batch.Where(score => _pending[score.Address] == score)) _pending.Remove(score.Address);
                }

                var isLastSiloStopping = silos.GetApproximateSiloStatuses(onlyActive: true).Count == 0;
                if (!isLastSiloStopping) grains.GetGrain<IScoreFeed>(IAddressBookGrain.Key).Add([.. batch.Select(Report)]).Ignore();
            }
        }
        catch (Exception exception)
        {
            log.ScoresNotStored(exception, scores.Length);
        }
    }

    private static (string Account, double Score, DateTimeOffset At) Report(StoredScore score) => (score.Address, score.Score, score.At);
}

/// <summary>What the Reputation grains tell the address book. Key: <see cref="IAddressBookGrain.Key"/>.</summary>
[Alias("score.feed.v1"), SilosOnly]
internal interface IScoreFeed : IGrainWithStringKey
{
    /// <summary>
    /// Reports scores, each with the time for which it was computed. The book reads lost ones from the store when it starts.
    /// </summary>
    [Alias("add"), OneWay]
    Task Add((string Account, double Score, DateTimeOffset At)[] scores);
}
