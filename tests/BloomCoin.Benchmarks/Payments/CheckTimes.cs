using System.Collections.Concurrent;
using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>Times the check of a signature twenty times a second while the nodes work, because the speed of a machine varies.</summary>
internal sealed class CheckTimes : IDisposable
{
    private readonly ConcurrentQueue<TimeSpan> _times = new();
    private readonly ITimer _timer;

    public CheckTimes(Transaction[] payments) => _timer = TimeProvider.System.CreateTimer(_ =>
    {
        Verifies(payments[^1]);   // fills the caches
        var start = Stopwatch.GetTimestamp();
        if (Verifies(payments[_times.Count % payments.Length])) _times.Enqueue(Stopwatch.GetElapsedTime(start));
    }, null, TimeSpan.Zero, TimeSpan.FromMilliseconds(50));

    /// <summary>Returns the mean without the slowest tenth, which includes those that had to wait for the processor.</summary>
    /// <remarks>The result is zero if the load has ended before the first check.</remarks>
    public TimeSpan Stop()
    {
        Dispose();
        var undisturbed = _times.Order().SkipLast(_times.Count / 10).DefaultIfEmpty();
        return TimeSpan.FromMicroseconds(undisturbed.Average(time => time.TotalMicroseconds));
    }

    public void Dispose() => _timer.Dispose();

    private static bool Verifies(Transaction payment) =>
        SignatureCheck.Verifies(new InputSignature(payment, 0, payment.Outputs[^1].Address));
}
