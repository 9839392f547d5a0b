using System.ComponentModel;
using System.Runtime.Intrinsics;
using BloomCoin.Phases.Kernels;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Phases;

/// <summary>
/// Merges the phases of peers (spec/wire-protocol 4.4): the merged phase of oscillator j is arg(sum_k c_k e^(i theta_kj)). Stores only the
/// sums, so partial merges can be added in any order and grouping.
/// </summary>
/// <remarks>
/// The sums have double precision: a different order changes them only by rounding, about 1e-16 per contribution. Batches are summed by a
/// kernel whose error is below 1e-6 of their weight, a hundredth of the resolution of quantised phases. The same batch gives the same bits
/// on every machine.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CircularMerge
{
    private readonly double[] _cosines = new double[Oscillators.Count];
    private readonly double[] _sines = new double[Oscillators.Count];

    /// <summary>The number of merged contributions.</summary>
    public int Contributions { get; private set; }

    /// <summary>The sum of their coherences.</summary>
    public double Weight { get; private set; }

    /// <summary>The sum of c_k cos theta_kj for each oscillator j.</summary>
    public ReadOnlySpan<double> Cosines => _cosines;

    /// <summary>The sum of c_k sin theta_kj for each oscillator j.</summary>
    public ReadOnlySpan<double> Sines => _sines;

    /// <summary>Adds one contribution.</summary>
    /// <param name="quantized">63 phases in 1/65536 turns.</param>
    /// <param name="coherence">The weight of the contribution, from 0 to 1.</param>
    public void Add(ReadOnlySpan<ushort> quantized, double coherence)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(quantized.Length, Oscillators.Count, nameof(quantized));
        for (var j = 0; j < Oscillators.Count; j++)
        {
            var (sine, cosine) = Math.SinCos(Quantization.ToRadians(quantized[j]));
            _cosines[j] += coherence * cosine;
            _sines[j] += coherence * sine;
        }
        Contributions++;
        Weight += coherence;
    }

    /// <summary>Adds a batch of contributions.</summary>
    /// <param name="rows">The phases in 1/65536 turns, 63 for each contribution, without gaps.</param>
    /// <param name="weights">The weight of each contribution: finite and at least 0.</param>
    public void Add(ReadOnlySpan<ushort> rows, ReadOnlySpan<float> weights)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(rows.Length, weights.Length * Oscillators.Count, nameof(rows));
        Weight += MergeKernel.Add(KernelPaths.Widest, rows, weights, _cosines, _sines);
        Contributions += weights.Length;
    }

    /// <summary>Adds another merge.</summary>
    public void Add(CircularMerge other) => Add(other.Cosines, other.Sines, other.Contributions, other.Weight);

    /// <summary>Adds the sums of another merge.</summary>
    public void Add(ReadOnlySpan<double> cosines, ReadOnlySpan<double> sines, int contributions, double weight)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cosines.Length, Oscillators.Count, nameof(cosines));
        ArgumentOutOfRangeException.ThrowIfNotEqual(sines.Length, Oscillators.Count, nameof(sines));
        for (var j = 0; j < Oscillators.Count; j++)
        {
            _cosines[j] += cosines[j];
            _sines[j] += sines[j];
        }
        Contributions += contributions;
        Weight += weight;
    }

    /// <summary>Writes the 63 merged phases, in radians from 0 to 2 pi.</summary>
    public void CopyPhases(Span<double> phases)
    {
        for (var j = 0; j < Oscillators.Count; j++)
            phases[j] = Angle.Of(_sines[j], _cosines[j]);
    }

    /// <summary>Writes the 63 merged phases in 1/65536 turns, the unit of PHASE messages.</summary>
    public void CopyPhases(Span<ushort> quantized)
    {
        for (var next = 0; next < Oscillators.Count; next += Vector512<double>.Count)
        {
            var at = Math.Min(next, Oscillators.Count - Vector512<double>.Count);   // the last vector overlaps the one before it
            var turns = Repeatable.Angle(Vector512.Create(_sines, at), Vector512.Create(_cosines, at));
            var steps = Vector512.ConvertToInt64(Vector512.Round(turns * Quantization.StepsPerTurn));
            for (var i = 0; i < Vector512<double>.Count; i++) quantized[at + i] = unchecked((ushort)steps[i]);
        }
    }

    /// <summary>Removes all contributions, so that the object can be reused.</summary>
    public void Clear()
    {
        Array.Clear(_cosines);
        Array.Clear(_sines);
        (Contributions, Weight) = (0, 0);
    }

    /// <summary>
    /// Computes the order parameter of the merged phases. Its r is the merged coherence. Zero before the first contribution.
    /// </summary>
    public OrderParameter Order()
    {
        if (Contributions == 0)
            return default;
        double cosines = 0, sines = 0;
        for (var j = 0; j < Oscillators.Count; j++)
        {
            // The merged phase as a unit vector. A sum of length 0 has no direction and counts as phase 0, as in CopyPhases.
            var length = Math.Sqrt(_cosines[j] * _cosines[j] + _sines[j] * _sines[j]);
            cosines += length > 0 ? _cosines[j] / length : 1;
            sines += length > 0 ? _sines[j] / length : 0;
        }

        return OrderParameter.Mean(cosines, sines, Oscillators.Count);
    }
}
