using System.Diagnostics;

namespace BloomCoin.Grains.Orders;

/// <summary>A <see cref="Batcher{TQuestion, TAnswer}"/> that lets a traced request go alone, so that its trace continues.</summary>
/// <param name="time">The clock.</param>
/// <param name="most">The most items of one call.</param>
/// <param name="call">Makes the call, and returns an answer for each item.</param>
internal sealed class GatheredCall<TItem, TAnswer>(TimeProvider time, int most, Func<IReadOnlyList<TItem>, Task<TAnswer[]>> call)
{
    private readonly Batcher<TItem, TAnswer> _batcher = new(time, most, call);

    public async Task<TAnswer> Ask(TItem item, CancellationToken cancellation) =>
        Activity.Current is { Recorded: true } ? (await call([item]).WaitAsync(cancellation))[0] : await _batcher.Ask(item, cancellation);
}
