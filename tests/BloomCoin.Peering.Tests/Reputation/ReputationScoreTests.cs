using CsCheck;

namespace BloomCoin.Peering.Tests.Reputation;

/// <summary>spec/wire-protocol 7.</summary>
public sealed class ReputationScoreTests
{
    private static readonly DateTimeOffset Noon = new(2026, 11, 25, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_score_starts_at_1_and_stays_there()
    {
        var score = ReputationScore.New(Noon);
        Assert.Equal((1.0, 1.0), (score.ValueAt(Noon), score.ValueAt(Noon.AddDays(30))));
    }

    [Theory, InlineData(-0.8), InlineData(+0.8)]
    public void The_distance_to_1_halves_in_6_h(double change)
    {
        var score = ReputationScore.New(Noon).After(change, Noon);
        Assert.Equal(1 + (change / 2), score.ValueAt(Noon.AddHours(6)), 9);
        Assert.Equal(1 + (change / 4), score.ValueAt(Noon.AddHours(12)), 9);
    }

    [Fact]
    public void Setting_the_clock_back_does_not_change_the_score()
    {
        var score = ReputationScore.New(Noon).After(-0.5, Noon);
        Assert.Equal(0.5, score.ValueAt(Noon.AddHours(-6)));
        Assert.Equal(Noon, score.After(-0.1, Noon.AddHours(-6)).At);
    }

    [Fact]
    public void The_score_stays_between_0_and_2_and_time_moves_it_towards_1() =>
        Gen.Select(Gen.Double[-3, 3], Gen.Int[0, 100_000]).Array[1, 30].Seeded().Sample(steps =>
        {
            var (score, now) = (ReputationScore.New(Noon), Noon);
            foreach (var (change, seconds) in steps)
            {
                score = score.After(change, now);
                Assert.InRange(score.Value, 0, ReputationScore.Most);
                now = now.AddSeconds(seconds);
                Assert.InRange(Math.Abs(score.ValueAt(now) - 1), 0, Math.Abs(score.Value - 1));
            }
        });
}
