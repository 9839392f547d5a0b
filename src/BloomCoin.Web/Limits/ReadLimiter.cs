using System.Threading.RateLimiting;

namespace BloomCoin.Web.Limits;

/// <summary>Bounds the long reads of a process, whether they are requests, exports, replays of streams or queries. Thread-safe.</summary>
/// <remarks>
/// <para>
/// A read is first admitted, and holds no memory before that. One caller never has more open reads than remain free, so a further caller
/// is admitted at once. The unsent bytes of large answers are shared by the same rule.
/// </para>
/// <para>
/// An open read needs a permit to run, and there are about as many permits as cores. Callers get them in rotation. A read returns its
/// permit whenever it waits for its client.
/// </para>
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="permits">The reads that run at a time.</param>
/// <param name="maxOpen">The reads that are admitted at a time, beside those in reserved places.</param>
public sealed class ReadLimiter(TimeProvider time, int permits, int maxOpen = ReadLimiter.MaxOpen) : IDisposable
{
    public const string Refusal = "too many long reads are in progress";

    public const int MaxOpen = 128, MaxOpenPerCaller = MaxOpen / 2;

    /// <summary>The places that reads for payments have however many other reads are open. They are shared by the same rule.</summary>
    public const int ReservedForPayments = 16;

    /// <summary>The unsent bytes that each open read may have, and those that larger answers share.</summary>
    public const int OwnBytes = 1 << 20, SharedBytes = 64 << 20;

    /// <summary>The open reads whose clients may have stalled. Beyond that, those that have stalled longest are aborted.</summary>
    public const int MaxStalled = MaxOpenPerCaller / 2;

    /// <summary>The longest wait for admission. Callers that repeat at once would fill the processor with earlier refusals.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(700);

    /// <summary>How long a client must have taken nothing to count as stalled.</summary>
    public static readonly TimeSpan StallTime = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly ConcurrencyLimiter _permits = NewQueue(permits), _paymentPermits = NewQueue(permits);
    private readonly Dictionary<object, ReadCaller> _callers = [];
    private readonly LinkedList<LongRead> _waiting = [], _open = [];
    private long _sharedBytes;
    private int _openForPayments;

    /// <summary>When the open reads were last checked for stalled clients.</summary>
    private long _checked = time.GetTimestamp();

    /// <summary>The permits of a silo on SQLite. With a single one, a read that waits for the disk would stop all others.</summary>
    public static int Cores { get; } = Math.Max(2, Environment.ProcessorCount);

    /// <summary>Where the look-ups of funds wait. Only one that takes the longer way becomes a long read.</summary>
    public FundsLine Funds { get; } = new(time);

    public (int Open, int Waiting) Count
    {
        get
        {
            lock (_lock) return (_open.Count, _waiting.Count);
        }
    }

    /// <summary>Returns an open read without a permit; null if there was no room for it within <see cref="LongestWait"/>.</summary>
    /// <param name="caller">Equal for the reads of one caller.</param>
    /// <param name="abort">Disconnects the read's client if it has stalled; null if the read never waits for a client.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public ValueTask<LongRead?> Admit(object caller, Action? abort, CancellationToken cancellation) =>
        Admit(caller, isForPayment: false, abort, cancellation);

    /// <summary>The same for a read that a payment may need. Such reads have permits of their own, and count as another caller's.</summary>
    public async ValueTask<LongRead?> Admit(object caller, bool isForPayment, Action? abort, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var read = Enqueue((caller, isForPayment), isForPayment, abort);
        if (read.Admitted.Task.IsCompleted) return read;

        // A refusal throws no exception, which would cost more than many reads.
        using (time.CreateTimer(Withdraw, read, LongestWait, Timeout.InfiniteTimeSpan))
        using (cancellation.UnsafeRegister(Withdraw, read))
        {
            if (await read.Admitted.Task) return read;
        }

        cancellation.ThrowIfCancellationRequested();
        return null;
    }

    public void Dispose()
    {
        _permits.Dispose();
        _paymentPermits.Dispose();
    }

    /// <summary>Returns false, and changes nothing, if the bytes do not fit and the read may be refused.</summary>
    internal bool TrySetUnsent(LongRead read, long bytes, bool mayRefuse)
    {
        using var locked = _lock.EnterScope();
        var more = Math.Max(0, bytes - OwnBytes) - read.SharedBytes;
        if (mayRefuse && more > 0 && read.Caller.SharedBytes >= SharedBytes - _sharedBytes) return false;
        read.SharedBytes += more;
        read.Caller.SharedBytes += more;
        _sharedBytes += more;
        return true;
    }

    internal void Close(LongRead read)
    {
        using var locked = _lock.EnterScope();
        if (read.Node.List != _open) return;
        TrySetUnsent(read, 0, mayRefuse: false);
        read.Caller.Open--;
        if (read.Caller.IsForPayments) _openForPayments--;
        Remove(read);
        while (FindNext() is { } next) Open(next);
    }

    private static ConcurrencyLimiter NewQueue(int permits) => new(new() { PermitLimit = permits, QueueLimit = int.MaxValue });

    private LongRead Enqueue(object key, bool isForPayment, Action? abort)
    {
        using var locked = _lock.EnterScope();
        if (!_callers.TryGetValue(key, out var caller)) _callers[key] = caller = new ReadCaller(key, isForPayment, NewQueue(permits));
        caller.Reads++;
        var read = new LongRead(this, caller, isForPayment ? _paymentPermits : _permits, time) { Abort = abort };
        _waiting.AddLast(read.Node);
        if (HasRoom(caller)) Open(read);
        else AbortStalled();
        return read;
    }

    private bool HasRoom(ReadCaller caller) =>
        caller.Open < maxOpen - _open.Count || (caller.IsForPayments && caller.Open < ReservedForPayments - _openForPayments);

    /// <summary>Returns the oldest waiting read that has room, of the callers with the fewest open ones.</summary>
    private LongRead? FindNext() => _waiting.Where(read => HasRoom(read.Caller)).MinBy(read => read.Caller.Open);

    private void Open(LongRead read)
    {
        _waiting.Remove(read.Node);
        _open.AddLast(read.Node);
        read.Caller.Open++;
        if (read.Caller.IsForPayments) _openForPayments++;
        read.Admitted.SetResult(true);
    }

    private void Withdraw(object? waiting)
    {
        using var locked = _lock.EnterScope();
        if (waiting is not LongRead read || read.Node.List != _waiting) return;
        Remove(read);
        read.Admitted.SetResult(false);
    }

    private void Remove(LongRead read)
    {
        read.Node.List!.Remove(read.Node);
        if (--read.Caller.Reads > 0) return;
        _callers.Remove(read.Caller.Key);
        read.Caller.Permits.Dispose();
    }

    /// <remarks>It runs under the lock, so the request has not ended, and its connection serves no other one yet.</remarks>
    private void AbortStalled()
    {
        if (time.GetElapsedTime(_checked) < LongestWait) return;
        _checked = time.GetTimestamp();
        var stalled = _open.Where(read => read.Abort is not null && read.ClientDelay >= StallTime).OrderBy(read => read.ClientDelay);
        foreach (var read in stalled.Skip(MaxStalled).ToList())
        {
            (var abort, read.Abort) = (read.Abort!, null);
            abort();
        }
    }
}
