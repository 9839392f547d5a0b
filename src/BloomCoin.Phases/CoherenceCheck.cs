using System.ComponentModel;
using BloomCoin.Phases.Kernels;

namespace BloomCoin.Phases;

/// <summary>Verifies the coherence that a PHASE message states for its phases.</summary>
/// <remarks>
/// A kernel in single precision computes r with an error below 1e-5. If the difference between it and r is that close to the tolerance,
/// r is computed again in double precision. So the verdict is always that of double precision, on every machine and with every vector
/// width.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CoherenceCheck
{
    /// <summary>The largest allowed difference between the stated coherence and r of the phases.</summary>
    public const double Tolerance = 0.01;

    /// <summary>Returns whether the coherence is finite, from 0 to 1 and within 0.01 of r of the phases (spec/wire-protocol 4.2).</summary>
    /// <param name="quantized">The phases in 1/65536 turns.</param>
    /// <param name="coherence">The stated coherence. It may be any value, NaN included.</param>
    public static bool IsValid(ReadOnlySpan<ushort> quantized, float coherence) => IsValid(KernelPaths.Widest, quantized, coherence);

    /// <summary>Verifies many coherences, each like <see cref="IsValid(ReadOnlySpan{ushort}, float)"/>.</summary>
    /// <param name="rows">The phases in 1/65536 turns, 63 for each coherence, without gaps.</param>
    /// <param name="coherences">The stated coherences.</param>
    /// <param name="valid">Receives the result for each coherence.</param>
    /// <returns>The number of valid coherences.</returns>
    public static int Verify(ReadOnlySpan<ushort> rows, ReadOnlySpan<float> coherences, Span<bool> valid)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(rows.Length, coherences.Length * Oscillators.Count, nameof(rows));
        ArgumentOutOfRangeException.ThrowIfLessThan(valid.Length, coherences.Length, nameof(valid));
        var path = KernelPaths.Widest;
        var count = 0;
        for (var k = 0; k < coherences.Length; k++)
        {
            valid[k] = IsValid(path, rows.Slice(k * Oscillators.Count, Oscillators.Count), coherences[k]);
            count += valid[k] ? 1 : 0;
        }

        return count;
    }

    internal static bool IsValid(KernelPath path, ReadOnlySpan<ushort> quantized, float coherence)
    {
        if (coherence is not (>= 0 and <= 1))
            return false;
        if (quantized.Length == Oscillators.Count)
        {
            var margin = Tolerance - Math.Abs(CoherenceKernel.R(path, quantized) - coherence);
            if (Math.Abs(margin) > CoherenceKernel.Error)
                return margin > 0;
        }

        return Math.Abs(OrderParameter.Of(quantized).R - coherence) <= Tolerance;
    }
}
