using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace BloomCoin.Phases.Kernels;

/// <summary>The operations that the kernels need of a vector of floats, so that all widths share one kernel.</summary>
/// <remarks>.NET has such an interface, ISimdVector, but does not publish it. Each width is compiled to its own machine code.</remarks>
internal interface IWidth<TVector>
{
    /// <summary>The number of floats in a vector.</summary>
    static abstract int Lanes { get; }

    static abstract TVector Create(float value);

    static abstract TVector Multiply(TVector left, TVector right);

    static abstract TVector FusedMultiplyAdd(TVector left, TVector right, TVector addend);

    /// <summary>Loads one phase for each lane, as y of <see cref="HalfAngle"/>. The position need not be aligned.</summary>
    static abstract TVector LoadTurns(ref ushort phases);

    /// <summary>Drops the first lane, and appends a zero.</summary>
    static abstract TVector ShiftDown(TVector vector);
}

internal readonly struct Width128 : IWidth<Vector128<float>>
{
    public static int Lanes => Vector128<float>.Count;

    public static Vector128<float> Create(float value) => Vector128.Create(value);

    public static Vector128<float> Multiply(Vector128<float> left, Vector128<float> right) => left * right;

    public static Vector128<float> FusedMultiplyAdd(Vector128<float> left, Vector128<float> right, Vector128<float> addend) =>
        Vector128.FusedMultiplyAdd(left, right, addend);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<float> LoadTurns(ref ushort phases)
    {
        var loaded = Vector128.CreateScalarUnsafe(Unsafe.ReadUnaligned<double>(ref Unsafe.As<ushort, byte>(ref phases))).AsUInt16();
        return (Vector128.WidenLower(loaded).AsSingle() ^ Create(HalfAngle.Bias)) - Create(HalfAngle.Bias);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<float> ShiftDown(Vector128<float> vector) =>
        Vector128.Shuffle(vector, Vector128.Create(1, 2, 3, -1));
}

internal readonly struct Width256 : IWidth<Vector256<float>>
{
    public static int Lanes => Vector256<float>.Count;

    public static Vector256<float> Create(float value) => Vector256.Create(value);

    public static Vector256<float> Multiply(Vector256<float> left, Vector256<float> right) => left * right;

    public static Vector256<float> FusedMultiplyAdd(Vector256<float> left, Vector256<float> right, Vector256<float> addend) =>
        Vector256.FusedMultiplyAdd(left, right, addend);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<float> LoadTurns(ref ushort phases)
    {
        var loaded = Vector128.LoadUnsafe(ref phases).ToVector256Unsafe();
        return (Vector256.WidenLower(loaded).AsSingle() ^ Create(HalfAngle.Bias)) - Create(HalfAngle.Bias);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<float> ShiftDown(Vector256<float> vector) =>
        Vector256.Shuffle(vector, Vector256.Create(1, 2, 3, 4, 5, 6, 7, -1));
}

internal readonly struct Width512 : IWidth<Vector512<float>>
{
    public static int Lanes => Vector512<float>.Count;

    public static Vector512<float> Create(float value) => Vector512.Create(value);

    public static Vector512<float> Multiply(Vector512<float> left, Vector512<float> right) => left * right;

    public static Vector512<float> FusedMultiplyAdd(Vector512<float> left, Vector512<float> right, Vector512<float> addend) =>
        Vector512.FusedMultiplyAdd(left, right, addend);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<float> LoadTurns(ref ushort phases)
    {
        var loaded = Vector256.LoadUnsafe(ref phases).ToVector512Unsafe();
        return (Vector512.WidenLower(loaded).AsSingle() ^ Create(HalfAngle.Bias)) - Create(HalfAngle.Bias);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<float> ShiftDown(Vector512<float> vector) =>
        Vector512.Shuffle(vector, Vector512.Create(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, -1));
}
