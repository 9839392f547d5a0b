using BloomCoin.Grains.Health;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Node.Tests.Observability;

public sealed class StoreSpaceTests
{
    [Fact]
    public void Growth_is_that_of_the_last_day_and_unknown_free_space_is_no_metric()
    {
        using var meters = new TestMeters();
        var time = new FakeTimeProvider();
        var space = new StoreSpace(meters, time);
        space.Record(0, free: null);
        Assert.Null(space.GrowthPerDay);

        foreach (var size in (long[])[5000, 5100, 5200])
        {
            time.Advance(TimeSpan.FromHours(10));
            space.Record(size, free: null);
        }

        Assert.InRange(space.GrowthPerDay!.Value, 239, 240);
        Assert.Equal(["bloom.store.size "], ShownMetrics.Of(meters).Series);
    }
}
