using System.Buffers;
using System.Numerics;
using BloomCoin.Chain;

namespace BloomCoin.Gateway.Connections;

/// <summary>Lends the arrays in which frames are received and sent. Thread-safe.</summary>
/// <remarks>
/// The shared pool keeps an array of each size for each thread, which comes to tens of megabytes once blocks are long. So long arrays have
/// pools of their own, and the longest ones none.
/// </remarks>
internal static class FrameMemory
{
    // Memory: 7 MiB of a gateway. Tests: FrameMemoryTests.
    private const int MaxShared = 256 * 1024, MaxPooled = 2 * 1024 * 1024;

    /// <summary>A pool for each size. One pool for all would lend the next larger size when the arrays of a size are in use.</summary>
    private static readonly ArrayPool<byte> Short = Create(MaxPooled / 4), Medium = Create(MaxPooled / 2), Long = Create(MaxPooled);

    /// <summary>Returns an array of at least this length.</summary>
    public static byte[] Rent(int length) => PoolOf(length).Rent(SizeFor(length));

    /// <summary>Returns the size of that array: a power of two, so that a growing buffer is copied rarely, or the longest frame.</summary>
    public static int SizeFor(int length) =>
        Math.Min((int)BitOperations.RoundUpToPowerOf2((uint)length), Math.Max(length, Constants.MaxBlockLength + MaxShared));

    /// <summary>Takes back an array of <see cref="Rent"/>, or an empty one.</summary>
    public static void Return(byte[] bytes) => PoolOf(bytes.Length).Return(bytes);

    private static ArrayPool<byte> Create(int length) => ArrayPool<byte>.Create(length, maxArraysPerBucket: 2);

    private static ArrayPool<byte> PoolOf(int length) => length switch
    {
        <= MaxShared => ArrayPool<byte>.Shared,
        <= MaxPooled / 4 => Short,
        <= MaxPooled / 2 => Medium,
        _ => Long,
    };
}
