using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace BloomCoin.Phases.Kernels;

/// <summary>Sums c_k cos theta_kj and c_k sin theta_kj over many contributions k.</summary>
/// <remarks>
/// A block of rows is summed in single precision and then added to sums in double precision, so the error does not grow with the number of
/// blocks. Within a block, c cos theta is written as c - 2 c sin^2(theta/2), and only the second term is summed. The error is below 1e-6 of
/// the total weight (measured: 3e-7), and all paths give the same bits. Weights that sum to less than 1e-30 lose accuracy, because single
/// precision has fewer digits there.
/// </remarks>
internal static class MergeKernel
{
    /// <summary>The number of rows that are summed in single precision. A larger block is less accurate, a smaller one slower.</summary>
    public const int BlockRows = 64;

    /// <summary>
    /// The positions of the four 512-bit vectors that cover 63 phases. The last one overlaps: oscillator 47 is summed twice and written
    /// once.
    /// </summary>
    private const int Second512 = 16, Third512 = 32, Last512 = Oscillators.Count - 16;

    /// <summary>Adds contributions to the sums and returns the sum of their weights.</summary>
    /// <param name="path">The implementation to use.</param>
    /// <param name="rows">63 phases for each contribution, without gaps.</param>
    /// <param name="weights">The finite weight of each contribution.</param>
    /// <param name="cosines">The 63 sums of cosines.</param>
    /// <param name="sines">The 63 sums of sines.</param>
    public static double Add(
        KernelPath path, ReadOnlySpan<ushort> rows, ReadOnlySpan<float> weights, Span<double> cosines, Span<double> sines)
    {
        Span<float> blockSines = stackalloc float[Oscillators.Count];
        Span<float> blockLosses = stackalloc float[Oscillators.Count];
        var total = 0.0;
        for (var at = 0; at < weights.Length; at += BlockRows)
        {
            var block = weights[at..Math.Min(at + BlockRows, weights.Length)];
            ref var row = ref MemoryMarshal.GetReference(rows.Slice(at * Oscillators.Count, block.Length * Oscillators.Count));
            var weight = path switch
            {
                KernelPath.Vector512 => Sum512(ref row, block, blockSines, blockLosses),
                KernelPath.Vector256 => SumColumns<Width256, Vector256<float>>(ref row, block, blockSines, blockLosses),
                KernelPath.Vector128 => SumColumns<Width128, Vector128<float>>(ref row, block, blockSines, blockLosses),
                _ => SumScalar(ref row, block, blockSines, blockLosses),
            };
            for (var j = 0; j < Oscillators.Count; j++)
            {
                sines[j] += blockSines[j];
                cosines[j] += weight - blockLosses[j];
            }

            total += weight;
        }

        return total;
    }

    /// <summary>The reference implementation: sums c_k sin theta and c_k (1 - cos theta) over one block.</summary>
    private static double SumScalar(ref ushort row, ReadOnlySpan<float> weights, Span<float> sines, Span<float> losses)
    {
        sines.Clear();
        losses.Clear();
        var total = 0.0;
        foreach (var weight in weights)
        {
            for (var j = 0; j < Oscillators.Count; j++)
            {
                var y = HalfAngle.Turns(Unsafe.Add(ref row, j));
                var square = y * y;
                var sine = HalfAngle.Sine(y, square);
                var twice = (weight + weight) * sine;
                sines[j] = MathF.FusedMultiplyAdd(twice, HalfAngle.Cosine(square), sines[j]);
                losses[j] = MathF.FusedMultiplyAdd(twice, sine, losses[j]);
            }

            total += weight;
            row = ref Unsafe.Add(ref row, Oscillators.Count);
        }

        return total;
    }

    /// <summary>
    /// Reads the block once for each vector of a row, because the registers cannot hold the constants and all sums. The block has 8 KB and
    /// stays in the first-level cache. The last vector overlaps the one before.
    /// </summary>
    private static double SumColumns<TWidth, TVector>(ref ushort row, ReadOnlySpan<float> weights, Span<float> sines, Span<float> losses)
        where TWidth : IWidth<TVector>
    {
        for (var next = 0; next < Oscillators.Count; next += TWidth.Lanes)
        {
            var at = Math.Min(next, Oscillators.Count - TWidth.Lanes);
            SumColumn<TWidth, TVector>(ref Unsafe.Add(ref row, at), weights, ref sines[at], ref losses[at]);
        }

        var total = 0.0;
        foreach (var weight in weights)
            total += weight;
        return total;
    }

    /// <summary>Sums the oscillators of one vector. Inlined, its sums would be kept in memory.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void SumColumn<TWidth, TVector>(ref ushort row, ReadOnlySpan<float> weights, ref float sines, ref float losses)
        where TWidth : IWidth<TVector>
    {
        TVector sineSums = TWidth.Create(0), lossSums = sineSums;
        foreach (var weight in weights)
        {
            Fold<TWidth, TVector>(ref row, 0, TWidth.Create(weight + weight), ref sineSums, ref lossSums);
            row = ref Unsafe.Add(ref row, Oscillators.Count);
        }

        Unsafe.WriteUnaligned(ref Unsafe.As<float, byte>(ref sines), sineSums);
        Unsafe.WriteUnaligned(ref Unsafe.As<float, byte>(ref losses), lossSums);
    }

    /// <summary>Keeps all eight sums in registers for the whole block.</summary>
    private static double Sum512(ref ushort row, ReadOnlySpan<float> weights, Span<float> sines, Span<float> losses)
    {
        Vector512<float> s0 = default, s1 = default, s2 = default, s3 = default, l0 = default, l1 = default, l2 = default, l3 = default;
        var total = 0.0;
        foreach (var weight in weights)
        {
            var twice = Vector512.Create(weight + weight);
            Fold<Width512, Vector512<float>>(ref row, 0, twice, ref s0, ref l0);
            Fold<Width512, Vector512<float>>(ref row, Second512, twice, ref s1, ref l1);
            Fold<Width512, Vector512<float>>(ref row, Third512, twice, ref s2, ref l2);
            Fold<Width512, Vector512<float>>(ref row, Last512, twice, ref s3, ref l3);
            total += weight;
            row = ref Unsafe.Add(ref row, Oscillators.Count);
        }

        Write(sines, s0, s1, s2, s3);
        Write(losses, l0, l1, l2, l3);
        return total;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Fold<TWidth, TVector>(ref ushort row, int at, TVector twice, ref TVector sines, ref TVector losses)
        where TWidth : IWidth<TVector>
    {
        var y = TWidth.LoadTurns(ref Unsafe.Add(ref row, at));
        var square = TWidth.Multiply(y, y);
        var sine = HalfAngle.Sine<TWidth, TVector>(y, square);
        var weighted = TWidth.Multiply(twice, sine);
        sines = TWidth.FusedMultiplyAdd(weighted, HalfAngle.Cosine<TWidth, TVector>(square), sines);
        losses = TWidth.FusedMultiplyAdd(weighted, sine, losses);
    }

    private static void Write(
        Span<float> to, Vector512<float> first, Vector512<float> second, Vector512<float> third, Vector512<float> last)
    {
        first.CopyTo(to);
        second.CopyTo(to[Second512..]);
        third.CopyTo(to[Third512..]);
        last.CopyTo(to[Last512..]);
    }
}
