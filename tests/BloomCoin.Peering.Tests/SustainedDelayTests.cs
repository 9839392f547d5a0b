using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests;

public sealed class SustainedDelayTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly SustainedDelay _delay;

    public SustainedDelayTests() => _delay = new(TimeSpan.FromMilliseconds(15), TimeSpan.FromSeconds(8), _time);

    /// <summary>A sample in each second: S is slow, and a dot quick. The second text has an S where the part counts as slow.</summary>
    [Theory]
    [InlineData("SSSSSSSSSS....", "........SSSS..")]
    [InlineData("SSSSSSS.......", "........S.....")]
    [InlineData("SSSSS.........", "..............")]
    [InlineData("S.S.S.S.S.S.S.", "..............")]
    [InlineData("SSSS.SSSS..S..", "........SSSSSS")]
    [InlineData("SSSSS...SSSSSS", "..............")]
    public void A_part_is_slow_after_eight_seconds_of_mostly_slow_samples_and_quick_after_three_without_one(string samples, string slow) =>
        Assert.Equal(slow, string.Concat(samples.Select(sample => Add(sample == 'S' ? 60 : 1, afterSeconds: 1) is null ? '.' : 'S')));

    [Fact]
    public void Rare_samples_need_three_slow_ones_and_one_quick_one()
    {
        int[] samples = [100, 300, 200, 1];
        Assert.Equal([null, null, 200, null], samples.Select(sample => Add(sample, afterSeconds: 30)?.TotalMilliseconds));
    }

    [Fact]
    public void What_another_part_explains_does_not_count()
    {
        for (var second = 0; second < 20; second++) Assert.Null(Add(60, afterSeconds: 1, explained: 50));
    }

    [Theory, InlineData(0.2, 0), InlineData(23, 20), InlineData(61.4, 60), InlineData(97, 100), InlineData(1_240, 1_000)]
    public void A_delay_is_rounded_to_one_digit(double milliseconds, int shown) =>
        Assert.Equal($"about {shown} ms", SustainedDelay.InWords(TimeSpan.FromMilliseconds(milliseconds)));

    private TimeSpan? Add(int milliseconds, int afterSeconds, int explained = 0)
    {
        _time.Advance(TimeSpan.FromSeconds(afterSeconds));
        _delay.Add(TimeSpan.FromMilliseconds(milliseconds), TimeSpan.FromMilliseconds(explained));
        return _delay.Usual;
    }
}
