using System.Diagnostics;

namespace BloomCoin.Grains.Orders;

/// <summary>A <see cref="Batcher{TQuestion, TAnswer}"/> for a method of the mempool that an earlier release lacks. Thread-safe.</summary>
/// <remarks>A traced request goes alone, so that its trace continues.</remarks>
internal sealed class GatheredCall<TItem, TAnswer>
    where TAnswer : class
{
    /// <summary>How long callers go without a method that the mempool's silo has lacked.</summary>
    private readonly TimeSpan _retryAfter = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time;
    private readonly Func<IReadOnlyList<TItem>, Task<TAnswer?[]>> _call;
    private readonly Batcher<TItem, TAnswer?> _batcher;

    /// <summary>When the mempool's silo has last lacked the method.</summary>
    private volatile Tuple<long>? _lacked;

    /// <param name="time">The clock.</param>
    /// <param name="most">The most items of one call.</param>
    /// <param name="call">Makes the call, and returns an answer or null for each item.</param>
    public GatheredCall(TimeProvider time, int most, Func<IReadOnlyList<TItem>, Task<TAnswer?[]>> call) =>
        (_time, _call, _batcher) = (time, call, new(time, most, Call));

    /// <summary>Returns null if the call has no answer for the item, or if the mempool's silo lacks the method.</summary>
    public async Task<TAnswer?> TryAsk(TItem item, CancellationToken cancellation)
    {
        if (_lacked is { Item1: var since } && _time.GetElapsedTime(since) < _retryAfter) return null;
        return Activity.Current is { Recorded: true }
            ? (await Call([item]).WaitAsync(cancellation))[0]
            : await _batcher.Ask(item, cancellation);
    }

    private async Task<TAnswer?[]> Call(IReadOnlyList<TItem> items)
    {
        try
        {
            return await _call(items);
        }
        catch (TypeLoadException)
        {
            _lacked = new(_time.GetTimestamp());
            return new TAnswer?[items.Count];
        }
    }
}
