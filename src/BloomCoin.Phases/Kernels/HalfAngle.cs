using System.Runtime.CompilerServices;

namespace BloomCoin.Phases.Kernels;

/// <summary>Computes sine and cosine of half a quantised phase in single precision.</summary>
/// <remarks>
/// A phase q is int16(q) / 65536 turns, so half of it is at most a quarter turn from zero, where short polynomials are accurate without
/// range reduction. The full angle follows from sin a = 2 sin(a/2) cos(a/2) and cos a = 1 - 2 sin^2(a/2). With y = int16(q) / 65536 the
/// half angle is pi y, and |y| is at most 1/2. Both polynomials are minimax in y^2 with five terms; their errors are 4e-9 and 5e-8 before
/// rounding the coefficients. The error of sin a and cos a is below 8e-7 for all 65 536 phases.
/// All vector widths use the same operations, and IEEE 754 defines the rounding of each, so they give the same bits.
/// </remarks>
internal static class HalfAngle
{
    /// <summary>The factor from int16(q) to y. The product is exact.</summary>
    public const float Step = 1f / 65536;

    /// <summary>
    /// The last bit of this number is worth one step, and its low 16 bits are 0x8000. With a phase in those bits by exclusive or, it is
    /// exactly this number plus y. Vectors convert phases in that way, which leaves the multipliers to the polynomials.
    /// </summary>
    public const float Bias = 128.5f;

    private const float S0 = 3.141592589f, S1 = -5.167707268f, S2 = 2.550036244f, S3 = -0.5980688798f, S4 = 0.07725967036f;
    private const float C0 = 0.9999999535f, C1 = -4.934792859f, C2 = 4.058411915f, C3 = -1.331880163f, C4 = 0.2196967986f;

    /// <summary>Returns y of a phase.</summary>
    public static float Turns(ushort quantized) => unchecked((short)quantized) * Step;

    /// <summary>Returns sin(pi y), given y and y^2.</summary>
    public static float Sine(float y, float square)
    {
        var sum = MathF.FusedMultiplyAdd(S4, square, S3);
        sum = MathF.FusedMultiplyAdd(sum, square, S2);
        sum = MathF.FusedMultiplyAdd(sum, square, S1);
        return y * MathF.FusedMultiplyAdd(sum, square, S0);
    }

    /// <summary>Returns cos(pi y), given y^2.</summary>
    public static float Cosine(float square)
    {
        var sum = MathF.FusedMultiplyAdd(C4, square, C3);
        sum = MathF.FusedMultiplyAdd(sum, square, C2);
        sum = MathF.FusedMultiplyAdd(sum, square, C1);
        return MathF.FusedMultiplyAdd(sum, square, C0);
    }

    /// <inheritdoc cref="Sine(float, float)"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static TVector Sine<TWidth, TVector>(TVector y, TVector square) where TWidth : IWidth<TVector>
    {
        var sum = TWidth.FusedMultiplyAdd(TWidth.Create(S4), square, TWidth.Create(S3));
        sum = TWidth.FusedMultiplyAdd(sum, square, TWidth.Create(S2));
        sum = TWidth.FusedMultiplyAdd(sum, square, TWidth.Create(S1));
        return TWidth.Multiply(y, TWidth.FusedMultiplyAdd(sum, square, TWidth.Create(S0)));
    }

    /// <inheritdoc cref="Cosine(float)"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static TVector Cosine<TWidth, TVector>(TVector square) where TWidth : IWidth<TVector>
    {
        var sum = TWidth.FusedMultiplyAdd(TWidth.Create(C4), square, TWidth.Create(C3));
        sum = TWidth.FusedMultiplyAdd(sum, square, TWidth.Create(C2));
        sum = TWidth.FusedMultiplyAdd(sum, square, TWidth.Create(C1));
        return TWidth.FusedMultiplyAdd(sum, square, TWidth.Create(C0));
    }
}
