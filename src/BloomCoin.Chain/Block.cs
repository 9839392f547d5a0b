using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using BloomCoin.Chain.Rules;
using static System.Buffers.Binary.BinaryPrimitives;

namespace BloomCoin.Chain;

/// <summary>A parsed block: rule 1 (spec/chain 7.1) holds. The classes in <see cref="Rules"/> check the other rules.</summary>
/// <remarks>92-byte header; u32 cert_len, certificate; u32 tx_count, each u32 tx_len, transaction. Nothing follows.</remarks>
[JsonConverter(typeof(HexJsonConverter<Block>))]
public sealed class Block : IEncodedValue<Block>
{
    /// <summary>The fewest bytes that a transaction takes in a block: its length and its four fixed fields.</summary>
    private const int MinTransactionLength = sizeof(uint) + Transaction.FixedLength;

    private readonly Transaction[] _transactions;

    private Block(ReadOnlyMemory<byte> bytes, Certificate certificate, Transaction[] transactions)
    {
        Bytes = bytes;
        Header = BlockHeader.Read(bytes.Span);
        Hash = BlockHeader.HashOf(bytes.Span);
        Certificate = certificate;
        _transactions = transactions;
    }

    /// <summary>The whole block; its first 92 bytes are the header.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    public BlockHeader Header { get; }

    /// <summary>The hash of the header. It covers the transactions' ids, but neither the signatures nor the certificate.</summary>
    public Hash256 Hash { get; }

    [EditorBrowsable(EditorBrowsableState.Never)]
    public Certificate Certificate { get; }

    /// <summary>The transactions, coinbase first; empty in a genesis block.</summary>
    public IReadOnlyList<Transaction> Transactions => _transactions;

    /// <summary>The address that the coinbase's first output pays: on sealed networks the block's sealer. Zero without transactions.</summary>
    public Hash256 Sealer => _transactions.Length == 0 ? default : _transactions[0].Outputs[0].Address;

    /// <summary>
    /// Parses a block and checks rule 1: no missing or extra bytes, only finite floats, at most 32 MiB. The block refers to
    /// <paramref name="bytes"/> without copying them.
    /// </summary>
    public static bool TryParse(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out Block? block, [NotNullWhen(false)] out RuleViolation? violation)
    {
        block = null;
        violation = CheckHeader(bytes.Span);
        if (violation is not null)
            return false;

        var rest = bytes[BlockHeader.Length..];
        if (!TryTake(ref rest, "certificate", out var part, out violation)
            || !Certificate.TryParse(part, out var certificate, out violation)
            || !TryReadTransactions(rest, out var transactions, out violation))
            return false;
        block = new Block(bytes, certificate, transactions);
        return true;
    }

    /// <summary>Creates a block from its parts.</summary>
    /// <exception cref="ArgumentException">The block breaks rule 1.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Block Create(in BlockHeader header, Certificate certificate, IReadOnlyList<Transaction> transactions)
    {
        var length = BlockHeader.Length + sizeof(uint) + certificate.Bytes.Length + sizeof(uint);
        foreach (var transaction in transactions)
            length = checked(length + sizeof(uint) + transaction.Bytes.Length);

        var bytes = new byte[length];
        header.Write(bytes);
        var rest = WriteListed(bytes.AsSpan(BlockHeader.Length), certificate.Bytes.Span);
        WriteUInt32LittleEndian(rest, (uint)transactions.Count);
        rest = rest[sizeof(uint)..];
        foreach (var transaction in transactions)
            rest = WriteListed(rest, transaction.Bytes.Span);
        return TryParse(bytes, out var block, out var violation)
            ? block
            : throw new ArgumentException(violation.Detail, nameof(header));
    }

    /// <summary>
    /// Returns the block in the form that is stored and relayed (spec/networks 6), whose certificate has exactly 7 rounds. No hash covers
    /// the certificate and rule 2 does not limit its length, so any peer could enlarge a block that it relays. Returns this block if it has
    /// that form.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Block ToCanonical()
    {
        if (Certificate.Rounds <= Constants.RequiredRounds) return this;
        var certificate = Certificate.KeepRequiredRounds();
        var listed = Bytes.Span[(BlockHeader.Length + sizeof(uint) + Certificate.Bytes.Length)..];
        var bytes = new byte[BlockHeader.Length + sizeof(uint) + certificate.Bytes.Length + listed.Length];
        Bytes.Span[..BlockHeader.Length].CopyTo(bytes);
        listed.CopyTo(WriteListed(bytes.AsSpan(BlockHeader.Length), certificate.Bytes.Span));
        return new Block(bytes, certificate, _transactions);
    }

    private static RuleViolation? CheckHeader(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > Constants.MaxBlockLength)
            return RuleViolation.Of(Fault.TooLarge, $"a block has at most {Constants.MaxBlockLength} bytes, this one {bytes.Length}");
        if (bytes.Length < BlockHeader.Length)
            return RuleViolation.Of(Fault.Truncated, $"a header has {BlockHeader.Length} bytes, this one {bytes.Length}");
        return BlockHeader.Read(bytes).CheckFinite();
    }

    private static bool TryReadTransactions(
        ReadOnlyMemory<byte> rest, out Transaction[] transactions, [NotNullWhen(false)] out RuleViolation? violation)
    {
        transactions = [];
        violation = rest.Length < sizeof(uint) ? new(Fault.Truncated, "the block ends before its transactions") : null;
        if (violation is not null)
            return false;

        var stated = ReadUInt32LittleEndian(rest.Span);
        rest = rest[sizeof(uint)..];
        if (stated > rest.Length / MinTransactionLength)
        {
            violation = RuleViolation.Of(Fault.Truncated, $"{rest.Length} bytes are left for {stated} transactions");
            return false;
        }

        transactions = new Transaction[stated];
        for (var i = 0; i < transactions.Length; i++)
        {
            if (!TryTake(ref rest, "transaction", out var part, out violation)
                || !Transaction.TryParse(part, out transactions[i]!, out violation))
            {
                violation = RuleViolation.Of(violation.Fault, $"transaction {i}: {violation.Detail}");
                return false;
            }
        }
        violation = rest.IsEmpty ? null : RuleViolation.Of(Fault.TrailingBytes, $"{rest.Length} bytes follow the last transaction");
        return violation is null;
    }

    /// <summary>Takes a part with its u32 length from the start of <paramref name="rest"/>.</summary>
    private static bool TryTake(
        ref ReadOnlyMemory<byte> rest, string what, out ReadOnlyMemory<byte> taken, [NotNullWhen(false)] out RuleViolation? violation)
    {
        taken = default;
        var left = rest.Length - sizeof(uint);
        var length = left < 0 ? 0 : ReadUInt32LittleEndian(rest.Span);
        if (left < 0 || length > left)
        {
            violation = left < 0
                ? RuleViolation.Of(Fault.Truncated, $"the block ends before a {what}")
                : RuleViolation.Of(Fault.Truncated, $"{left} bytes are left for a {what} of {length}");
            return false;
        }
        taken = rest.Slice(sizeof(uint), (int)length);
        rest = rest[(sizeof(uint) + (int)length)..];
        violation = null;
        return true;
    }

    private static Span<byte> WriteListed(Span<byte> destination, ReadOnlySpan<byte> part)
    {
        WriteUInt32LittleEndian(destination, (uint)part.Length);
        part.CopyTo(destination[sizeof(uint)..]);
        return destination[(sizeof(uint) + part.Length)..];
    }

    static Block IEncodedValue<Block>.Read(ReadOnlySpan<byte> bytes) =>
        TryParse(bytes.ToArray(), out var block, out var violation) ? block : throw new FormatException(violation.Detail);
}
