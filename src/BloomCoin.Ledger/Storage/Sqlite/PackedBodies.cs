using System.Buffers;
using System.Numerics;
using BloomCoin.Chain;
using static System.Buffers.Binary.BinaryPrimitives;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// Packs and restores the bodies of blocks on SQLite, during one transaction. A packed body omits what the table of outputs has: amounts,
/// addresses, and the txids that its inputs name. Only a block of the best chain can be packed, because others have no rows there.
/// </summary>
/// <remarks>
/// <para>
/// Little-endian: u32 <see cref="Marker"/>, u32 length and u32 CRC-32C of the plain body; the plain body up to the end of the coinbase;
/// the id of the next transaction's first output, which all later outputs of the block follow. Each further transaction has an
/// <see cref="Outline"/>, and for each input the id of the output that it spends and the 64-byte signature. Numbers after the coinbase have
/// 7 bits in each byte, lowest first; the eighth bit says that another byte follows.
/// </para>
/// <para>Stored files have this format, so it never changes. Another format needs another marker.</para>
/// <para>
/// The tables <c>output</c> and <c>owner</c> are therefore primary data: they cannot be rebuilt from the blocks, and their ids must never
/// change. A reorganisation unpacks the reverted blocks before it deletes their outputs.
/// </para>
/// </remarks>
internal sealed class PackedBodies(StoreSession db) : IDisposable
{
    /// <summary>The number of bytes before the certificate's length.</summary>
    public const int PrefixLength = 3 * sizeof(uint);

    /// <summary>A plain body has the length of its certificate in this place, which is less than that of a block.</summary>
    private const uint Marker = uint.MaxValue;

    private const int LengthAt = sizeof(uint), ChecksumAt = 2 * sizeof(uint), MaxNumberLength = 10;

    private const string SelectOutputsFrom =
        "SELECT amount, coalesce(data, (SELECT address FROM owner WHERE id = c.owner_id)) FROM output c WHERE id >= @first ORDER BY id";

    private const string SelectOutPoints = """
        SELECT f.txid, c.position FROM json_each(CAST(@ids AS text)) i
        CROSS JOIN output c ON c.id = i.value CROSS JOIN output f ON f.id = c.id - c.position
        """;

    private readonly SqliteStatement _outputs = new(db, SelectOutputsFrom), _spent = new(db, SelectOutPoints);

    public static bool IsPacked(ReadOnlySpan<byte> body) => ReadUInt32LittleEndian(body) == Marker;

    /// <summary>Returns the length of the plain body, from the prefix of a packed one.</summary>
    public static int PlainLengthOf(ReadOnlySpan<byte> prefix) => ReadInt32LittleEndian(prefix[LengthAt..]);

    /// <summary>Returns the body to store for a block whose outputs are stored. It is the plain one if there is nothing to omit.</summary>
    /// <param name="block">A block of the best chain.</param>
    /// <param name="firstOutputOf">Returns the id of the first output of a transaction.</param>
    public static ReadOnlySpan<byte> Pack(Block block, Func<Hash256, long> firstOutputOf)
    {
        var plain = block.Bytes.Span[BlockHeader.Length..];
        if (block.Transactions.Count < 2) return plain;

        var packed = new ArrayBufferWriter<byte>(plain.Length);
        var prefix = packed.GetSpan(PrefixLength);
        WriteUInt32LittleEndian(prefix, Marker);
        WriteInt32LittleEndian(prefix[LengthAt..], plain.Length);
        WriteUInt32LittleEndian(prefix[ChecksumAt..], ChecksumOf(plain));
        packed.Advance(PrefixLength);
        packed.Write(plain[..BlockBody.OffsetOf(plain, 1)]);

        var next = firstOutputOf(block.Transactions[1].Id);
        WriteNumber(packed, next);
        foreach (var transaction in block.Transactions.Skip(1))
        {
            if (transaction.CreatesCoins || firstOutputOf(transaction.Id) != next) return plain;
            next += transaction.Outputs.Count;
            new Outline(transaction.Version, transaction.LockTime, transaction.Inputs.Count, transaction.Outputs.Count).Write(packed);
            foreach (var (spends, signature) in transaction.Inputs)
            {
                WriteNumber(packed, firstOutputOf(spends.TxId) + spends.Index);
                packed.Write(signature.Span);
            }
        }

        return packed.WrittenSpan;
    }

    /// <summary>Returns the bytes of a block, from its header and its packed or plain body.</summary>
    /// <exception cref="ChainStoreException">The result is not the block that was stored.</exception>
    public byte[] ReadBlock(ReadOnlySpan<byte> header, ReadOnlySpan<byte> body)
    {
        if (!IsPacked(body)) return [.. header, .. body];
        try
        {
            var block = new byte[header.Length + Math.Clamp(PlainLengthOf(body), 0, Constants.MaxBlockLength)];
            header.CopyTo(block);
            var packed = body[PrefixLength..];
            var start = Cut(ref packed, BlockBody.OffsetOf(packed, 1));
            start.CopyTo(block.AsSpan(header.Length));
            var rest = block.AsSpan(header.Length + start.Length);
            _outputs.With(ReadNumber(ref packed));
            var spent = new List<long>();
            for (var ahead = packed; !ahead.IsEmpty;) ReadInputs(ref ahead, Outline.Read(ref ahead), spent);
            _spent.WithJson(spent);
            while (!packed.IsEmpty)
            {
                var outline = Outline.Read(ref packed);
                WriteInt32LittleEndian(Cut(ref rest, sizeof(uint)), outline.Length);
                Restore(outline, ref packed, Cut(ref rest, outline.Length));
            }

            return ChecksumOf(block.AsSpan(header.Length)) == ReadUInt32LittleEndian(body[ChecksumAt..]) ? block : throw Damaged(null);
        }
        catch (Exception e) when (e is ArgumentException or OverflowException)
        {
            throw Damaged(e);
        }
    }

    /// <summary>Returns the transaction at a position of a packed or plain body; null if it has fewer. Checks nothing.</summary>
    public byte[]? ReadTransaction(ReadOnlySpan<byte> body, int position)
    {
        if (!IsPacked(body)) return BlockBody.ReadTransaction(body, position);
        var packed = body[PrefixLength..];
        if (position == 0 || position >= BlockBody.CountOf(packed)) return BlockBody.ReadTransaction(packed, position);

        packed = packed[BlockBody.OffsetOf(packed, 1)..];
        var (first, outline) = (ReadNumber(ref packed), Outline.Read(ref packed));
        for (var skipped = 1; skipped < position; skipped++)
        {
            ReadInputs(ref packed, outline, spent: null);
            (first, outline) = (first + outline.Outputs, Outline.Read(ref packed));
        }

        var transaction = new byte[outline.Length];
        var ahead = packed;
        var spent = new List<long>();
        ReadInputs(ref ahead, outline, spent);
        _outputs.With(first);
        _spent.WithJson(spent);
        Restore(outline, ref packed, transaction);
        return transaction;
    }

    public void Dispose()
    {
        _outputs.Dispose();
        _spent.Dispose();
    }

    /// <summary>Writes a transaction (spec/chain 4.1) from its packed inputs and the next rows of both statements.</summary>
    private void Restore(Outline outline, ref ReadOnlySpan<byte> packed, Span<byte> rest)
    {
        WriteUInt32LittleEndian(Cut(ref rest, sizeof(uint)), outline.Version);
        WriteInt32LittleEndian(Cut(ref rest, sizeof(uint)), outline.Inputs);
        for (var i = 0; i < outline.Inputs; i++)
        {
            var signature = ReadInput(ref packed, out _);
            if (!_spent.Run()) throw Damaged(null);
            _spent.Bytes(0).CopyTo(Cut(ref rest, Hash256.Length));
            WriteUInt32LittleEndian(Cut(ref rest, sizeof(uint)), (uint)_spent.Number(1));
            signature.CopyTo(Cut(ref rest, TransactionInput.SignatureLength));
        }

        WriteInt32LittleEndian(Cut(ref rest, sizeof(uint)), outline.Outputs);
        for (var i = 0; i < outline.Outputs; i++)
        {
            if (!_outputs.Run()) throw Damaged(null);
            WriteInt64LittleEndian(Cut(ref rest, sizeof(ulong)), _outputs.Number(0));
            _outputs.Bytes(1).CopyTo(Cut(ref rest, Hash256.Length));
        }

        WriteUInt32LittleEndian(rest, outline.LockTime);
    }

    /// <summary>Reads the packed inputs of a transaction, and adds the ids of the outputs that they spend to a list.</summary>
    private static void ReadInputs(scoped ref ReadOnlySpan<byte> packed, Outline outline, List<long>? spent)
    {
        for (var i = 0; i < outline.Inputs; i++)
        {
            ReadInput(ref packed, out var id);
            spent?.Add(id);
        }
    }

    /// <summary>Reads a packed input, and returns its signature.</summary>
    private static ReadOnlySpan<byte> ReadInput(scoped ref ReadOnlySpan<byte> packed, out long spent)
    {
        spent = ReadNumber(ref packed);
        return Cut(ref packed, TransactionInput.SignatureLength);
    }

    private static void WriteNumber(ArrayBufferWriter<byte> packed, long number)
    {
        var bytes = packed.GetSpan(MaxNumberLength);
        var (length, rest) = (0, (ulong)number);
        for (; rest >= 0x80; rest >>= 7) bytes[length++] = (byte)(rest | 0x80);
        bytes[length++] = (byte)rest;
        packed.Advance(length);
    }

    private static long ReadNumber(ref ReadOnlySpan<byte> packed)
    {
        for (var (number, shift) = (0L, 0); ; shift += 7)
        {
            var next = Cut(ref packed, 1)[0];
            number |= (long)(next & 0x7F) << shift;
            if (next < 0x80) return number;
        }
    }

    /// <summary>Removes bytes from the start of <paramref name="rest"/>, and returns them.</summary>
    private static ReadOnlySpan<byte> Cut(scoped ref ReadOnlySpan<byte> rest, int length)
    {
        var start = rest[..length];
        rest = rest[length..];
        return start;
    }

    private static Span<byte> Cut(scoped ref Span<byte> rest, int length)
    {
        var start = rest[..length];
        rest = rest[length..];
        return start;
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> bytes)
    {
        var checksum = uint.MaxValue;
        while (bytes.Length >= sizeof(ulong))
            checksum = BitOperations.Crc32C(checksum, ReadUInt64LittleEndian(Cut(ref bytes, sizeof(ulong))));
        foreach (var next in bytes) checksum = BitOperations.Crc32C(checksum, next);
        return ~checksum;
    }

    private static ChainStoreException Damaged(Exception? cause) =>
        new("a stored block is damaged: it does not match the outputs in the chain store", isTransient: false, cause) { IsDamage = true };

    /// <summary>What a packed transaction has before its inputs.</summary>
    /// <remarks>
    /// One number has the flags below and, from bit 3 on, the number of outputs. The flags say which further numbers follow, in this order.
    /// Without its flag, there is one input, the version is 1, and the locktime 0.
    /// </remarks>
    private readonly record struct Outline(uint Version, uint LockTime, int Inputs, int Outputs)
    {
        private const int HasInputs = 1, HasVersion = 2, HasLockTime = 4, FlagBits = 3;

        /// <summary>The length of the plain transaction.</summary>
        public int Length => checked(Transaction.FixedLength + (Inputs * TransactionInput.Length) + (Outputs * TransactionOutput.Length));

        public static Outline Read(ref ReadOnlySpan<byte> packed)
        {
            var first = ReadNumber(ref packed);
            var inputs = (first & HasInputs) == 0 ? 1 : (int)ReadNumber(ref packed);
            var version = (first & HasVersion) == 0 ? 1 : (uint)ReadNumber(ref packed);
            var lockTime = (first & HasLockTime) == 0 ? 0 : (uint)ReadNumber(ref packed);
            return new Outline(version, lockTime, inputs, (int)(first >> FlagBits));
        }

        public void Write(ArrayBufferWriter<byte> packed)
        {
            var flags = (Inputs == 1 ? 0 : HasInputs) | (Version == 1 ? 0 : HasVersion) | (LockTime == 0 ? 0 : HasLockTime);
            WriteNumber(packed, (Outputs << FlagBits) | flags);
            if (Inputs != 1) WriteNumber(packed, Inputs);
            if (Version != 1) WriteNumber(packed, Version);
            if (LockTime != 0) WriteNumber(packed, LockTime);
        }
    }
}
