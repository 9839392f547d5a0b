using System.Diagnostics;
using System.Globalization;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>The calls whose transactions wait to be judged.</summary>
/// <remarks>
/// <para>
/// Clients and peers have a line each, and the lines take turns, so that neither keeps the other waiting. Calls from the same source are judged together: many
/// payments that arrive at the same time cost one write to the store.
/// </para>
/// <para>
/// While the store does not answer, calls arrive faster than they are judged, and their callers give up after ten seconds. So a call that waits for
/// <see cref="TurnTimeout"/>, or that finds its line full, fails with a <see cref="LimitExceededException"/>, after which callers repeat
/// it. When the store is back, only calls are left that somebody waits for.
/// </para>
/// </remarks>
internal sealed class SubmitQueue(TimeProvider time)
{
    /// <summary>The largest number of transactions that are judged together, unless one call has more.</summary>
    public const int MaxTogether = 1000;

    /// <summary>The largest number of waiting transactions in each line. A call with more than that may still wait alone.</summary>
    public const int MaxWaiting = 5000;

    /// <summary>The same in bytes.</summary>
    public const int MaxWaitingBytes = 16 * 1024 * 1024;

    /// <summary>How long a call waits for its turn. Less than the time limits of all callers, which are 10 s or more.</summary>
    public static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing;

    private bool _arePeersNext;

    /// <summary>The timestamp since which calls have waited without a break.</summary>
    private long _busySince;

    /// <summary>The transactions of this node's clients.</summary>
    public Line Clients { get; } = new();

    /// <summary>The transactions that peers have sent.</summary>
    public Line Peers { get; } = new();

    public bool IsEmpty => Clients.IsEmpty && Peers.IsEmpty;

    /// <summary>
    /// Whether calls have waited without a break for <see cref="TurnTimeout"/>, so that they come faster than they are judged.
    /// </summary>
    public bool IsSaturated => !IsEmpty && time.GetElapsedTime(_busySince) >= TurnTimeout;

    /// <summary>Adds a call and returns its report when it was judged.</summary>
    /// <exception cref="LimitExceededException">Too many transactions wait, or the call has waited too long. None of its transactions was judged.</exception>
    public async Task<SubmitReport> Wait(Submission call)
    {
        var line = call.Source is null ? Clients : Peers;
        if (IsEmpty) _busySince = time.GetTimestamp();
        if (!line.TryAdd(call)) throw Busy($"{line.Transactions} transactions wait already");
        await Judged().WaitAsync(TurnTimeout, time).ConfigureAwait(Quietly);
        if (line.TryRemove(call)) throw Busy($"the transactions have waited for {TurnTimeout.TotalSeconds} s");
        return await call.Report.Task;

        // WaitAsync on the report itself would take a detour through the thread pool.
        async Task Judged() => await ((Task)call.Report.Task).ConfigureAwait(Quietly);
    }

    /// <summary>Removes and returns the calls to judge next; none if nobody waits.</summary>
    public IReadOnlyList<Submission> TakeNext()
    {
        var line = Clients.IsEmpty || (_arePeersNext && !Peers.IsEmpty) ? Peers : Clients;
        _arePeersNext = line == Clients;
        return line.Take(MaxTogether);
    }

    private static LimitExceededException Busy(FormattableString reason) =>
        new(FormattableString.Invariant($"the mempool is busy: {reason.ToString(CultureInfo.InvariantCulture)}"));

    /// <summary>Calls in the order of their arrival.</summary>
    public sealed class Line
    {
        private readonly LinkedList<Submission> _calls = [];
        private long _bytes;

        public bool IsEmpty => _calls.Count == 0;

        /// <summary>The number of waiting transactions.</summary>
        public int Transactions { get; private set; }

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

        /// <summary>Removes and returns the first call, and those after it that have the same source, up to a number of transactions.</summary>
        public IReadOnlyList<Submission> Take(int most)
        {
            var taken = new List<Submission>();
            while (_calls.First?.Value is { } next && (taken.Count == 0 || (next.Source == taken[0].Source && next.Transactions.Count <= most)))
            {
                TryRemove(next);
                taken.Add(next);
                most -= next.Transactions.Count;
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

    /// <inheritdoc cref="TransactionNews.Senders"/>
    public Dictionary<Hash256, Hash256>? Senders => source is null ? null : transactions.Senders;

    /// <summary>The trace of the caller.</summary>
    public Activity? Trace { get; } = Activity.Current;

    /// <summary>The place in the line; null while the call does not wait.</summary>
    public LinkedListNode<Submission>? Place { get; set; }

    public TaskCompletionSource<SubmitReport> Report { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
