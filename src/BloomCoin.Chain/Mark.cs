using System.Buffers.Binary;
using System.ComponentModel;
using System.Globalization;

namespace BloomCoin.Chain;

/// <summary>The first output of a transaction that pays an order once (spec/chain 4.4). Both halves are big-endian numbers.</summary>
/// <param name="Name">The first 16 bytes. A payer can claim each name once.</param>
/// <param name="Digest">The last 16 bytes, by which a payer recognises the order. Nodes do not interpret them.</param>
public readonly record struct Mark(UInt128 Name, UInt128 Digest)
{
    /// <summary>The bytes of a name, and of a digest.</summary>
    public const int HalfLength = Hash256.Length / 2;

    /// <summary>The most names in one look-up.</summary>
    public const int MaxLookedUp = 100;

    /// <summary>Returns the mark of a transaction; null if it has none.</summary>
    public static Mark? Of(Transaction transaction) => transaction.CreatesCoins ? null : Of(transaction.Outputs);

    /// <summary>Returns the mark among the outputs of a transaction that is no coinbase; null if there is none.</summary>
    public static Mark? Of(IReadOnlyList<TransactionOutput> outputs)
    {
        if (outputs is not [{ Amount: 0 } first, { Amount: > 0 }, ..]) return null;
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        first.Address.CopyTo(bytes);
        return new Mark(ReadHalf(bytes), ReadHalf(bytes[HalfLength..]));
    }

    /// <summary>Returns whether a transaction cancels an order of its payer: the digest in its mark is zero (spec/payments 4).</summary>
    public static bool Cancels(Transaction transaction) => !transaction.CreatesCoins && Cancels(transaction.Outputs);

    /// <summary>Returns the same for the outputs of a transaction that is no coinbase.</summary>
    public static bool Cancels(IReadOnlyList<TransactionOutput> outputs) => Of(outputs)?.Digest == UInt128.Zero;

    /// <summary>Reads a name or a digest from the first 16 bytes, as of a hash.</summary>
    public static UInt128 ReadHalf(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt128BigEndian(bytes);

    /// <summary>Returns the 16 bytes of a name or a digest.</summary>
    public static byte[] ToBytes(UInt128 half)
    {
        var bytes = new byte[HalfLength];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, half);
        return bytes;
    }

    /// <summary>Returns a name or a digest as 32 hexadecimal digits.</summary>
    public static string ToText(UInt128 half) => half.ToString("x32", CultureInfo.InvariantCulture);

    /// <summary>Parses a name or a digest of exactly 32 hexadecimal digits.</summary>
    public static bool TryParseHalf(string? text, out UInt128 half) =>
        UInt128.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out half)
        && text.Length == 2 * HalfLength && text.All(char.IsAsciiHexDigit);

    /// <summary>Returns the output, which must come first, and directly before one with an amount.</summary>
    public TransactionOutput ToOutput() => new(0, new Hash256([.. ToBytes(Name), .. ToBytes(Digest)]));
}

/// <summary>The name of a mark together with the owner of its transaction's first input. A branch has each claim at most once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PayerClaim(Hash256 Payer, UInt128 Name)
{
    /// <summary>Returns the claim of a transaction; null if it has no mark, or if its first input does not exist.</summary>
    internal static PayerClaim? Of(Transaction transaction, Func<OutPoint, CoinState> find) =>
        Mark.Of(transaction) is { } mark && find(transaction.Inputs[0].Spends) is { Status: not CoinStatus.Missing } first
            ? new PayerClaim(first.Coin.Address, mark.Name)
            : null;

    public override int GetHashCode() => HashCode.Combine(Payer, HashOf(Name));

    /// <remarks>Payers choose their names, and the hash code of a <see cref="UInt128"/> is equal for names that are easy to find.</remarks>
    internal static int HashOf(UInt128 name) => HashCode.Combine((uint)name, (uint)(name >> 32), (uint)(name >> 64), (uint)(name >> 96));
}
