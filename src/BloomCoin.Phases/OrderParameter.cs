using System.ComponentModel;
using System.Runtime.Intrinsics;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Phases;

/// <summary>Kuramoto's order parameter: r e^(i psi) is the mean of e^(i theta) over the oscillators.</summary>
/// <param name="R">The coherence, from 0 to 1; 0 if there are no phases.</param>
/// <param name="Psi">The mean phase, in radians from 0 to 2 pi.</param>
/// <remarks>
/// The result has the same bits on every machine, because the validity of a block depends on r: the sines come from <see cref="HalfTurn"/>
/// and not from the C library, and the order of all additions is fixed. It has double precision and is the reference for the faster
/// kernels.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OrderParameter(double R, double Psi)
{
    /// <summary>The number of phases that are summed in parallel. It does not depend on the machine's vector width.</summary>
    private const int Width = 8;

    /// <summary>Computes the order parameter.</summary>
    /// <param name="phases">Phases in radians. They may exceed one turn, up to 2^128, so every finite f32 is valid.</param>
    public static OrderParameter Of(ReadOnlySpan<double> phases) => Of(phases, Angle.ToTurns);

    /// <summary>Computes the order parameter.</summary>
    /// <param name="phases">Finite phases in radians. They may exceed one turn.</param>
    public static OrderParameter Of(ReadOnlySpan<float> phases) => Of(phases, static phase => Angle.ToTurns(phase));

    /// <summary>Computes the order parameter.</summary>
    /// <param name="quantized">Phases in 1/65536 turns.</param>
    public static OrderParameter Of(ReadOnlySpan<ushort> quantized) =>
        Of(quantized, static phase => unchecked((short)phase) / (double)Quantization.StepsPerTurn);

    internal static OrderParameter Mean(double cosines, double sines, int count) => count == 0 ? default : new OrderParameter(
        Math.Min(1, Math.Sqrt(cosines * cosines + sines * sines) / count), Angle.FromTurns(Repeatable.Angle(sines, cosines)));

    private static OrderParameter Of<T>(ReadOnlySpan<T> phases, Func<T, double> toTurns)
    {
        Span<double> turns = stackalloc double[Width];
        Vector512<double> cosines = default, sines = default;
        for (var at = 0; at < phases.Length; at += Width)
        {
            var count = Math.Min(Width, phases.Length - at);
            for (var i = 0; i < count; i++) turns[i] = toTurns(phases[at + i]);
            var (sine, cosine) = HalfTurn.Of(Vector512.Create<double>(turns));
            var counted = Vector512.LessThan(Vector512<double>.Indices, Vector512.Create((double)count));
            sines += sine & counted;
            cosines += cosine & counted;
        }

        return Mean(MeanField.Sum(cosines), MeanField.Sum(sines), phases.Length);
    }
}
