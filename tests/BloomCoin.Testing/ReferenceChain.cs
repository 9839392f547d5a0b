using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Testing;

/// <summary>tests/vectors/reference-chain-2500: a mainnet chain of the public implementation, heights 0 to 2500.</summary>
public static class ReferenceChain
{
    public const int TipHeight = 2500, PrefixLength = sizeof(uint);

    private const int HeaderLength = 92, NonceOffset = 76, LucasPeriod = 1000;

    private static readonly uint[] Lucas = LucasNumbers();

    /// <summary>A time after its last block.</summary>
    public static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    public static readonly string Path = RepositoryFile.Path("tests", "vectors", "reference-chain-2500.blocks");

    /// <summary>The content of the file: each block after its length (u32).</summary>
    public static readonly byte[] File = System.IO.File.ReadAllBytes(Path);

    /// <summary>The offset of each block's length prefix in the file.</summary>
    public static readonly int[] Offsets = [.. FindOffsets()];

    /// <summary>The blocks as the file has them.</summary>
    public static readonly IReadOnlyList<ReadOnlyMemory<byte>> Blocks =
        [.. Offsets.Select((at, height) => File.AsMemory((at + PrefixLength)..EndOf(height)))];

    /// <summary>The hash of each block.</summary>
    public static readonly Hash256[] Ids = [.. Blocks.Select(block => HashOf(block.Span))];

    /// <summary>What the public implementation says about the chain.</summary>
    public static readonly JsonElement Description =
        JsonDocument.Parse(System.IO.File.ReadAllBytes(System.IO.Path.ChangeExtension(Path, ".json"))).RootElement;

    /// <summary>The hashes by height, according to the public implementation.</summary>
    public static readonly IReadOnlyDictionary<int, Hash256> Stated = Description.GetProperty("hash_at").EnumerateObject()
        .ToDictionary(entry => int.Parse(entry.Name, CultureInfo.InvariantCulture), entry => Hash256.Parse(entry.Value.GetString()!));

    /// <summary>The chain as the public implementation serves it.</summary>
    public static readonly ServedChain Served = OriginalTo(TipHeight);

    public static Hash256 Tip => Ids[^1];

    public static Block At(int height) => Chain.Block.TryParse(Blocks[height], out var block, out var violation)
        ? block
        : throw new InvalidDataException(violation.ToString());

    /// <summary>Returns a block as a node stores and serves it: with only the last 7 rounds of its certificate (spec/networks 6).</summary>
    public static byte[] Block(int height) => At(height).ToCanonical().Bytes.ToArray();

    public static byte[] Hash(int height) => Ids[height].ToArray();

    /// <summary>Returns the concatenated hashes of the blocks at these heights.</summary>
    public static byte[] Hashes(params IEnumerable<int> heights) => [.. heights.SelectMany(Hash)];

    /// <summary>Returns concatenated headers, as HEADERS carries them. There are fewer at the end of the chain.</summary>
    public static byte[] Headers(int start, int count) => Served.Headers(start, count);

    /// <summary>Returns the chain up to a height as a node serves it.</summary>
    public static ServedChain ServedTo(int height) => new(Enumerable.Range(0, height + 1).Select(Block));

    /// <summary>Returns the chain up to a height as the public implementation serves it.</summary>
    public static ServedChain OriginalTo(int height) => new(Blocks.Take(height + 1).Select(block => block.ToArray()));

    /// <summary>Returns the offset after a block in the file.</summary>
    public static int EndOf(int height) => height == TipHeight ? File.Length : Offsets[height + 1];

    /// <summary>
    /// Computes the block hash of spec/chain 2.2 independently of the product: SHA-256 twice over u32 L(nonce mod 1000) and the header.
    /// </summary>
    public static Hash256 HashOf(ReadOnlySpan<byte> block)
    {
        var prefixed = new byte[PrefixLength + HeaderLength];
        BinaryPrimitives.WriteUInt32LittleEndian(prefixed,
            Lucas[BinaryPrimitives.ReadUInt32LittleEndian(block[NonceOffset..]) % LucasPeriod]);
        block[..HeaderLength].CopyTo(prefixed.AsSpan(PrefixLength));
        return new Hash256(SHA256.HashData(SHA256.HashData(prefixed)));
    }

    private static uint[] LucasNumbers()
    {
        var numbers = new uint[LucasPeriod];
        (numbers[0], numbers[1]) = (2, 1);
        for (var n = 2; n < numbers.Length; n++) numbers[n] = unchecked(numbers[n - 1] + numbers[n - 2]);
        return numbers;
    }

    private static IEnumerable<int> FindOffsets()
    {
        for (var at = 0; at < File.Length; at += PrefixLength + BinaryPrimitives.ReadInt32LittleEndian(File.AsSpan(at))) yield return at;
    }
}
