using BloomCoin.Abstractions;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Testing;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Blocks;

public sealed class ArrivalsTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task Payments_wait_only_for_a_slow_block_until_it_is_stored_or_a_second_has_passed(bool isStored)
    {
        var (time, judged) = (new FakeTimeProvider(), new TaskCompletionSource<AppendReport>());
        var arrivals = new Arrivals(time);
        _ = arrivals.Track(BlockBatch.Empty, () => judged.Task);
        Assert.True(arrivals.WaitForSlow().IsCompletedSuccessfully);

        time.Advance(Arrivals.SlowAfter);
        var waiting = arrivals.WaitForSlow();
        Assert.False(waiting.IsCompleted);

        if (isStored) judged.SetResult(null!);
        else time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.True("the wait has ended", () => waiting.IsCompletedSuccessfully);
    }
}
