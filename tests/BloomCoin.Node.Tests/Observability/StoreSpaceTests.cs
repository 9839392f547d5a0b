using BloomCoin.Grains.Health;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Node.Tests.Observability;

public sealed class StoreSpaceTests
{
    [Theory]
    [InlineData(160, 0, true, null)]
    [InlineData(140, 0, true, "the disk has no room for bloom backup when the database has grown by 19968 MiB: ")]
    [InlineData(200, 10, true, "the disk has no room for bloom backup when the database has grown by 50688 MiB, in about 4 days: ")]
    [InlineData(90, 0, true, "the disk lacks 11264 MiB for the copy that bloom backup makes: ")]
    [InlineData(90, 0, false, null)]
    [InlineData(20, 0, false, "the disk is full when the database has grown by 20480 MiB: ")]
    public void The_disk_warns_a_week_or_a_quarter_of_the_size_ahead(long freeGiB, long grownGiB, bool copiesHere, string? warning)
    {
        using var meters = new TestMeters();
        var time = new FakeTimeProvider();
        var space = new StoreSpace(meters, time);
        space.Record((100 - grownGiB) << 30, free: null);
        time.Advance(TimeSpan.FromDays(1));
        space.Record(100L << 30, freeGiB << 30);

        Assert.Equal(warning is null ? null : warning + "enlarge the disk", space.DescribeShortage(copiesHere ? 1 << 30 : null));
    }

    [Fact]
    public void A_burst_is_no_forecast()
    {
        using var meters = new TestMeters();
        var time = new FakeTimeProvider();
        var space = new StoreSpace(meters, time);
        space.Record(0, 100L << 30);
        time.Advance(TimeSpan.FromHours(1));
        space.Record(10L << 30, 90L << 30);

        Assert.Null(space.DescribeShortage(backupReserve: 0));
    }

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
