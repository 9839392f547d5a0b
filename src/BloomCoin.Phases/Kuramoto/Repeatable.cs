using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace BloomCoin.Phases.Kuramoto;

/// <summary>Mathematical functions for mining and for the consensus rules that give the same bits on every machine.</summary>
/// <remarks>
/// The functions of <see cref="Math"/> call the C library, whose results can differ in the last bits. These use only additions,
/// multiplications, divisions, square roots and fused multiply-adds, in a fixed order; IEEE 754 defines the result of each exactly.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Repeatable
{
    private const double Log2E = 1.4426950408889634074;

    /// <summary>ln 2 in two parts. The last 32 bits of the first part are zero, so that its integer multiples are exact.</summary>
    private const double Ln2High = 0.693147180369123816490, Ln2Low = 1.90821492927058770002e-10;

    /// <summary>The coefficients of a minimax polynomial for e^x, |x| up to ln 2 / 2. Its error is 3e-18.</summary>
    private const double
        E0 = 0.99999999999999999693, E1 = 0.99999999999999999718, E2 = 0.50000000000000183873, E3 = 0.16666666666666723987,
        E4 = 0.041666666666488083861, E5 = 0.0083333333332994596676, E6 = 0.0013888888952317428337, E7 = 0.00019841269928371493971,
        E8 = 0.000024801485479810931749, E9 = 2.7557209013527527567e-6, E10 = 2.7632640491882381475e-7, E11 = 2.5119696888218534001e-8;

    /// <summary>Returns e^x with an error of a few units in the last place.</summary>
    /// <param name="x">From -700 to 700.</param>
    public static double Exp(double x)
    {
        var whole = Math.Round(x * Log2E);
        var rest = Math.FusedMultiplyAdd(-whole, Ln2Low, Math.FusedMultiplyAdd(-whole, Ln2High, x));

        // Evaluates groups of terms independently of each other (Estrin's scheme), which is faster because the processor overlaps them.
        double square = rest * rest, fourth = square * square;
        var low = Pairs(E3, E2, E1, E0, rest, square);
        var middle = Pairs(E7, E6, E5, E4, rest, square);
        var high = Pairs(E11, E10, E9, E8, rest, square);
        var sum = Math.FusedMultiplyAdd(high, fourth * fourth, Math.FusedMultiplyAdd(middle, fourth, low));
        return sum * BitConverter.Int64BitsToDouble(((long)whole + 1023) << 52);
    }

    /// <summary>Returns ln x with an error of a few units in the last place.</summary>
    /// <param name="x">A positive, normal number.</param>
    public static double Log(double x)
    {
        var bits = BitConverter.DoubleToInt64Bits(x);
        var exponent = (int)(bits >> 52) - 1023;
        var fraction = BitConverter.Int64BitsToDouble((bits & ((1L << 52) - 1)) | (1023L << 52));
        if (fraction > 1.4142135623730951)
            (fraction, exponent) = (fraction / 2, exponent + 1);

        // ln f = 2 artanh((f - 1) / (f + 1)). The square of the argument is at most 0.03, so the series converges quickly.
        var ratio = (fraction - 1) / (fraction + 1);
        var square = ratio * ratio;
        var sum = 0.0;
        for (var odd = 23; odd >= 1; odd -= 2) sum = Math.FusedMultiplyAdd(sum, square, 1.0 / odd);
        return Math.FusedMultiplyAdd(exponent, Ln2High, Math.FusedMultiplyAdd(exponent, Ln2Low, 2 * ratio * sum));
    }

    /// <summary>Returns tan(pi y) for y between -1/2 and 1/2, both exclusive.</summary>
    public static double Tangent(double y) => HalfTurn.Sine(y) / HalfTurn.Sine(0.5 - Math.Abs(y));

    /// <summary>Returns arg(cosine + i sine) in turns, from -1/2 to 1/2; 0 for a vector shorter than 1e-150.</summary>
    /// <remarks>
    /// Starts with the angle on the square |x| + |y| = 1, whose error is at most 0.072 rad, and applies three steps of Newton's method.
    /// Each step reduces an error e to e^3 / 6.
    /// </remarks>
    public static double Angle(double sine, double cosine) =>
        Angle(Vector512.CreateScalar(sine), Vector512.CreateScalar(cosine)).ToScalar();

    /// <inheritdoc cref="Angle(double, double)"/>
    internal static Vector512<double> Angle(Vector512<double> sine, Vector512<double> cosine)
    {
        var (zero, half) = (Vector512<double>.Zero, Vector512.Create(0.5));
        var length = Vector512.Sqrt(sine * sine + cosine * cosine);
        var share = Vector512.Abs(sine) / (Vector512.Abs(sine) + Vector512.Abs(cosine)) / 4;
        var turns = Vector512.CopySign(Vector512.ConditionalSelect(Vector512.LessThan(cosine, zero), half - share, share), sine);
        for (var i = 0; i < 3; i++)
        {
            var (s, c) = HalfTurn.Of(turns);
            turns -= (cosine * s - sine * c) / (length * (2 * Math.PI));
            turns = Vector512.Clamp(turns, -half, half);
        }

        return turns & Vector512.GreaterThan(length, zero);
    }

    private static double Pairs(double third, double second, double first, double constant, double x, double square) =>
        Math.FusedMultiplyAdd(Math.FusedMultiplyAdd(third, x, second), square, Math.FusedMultiplyAdd(first, x, constant));
}

/// <summary>Computes sines and cosines in double precision, with the same bits on every machine.</summary>
/// <remarks>
/// Polynomials give sin(pi y) and cos(pi y) for |y| up to 1/2. An angle of y turns has the sine 2 sin(pi y) cos(pi y) and the cosine 1 - 2
/// sin^2(pi y), so no range reduction is needed. The polynomials are minimax in y^2 with nine terms and an error of 4e-18; with rounding,
/// the error of an angle's sine and cosine is below 1e-15. See <see cref="Repeatable"/> for why the C library is not used.
/// </remarks>
internal static class HalfTurn
{
    private const double
        S0 = 3.1415926535897932338, S1 = -5.1677127800499687653, S2 = 2.5501640398772513733, S3 = -0.59926452931768166577,
        S4 = 0.082145886556010968202, S5 = -0.007370430375280840372, S6 = 0.00046629924905416260232, S7 = -0.000021902192935816207131,
        S8 = 7.6854934529111847154e-7;

    private const double
        C0 = 0.99999999999999999609, C1 = -4.9348022005446767737, C2 = 4.0587121264164975449, C3 = -1.3352627688434645931,
        C4 = 0.23533063012980844886, C5 = -0.02580688873935804581, C6 = 0.0019295562836343032185, C7 = -0.00010456658087273931286,
        C8 = 4.1495918670635268621e-6;

    /// <summary>Returns sin(pi y) for |y| up to 1/2.</summary>
    public static double Sine(double y) => Sine(Vector512.CreateScalar(y)).ToScalar();

    /// <summary>Returns sine and cosine of an angle in turns, from -1/2 to 1/2.</summary>
    public static (double Sine, double Cosine) Of(double turns)
    {
        var (sine, cosine) = Of(Vector512.CreateScalar(turns));
        return (sine.ToScalar(), cosine.ToScalar());
    }

    /// <inheritdoc cref="Of(double)"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static (Vector512<double> Sine, Vector512<double> Cosine) Of(Vector512<double> turns)
    {
        var sine = Sine(turns);
        var twice = sine + sine;
        return (twice * Cosine(turns * turns), Vector512.FusedMultiplyAdd(-twice, sine, Vector512<double>.One));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Sine(Vector512<double> y)
    {
        var square = y * y;
        var sum = Vector512.FusedMultiplyAdd(Vector512.Create(S8), square, Vector512.Create(S7));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(S6));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(S5));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(S4));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(S3));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(S2));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(S1));
        return y * Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(S0));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<double> Cosine(Vector512<double> square)
    {
        var sum = Vector512.FusedMultiplyAdd(Vector512.Create(C8), square, Vector512.Create(C7));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(C6));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(C5));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(C4));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(C3));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(C2));
        sum = Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(C1));
        return Vector512.FusedMultiplyAdd(sum, square, Vector512.Create(C0));
    }
}
