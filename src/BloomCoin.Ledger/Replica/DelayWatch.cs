using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Replica;

/// <summary>Measures how long a silo waits for its processor and for its database, and reports the part that is slow.</summary>
/// <param name="store">The database.</param>
/// <param name="commits">The times of its small commits.</param>
/// <param name="limits">The delays that count as slow.</param>
/// <param name="conditions">Gets the reports.</param>
/// <param name="time">The clock.</param>
public sealed class DelayWatch(IChainStore store, CommitTimes commits, SlowLimits limits, SiloConditions conditions, TimeProvider time)
{
    /// <summary>The time between two calls of <see cref="CheckDatabase"/>.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>Milliseconds that add up to a second. Equal pauses could end in step with the periods of a processor quota.</summary>
    private static readonly int[] Pauses = [131, 193, 307, 369];

    private readonly SustainedDelay _processor = new(limits.Lateness, SustainedDelay.Direct, time);
    private readonly SustainedDelay _answers = new(limits.Answer, SustainedDelay.Direct, time);
    private readonly SustainedDelay _commits = new(limits.Commit, SustainedDelay.Direct, time);
    private long _lateTicks;

    /// <summary>The share of any delay that this silo's own processor may have caused. Thread-safe.</summary>
    public TimeSpan OwnDelay => TimeSpan.FromTicks(2 * Volatile.Read(ref _lateTicks));

    /// <summary>Measures for a second how late timers fire. Call it again at once.</summary>
    public async Task CheckProcessor(CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        foreach (var pause in Pauses) await Task.Delay(TimeSpan.FromMilliseconds(pause), time, cancellation);
        var lateness = (time.GetElapsedTime(start) - TimeSpan.FromMilliseconds(Pauses.Sum())) / Pauses.Length;
        Volatile.Write(ref _lateTicks, Math.Max(0, lateness.Ticks));
        _processor.Add(lateness);
        conditions.Report(ConditionKind.ProcessorSlow, _processor.Usual is { } usual
            ? $"the processor is slow: work waits {SustainedDelay.InWords(usual)} for it. Raise the processor limit of the container, "
                + "or move other work off the machine"
            : null);
    }

    /// <summary>Times one query, and judges it with the commits since the last call.</summary>
    public async Task CheckDatabase()
    {
        try
        {
            var start = time.GetTimestamp();
            await store.ReadTip();
            var (answer, own) = (time.GetElapsedTime(start), _processor.Usual is { } usual ? 2 * usual : TimeSpan.Zero);
            own = own > OwnDelay ? own : OwnDelay;
            _answers.Add(answer, own);
            if (commits.TakeQuickest() is { } commit) _commits.Add(commit, answer + own);
        }
        catch (ChainStoreException)
        {
            // A database that fails has conditions of its own.
            _answers.Reset();
            _commits.Reset();
        }

        conditions.Report(ConditionKind.DatabaseSlow, DescribeDatabase());
    }

    private string? DescribeDatabase() =>
        _answers.Usual is { } answer
            ? $"the database is slow: each answer takes {SustainedDelay.InWords(answer)}. Check its load and its disk, and with "
                + "PostgreSQL the link to the server"
        : _commits.Usual is { } commit
            ? $"the database is slow: each commit takes {SustainedDelay.InWords(commit)}. Check its disk, and with PostgreSQL the "
                + "link to its standby"
        : null;
}
