using BloomCoin.Chain;
using static System.Buffers.Binary.BinaryPrimitives;

namespace BloomCoin.Ledger.Storage;

/// <summary>Finds transactions in the bytes that follow a header, without parsing or hashing the others.</summary>
/// <remarks>u32 cert_len, certificate; u32 tx_count, each u32 tx_len, transaction.</remarks>
internal static class BlockBody
{
    /// <summary>Returns the number of transactions.</summary>
    public static int CountOf(ReadOnlySpan<byte> body) => ReadInt32LittleEndian(body[(sizeof(uint) + ReadInt32LittleEndian(body))..]);

    /// <summary>Returns the number of bytes before the length of the transaction at a position.</summary>
    public static int OffsetOf(ReadOnlySpan<byte> body, int position)
    {
        var offset = sizeof(uint) + ReadInt32LittleEndian(body) + sizeof(uint);
        for (var i = 0; i < position; i++) offset += sizeof(uint) + ReadInt32LittleEndian(body[offset..]);
        return offset;
    }

    /// <summary>Returns <see cref="OffsetOf"/> for each position, and for the one after the last.</summary>
    public static int[] ListOffsets(ReadOnlySpan<byte> body)
    {
        var offsets = new int[CountOf(body) + 1];
        offsets[0] = OffsetOf(body, 0);
        for (var i = 1; i < offsets.Length; i++) offsets[i] = offsets[i - 1] + sizeof(uint) + ReadInt32LittleEndian(body[offsets[i - 1]..]);
        return offsets;
    }

    /// <summary>Returns the bytes if they are those of a transaction with this txid; otherwise null.</summary>
    /// <remarks>While the history is incomplete, it may lack a position or have that of another branch.</remarks>
    public static byte[]? Check(byte[]? bytes, Hash256 txid) =>
        bytes is not null && Transaction.TryParse(bytes, out var found, out _) && found.Id == txid ? bytes : null;

    /// <summary>Parses a whole block for a transaction whose position is unknown. Returns null if the block lacks it.</summary>
    public static byte[]? Search(byte[] block, Hash256 txid) =>
        StoredRows.BlockOf(block).Transactions.FirstOrDefault(one => one.Id == txid)?.Bytes.ToArray();

    /// <summary>Returns a copy of the transaction at a position; null if the block has fewer.</summary>
    public static byte[]? ReadTransaction(ReadOnlySpan<byte> body, int position)
    {
        if (position >= CountOf(body)) return null;
        var listed = body[OffsetOf(body, position)..];
        return listed.Slice(sizeof(uint), ReadInt32LittleEndian(listed)).ToArray();
    }
}
