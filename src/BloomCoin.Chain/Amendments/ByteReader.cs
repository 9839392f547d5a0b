using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;

namespace BloomCoin.Chain.Amendments;

/// <summary>Reads fields from the front of some bytes. Integers are little-endian.</summary>
internal ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    public delegate T Parser<out T>(ref ByteReader reader);

    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    /// <summary>Reads a value that must take all the bytes.</summary>
    /// <exception cref="FormatException">The bytes are no such value.</exception>
    public static T ReadWhole<T>(ReadOnlySpan<byte> bytes, Parser<T> parse)
    {
        var reader = new ByteReader(bytes);
        var value = parse(ref reader);
        Require(reader.Rest.IsEmpty, "there are bytes after its end");
        return value;
    }

    public static void Require([DoesNotReturnIf(false)] bool holds, string fault)
    {
        if (!holds) throw new FormatException(fault);
    }

    /// <summary>Returns the lowest bytes of a number, as <see cref="Number"/> reads them.</summary>
    public static byte[] BytesOf(ulong number, int length)
    {
        var all = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(all, number);
        return all[..length];
    }

    public ReadOnlySpan<byte> Take(ulong length)
    {
        Require(length <= (ulong)Rest.Length, "it ends too early");
        var taken = Rest[..(int)length];
        Rest = Rest[(int)length..];
        return taken;
    }

    public ulong Number(int length)
    {
        Span<byte> all = stackalloc byte[sizeof(ulong)];
        all.Clear();
        Take((ulong)length).CopyTo(all);
        return BinaryPrimitives.ReadUInt64LittleEndian(all);
    }

    public Hash256 Hash() => new(Take(Hash256.Length));

    /// <summary>Reads a count of <paramref name="countLength"/> bytes, and as many hashes.</summary>
    public Hash256[] Hashes(int countLength) => Hash256.Split(Take(Number(countLength) * Hash256.Length).ToArray());
}
