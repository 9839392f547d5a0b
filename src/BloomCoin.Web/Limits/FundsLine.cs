namespace BloomCoin.Web.Limits;

/// <summary>The line in which the look-ups of funds wait, over HTTP and Orleans. Thread-safe.</summary>
/// <remarks>
/// <para>
/// An order begins with such a look-up, so a surplus of orders waits here, where it costs only memory. While submissions wait for the
/// node, fewer look-ups pass, so that begun orders finish first.
/// </para>
/// <para>
/// One caller never has more places than remain free, so a further caller passes at once. Callers that wait get the places in rotation.
/// </para>
/// </remarks>
public sealed class FundsLine(TimeProvider time)
{
    public const string Refusal = "too many look-ups of funds are waiting";

    /// <summary>The look-ups that run at a time, those of one caller, and those that run while submissions wait.</summary>
    public const int Places = 64, PlacesPerCaller = Places / 2, PlacesBehindPayments = 8;

    /// <summary>The look-ups that may wait. In a full line, the caller with the most loses its newest one.</summary>
    public const int MaxWaiting = 8192, MaxWaitingPerCaller = MaxWaiting / 2;

    /// <summary>The longest wait for a place. It leaves time to answer a client that gives up after ten seconds.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(7);

    private readonly Lock _lock = new();
    private readonly Dictionary<object, Caller> _callers = [];

    /// <summary>The callers that have waiting look-ups, in the order of their turns.</summary>
    private readonly LinkedList<Caller> _turns = [];

    private int _running, _waiting, _payments;

    public (int Running, int Waiting) Count
    {
        get
        {
            lock (_lock) return (_running, _waiting);
        }
    }

    /// <summary>
    /// Returns the caller that the <see cref="ReadLimiter"/> counts for look-ups on the longer way, so that the same caller's claims and
    /// receipts do not wait behind them.
    /// </summary>
    public static object ReaderOf(object caller) => (caller, nameof(FundsLine));

    /// <summary>Returns a place, which the look-up holds until it disposes of it; null if the look-up is refused.</summary>
    /// <param name="caller">Equal for the look-ups of one caller.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async ValueTask<IDisposable?> Enter(object caller, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var (start, place) = (time.GetTimestamp(), Enqueue(caller));
        if (place.Admitted.Task.IsCompleted && await place.Admitted.Task) return place;
        using (time.CreateTimer(Withdraw, place, LongestWait, Timeout.InfiniteTimeSpan))
        using (cancellation.UnsafeRegister(Withdraw, place))
        {
            if (await place.Admitted.Task) return place;
        }

        // Callers that repeat at once would fill the processor with earlier refusals.
        var rest = ReadLimiter.LongestWait - time.GetElapsedTime(start);
        await Task.Delay(rest > TimeSpan.Zero ? rest : TimeSpan.Zero, time, cancellation);
        return null;
    }

    /// <summary>Lets fewer look-ups pass until a submission has ended its wait.</summary>
    public async Task GiveWayTo(Task submissionWait)
    {
        lock (_lock) _payments++;
        await submissionWait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var locked = _lock.EnterScope();
        _payments--;
        AdmitNext();
    }

    private Place Enqueue(object key)
    {
        using var locked = _lock.EnterScope();
        if (!_callers.TryGetValue(key, out var caller)) _callers[key] = caller = new Caller(key);
        var place = new Place(this, caller);
        if (caller.Waiting.Count == 0) _turns.AddLast(caller.Turn);
        caller.Waiting.AddLast(place.Node);
        _waiting++;
        AdmitNext();
        if (caller.Waiting.Count > MaxWaitingPerCaller) Withdraw(place);
        else if (_waiting > MaxWaiting) Withdraw(_turns.Prepend(caller).MaxBy(one => one.Waiting.Count)!.Waiting.Last!.Value);
        return place;
    }

    private void AdmitNext()
    {
        var places = _payments > 0 ? PlacesBehindPayments : Places;
        while (_running < places && _turns.FirstOrDefault(one => one.Running < places - _running) is { } caller)
        {
            var place = caller.Waiting.First!.Value;
            _turns.Remove(caller.Turn);
            _turns.AddLast(caller.Turn);
            (caller.Running, _running, place.IsRunning) = (caller.Running + 1, _running + 1, true);
            EndWait(place, isAdmitted: true);
        }
    }

    private void Withdraw(object? waiting)
    {
        using var locked = _lock.EnterScope();
        if (waiting is Place { Node.List: not null } place) EndWait(place, isAdmitted: false);
    }

    private void EndWait(Place place, bool isAdmitted)
    {
        place.Caller.Waiting.Remove(place.Node);
        _waiting--;
        if (place.Caller.Waiting.Count == 0) _turns.Remove(place.Caller.Turn);
        ForgetIfIdle(place.Caller);
        place.Admitted.SetResult(isAdmitted);
    }

    private void Leave(Place place)
    {
        using var locked = _lock.EnterScope();
        if (!place.IsRunning) return;
        (place.Caller.Running, _running, place.IsRunning) = (place.Caller.Running - 1, _running - 1, false);
        ForgetIfIdle(place.Caller);
        AdmitNext();
    }

    private void ForgetIfIdle(Caller caller)
    {
        if (caller is { Running: 0, Waiting.Count: 0 }) _callers.Remove(caller.Key);
    }

    private sealed class Caller(object key)
    {
        public object Key => key;

        public LinkedListNode<Caller> Turn => field ??= new(this);

        public LinkedList<Place> Waiting { get; } = [];

        public int Running { get; set; }
    }

    private sealed class Place(FundsLine line, Caller caller) : IDisposable
    {
        public Caller Caller => caller;

        public LinkedListNode<Place> Node => field ??= new(this);

        public TaskCompletionSource<bool> Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsRunning { get; set; }

        public void Dispose() => line.Leave(this);
    }
}
