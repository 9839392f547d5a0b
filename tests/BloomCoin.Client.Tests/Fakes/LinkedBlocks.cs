using System.Buffers.Binary;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>Creates blocks of any size with linked headers. They are otherwise not valid.</summary>
internal static class LinkedBlocks
{
    /// <summary>Creates a block on a parent. The salt distinguishes branches.</summary>
    public static byte[] Block(Hash256 parent, uint salt, int length = 100)
    {
        var block = new byte[length];
        parent.CopyTo(block.AsSpan(4));
        BinaryPrimitives.WriteUInt32LittleEndian(block.AsSpan(68), salt);
        return block;
    }

    /// <summary>Creates a chain, starting with its genesis block.</summary>
    public static byte[][] Build(int count, uint salt = 1, int length = 100) => Extend([], count, salt, length);

    /// <summary>Returns the chain with <paramref name="count"/> more blocks.</summary>
    public static byte[][] Extend(byte[][] chain, int count, uint salt, int length = 100)
    {
        var blocks = new List<byte[]>(chain);
        for (var i = 0; i < count; i++)
        {
            blocks.Add(Block(blocks.Count == 0 ? default : BlockHeader.HashOf(blocks[^1]), salt, length));
        }

        return [.. blocks];
    }

    /// <summary>Returns the content of a .blocks file.</summary>
    public static byte[] File(IEnumerable<byte[]> blocks)
    {
        var builder = new BlockBatchBuilder();
        foreach (var block in blocks)
        {
            builder.Add(block);
        }

        return builder.Build().Blob;
    }

    /// <summary>tests/vectors/reference-chain-2500.blocks: heights 0 to 2500, created by the public implementation.</summary>
    public static byte[] ReferenceFile() =>
        System.IO.File.ReadAllBytes(Path.Combine(Repository.Root, "tests", "vectors", "reference-chain-2500.blocks"));
}
