using System.Threading.Channels;

namespace BloomCoin.Peering;

/// <summary>Wakes a single waiting loop. Several calls of <see cref="Set"/> before the next wait wake it once.</summary>
/// <remarks>The loop goes on in its own context without a detour through the thread pool, so a simulation can run it.</remarks>
public sealed class Signal
{
    private readonly Channel<bool> _wakes = Channel.CreateBounded<bool>(1);
    private bool _isSet;

    public void Set()
    {
        if (!Interlocked.Exchange(ref _isSet, true)) _wakes.Writer.TryWrite(true);
    }

    /// <summary>Takes back the calls of <see cref="Set"/>, and returns whether there were any.</summary>
    public bool Reset() => Interlocked.Exchange(ref _isSet, false);

    public async ValueTask<bool> Wait(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        while (!Reset()) await _wakes.Reader.ReadAsync(cancellation);
        return true;
    }

    /// <summary>Returns false instead of throwing when the wait times out or is cancelled.</summary>
    public async Task<bool> Wait(TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        if (Reset()) return true;
        var isOver = false;
        using var timer = time.CreateTimer(End, state: null, timeout, Timeout.InfiniteTimeSpan);
        using var registration = cancellation.UnsafeRegister(End, state: null);
        while (!Volatile.Read(ref _isSet) && !Volatile.Read(ref isOver)) await _wakes.Reader.ReadAsync(CancellationToken.None);
        return Reset();

        void End(object? _)
        {
            Volatile.Write(ref isOver, true);
            _wakes.Writer.TryWrite(true);
        }
    }
}
