using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Gossip;

public sealed class BatchPaceTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_lone_transaction_does_not_wait_and_those_after_it_wait_for_the_rest_of_the_interval()
    {
        var pace = new BatchInterval(_time);
        Assert.Equal(TimeSpan.Zero, pace.Begin());
        _time.Advance(TimeSpan.FromMilliseconds(30));
        Assert.Equal(TimeSpan.FromMilliseconds(70), pace.Begin());
        _time.Advance(TimeSpan.FromMilliseconds(170));
        Assert.Equal(TimeSpan.Zero, pace.Begin());
    }

    [Fact]
    public void Batches_that_leave_early_because_they_are_full_do_not_lengthen_the_wait()
    {
        var pace = new BatchInterval(_time);
        Assert.Equal(BatchInterval.Ordinary, Enumerable.Range(0, 50).Max(_ => pace.Begin()));
    }
}
