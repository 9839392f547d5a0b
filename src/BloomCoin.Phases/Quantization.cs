using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace BloomCoin.Phases;

/// <summary>
/// Converts phases to and from 16-bit fractions of a turn (spec/wire-protocol 4.1): q = round(theta / (2 pi) * 65536) mod 65536.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Quantization
{
    /// <summary>The number of steps in one turn.</summary>
    public const int StepsPerTurn = 65536;

    /// <summary>One step in radians.</summary>
    public const double Step = 2 * Math.PI / StepsPerTurn;

    /// <summary>Returns the nearest step. Halfway between two steps it returns the even one.</summary>
    /// <param name="theta">A finite phase in radians. It may exceed one turn.</param>
    public static ushort Quantize(double theta)
    {
        // Removes whole turns first, so that a phase of many turns does not overflow the integer.
        var steps = Math.IEEERemainder(theta / (2 * Math.PI), 1) * StepsPerTurn;
        return unchecked((ushort)(int)Math.Round(steps));
    }

    /// <summary>Returns the phase in radians, from 0 to 2 pi.</summary>
    public static double ToRadians(ushort quantized) => quantized * Step;

    /// <summary>Quantises several finite phases.</summary>
    public static void Quantize(ReadOnlySpan<double> phases, Span<ushort> quantized)
    {
        for (var i = 0; i < phases.Length; i++)
            quantized[i] = Quantize(phases[i]);
    }
}

/// <summary>The oscillators of one peer.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Oscillators
{
    /// <summary>The number of oscillators, and of phases in a PHASE message (spec/wire-protocol 4).</summary>
    public const int Count = 63;
}

/// <summary>Converts angles to the range from 0 to one turn, which the protocol uses.</summary>
internal static class Angle
{
    /// <summary>The first 256 binary digits of 1 / (2 pi) after the point, in two halves.</summary>
    private static readonly UInt128 TurnHigh = new(0x28be60db9391054a, 0x7f09d5f47d4d3770), TurnLow = new(0x36d8a5664f10e410, 0x7f9458eaf7aef158);

    /// <summary>Returns arg(cosine + i sine) in radians, from 0 to 2 pi; 0 for the zero vector, which has no direction.</summary>
    public static double Of(double sine, double cosine)
    {
        var angle = Math.Atan2(sine, cosine);
        if (angle >= 0)
            return angle;
        var turned = angle + 2 * Math.PI;
        return turned < 2 * Math.PI ? turned : 0;   // an angle just below zero rounds up to a whole turn
    }

    /// <summary>Converts an angle from turns, -1/2 to 1/2, to radians, 0 to 2 pi.</summary>
    internal static double FromTurns(double turns)
    {
        var radians = 2 * Math.PI * (turns < 0 ? turns + 1 : turns);
        return radians < 2 * Math.PI ? radians : 0;   // an angle just below zero rounds up to a whole turn
    }

    /// <summary>
    /// Converts an angle from radians to turns, -1/2 to 1/2, and drops whole turns. The result has the same bits on every machine; its
    /// error is below 2^-63 turns before rounding.
    /// </summary>
    /// <remarks>
    /// Let radians = m 2^e with an integer m. Whole turns in 2^e / (2 pi) are also whole turns in the product with m, so they can be
    /// dropped first. It is therefore enough to multiply m by the 128 bits of 1 / (2 pi) from bit e on, modulo 2^128, however many turns
    /// the angle has.
    /// </remarks>
    /// <param name="radians">An angle below 2^128. Every finite f32 is.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]   // it is not compiled ahead of time, and a sync calls it 63 times a block
    internal static double ToTurns(double radians)
    {
        const int FractionBits = 52;
        var bits = BitConverter.DoubleToUInt64Bits(radians);
        var exponent = (int)((bits >> FractionBits) & 0x7ff) - 1023 - FractionBits;
        var mantissa = (bits & ((1UL << FractionBits) - 1)) | (1UL << FractionBits);
        var window = exponent switch
        {
            <= -128 => UInt128.Zero,
            <= 0 => TurnHigh >> -exponent,
            _ => (TurnHigh << exponent) | (TurnLow >> (128 - exponent)),
        };
        var turns = (long)(ulong)(unchecked(window * mantissa) >> 64) * (1.0 / (1UL << 63) / 2);
        return radians < 0 ? -turns : turns;
    }
}
