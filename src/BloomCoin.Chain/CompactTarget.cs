using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Chain;

/// <summary>
/// Converts between 256-bit targets and their compact form, Bitcoin's nBits: one byte of length, a sign bit and 23 bits of mantissa.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CompactTarget
{
    private const uint SignBit = 0x0080_0000;

    private static readonly BigInteger WorkNumerator = BigInteger.One << 256;

    /// <summary>
    /// The result of the last <see cref="Work"/>. Blocks between two retargets have the same difficulty, so this one entry avoids nearly
    /// every division.
    /// </summary>
    private static volatile CachedWork _lastWork = new(0, default);

    /// <summary>Decodes a target. Negative, overflowing and zero targets are violations, because no block can have them.</summary>
    public static bool TryDecode(uint compact, out BigInteger target, [NotNullWhen(false)] out RuleViolation? violation)
    {
        target = default;
        var length = (int)(compact >> 24);
        var mantissa = compact & (SignBit - 1);
        if (length <= 3)
            mantissa >>= 8 * (3 - length);

        violation = mantissa switch
        {
            0 => new(Fault.ZeroTarget, $"the difficulty 0x{compact:x8} is of target zero"),
            _ when (compact & SignBit) != 0 => new(Fault.NegativeTarget, $"the difficulty 0x{compact:x8} is of a negative target"),
            _ when length > 34 || (mantissa > 0xff && length > 33) || (mantissa > 0xffff && length > 32)
                => new(Fault.TargetOverflows, $"the difficulty 0x{compact:x8} is of a target over 256 bits"),
            _ => null,
        };
        if (violation is not null)
            return false;
        target = length <= 3 ? mantissa : (BigInteger)mantissa << (8 * (length - 3));
        return true;
    }

    /// <summary>Encodes a positive target of at most 256 bits. Bits that do not fit the mantissa are lost.</summary>
    public static uint Encode(BigInteger target)
    {
        var length = target.GetByteCount(isUnsigned: true);
        var mantissa = (uint)(length <= 3 ? target << (8 * (3 - length)) : target >> (8 * (length - 3)));
        if ((mantissa & SignBit) != 0)
        {
            mantissa >>= 8;
            length++;
        }
        return (uint)length << 24 | mantissa;
    }

    /// <summary>
    /// Returns the work of one block: floor(2^256 / (target + 1)); zero if <paramref name="compact"/> is not a valid target.
    /// </summary>
    public static ChainWork Work(uint compact)
    {
        var last = _lastWork;
        if (last.Compact == compact)
            return last.Work;
        var work = TryDecode(compact, out var target, out _) ? new ChainWork(WorkNumerator / (target + 1)) : ChainWork.Zero;
        _lastWork = new CachedWork(compact, work);
        return work;
    }

    /// <summary>
    /// Returns the difficulty relative to the easiest target: genesis target / target, at least 1 for a valid block (spec/chain 7.5).
    /// </summary>
    /// <returns>1 if <paramref name="compact"/> is not a valid target.</returns>
    public static double DifficultyOf(uint compact) =>
        TryDecode(compact, out var target, out _) && TryDecode(Constants.EasiestDifficulty, out var easiest, out _)
            ? Math.Exp(BigInteger.Log(easiest) - BigInteger.Log(target))
            : 1;

    private sealed record CachedWork(uint Compact, ChainWork Work);
}
