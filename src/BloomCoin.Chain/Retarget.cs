using System.ComponentModel;
using System.Numerics;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Chain;

/// <summary>
/// Computes the difficulty from the time that blocks took (rule 5): on mainnet at heights divisible by 123 (spec/chain 7.5), on sealed networks at
/// every block (spec/networks 3).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Retarget
{
    /// <summary>The limits of the factor at one retarget on mainnet.</summary>
    private const double MinFactor = 0.25, MaxFactor = 4;

    /// <summary>The lowest factor on sealed networks, in millionths.</summary>
    private const int MinMillionths = 1000;

    private static readonly BigInteger EasiestTarget =
        CompactTarget.TryDecode(Constants.EasiestDifficulty, out var target, out _) ? target : default;

    /// <summary>
    /// Returns the factor by which the difficulty rises, in thousandths: clamp((block time / mean interval)^tau, 0.25, 4).
    /// </summary>
    /// <param name="blockTime">The network's target block time, in seconds.</param>
    /// <param name="elapsed">Seconds between the first and the last block of the period. At least 1, because timestamps increase.</param>
    /// <param name="intervals">The number of block intervals in the period: 123, or 122 at the first retarget.</param>
    /// <remarks>
    /// Does not use the C library, whose results differ in the last bits between processors. Other implementations get the same result
    /// because it is rounded to thousandths: a rational number other than 1 to the power of tau is transcendental, so it is never exactly
    /// half a thousandth.
    /// </remarks>
    public static int Thousandths(uint blockTime, long elapsed, int intervals)
    {
        var ratio = (double)blockTime * intervals / Math.Max(elapsed, 1);
        var factor = Repeatable.Exp(Constants.Tau * Repeatable.Log(ratio));
        return (int)Math.Round(Math.Clamp(factor, MinFactor, MaxFactor) * 1000);
    }

    /// <summary>
    /// Returns the factor by which the difficulty of a block on a sealed network differs from its parent's, in millionths:
    /// e^((T - dt) / 4T), at least 0.001.
    /// </summary>
    /// <param name="blockTime">T: the network's target block time, in seconds.</param>
    /// <param name="elapsed">dt: the seconds between the timestamps of the block and its parent.</param>
    public static int Millionths(uint blockTime, long elapsed)
    {
        var exponent = ((double)blockTime - elapsed) / (4.0 * blockTime);
        return exponent < -7 ? MinMillionths : Math.Max(MinMillionths, (int)Math.Round(1_000_000 * Repeatable.Exp(exponent)));   // e^-7 is below 0.001
    }

    /// <summary>
    /// Returns the next target in compact form: the parent's target * <paramref name="unit"/> / <paramref name="factor"/>, limited to the easiest
    /// target.
    /// </summary>
    /// <remarks>
    /// The target is at least 1. Otherwise it could reach zero after 112 retargets with clocks that run too fast, and no block could
    /// follow.
    /// </remarks>
    /// <returns>The easiest target if <paramref name="parentDifficulty"/> is not a valid target.</returns>
    public static uint Next(uint parentDifficulty, int factor, int unit)
    {
        if (!CompactTarget.TryDecode(parentDifficulty, out var target, out _))
            return Constants.EasiestDifficulty;
        target = target * unit / factor;
        return CompactTarget.Encode(BigInteger.Clamp(target, BigInteger.One, EasiestTarget));
    }
}
