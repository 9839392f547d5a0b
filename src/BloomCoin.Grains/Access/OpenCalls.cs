namespace BloomCoin.Grains.Access;

/// <summary>Limits the connections of a silo's clients, and the calls that it has read and not answered. Thread-safe.</summary>
/// <remarks>Orleans queues any number of calls before a call filter sees a token, and any number of answers that nobody reads.</remarks>
public sealed class OpenCalls(TimeProvider clock)
{
    public const int MaxConnections = 1000;

    /// <summary>The bytes of all open calls, and of those of one connection. The latter exceeds Orleans' limit for one call.</summary>
    public const int MaxBytes = 256 << 20, MaxBytesOfConnection = 128 << 20;

    /// <summary>What a small call counts, which stands for its objects and its answer.</summary>
    public const int LeastBytes = 8 << 10;

    /// <summary>How long a call without an answer counts: one that expects none, that Orleans drops, or whose client has left.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    /// <summary>How long a call that has room may take to arrive. By then, Orleans' client has given it up.</summary>
    internal static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>How long a connection without room waits before it asks again.</summary>
    internal static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly TimeProvider _time = clock;
    private readonly Lock _lock = new();
    private readonly Dictionary<(Account Owner, long Id), (int Bytes, long At)> _calls = [];

    private int _connections;
    private long _bytes, _sweptAt;

    /// <summary>Returns the account of a new connection; null if there are too many.</summary>
    internal Account? Connect()
    {
        using var locked = _lock.EnterScope();
        if (_connections == MaxConnections) return null;
        _connections++;
        return new Account(this);
    }

    private void DropOld()
    {
        if (_time.GetElapsedTime(_sweptAt) < Lifetime / 60) return;
        _sweptAt = _time.GetTimestamp();
        foreach (var (key, call) in _calls)
        {
            if (_time.GetElapsedTime(call.At) >= Lifetime && _calls.Remove(key)) key.Owner.Add(-call.Bytes);
        }
    }

    /// <summary>The open calls of one connection.</summary>
    internal sealed class Account(OpenCalls all) : IDisposable
    {
        private int _bytes, _reserved;
        private CancellationTokenSource? _deadline;

        /// <summary>Is cancelled when the call that is arriving has held its room until the <see cref="Deadline"/>.</summary>
        /// <remarks>The first use starts the time, so a call that arrives in one piece needs no timer.</remarks>
        public CancellationToken Overdue => _reserved == 0 ? default : (_deadline ??= new(Deadline, all._time)).Token;

        /// <summary>Reserves room for the call that is arriving, unless it has some. Returns false if there is none.</summary>
        public bool TryReserve(int length)
        {
            using var locked = all._lock.EnterScope();
            if (_reserved > 0) return true;
            var bytes = Math.Max(length, LeastBytes);
            all.DropOld();
            if (_bytes + bytes > MaxBytesOfConnection || all._bytes + bytes > MaxBytes) return false;
            Add(_reserved = bytes);
            return true;
        }

        public Task WaitForRoom(CancellationToken cancellation) => Task.Delay(Pause, all._time, cancellation);

        /// <summary>Gives the reserved room to a call that is complete. Returns false if another open call has its id.</summary>
        public bool TryOpen(long id)
        {
            using var locked = all._lock.EnterScope();
            if (!all._calls.TryAdd((this, id), (_reserved, all._time.GetTimestamp()))) return false;
            _deadline?.Dispose();
            (_reserved, _deadline) = (0, null);
            return true;
        }

        public void Answer(long id)
        {
            using var locked = all._lock.EnterScope();
            if (all._calls.Remove((this, id), out var call)) Add(-call.Bytes);
        }

        /// <summary>Ends the connection. Its open calls go on, and so still count.</summary>
        public void Dispose()
        {
            using var locked = all._lock.EnterScope();
            _deadline?.Dispose();
            Add(-_reserved);
            all._connections--;
        }

        internal void Add(int bytes) => (_bytes, all._bytes) = (_bytes + bytes, all._bytes + bytes);
    }
}
