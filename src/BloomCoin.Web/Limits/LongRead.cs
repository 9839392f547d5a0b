using System.Threading.RateLimiting;
using BloomCoin.Client;

namespace BloomCoin.Web.Limits;

/// <summary>A read that a <see cref="ReadLimiter"/> has admitted. Its owner calls one method at a time.</summary>
public sealed class LongRead : IReplay
{
    private const long NotWaiting = long.MinValue;

    private readonly ReadLimiter _limiter;
    private readonly ConcurrencyLimiter _permits;
    private readonly TimeProvider _time;
    private RateLimitLease? _own, _common;

    /// <summary>Since when the read waits for its client.</summary>
    private long _paused = NotWaiting;

    internal LongRead(ReadLimiter limiter, ReadCaller caller, ConcurrencyLimiter permits, TimeProvider time) =>
        (_limiter, Caller, _permits, _time, Node) = (limiter, caller, permits, time, new(this));

    internal ReadCaller Caller { get; }

    internal LinkedListNode<LongRead> Node { get; }

    internal TaskCompletionSource<bool> Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal Action? Abort { get; set; }

    internal long SharedBytes { get; set; }

    internal TimeSpan ClientDelay => Volatile.Read(ref _paused) is var since and not NotWaiting ? _time.GetElapsedTime(since) : default;

    /// <summary>Waits for a permit. It is the read's until <see cref="Pause"/>.</summary>
    public async ValueTask Run(CancellationToken cancellation)
    {
        Volatile.Write(ref _paused, NotWaiting);
        _own = await Caller.Permits.AcquireAsync(1, cancellation);
        _common = await _permits.AcquireAsync(1, cancellation);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Returns the permit before the read waits for its client. Call it again whenever the client has taken something.</summary>
    public void Pause()
    {
        Volatile.Write(ref _paused, _time.GetTimestamp());
        _common?.Dispose();
        _own?.Dispose();
        (_own, _common) = (null, null);
    }

    /// <summary>Counts the bytes that wait for the client. Returns false if they do not fit, and the read may still be refused.</summary>
    public bool TrySetUnsent(long bytes, bool mayRefuse) => _limiter.TrySetUnsent(this, bytes, mayRefuse);

    public void Dispose()
    {
        Pause();
        _limiter.Close(this);
    }
}
