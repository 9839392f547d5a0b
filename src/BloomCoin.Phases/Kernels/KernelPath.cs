using System.ComponentModel;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.Arm;

namespace BloomCoin.Phases.Kernels;

/// <summary>The implementations of a kernel. All give the same bits and differ only in speed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum KernelPath
{
    /// <summary>One oscillator at a time.</summary>
    Scalar,

    /// <summary>Eight at a time: AVX2.</summary>
    Vector256,

    /// <summary>Sixteen at a time: AVX-512.</summary>
    Vector512,

    /// <summary>Four at a time: Arm's NEON.</summary>
    Vector128,
}

/// <summary>Selects the implementation for this machine.</summary>
internal static class KernelPaths
{
    /// <summary>The widest implementation that the hardware supports.</summary>
    /// <remarks>On x64 without AVX2, vectors lack the fused multiply-add, and are slower than scalars.</remarks>
    public static KernelPath Widest { get; } =
        Vector512.IsHardwareAccelerated ? KernelPath.Vector512
        : Vector256.IsHardwareAccelerated ? KernelPath.Vector256
        : AdvSimd.IsSupported ? KernelPath.Vector128
        : KernelPath.Scalar;
}
