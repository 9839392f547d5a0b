using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace BloomCoin.Phases.Kernels;

/// <summary>The implementations of a kernel. All give the same bits and differ only in speed.</summary>
public enum KernelPath
{
    /// <summary>One oscillator at a time.</summary>
    Scalar,

    /// <summary>Eight at a time: AVX2.</summary>
    Vector256,

    /// <summary>Sixteen at a time: AVX-512.</summary>
    Vector512,
}

/// <summary>Selects the implementation for this machine.</summary>
public static class KernelPaths
{
    /// <summary>The widest implementation that the hardware supports.</summary>
    public static KernelPath Widest { get; } =
        Vector512.IsHardwareAccelerated ? KernelPath.Vector512
        : Vector256.IsHardwareAccelerated ? KernelPath.Vector256
        : KernelPath.Scalar;
}

/// <summary>Loads phases and converts them to y of <see cref="HalfAngle"/>: int16(q) / 65536.</summary>
internal static class PhaseLoad
{
    /// <summary>
    /// The last bit of this number is worth one step, and its low 16 bits are 0x8000. With a phase in those bits by exclusive or, it is exactly this number
    /// plus y. That leaves the multipliers to the polynomials.
    /// </summary>
    private const float Zero = 128.5f;

    /// <summary>Converts one phase.</summary>
    public static float Turns(ushort quantized) => unchecked((short)quantized) * HalfAngle.Step;

    /// <summary>Loads eight phases; the position need not be aligned.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<float> Turns256(ref ushort row, nuint at) =>
        (Vector256.WidenLower(Vector128.LoadUnsafe(ref row, at).ToVector256Unsafe()).AsSingle() ^ Vector256.Create(Zero)) - Vector256.Create(Zero);

    /// <summary>Loads sixteen phases; the position need not be aligned.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<float> Turns512(ref ushort row, nuint at) =>
        (Vector512.WidenLower(Vector256.LoadUnsafe(ref row, at).ToVector512Unsafe()).AsSingle() ^ Vector512.Create(Zero)) - Vector512.Create(Zero);
}
