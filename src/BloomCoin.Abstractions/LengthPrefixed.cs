using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace BloomCoin.Abstractions;

/// <summary>
/// Reads several byte strings from one blob, in which each has its length as a little-endian u32 before it. A .blocks file has the same
/// layout.
/// </summary>
/// <remarks>Grain calls pass such blobs because Orleans needs ten times longer to serialize a collection of arrays.</remarks>
internal static class LengthPrefixed
{
    /// <summary>Bytes of the length before each string.</summary>
    public const int PrefixLength = sizeof(uint);

    /// <summary>
    /// Takes the next string from the start of <paramref name="rest"/>. Returns false at the end, or if a length exceeds the rest of the
    /// blob.
    /// </summary>
    public static bool TryTake(ref ReadOnlyMemory<byte> rest, out ReadOnlyMemory<byte> taken)
    {
        taken = default;
        if (rest.Length < PrefixLength) return false;

        var length = BinaryPrimitives.ReadUInt32LittleEndian(rest.Span);
        if (length > (uint)(rest.Length - PrefixLength)) return false;

        taken = rest.Slice(PrefixLength, (int)length);
        rest = rest[(PrefixLength + (int)length)..];
        return true;
    }

    /// <summary>Returns the strings as views of the blob.</summary>
    public static IReadOnlyList<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> blob)
    {
        var strings = new List<ReadOnlyMemory<byte>>();
        while (TryTake(ref blob, out var taken)) strings.Add(taken);
        return strings;
    }
}

/// <summary>Writes byte strings into a blob for <see cref="LengthPrefixed"/>.</summary>
internal sealed class LengthPrefixedWriter
{
    private ArrayBufferWriter<byte> _blob = new();

    /// <summary>The number of strings so far.</summary>
    public int Count { get; private set; }

    /// <summary>The length of the blob so far.</summary>
    public int Length => _blob.WrittenCount;

    /// <summary>Makes room for strings that take this many bytes with their lengths, so that the blob is not copied as it grows.</summary>
    internal void Reserve(int bytes) => _blob.GetSpan(bytes);

    public void Add(ReadOnlySpan<byte> bytes)
    {
        var span = _blob.GetSpan(LengthPrefixed.PrefixLength + bytes.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(span, (uint)bytes.Length);
        bytes.CopyTo(span[LengthPrefixed.PrefixLength..]);
        _blob.Advance(LengthPrefixed.PrefixLength + bytes.Length);
        Count++;
    }

    /// <summary>Returns the blob and resets the writer.</summary>
    public byte[] Take()
    {
        byte[] blob;
        if (MemoryMarshal.TryGetArray(_blob.WrittenMemory, out var all) && all.Array!.Length == all.Count)
        {
            // The array is exactly full, as after one long string. Returning it avoids a copy of up to 32 MiB.
            blob = all.Array;
            _blob = new ArrayBufferWriter<byte>();
        }
        else
        {
            blob = _blob.WrittenSpan.ToArray();
            _blob.ResetWrittenCount();
        }

        Count = 0;
        return blob;
    }
}
