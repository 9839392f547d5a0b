namespace BloomCoin.Node.Tests.Corruption;

/// <summary>A changed byte in the reference chain.</summary>
/// <param name="Height">The height of the block.</param>
/// <param name="Layout">The layout of the original block.</param>
/// <param name="Field">The field that contains the byte.</param>
/// <param name="Offset">The offset from the block's length prefix.</param>
/// <param name="Mask">The changed bits.</param>
internal sealed record Flip(int Height, BlockLayout Layout, Field Field, int Offset, byte Mask)
{
    /// <summary>
    /// Chooses a random byte of a field and random bits in it; in half of the cases only one bit. Returns null if the block does not have the
    /// field.
    /// </summary>
    public static Flip? Choose(Random random, int height, Field field)
    {
        var layout = new BlockLayout(Record(height));
        var places = layout.Find(field);
        if (places.Count == 0) return null;
        var (start, length) = places[random.Next(places.Count)];
        var mask = random.Next(2) == 0 ? 1 << random.Next(8) : random.Next(1, 256);
        return new Flip(height, layout, field, start + random.Next(length), (byte)mask);
    }

    /// <summary>Returns the changed block with its length prefix.</summary>
    public byte[] CorruptRecord()
    {
        var record = Record(Height);
        record[Offset] ^= Mask;
        return record;
    }

    /// <summary>Returns the changed file up to the block after this one.</summary>
    public byte[] CorruptFile(int lastHeight)
    {
        var file = ReferenceChain.File[..ReferenceChain.EndOf(lastHeight)];
        file[ReferenceChain.Offsets[Height] + Offset] ^= Mask;
        return file;
    }

    private static byte[] Record(int height) => ReferenceChain.File[ReferenceChain.Offsets[height]..ReferenceChain.EndOf(height)];
}
