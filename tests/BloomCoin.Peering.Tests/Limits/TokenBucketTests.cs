using BloomCoin.Peering.Limits;
using CsCheck;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Limits;

/// <summary>Token buckets start full and refill evenly: messages over the minute (spec/wire-protocol 6.3), bytes over a tenth of a second (6.4).</summary>
public sealed class TokenBucketTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]   // spec/wire-protocol 5.3: 20 GET_BLOCKS at once, then one every 3 s
    public void A_full_bucket_can_be_used_at_once_and_then_one_token_every_three_seconds()
    {
        var bucket = new TokenBucket(20, _time);
        for (var i = 0; i < 20; i++) Assert.Equal(TimeSpan.Zero, bucket.Reserve());
        Assert.Equal(3, bucket.Reserve().TotalSeconds, 6);
        Assert.Equal(6, bucket.Reserve().TotalSeconds, 6);
        _time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(3, bucket.Reserve().TotalSeconds, 6);
    }

    [Fact]
    public void A_bucket_never_holds_more_than_a_minutes_worth()
    {
        var bucket = new TokenBucket(5, _time);
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Equal(5, Enumerable.Range(0, 6).Count(_ => bucket.Reserve() == TimeSpan.Zero));
    }

    [Fact]
    public void A_sender_that_waits_never_exceeds_the_limit_and_one_burst() =>
        Gen.Select(Gen.Int[1, 100], Gen.Double[0, 2].Array[1, 300]).Seeded().Sample((perMinute, pauses) =>
        {
            var time = new FakeTimeProvider();
            var bucket = new TokenBucket(perMinute, time);
            var sent = 0;
            foreach (var pause in pauses)
            {
                time.Advance(TimeSpan.FromSeconds(pause) + bucket.Reserve());
                sent++;
            }

            return sent <= perMinute + (perMinute * (time.GetUtcNow() - time.Start).TotalMinutes) + 1;
        });

    [Fact]
    public void Several_tokens_can_be_taken_at_once_and_returned()
    {
        var bytes = Bytes(1_000_000, _time);
        _time.Advance(TimeSpan.FromDays(1));
        Assert.True(bytes.TryTake(100_000));
        Assert.False(bytes.TryTake());
        Assert.Equal(50, bytes.Until(50_000).TotalMilliseconds, 6);
        _time.Advance(TimeSpan.FromMilliseconds(50));
        Assert.True(bytes.TryTake(50_000));
        bytes.Return(20_000);
        Assert.Equal(20_000, bytes.Whole);
        bytes.Return(int.MaxValue);
        Assert.Equal(bytes.Size, bytes.Whole);
    }

    [Fact]   // PING and similar messages never wait, and a flood of them delays others by at most a second
    public void The_debt_of_tokens_that_were_used_without_asking_can_be_limited()
    {
        var bytes = Bytes(1_000_000, _time);
        bytes.Spend(300_000, mostOwed: 1_000_000);
        Assert.Equal(0.2, bytes.Until(0).TotalSeconds, 6);
        for (var count = 0; count < 100; count++) bytes.Spend(300_000, mostOwed: 1_000_000);
        Assert.Equal(1.001, bytes.Until(1000).TotalSeconds, 6);
    }

    [Fact]   // there are no fixed windows between which a burst could double the rate
    public void No_second_has_more_than_the_limit_plus_one_bucket() =>
        Gen.Select(Gen.Int[1_000, 5_000_000], Gen.Select(Gen.Double[0, 0.2], Gen.Double[0, 1], Gen.Bool).Array[1, 300])
            .Seeded().Sample((limit, steps) =>
            {
                var time = new FakeTimeProvider();
                var bytes = Bytes(limit, time);
                var taken = new List<(DateTimeOffset At, int Count)>();
                foreach (var (pause, share, isOwed) in steps)
                {
                    time.Advance(TimeSpan.FromSeconds(pause));
                    var count = (int)(share * bytes.Size);
                    if (isOwed) bytes.Spend(count / 4, limit);
                    else if (bytes.TryTake(count)) taken.Add((time.GetUtcNow(), count));
                    var second = taken.Where(take => time.GetUtcNow() - take.At < TimeSpan.FromSeconds(1)).Sum(take => (long)take.Count);
                    Assert.InRange(second, 0, limit + bytes.Size);
                }
            });

    private static TokenBucket Bytes(int perSecond, TimeProvider time) => new(perSecond / 10, TimeSpan.FromMilliseconds(100), time);
}
