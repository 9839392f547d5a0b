using BloomCoin.Peering.Outbound;
using CsCheck;

namespace BloomCoin.Peering.Tests;

public sealed class ReconnectBackoffTests
{
    private static readonly TimeSpan Longest = ReconnectBackoff.LongestForAnnounced;

    private static readonly double[] Doubled = [1, 2, 4, 8, 16, 32, 64, 120, 120, 120];

    [Fact]
    public void The_wait_doubles_from_1_second_to_the_longest_and_its_jitter_takes_at_most_half() => Gen.Int.Seeded().Sample(seed =>
    {
        var (announced, configured) = (new ReconnectBackoff(new Random(seed), Longest), new ReconnectBackoff(new Random(seed), ReconnectBackoff.LongestForConfigured));
        foreach (var seconds in Doubled)
        {
            Assert.InRange(announced.Next(TimeSpan.Zero).TotalSeconds, seconds / 2, seconds);
            Assert.InRange(configured.Next(TimeSpan.Zero).TotalSeconds, Math.Min(seconds, 15) / 2, Math.Min(seconds, 15));
        }
    });

    [Fact]
    public void The_wait_never_exceeds_the_longest()
    {
        var backoff = new ReconnectBackoff(new Random(1), Longest);
        for (var failure = 0; failure < 10_000; failure++)
            Assert.InRange(backoff.Next(TimeSpan.Zero), TimeSpan.FromSeconds(0.5), Longest);
    }

    [Fact]
    public void A_good_connection_resets_the_wait()
    {
        var backoff = Failed(times: 6);
        Assert.InRange(backoff.Next(ReconnectBackoff.GoodConnection), ReconnectBackoff.First / 2, ReconnectBackoff.First);
        Assert.InRange(backoff.Next(TimeSpan.Zero), ReconnectBackoff.First, ReconnectBackoff.First * 2);
    }

    // A peer that accepts connections and closes them at once is not dialled every second.
    [Fact]
    public void A_short_connection_counts_as_a_failure()
    {
        var backoff = Failed(times: 6);
        Assert.InRange(backoff.Next(ReconnectBackoff.GoodConnection - TimeSpan.FromTicks(1)), TimeSpan.FromSeconds(32), TimeSpan.FromSeconds(64));
    }

    // 1000 nodes that lost the same peer reconnect at random times within half of the wait.
    [Fact]
    public void Nodes_that_lost_a_peer_together_reconnect_at_different_times()
    {
        var random = new Random(2);
        var waits = Enumerable.Range(0, 1000).Select(_ => new ReconnectBackoff(random, Longest).Next(TimeSpan.Zero).TotalSeconds).ToArray();
        for (var tenth = 0.5; tenth < 0.95; tenth += 0.1) Assert.InRange(waits.Count(wait => wait >= tenth && wait < tenth + 0.1), 100, 300);
    }

    private static ReconnectBackoff Failed(int times)
    {
        var backoff = new ReconnectBackoff(new Random(3), Longest);
        for (var failure = 0; failure < times; failure++) backoff.Next(TimeSpan.Zero);
        return backoff;
    }
}
