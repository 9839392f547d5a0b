using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>The calls whose transactions wait to be judged.</summary>
/// <remarks>
/// <para>
/// Single payments of clients, batches of clients, and peers have a line each. The lines take turns, so that none keeps another waiting.
/// Calls from the same source are judged together: many payments that arrive at the same time cost one write to the store.
/// </para>
/// <para>
/// Batches also wait while more payments are pending than the chain takes soon. Otherwise blocks would grow until every payment takes many
/// seconds. The front of that line is judged after <see cref="LongestHold"/> at the latest, so a program that sends one batch after the
/// other is slowed down, but not refused. Batches further back are refused after <see cref="ShortWait"/>.
/// </para>
/// <para>
/// While the store does not answer, calls arrive faster than they are judged, and their callers give up after ten seconds. So a call that waits for
/// <see cref="TurnTimeout"/>, or that finds its line full, fails with a <see cref="LimitExceededException"/>, after which callers repeat
/// it. When the store is back, only calls are left that somebody waits for.
/// </para>
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="getRoom">Returns the bytes that batches may add to the pool now; null while the chain stands.</param>
/// <param name="onReady">Called when <see cref="HasReady"/> may have become true.</param>
internal sealed class SubmitQueue(TimeProvider time, Func<long?> getRoom, Action onReady)
{
    /// <summary>The largest number of transactions that are judged together, unless one call has more.</summary>
    public const int MaxTogether = 1000;

    /// <summary>The largest number of waiting transactions in each line. A call with more than that may still wait alone.</summary>
    public const int MaxWaiting = 5000;

    /// <summary>The same in bytes.</summary>
    public const int MaxWaitingBytes = 16 * 1024 * 1024;

    /// <summary>How long a call waits for its turn. Less than the time limits of all callers, which are 10 s or more.</summary>
    public static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A batch is at the front of its line while fewer transactions than these are before it.</summary>
    public const int Front = 250;

    /// <summary>How long a batch waits behind the front of its line, and how long for the chain.</summary>
    public static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(300), LongestHold = TimeSpan.FromSeconds(3);

    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing;

    private readonly Line _singles = new(), _batches = new(), _peers = new();

    /// <summary>The position of the line whose turn is next.</summary>
    private int _turn;

    /// <summary>The timestamp since which calls have waited without a break.</summary>
    private long _busySince;

    /// <summary>The number of waiting transactions of this node's clients.</summary>
    public int OfClients => _singles.Transactions + _batches.Transactions;

    /// <summary>The number of waiting transactions that peers have sent.</summary>
    public int OfPeers => _peers.Transactions;

    public bool IsEmpty => _singles.IsEmpty && _batches.IsEmpty && _peers.IsEmpty;

    /// <summary>Whether <see cref="TakeNext"/> would return a call.</summary>
    public bool HasReady => RoomFor(_singles) > 0 || RoomFor(_peers) > 0 || RoomFor(_batches) > 0;

    /// <summary>
    /// Whether calls have waited without a break for <see cref="TurnTimeout"/>, so that they come faster than they are judged.
    /// </summary>
    public bool IsSaturated => !IsEmpty && time.GetElapsedTime(_busySince) >= TurnTimeout;

    /// <summary>Adds a call and returns its report when it was judged.</summary>
    /// <exception cref="LimitExceededException">Too many transactions wait, or the call has waited too long. None of its transactions was judged.</exception>
    public async Task<SubmitReport> Wait(Submission call)
    {
        var line = call.Source is not null ? _peers : call.Transactions.Count > 1 && !call.HasSingles ? _batches : _singles;
        if (IsEmpty) _busySince = time.GetTimestamp();
        if (!line.TryAdd(call)) throw Busy($"{line.Transactions} transactions wait already");
        var (start, judged) = (time.GetTimestamp(), Judged());
        onReady();
        if (line == _batches)
        {
            await WaitUntil(ShortWait);
            if (Line.IsBehind(call, Front) && getRoom() is not null && line.TryRemove(call))
                throw Busy($"batches arrive faster than blocks take them");
            await WaitUntil(LongestHold);
            call.IsOverdue = true;
            onReady();
        }

        await WaitUntil(TurnTimeout);
        if (line.TryRemove(call)) throw Busy($"the transactions have waited for {TurnTimeout.TotalSeconds} s");
        return await call.Report.Task;

        // WaitAsync on the report itself would take a detour through the thread pool.
        async Task Judged() => await ((Task)call.Report.Task).ConfigureAwait(Quietly);

        ConfiguredTaskAwaitable WaitUntil(TimeSpan age) =>
            judged.WaitAsync(new TimeSpan(Math.Max(0, (age - time.GetElapsedTime(start)).Ticks)), time).ConfigureAwait(Quietly);
    }

    /// <summary>Removes and returns the calls to judge next; none if no call is ready.</summary>
    public IReadOnlyList<Submission> TakeNext()
    {
        ReadOnlySpan<Line> lines = [_singles, _batches, _peers];
        for (var tried = 0; tried < lines.Length; tried++)
        {
            (var line, _turn) = (lines[_turn], (_turn + 1) % lines.Length);
            if (RoomFor(line) is > 0 and var bytes) return line.Take(MaxTogether, bytes);
        }

        return [];
    }

    /// <summary>Returns the bytes that a line may add to the pool now. The call that reaches this number may exceed it.</summary>
    private long RoomFor(Line line)
    {
        if (line.First is not { } first) return 0;
        return line == _batches && getRoom() is { } room ? Math.Max(room, first.IsOverdue ? 1 : 0) : long.MaxValue;
    }

    private static LimitExceededException Busy(FormattableString reason) =>
        new(FormattableString.Invariant($"the mempool is busy: {reason.ToString(CultureInfo.InvariantCulture)}"));

    /// <summary>Calls in the order of their arrival.</summary>
    private sealed class Line
    {
        private readonly LinkedList<Submission> _calls = [];
        private long _bytes;

        public bool IsEmpty => _calls.Count == 0;

        /// <summary>The number of waiting transactions.</summary>
        public int Transactions { get; private set; }

        public Submission? First => _calls.First?.Value;

        /// <summary>Returns whether a call waits behind at least a number of transactions.</summary>
        public static bool IsBehind(Submission call, int transactions)
        {
            for (var before = call.Place?.Previous; before is not null && transactions > 0; before = before.Previous)
                transactions -= before.Value.Transactions.Count;
            return transactions <= 0;
        }

        public bool TryAdd(Submission call)
        {
            if (!IsEmpty && (Transactions + call.Transactions.Count > MaxWaiting || _bytes + call.Bytes > MaxWaitingBytes)) return false;
            call.Place = _calls.AddLast(call);
            Transactions += call.Transactions.Count;
            _bytes += call.Bytes;
            return true;
        }

        /// <summary>Removes a call. Returns false if it does not wait any more.</summary>
        public bool TryRemove(Submission call)
        {
            if (call.Place is null) return false;
            _calls.Remove(call.Place);
            call.Place = null;
            Transactions -= call.Transactions.Count;
            _bytes -= call.Bytes;
            return true;
        }

        /// <summary>Removes and returns the first call, and those after it that have the same source, within two limits.</summary>
        public List<Submission> Take(int most, long bytes)
        {
            var taken = new List<Submission>();
            while (bytes > 0 && First is { } next
                && (taken.Count == 0 || (next.Source == taken[0].Source && next.Transactions.Count <= most)))
            {
                TryRemove(next);
                taken.Add(next);
                most -= next.Transactions.Count;
                bytes -= next.Bytes;
            }

            return taken;
        }
    }
}

/// <summary>A call that submits transactions.</summary>
/// <param name="transactions">The transactions.</param>
/// <param name="source">See <see cref="IMempoolGrain.Submit"/>.</param>
internal sealed class Submission(TransactionBatch transactions, Guid? source)
{
    public IReadOnlyList<ReadOnlyMemory<byte>> Transactions { get; } = transactions.Split();

    public int Bytes => transactions.Blob.Length;

    public Guid? Source => source;

    /// <summary>True if a gateway has gathered the transactions from clients that have each sent one.</summary>
    public bool HasSingles { get; init; }

    /// <inheritdoc cref="TransactionNews.Senders"/>
    public Dictionary<Hash256, Hash256>? Senders => source is null ? null : transactions.Senders;

    /// <summary>The trace of the caller.</summary>
    public Activity? Trace { get; } = Activity.Current;

    /// <summary>The place in the line; null while the call does not wait.</summary>
    public LinkedListNode<Submission>? Place { get; set; }

    /// <summary>True for a batch that has waited long enough for the chain.</summary>
    public bool IsOverdue { get; set; }

    public TaskCompletionSource<SubmitReport> Report { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
