using System.Threading.Channels;

namespace BloomCoin.Gateway;

/// <summary>Wakes a single waiting loop. Several calls of <see cref="Set"/> before the next wait wake it once.</summary>
internal sealed class Signal
{
    private readonly Channel<bool> _set = Channel.CreateBounded<bool>(1);

    /// <summary>Outlasts a timeout, so that a timeout costs no exception.</summary>
    private Task _readable = Task.CompletedTask;

    public void Set() => _set.Writer.TryWrite(true);

    public ValueTask<bool> Wait(CancellationToken cancellation) => _set.Reader.ReadAsync(cancellation);

    /// <summary>Returns false instead of throwing when the wait times out or is cancelled.</summary>
    public async Task<bool> Wait(TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        if (_readable.IsCompleted) _readable = _set.Reader.WaitToReadAsync(CancellationToken.None).AsTask();
        await _readable.WaitAsync(timeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _set.Reader.TryRead(out _);
    }
}
