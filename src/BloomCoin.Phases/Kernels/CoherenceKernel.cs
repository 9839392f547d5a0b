using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace BloomCoin.Phases.Kernels;

/// <summary>Computes r of 63 phases in single precision, from the sines and cosines of <see cref="HalfAngle"/>.</summary>
/// <remarks>
/// Lane i of 16 sums the oscillators i, i + 16, i + 32 and i + 48. Then the upper half of the lanes is added to the lower half until one
/// lane is left. All paths add in this order, so they give the same bits. The error of r is below <see cref="Error"/>.
/// </remarks>
internal static class CoherenceKernel
{
    /// <summary>
    /// An upper bound of the error. The measured error is 4e-7 for random and coherent rows; the theoretical bound for 63 terms is 4e-6.
    /// </summary>
    public const double Error = 1e-5;

    private const int Lanes = 16, Fourth = 3 * Lanes;

    /// <summary>Returns r, the length of the mean of e^(i theta). It can exceed 1 by the error.</summary>
    /// <param name="path">The implementation to use.</param>
    /// <param name="row">63 phases in 1/65536 turns.</param>
    public static double R(KernelPath path, ReadOnlySpan<ushort> row)
    {
        ref var first = ref MemoryMarshal.GetReference(row[..Oscillators.Count]);
        var (products, squares) = path switch
        {
            KernelPath.Vector512 => Sums512(ref first),
            KernelPath.Vector256 => Sums256(ref first),
            KernelPath.Vector128 => Sums128(ref first),
            _ => SumsScalar(ref first),
        };

        // sin a = 2 s c and cos a = 1 - 2 s^2
        double sines = 2.0 * products, cosines = Oscillators.Count - 2.0 * squares;
        return Math.Sqrt(cosines * cosines + sines * sines) / Oscillators.Count;
    }

    private static (float Products, float Squares) SumsScalar(ref ushort row)
    {
        Span<float> products = stackalloc float[Lanes], squares = stackalloc float[Lanes];
        for (var j = 0; j < Oscillators.Count; j++)
        {
            var y = HalfAngle.Turns(Unsafe.Add(ref row, j));
            var sine = HalfAngle.Sine(y, y * y);
            products[j % Lanes] = MathF.FusedMultiplyAdd(sine, HalfAngle.Cosine(y * y), products[j % Lanes]);
            squares[j % Lanes] = MathF.FusedMultiplyAdd(sine, sine, squares[j % Lanes]);
        }

        for (var width = Lanes / 2; width > 0; width /= 2)
        {
            for (var i = 0; i < width; i++)
            {
                products[i] += products[i + width];
                squares[i] += squares[i + width];
            }
        }

        return (products[0], squares[0]);
    }

    private static (float Products, float Squares) Sums128(ref ushort row)
    {
        SumLanes<Width128, Vector128<float>>(ref row, 0, out var products0, out var squares0);
        SumLanes<Width128, Vector128<float>>(ref row, 4, out var products4, out var squares4);
        SumLanes<Width128, Vector128<float>>(ref row, 8, out var products8, out var squares8);
        SumLanes<Width128, Vector128<float>>(ref row, 12, out var products12, out var squares12);
        return (Sum(products0 + products8 + (products4 + products12)), Sum(squares0 + squares8 + (squares4 + squares12)));
    }

    private static (float Products, float Squares) Sums256(ref ushort row)
    {
        SumLanes<Width256, Vector256<float>>(ref row, 0, out var products0, out var squares0);
        SumLanes<Width256, Vector256<float>>(ref row, 8, out var products8, out var squares8);
        return (Sum(products0 + products8), Sum(squares0 + squares8));
    }

    private static (float Products, float Squares) Sums512(ref ushort row)
    {
        SumLanes<Width512, Vector512<float>>(ref row, 0, out var products, out var squares);
        return (Sum(products.GetLower() + products.GetUpper()), Sum(squares.GetLower() + squares.GetUpper()));
    }

    /// <summary>Computes as many of the 16 lanes as a vector has, beginning with the lane <paramref name="first"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void SumLanes<TWidth, TVector>(ref ushort row, int first, out TVector products, out TVector squares)
        where TWidth : IWidth<TVector>
    {
        products = squares = TWidth.Create(0);
        for (var at = first; at < Fourth; at += Lanes)
            Fold<TWidth, TVector>(TWidth.LoadTurns(ref Unsafe.Add(ref row, at)), ref products, ref squares);

        // The last lane has no fourth oscillator. Its vector is loaded one phase early, so as not to read beyond the row.
        var fourth = first + TWidth.Lanes < Lanes
            ? TWidth.LoadTurns(ref Unsafe.Add(ref row, Fourth + first))
            : TWidth.ShiftDown(TWidth.LoadTurns(ref Unsafe.Add(ref row, Fourth + first - 1)));
        Fold<TWidth, TVector>(fourth, ref products, ref squares);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Fold<TWidth, TVector>(TVector y, ref TVector products, ref TVector squares) where TWidth : IWidth<TVector>
    {
        var square = TWidth.Multiply(y, y);
        var sine = HalfAngle.Sine<TWidth, TVector>(y, square);
        products = TWidth.FusedMultiplyAdd(sine, HalfAngle.Cosine<TWidth, TVector>(square), products);
        squares = TWidth.FusedMultiplyAdd(sine, sine, squares);
    }

    private static float Sum(Vector256<float> eight) => Sum(eight.GetLower() + eight.GetUpper());

    /// <summary>Adds the lanes in a fixed order, which Vector128.Sum does not guarantee.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static float Sum(Vector128<float> four)
    {
        var two = four + Vector128.Shuffle(four, Vector128.Create(2, 3, 0, 1));
        return two.ToScalar() + two.GetElement(1);
    }
}
