using BloomCoin.Ledger.Sync;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Sync;

public sealed class SealerFetchTests
{
    [Theory, InlineData(16, true), InlineData(60_000, false)]
    public async Task The_clock_and_not_the_timer_ends_the_wait_for_an_early_block(int lagMilliseconds, bool isDue)
    {
        var time = new JumpingTime(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        var due = time.GetUtcNow().AddSeconds(1);
        var waiting = SealerFetch.WaitUntil(due, time);

        time.Error = TimeSpan.FromMilliseconds(-lagMilliseconds);
        time.Advance(TimeSpan.FromMilliseconds(1010));
        await Eventually.True("the wait ends or goes on", () => waiting.IsCompleted || time.HasStartedTimer(TimeSpan.FromMilliseconds(16)));

        Assert.Equal(isDue, !waiting.IsCompleted);
        await Eventually.True("the wait ends", () =>
        {
            time.Advance(TimeSpan.FromMilliseconds(16));
            return waiting.IsCompleted;
        });
        Assert.Equal(isDue, await waiting);
    }
}
