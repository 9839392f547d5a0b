namespace BloomCoin.Peering;

/// <summary>
/// The reputation of an address, from 0 to 2 (spec/wire-protocol 7.1). It returns to 1 with a half-life of 6 h, from above and from below.
/// </summary>
/// <param name="Value">The score at <paramref name="At"/>.</param>
/// <param name="At">The time for which the score was computed.</param>
public readonly record struct ReputationScore(double Value, DateTimeOffset At)
{
    /// <summary>The initial score, to which every score returns.</summary>
    public const double Neutral = 1.0;

    /// <summary>The highest score.</summary>
    public const double Most = 2.0;

    /// <summary>An address with a lower score is banned.</summary>
    public const double BanBelow = 0.1;

    /// <summary>The time in which the distance to <see cref="Neutral"/> halves.</summary>
    public static readonly TimeSpan HalfLife = TimeSpan.FromHours(6);

    /// <summary>The length of a ban that follows from a low score.</summary>
    public static readonly TimeSpan BanLength = TimeSpan.FromHours(24);

    /// <summary>Returns whether a score is below <see cref="BanBelow"/>. Allows for rounding, by which 1 - 3 * 0.3 is below 0.1.</summary>
    public static bool IsTooLow(double score) => score < BanBelow - 1e-9;

    /// <summary>Creates the score of an unknown address.</summary>
    public static ReputationScore New(DateTimeOffset now) => new(Neutral, now);

    /// <summary>
    /// Returns the score at a later time. For an earlier time, after the clock was set back, it returns the score unchanged.
    /// </summary>
    public double ValueAt(DateTimeOffset now) =>
        now <= At ? Value : Neutral + ((Value - Neutral) * Math.Pow(0.5, (now - At) / HalfLife));

    /// <summary>Returns the score after an event.</summary>
    /// <param name="change">The reward (positive) or penalty (negative).</param>
    /// <param name="now">The time of the event.</param>
    public ReputationScore After(double change, DateTimeOffset now) => new(Math.Clamp(ValueAt(now) + change, 0, Most), now > At ? now : At);
}
